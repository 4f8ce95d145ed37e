import type { AddressEntry, HealthCheck } from '@carillon/speaker'
import { describe, expect, it, vi } from 'vitest'
import { controllers, names } from '../../support/memory/controllers.ts'

async function cluster() {
  const { site, events, speaker } = await controllers([])
  /** Passes each node its list, and returns the events that follow. */
  async function apply(listOf: (name: string) => readonly AddressEntry[]) {
    events.length = 0
    for (const name of names) speaker(name).setAddresses(listOf(name))
    await site.run(5000)
    return events.splice(0).sort()
  }
  /** A new function that passes on one node, and takes another time on each node. */
  const passesOn =
    (primary: string, name: string): HealthCheck =>
    () =>
      new Promise<boolean>(resolve =>
        site.clock.after(200 * (1 + names.indexOf(name)), () => resolve(name === primary)),
      )
  return { site, events, speaker, apply, passesOn }
}

const db = { key: 'db', address: '10.9.1.1', preferredNodes: ['a', 'c'] }
const strict = (healthCheck: HealthCheck) => ({ ...db, healthCheck, strictHealthCheck: true })

describe('a health check without a result', () => {
  it('leaves the VIP on its primary if it replaces nodes', async () => {
    const { apply, passesOn } = await cluster()
    await apply(() => [{ ...db, nodes: ['b'] }])
    expect(await apply(name => [strict(passesOn('b', name))])).toEqual([])
  })

  it('lets no node acquire a VIP that gets its first check', async () => {
    const { apply, passesOn } = await cluster()
    await apply(() => [db])
    expect(await apply(name => [strict(passesOn('b', name))])).toEqual(['a released db', 'b acquired db'])
  })

  it('gives a new key nothing of the deleted key whose IP it takes', async () => {
    const { apply, passesOn } = await cluster()
    await apply(name => [{ ...strict(passesOn('a', name)), key: 'old' }])
    expect(await apply(name => [strict(passesOn('b', name))])).toEqual(['a released old', 'b acquired db'])
  })

  it('gives a new key nothing of the keys whose new function it shares', async () => {
    const { apply, passesOn } = await cluster()
    await apply(name => [strict(passesOn('a', name))])
    const events = await apply(name => {
      const entry = strict(passesOn('b', name))
      return [entry, { ...entry, key: 'new', address: '10.9.1.2' }]
    })
    expect(events).toEqual(['a released db', 'b acquired db', 'b acquired new'])
  })

  it('does not interrupt a VIP whose key is renamed', async () => {
    const { site, speaker, apply, passesOn } = await cluster()
    await apply(name => [{ ...strict(passesOn('b', name)), key: 'old' }])
    for (const name of names) speaker(name).setAddresses([strict(passesOn('b', name))])

    const holders = new Set<string>()
    await site.run(2000, () => holders.add(site.holders(db.address).join()))
    expect([...holders]).toEqual(['b'])
    expect(speaker('b').held).toEqual([{ key: 'db', address: db.address }])
  })
})

it('keys that are added one by one with new closures end up with one probe per interval', async () => {
  const { site, apply } = await cluster()
  const probe = vi.fn(() => true)
  for (const length of [1, 2, 3])
    await apply(() => {
      const healthCheck = () => probe()
      return Array.from({ length }, (_, i) => ({ address: `10.9.1.${i + 1}`, healthCheck }))
    })

  probe.mockClear()
  await site.run(4000)
  expect(probe).toHaveBeenCalledTimes(4 * names.length)
})

it('a node reports a shared check once, although it held only some of the scattered VIPs', async () => {
  const { site, speaker, apply } = await cluster()
  const failing = new Set<string>()
  await apply(name => {
    const healthCheck = () => !failing.has(name)
    return Array.from({ length: 20 }, (_, i) => ({ address: `10.9.1.${1 + 2 * i}`, healthCheck }))
  })

  failing.add('a')
  await site.run(3000)
  const reports = speaker('a')
    .status()
    .events.filter(({ type }) => type === 'stoodDown' || type === 'standsAgain')
  expect(reports.map(({ message }) => message)).toEqual([
    'a has the lowest priority for the VIPs from 10.9.1.1 to 10.9.1.39: the health check returned false',
  ])
})

describe('one of many backends that moves', () => {
  async function moveFirst(count: number, isTcpBlocked: boolean) {
    const { site, events, apply } = await cluster()
    const backends = Array.from({ length: count }, (_, i) => names[i % 3])
    await apply(name =>
      backends.map((_, i) => ({
        key: `vip-${i}`,
        // Squares are far apart, so that few VIPs exceed the room for packed ranges.
        address: `10.9.${1 + ((i * i) >> 8)}.${(i * i) & 255}`,
        healthCheck: () => backends[i] === name,
      })),
    )
    if (isTcpBlocked) site.network.impair({ cut: true }, ({ transport }) => transport?.protocol === 'tcp')

    backends[0] = 'b'
    await site.run(5000)
    return events.sort()
  }

  it('moves only its VIP without a connection between the nodes', async () => {
    expect(await moveFirst(100, true)).toEqual(['a released vip-0', 'b acquired vip-0'])
  })

  it('moves only its VIP if the peers must fetch the details', async () => {
    expect(await moveFirst(240, false)).toEqual(['a released vip-0', 'b acquired vip-0'])
  })

  it('fails over although the peers cannot fetch the details', async () => {
    expect(await moveFirst(240, true)).toContain('b acquired vip-0')
  })
})
