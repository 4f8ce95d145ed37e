import { expect, it } from 'vitest'
import { moveLines, type VipMove } from './move-lines.ts'

const messages = (length: number, vary: (i: number) => Partial<VipMove>): readonly string[] =>
  moveLines(
    Array.from({ length }, (_, i) => ({
      address: `::${i}`,
      from: 'a',
      to: 'b',
      cause: 'a is down',
      ...vary(i),
    })),
  ).map(({ message }) => message)

it('names the new owner of each VIP', () => {
  expect(messages(3, i => ({ to: i === 1 ? 'c' : 'b' }))).toEqual([
    '::0, ::2 moved from a to b: a is down',
    '::1 moved from a to c: a is down',
  ])
})

it('counts 10,000 VIPs in one line, however many owners or causes they have', () => {
  const start = '10000 VIPs (::0, ::1, ::2, ::3, ::4 and 9995 more) moved from a to'
  expect(messages(10_000, i => ({ to: `n${i % 100}` }))).toEqual([
    `${start} n0, n1, n2, n3, n4 and 95 more: a is down`,
  ])
  expect(messages(10_000, i => ({ cause: `c${i}` }))).toEqual([
    `${start} b: c0, c1, c2, c3, c4 and 9995 more`,
  ])
})
