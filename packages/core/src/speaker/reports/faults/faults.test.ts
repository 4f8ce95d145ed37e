import type { Membership } from '@carillon/runtime'
import { FakeClock, RecordingMetrics } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { MemoryGossip } from '../../../test-support/memory-gossip.ts'
import { type AddressFault, encodeFaults, faultReport, readFaults } from '../../fault-message.ts'
import { Faults } from './faults.ts'

type Found = Omit<AddressFault, 'foundBy' | 'since'>

const silent = (address: string, node = 'a'): Found => ({
  address,
  code: 'silent',
  node,
  message: `${node} does not answer for ${address}`,
  advice: 'look at its network',
})

/** Speakers of one cluster. Only members with `meta` read messages. */
function cluster(...names: readonly string[]) {
  const clock = new FakeClock()
  const gossip = new MemoryGossip(clock)
  const sent: string[] = []
  let isLossy = false
  const join = (name: string) => {
    const membership = gossip.join(name)
    membership.publish?.(new Uint8Array([1]))
    const metrics = new RecordingMetrics()
    const events: string[] = []
    const counted: Membership = {
      events: membership.events,
      members: () => membership.members(),
      alive: () => membership.alive(),
      standing: () => membership.standing(),
      receive: handle => membership.receive?.(handle),
      async send(member, message) {
        sent.push(`${name} to ${member}`)
        return !isLossy && (await membership.send?.(member, message)) === true
      },
    }
    let changes = 0
    const faults = new Faults({
      node: name,
      clock,
      metrics,
      membership: counted,
      isReader: ({ meta }) => meta !== undefined,
      report: ({ type }) => events.push(type),
      changed: () => changes++,
    })
    membership.events.on('membership:changed', () => faults.follow())
    const seen = (): readonly string[] =>
      faults.all().map(({ address, code, foundBy }) => `${address} ${code} by ${foundBy}`)
    return { faults, metrics, events, seen, changes: () => changes }
  }
  const speakers = names.map(join)
  const lose = (yes: boolean): void => {
    isLossy = yes
  }
  return { clock, gossip, sent, join, speakers, lose }
}

it('prefers the conflict report of the node that has the address on its interface', async () => {
  const { clock, speakers } = cluster('a', 'b', 'c')
  const [a, b, c] = speakers
  const conflict = { ...silent('192.0.2.1'), code: 'conflict' as const }
  a?.faults.report({ ...conflict, message: 'a stranger has it' })
  await clock.advanceAsync(1000)
  b?.faults.report({ ...conflict, on: 'b', message: 'it is on eth0' })
  await clock.advanceAsync(1000)
  for (const one of speakers)
    expect(one.faults.all()).toMatchObject([{ on: 'b', message: 'it is on eth0', foundBy: 'b' }])
  b?.faults.resolve('192.0.2.1', 'conflict')
  await clock.advanceAsync(1000)
  expect(c?.faults.all()).toMatchObject([{ message: 'a stranger has it' }])
})

it('shares a fault and its resolution with every speaker', async () => {
  const { clock, speakers, sent } = cluster('a', 'b', 'c')
  const [a, b, c] = speakers
  await clock.advanceAsync(3_600_000)
  expect(sent).toEqual([])
  b?.faults.report(silent('192.0.2.1'))
  b?.faults.report(silent('192.0.2.2'))
  await clock.advanceAsync(1000)
  const both = ['192.0.2.1 silent by b', '192.0.2.2 silent by b']
  for (const one of speakers) expect(one.seen()).toEqual(both)
  expect(sent).toEqual(['b to a', 'b to c'])
  expect(a?.faults.all()[0]?.since).toBe(b?.faults.all()[0]?.since)
  b?.faults.resolve('192.0.2.1', 'silent')
  b?.faults.resolve('192.0.2.1', 'conflict')
  await clock.advanceAsync(1000)
  expect(c?.seen()).toEqual(both.slice(1))
  b?.faults.resolve('192.0.2.2', 'silent')
  await clock.advanceAsync(1000)
  for (const one of speakers) expect(one.seen()).toEqual([])
  const { length } = sent
  await clock.advanceAsync(3_600_000)
  expect(sent).toHaveLength(length)
})

it('keeps the start time of a fault when its message changes, and records one event', async () => {
  const { clock, speakers } = cluster('a')
  const [a] = speakers
  a?.faults.report(silent('192.0.2.1', 'b'))
  const since = a?.faults.all()[0]?.since
  clock.advance(5000)
  a?.faults.report(silent('192.0.2.1', 'b'))
  expect(a?.changes()).toBe(1)
  a?.faults.report({ ...silent('192.0.2.1', 'b'), message: 'b is deaf' })
  expect(a?.faults.all()).toMatchObject([{ since, message: 'b is deaf' }])
  a?.faults.resolve('192.0.2.1', 'silent')
  expect(a?.events).toEqual(['addressSilent', 'faultResolved'])
})

it('merges the same fault from several nodes, keeping the earliest report', async () => {
  const { clock, speakers } = cluster('a', 'b', 'c')
  speakers[2]?.faults.report(silent('192.0.2.1'))
  clock.advance(10)
  speakers[1]?.faults.report(silent('192.0.2.1'))
  speakers[1]?.faults.report(silent('192.0.2.1', 'c'))
  await clock.advanceAsync(1000)
  for (const { seen } of speakers) expect(seen()).toEqual(['192.0.2.1 silent by c', '192.0.2.1 silent by b'])
})

it('sends faults to joining nodes, and drops the faults of departed nodes', async () => {
  const { clock, gossip, speakers, join } = cluster('a', 'b')
  speakers[0]?.faults.report(silent('192.0.2.1', 'b'))
  await clock.advanceAsync(1000)
  const late = join('late')
  await clock.advanceAsync(1000)
  expect(late.seen()).toEqual(['192.0.2.1 silent by a'])
  gossip.remove('a')
  await clock.advanceAsync(1000)
  expect(late.seen()).toEqual([])
})

it('inherits the start time from a departed reporter, but not for a fault that recurs later', async () => {
  const { clock, gossip, speakers } = cluster('a', 'b')
  const [a, b] = speakers
  const [first, second] = [silent('192.0.2.1', 'c'), silent('192.0.2.2', 'c')]
  for (const fault of [first, second]) a?.faults.report(fault)
  await clock.advanceAsync(1000)
  const [{ since } = { since: '' }] = b?.faults.all() ?? []
  gossip.remove('a')
  await clock.advanceAsync(10_000)
  b?.faults.report(first)
  expect(b?.faults.all()).toMatchObject([{ since }])
  b?.faults.resolve(first.address, 'silent')
  await clock.advanceAsync(3_600_000)
  const later = clock.date().toISOString()
  for (const fault of [first, second]) b?.faults.report(fault)
  expect(b?.faults.all()).toMatchObject([{ since: later }, { since: later }])
})

it('resends lost messages, and expires a report that is not refreshed', async () => {
  const { clock, speakers, lose } = cluster('a', 'b')
  const [a, b] = speakers
  lose(true)
  a?.faults.report(silent('192.0.2.1', 'b'))
  await clock.advanceAsync(1000)
  expect(b?.seen()).toEqual([])
  lose(false)
  await clock.advanceAsync(10_000)
  expect(b?.seen()).toHaveLength(1)
  await clock.advanceAsync(3_600_000)
  expect(b?.seen()).toHaveLength(1)
  lose(true)
  await clock.advanceAsync(300_000)
  expect(b?.seen()).toEqual([])
})

it('sends nothing to members without metadata', async () => {
  const { clock, gossip, speakers, sent } = cluster('a')
  gossip.join('metallb', false)
  speakers[0]?.faults.report(silent('192.0.2.1', 'metallb'))
  await clock.advanceAsync(200_000)
  expect(sent).toEqual([])
})

it('counts thousands of faults, but lists only some', async () => {
  const { clock, speakers } = cluster('a', 'b')
  const [a, b] = speakers
  const addresses = Array.from({ length: 3000 }, (_, i) => `10.0.${i >> 8}.${i & 255}`)
  for (const address of addresses) a?.faults.report(silent(address, 'b'))
  await clock.advanceAsync(1000)
  const listed = b?.faults.all().length ?? 0
  expect(listed).toBeGreaterThan(50)
  expect(listed + (b?.faults.more ?? 0)).toBe(addresses.length)
  expect(a?.faults.all()).toHaveLength(addresses.length)
  expect(a?.events.length).toBeLessThan(50)
  expect(a?.metrics.value('carillon_address_faults', { code: 'silent' })).toBe(addresses.length)
  expect(b?.metrics.value('carillon_address_faults', { code: 'silent' })).toBeUndefined()
  for (const address of addresses) a?.faults.resolve(address, 'silent')
  expect(a?.metrics.value('carillon_address_faults', { code: 'silent' })).toBe(0)
})

it('round-trips a message, and skips invalid faults', () => {
  const fault: AddressFault = { ...silent('2001:db8::1'), foundBy: 'a', since: '2026-01-01T00:00:00.000Z' }
  const text = new TextDecoder().decode(encodeFaults('a', faultReport([fault])))
  expect(readFaults(JSON.parse(text))).toEqual({ from: 'a', faults: [fault], more: 0 })
  for (const [from, to] of [
    ['silent', 'unheard-of'],
    ['2001:db8::1', 'not an address'],
    ['2026-01-01', 'yesterday'],
  ] as const) {
    const changed = JSON.parse(text.replaceAll(from, to))
    expect(readFaults(changed)).toMatchObject({ faults: [], more: 1 })
  }
})

it('sends only lasting faults in a large cluster', async () => {
  const { clock, sent, speakers } = cluster(...Array.from({ length: 60 }, (_, i) => `n${i}`))
  const [first, second] = speakers
  first?.faults.report(silent('192.0.2.1'))
  await clock.advanceAsync(2000)
  first?.faults.resolve('192.0.2.1', 'silent')
  await clock.advanceAsync(5000)
  expect(sent).toEqual([])
  first?.faults.report(silent('192.0.2.2'))
  await clock.advanceAsync(3000)
  expect(second?.seen()).toEqual(['192.0.2.2 silent by n0'])
})
