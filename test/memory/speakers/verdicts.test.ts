import { RecordingMetrics } from '@carillon/core/testing'
import { arp, bgp, defineAnnouncer } from '@carillon/speaker'
import { expect, it } from 'vitest'
import { controllers, names, routerAddress } from '../../support/memory/controllers.ts'
import { routerAs } from '../../support/simulator/site/router.ts'

const web = { key: 'web', address: '10.9.1.1', preferredNodes: ['a', 'b'] }

type Controllers = Awaited<ReturnType<typeof controllers>>

/** The different verdicts of the nodes. */
const verdicts = ({ site, speaker }: Controllers, of = site.running): readonly string[] => [
  ...new Set(
    of.map(name => {
      const { state, cause = '-', nodes } = speaker(name).state('web')?.verdict ?? {}
      return `${state} ${cause} ${nodes}`.trim()
    }),
  ),
]

it('follows the health checks from serving to down, and predicts a drain', async () => {
  const metrics = new RecordingMetrics()
  const cluster = await controllers([], name => (name === 'c' ? { metrics } : {}))
  const { site, speaker } = cluster
  const healthy = new Set(names)
  for (const name of names)
    speaker(name).setAddresses([{ ...web, healthCheck: () => healthy.has(name) }], { revision: 2 })
  await site.run(3000)
  expect([verdicts(cluster), speaker('a').previewDrain()]).toEqual([['serving - a'], []])

  healthy.delete('b')
  healthy.delete('c')
  await site.run(3000)
  expect(verdicts(cluster)).toEqual(['noStandby lastNode a'])
  expect(speaker('a').previewDrain()).toEqual([
    {
      key: 'web',
      address: web.address,
      message: 'the health check fails on b: the health check returned false',
    },
  ])
  expect(speaker('b').previewDrain()).toEqual([])

  healthy.clear()
  await site.run(4000)
  expect(verdicts(cluster)).toEqual(['down healthCheck'])
  expect(speaker('b').state('web')?.state).toBe('announced')
  expect(metrics.value('carillon_vips', { verdict: 'down' })).toBe(1)
  const problem = { ip: web.address, service: 'web', verdict: 'down', cause: 'healthCheck' }
  expect(metrics.value('carillon_vip_problem', problem)).toBe(1)
})

it('is unknown on a node that is cut off, while its peers serve the VIP', async () => {
  const cluster = await controllers([web])
  cluster.site.node('a').machine.isolate()
  await cluster.site.run(2000)
  expect(verdicts(cluster, ['b', 'c'])).toEqual(['serving - b'])
  expect(verdicts(cluster, ['a'])).toEqual(['unknown isolated'])
  expect(cluster.speaker('a').status().cutOff).toBe(true)
})

it('counts only the nodes with a BGP session, and reports why a session is refused', async () => {
  const peersOf = (name: string) => [{ address: routerAddress, asn: name === 'a' ? routerAs : 64_999 }]
  const cluster = await controllers([{ key: 'web', address: '192.0.2.1' }], name => ({
    announcers: [bgp({ asn: 65001, peers: peersOf(name) })],
  }))
  const { site, speaker } = cluster
  expect(verdicts(cluster)).toEqual(['degraded announcementFailed a'])
  expect([speaker('a').held.length, speaker('b').held]).toEqual([1, []])
  expect(speaker('a').previewDrain()).toMatchObject([
    { message: expect.stringMatching(/^b: the BGP session with .*AS/) },
  ])
  await site.during(5000, speaker('a').drain())
  expect(verdicts(cluster)).toEqual(['down announcementFailed'])
  expect(speaker('c').state('web')).toMatchObject({ state: 'failed', reason: 'AnnouncementFailed' })
})

it('a repeated claim that fails is down with its own text, but releases nothing', async () => {
  let error: Error | undefined
  const provider = defineAnnouncer({
    name: 'provider',
    claim() {
      if (error) throw error
    },
  })
  const cluster = await controllers([web], () => ({ announcers: [provider] }))
  error = new Error('Example Web Services: the pool is exhausted, see --manifests')
  await cluster.site.run(10_000)
  expect(cluster.speaker('b').state('web')?.verdict).toMatchObject({
    state: 'down',
    message: expect.stringContaining(error.message),
  })
  error = undefined
  await cluster.site.run(20_000)
  expect([verdicts(cluster), cluster.events]).toEqual([['serving - a'], []])
})

it('a failover of many VIPs is one event with their number, and erases no history', async () => {
  const entries = Array.from({ length: 1000 }, (_, i) => ({ address: `10.9.${1 + (i >> 8)}.${i & 255}` }))
  const { site, speaker } = await controllers(entries, () => ({ announcers: [arp()] }))
  const count = speaker('c').held.length
  const before = speaker('a').status().events
  site.crash('c')
  await site.run(2000)
  const { events } = speaker('a').status()
  expect(events.slice(0, before.length)).toEqual(before)
  expect(events.slice(before.length).filter(({ type }) => type === 'ownerChanged')).toMatchObject([
    {
      count,
      from: 'c',
      failure: 'nodeDown',
      message: expect.stringMatching(/^\d+ VIPs: c -> [ab] \(\d+\), [ab] \(\d+\)$/),
    },
  ])
})
