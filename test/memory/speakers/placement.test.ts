import { arp, bgp, createSpeaker, defineAnnouncer, type VipSpeaker } from '@carillon/speaker'
import { describe, expect, expectTypeOf, it } from 'vitest'
import { controllers, names, routerAddress } from '../../support/memory/controllers.ts'
import { routerAs } from '../../support/simulator/site/router.ts'

const web = { key: 'web', address: '10.9.1.1' }
const others = Array.from({ length: 8 }, (_, i) => ({ key: `other-${i}`, address: `10.9.2.${i + 1}` }))
const routed = () => ({
  announcers: [arp(), bgp({ asn: 65001, peers: [{ address: routerAddress, asn: routerAs }] })],
})

describe('nodes', () => {
  it.each([false, true])('move only their own VIP, and may be empty (sticky: %s)', async sticky => {
    const { set, events, responders, speaker, site, states } = await controllers(
      [{ ...web, nodes: ['a'] }, ...others],
      () => ({ sticky }),
    )
    await set([{ ...web, nodes: ['c', 'c'] }, ...others])
    expect(await responders(web.address)).toEqual(['c'])
    await set([{ ...web, nodes: [] }, ...others])
    expect(await responders(web.address)).toEqual([])
    expect(events.toSorted()).toEqual(['a released web', 'c acquired web', 'c released web'])
    expect(states('web')).toEqual(['NoEligibleNode undefined'])
    expect(speaker('b').state('web')?.message).toContain('the nodes of its entry are empty')
    expect(
      speaker('b').setAddresses([{ key: 'thief', address: web.address }, { ...web, nodes: [] }, ...others]),
    ).toMatchObject([{ key: 'thief' }])
    await site.run(15_000)
    expect(speaker('a').status().faults).toEqual([])
  })

  it('combine with preferredNodes, a selector, several IPs and BGP, and never fail over to another node', async () => {
    const addresses = ['10.9.1.1', '10.9.1.2']
    const notA = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'NotIn', values: ['a'] }] }
    const entry = { key: 'web', addresses, nodes: ['b', 'a'], preferredNodes: ['c', 'a'], nodeSelector: notA }
    const { site, router, speaker } = await controllers([entry], routed)
    const routes = () => names.filter(name => router.routes('10.9.1.2', site.node(name).address))
    expect([addresses.map(address => site.holders(address)), routes()]).toEqual([[['b'], ['b']], ['b']])
    await site.stop('b')
    await site.run(3000)
    expect([addresses.map(address => site.holders(address)), routes()]).toEqual([[[], []], []])
    expect(speaker('a').state('web')?.reason).toBe('NoEligibleNode')
  })

  it('are replayed by a node that has another list', async () => {
    const { site, speaker, responders } = await controllers([{ ...web, nodes: ['b'] }])
    for (const name of names) speaker(name).setAddresses(name === 'a' ? [] : [{ ...web, nodes: ['c'] }])
    speaker('a').setAddresses([{ ...web, nodes: ['c'] }, ...others])
    await site.run(6000)
    expect(await responders(web.address)).toEqual(['c'])
    expect(names.map(name => speaker(name).owner('web'))).toEqual(['c', 'c', 'c'])
  })

  it.each([['a'], [['a', 7]], [['']]])('must be names, and not %j', async nodes => {
    const { speaker } = await controllers([])
    expect(speaker('a').setAddresses([{ ...web, nodes: nodes as never }])).toMatchObject([
      { field: expect.stringMatching(/^nodes/) },
    ])
  })
})

describe('a health check that fails everywhere', () => {
  async function withPrimary(primary: string, fields: object = {}, options?: () => object) {
    const healthy = new Set([primary])
    const cluster = await controllers([], options)
    const entries = (name: string) =>
      others.map(entry => ({ ...entry, ...fields, healthCheck: () => healthy.has(name) }))
    for (const name of names) cluster.speaker(name).setAddresses(entries(name), { revision: 2 })
    await cluster.site.run(8000)
    cluster.events.length = 0
    return {
      ...cluster,
      healthy,
      holders: () => [...new Set(others.map(({ address }) => cluster.site.holders(address).join()))],
    }
  }

  it.each(names)('leaves the VIPs on %s, their last healthy owner, until a peer recovers', async primary => {
    const { site, healthy, holders, events } = await withPrimary(primary)
    healthy.clear()
    await site.run(20_000)
    expect([holders(), events]).toEqual([[primary], []])
    const next = primary === 'a' ? 'b' : 'a'
    healthy.add(next)
    await site.run(4000)
    expect(holders()).toEqual([next])
  })

  it('withdraws the VIPs and their routes if it is strict, also on the last node', async () => {
    const { site, healthy, holders, router, speaker, responders } = await withPrimary(
      'b',
      { strictHealthCheck: true },
      routed,
    )
    const routes = () => names.filter(name => router.routes('10.9.2.1', site.node(name).address))
    expect([holders(), routes()]).toEqual([['b'], ['b']])
    healthy.clear()
    await site.run(4000)
    expect([holders(), routes(), await responders('10.9.2.1')]).toEqual([[''], [], []])
    expect(speaker('a').state('other-0')).toMatchObject({
      reason: 'NoEligibleNode',
      message: expect.stringContaining('the health check returned false'),
    })
    healthy.add('c')
    await site.run(4000)
    expect([holders(), routes()]).toEqual([['c'], ['c']])
    site.crash('c')
    await site.stop('b')
    await site.run(8000)
    expect(holders()).toEqual([''])
  })
})

describe('revisions that fall', () => {
  it('apply once the last node with a higher revision has restarted', async () => {
    const { site, store, set, speaker } = await controllers([web])
    store.revision = 5000
    await set([web, { key: 'lost', address: '10.9.3.1' }])
    Object.assign(store, { revision: 1000, entries: [web, ...others] })
    for (const name of names) {
      await site.stop(name)
      await site.during(6000, site.start(name))
      if (name !== 'a') continue
      const message = expect.stringMatching(/a withholds 10\.9\.2\.1: .*revision 1000.*revision 5001/)
      expect(speaker('b').status().faults).toContainEqual(
        expect.objectContaining({ code: 'outdated', node: 'a', message }),
      )
      expect(speaker('a').state('other-0')).toMatchObject({ state: 'pending', message })
    }
    await site.run(6000)
    expect(others.map(({ address }) => site.holders(address).length)).toEqual(others.map(() => 1))
    expect(site.holders('10.9.3.1')).toEqual([])
    expect(speaker('b').status().faults).toEqual([])
  })

  it('are not outranked for ever by a node that has failed', async () => {
    const { site, speaker } = await controllers([{ ...web, nodes: ['c'] }])
    speaker('c').setAddresses([{ ...web, nodes: ['c'] }, ...others], { revision: 900 })
    await site.run(5000)
    site.crash('c')
    for (const name of ['a', 'b']) speaker(name).setAddresses([{ ...web, nodes: ['a'] }], { revision: 2 })
    await site.run(11_000)
    expect(site.holders(web.address)).toEqual(['a'])
  })
})

it('the types catch a misspelled event, and an announcer for other data', () => {
  const typed = defineAnnouncer<{ id: number }>({
    name: 'typed',
    claim: (_, { data }) => expectTypeOf(data.id).toBeNumber(),
  })
  const untyped = defineAnnouncer({ name: 'untyped', claim() {} })
  async function compiles(speaker: VipSpeaker, variable: string) {
    await createSpeaker<{ id: number; zone: string }>({ announcers: [arp(), typed, untyped] })
    await createSpeaker({ announcers: [typed] })
    // @ts-expect-error: the announcer reads an object
    await createSpeaker<string>({ announcers: [arp(), typed] })
    speaker.addListener('acquired', ({ again }) => expectTypeOf(again).toBeBoolean())
    speaker.addListener(variable, () => {}).prependListener('newListener', () => {})
    // @ts-expect-error: misspelled
    speaker.addListener('aquired', () => {})
    // @ts-expect-error: misspelled
    speaker.on('aquired', () => {})
  }
  expectTypeOf(compiles).toBeFunction()
})

it('a healthy node with another list counts as the standby, and takes over when the check of the owner fails', async () => {
  const { site, speaker } = await controllers([])
  const failing = new Set<string>()
  for (const name of names) {
    const entry = { ...web, preferredNodes: ['a', 'b'], healthCheck: () => !failing.has(name) }
    speaker(name).setAddresses(name === 'a' ? [entry, ...others] : [entry])
  }
  await site.run(8000)
  expect(speaker('a').state('web')?.verdict).toMatchObject({ state: 'serving', nodes: ['a'] })
  failing.add('a')
  await site.run(4000)
  expect(site.holders(web.address)).toEqual(['b'])
  for (const name of ['c', 'b']) {
    failing.add(name)
    await site.run(4000)
  }
  expect(site.holders(web.address)).toEqual(['b'])
})
