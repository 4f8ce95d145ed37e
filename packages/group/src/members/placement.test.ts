import { expect, it } from 'vitest'
import { Placement } from './placement.ts'

const membersOf = (count: number, protocolVersion = 2): { name: string; protocolVersion: number }[] =>
  Array.from({ length: count }, (_, i) => ({ name: `worker-${i}`, protocolVersion }))
const keys = Array.from({ length: 10_000 }, (_, i) => `customer-${i}`)

it('shards keys evenly, and moves only the keys of a member that leaves', () => {
  const all = membersOf(100)
  const before = new Placement(all)
  const after = new Placement(all.filter(({ name }) => name !== 'worker-7'))
  const counts = new Map<string, number>()
  for (const key of keys) {
    const owner = before.first(key) as string
    counts.set(owner, (counts.get(owner) ?? 0) + 1)
    const [first, second] = before.order(key)
    expect(first).toBe(owner)
    expect(after.first(key)).toBe(owner === 'worker-7' ? second : owner)
  }
  expect(counts.size).toBe(100)
  expect(Math.min(...counts.values())).toBeGreaterThan(60)
  expect(Math.max(...counts.values())).toBeLessThan(145)
})

it('picks the same owner from a subset as a group of only that subset would', () => {
  for (const protocolVersion of [0, 2]) {
    const all = new Placement(membersOf(10, protocolVersion))
    const few = new Placement(membersOf(4, protocolVersion))
    const names = new Set(membersOf(4).map(({ name }) => name))
    for (const key of keys.slice(0, 100)) expect(all.first(key, names)).toBe(few.first(key))
  }
})
