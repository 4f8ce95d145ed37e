import type { AnnouncerFactory } from '@carillon/core'
import { type AddressEntry, defineAnnouncer } from '@carillon/speaker'
import { describe, expect, it } from 'vitest'
import { controllers } from '../../support/memory/controllers.ts'
import { copyOfPackage } from '../../support/memory/package-copy.ts'

const web = { key: 'web', address: '10.9.1.1', preferredNodes: ['a', 'b'] }
const failOverAfterMs = 5000

/** An API that keeps routing the IP while it refuses the calls of the nodes in `refused`. */
function provider(name = 'provider', define = defineAnnouncer) {
  const api = { routedTo: '', refused: '', refusals: 0 }
  const announcer = define({
    name,
    refreshMs: 2000,
    claim(_, { node }) {
      if (!api.refused.includes(node)) return void Object.assign(api, { routedTo: node })
      api.refusals++
      throw new Error('HTTP 429')
    },
  })
  return Object.assign(api, { announcer })
}

const clusterWith = (
  apis: readonly { announcer: AnnouncerFactory }[],
  entries: readonly AddressEntry[] = [web],
) => controllers(entries, () => ({ announcers: apis.map(({ announcer }) => announcer), failOverAfterMs }))

type Cluster = Awaited<ReturnType<typeof clusterWith>>

describe('with failOverAfterMs', () => {
  it("the owner keeps serving, retries and reports the failure during an outage of the provider's API", async () => {
    const api = provider()
    const { site, speaker, states, events } = await clusterWith([api])
    api.refused = 'abc'
    await site.run(180_000, () => expect(site.node('a').machine.accepts(web.address)).toBe(true), 500)
    expect(states('web')).toEqual(['AnnouncementFailed a'])
    expect(speaker('c').state('web')?.message).toBe('a: provider cannot claim 10.9.1.1: HTTP 429')
    expect(api.refusals).toBeGreaterThan(5)

    api.refused = ''
    await site.run(31_000)
    expect([states('web'), api.routedTo, events]).toEqual([['Announced a'], 'a', []])
  })

  it('the owner also keeps serving with an announcer from another copy of the engine', async () => {
    const copy = await copyOfPackage<typeof import('@carillon/core')>('core')
    const api = provider('provider', copy.defineAnnouncer)
    const { site, states, events } = await clusterWith([api])
    api.refused = 'abc'
    await site.run(180_000, () => expect(site.node('a').machine.accepts(web.address)).toBe(true), 500)
    expect([states('web'), events]).toEqual([['AnnouncementFailed a'], []])
  })

  it('a node with a wrong token yields a VIP that it acquires', async () => {
    const api = provider()
    const { site, set, states } = await clusterWith([api], [])
    api.refused = 'a'
    await set([web])
    await site.run(failOverAfterMs)
    expect([states('web'), api.routedTo]).toEqual([['Announced b'], 'b'])
  })

  it('a claim that succeeded before a drain does not exempt the next acquisition', async () => {
    const api = provider()
    const { site, speaker, states } = await controllers([web], () => ({
      announcers: [api.announcer],
      failOverAfterMs,
      sticky: false,
    }))
    await site.during(1000, speaker('a').drain())
    api.refused = 'a'
    speaker('a').undrain()
    await site.run(1000)
    expect(states('web')).toEqual(['AnnouncementFailed a'])
    await site.run(failOverAfterMs)
    expect(states('web')).toEqual(['Announced b'])
  })

  it.each<[string, (cluster: Cluster) => Promise<unknown>]>([
    ['changed data', ({ set }) => set([{ ...web, data: 2 }])],
    ['the join of a peer', ({ site }) => site.during(1000, site.start('d'))],
  ])('a failed repeat counts after %s, although its message stays', async (_, change) => {
    const api = provider()
    const cluster = await clusterWith([api])
    const { site, states } = cluster
    api.refused = 'a'
    await site.run(30_000)
    await change(cluster)
    await site.run(failOverAfterMs - 2000)
    expect(states('web')).toEqual(['AnnouncementFailed a'])
    await site.run(4000)
    expect([states('web'), api.routedTo]).toEqual([['Announced b'], 'b'])
  })

  describe.each(['first', 'second'])('and failed repeats of the %s of two announcers', position => {
    /** The repeats of the provider fail on a. Then the claims of the DNS announcer fail there too, and count. */
    async function withBothFailing() {
      const api = provider()
      const dns = provider('dns')
      let reannounce = (): void => {}
      const announcer: AnnouncerFactory = context => {
        const created = dns.announcer(context)
        if (context.node === 'a') reannounce = () => created.reannounce?.()
        return created
      }
      const both = [api, { announcer }]
      const cluster = await clusterWith(position === 'first' ? both : both.toReversed())
      api.refused = 'a'
      await cluster.site.run(30_000)
      dns.refused = 'a'
      reannounce()
      return { ...cluster, dns }
    }

    it('the failure of the other announcer causes a failover', async () => {
      const { site, states } = await withBothFailing()
      await site.run(failOverAfterMs + 1000)
      expect(states('web')).toEqual(['Announced b'])
    })

    it('the recovery of the other announcer cancels the failover', async () => {
      const { site, states, events, dns } = await withBothFailing()
      await site.run(500)
      dns.refused = ''
      await site.run(30_000)
      expect([states('web'), events]).toEqual([['AnnouncementFailed a'], []])
    })
  })
})
