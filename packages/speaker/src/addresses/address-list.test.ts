import { expect, it } from 'vitest'
import { AddressList } from './address-list.ts'

const ip = (i: number): string => `2001:db8::${(i + 1).toString(16)}`
const entries = (count: number) => Array.from({ length: count }, (_, i) => ({ key: `k${i}`, address: ip(i) }))
const extra = { key: 'extra', address: ip(5000) }
const refusedIn = (list: AddressList) => list.invalid.map(({ key }) => key)

function listOf(count: number, acceptsLocally = true): AddressList {
  const list = new AddressList({ layer2: [4, 6], bgp: [] }, { acceptsLocally })
  list.set(entries(count))
  return list
}

it('refuses only the entries past 3,000 IPv6 VIPs, and counts no IPv4 VIP', () => {
  const list = listOf(0)
  list.set([{ address: '192.0.2.1' }, ...entries(3001), { address: '192.0.2.2' }])
  expect(list.invalid).toEqual([
    { key: 'k3000', field: 'address', message: expect.stringContaining('at most 3000 IPv6 VIPs') },
  ])
  expect(list.entries.size).toBe(3002)
})

it('has no limit without accept', () => {
  expect(listOf(3001, false).entries.size).toBe(3001)
})

it('refuses a new first entry instead of an active one, until there is room', () => {
  const list = listOf(3000)
  list.set([extra, ...entries(3000)])
  expect(refusedIn(list)).toEqual(['extra'])
  list.set([extra, ...entries(2999)])
  expect(refusedIn(list)).toEqual([])
  expect(list.keyOf(extra.address)).toBe('extra')
})

it.each([
  ['key', { key: 'renamed', address: ip(2999) }],
  ['address', { key: 'k2999', address: ip(6000) }],
])('keeps the room of an entry whose %s changes', (_, edited) => {
  const list = listOf(3000)
  list.set([extra, ...entries(2999), edited])
  expect(refusedIn(list)).toEqual(['extra'])
  expect(list.keyOf(edited.address)).toBe(edited.key)
})

it('keeps the last entry of a group that grows past the limit', () => {
  const list = listOf(3000)
  list.set([...entries(2999), { key: 'k2999', addresses: [ip(2999), ip(3000)] }])
  expect(list.invalid).toMatchObject([{ key: 'k2999', field: 'addresses' }])
  expect(list.entries.get('k2999')?.addresses).toEqual([ip(2999)])
})
