import fc from 'fast-check'
import { expect, it } from 'vitest'
import { backOffMs } from './back-off.ts'
import { diffLists, sameList } from './lists.ts'
import { lowerBound } from './lower-bound.ts'

it('finds removed and added items regardless of order', () => {
  const lists = fc.uniqueArray(fc.nat(60))
  fc.assert(
    fc.property(lists, lists, (before, after) => {
      const { removed, added } = diffLists(before, after)
      expect(removed).toEqual(before.filter(item => !after.includes(item)))
      expect(added).toEqual(after.filter(item => !before.includes(item)))
    }),
  )
})

it('finds the index or insertion point in a sorted list', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(50)), fc.nat(50), (numbers, wanted) => {
      const sorted = numbers.toSorted((a, b) => a - b)
      const place = sorted.findIndex(one => one >= wanted)
      expect(lowerBound(sorted.length, i => (sorted[i] as number) < wanted)).toBe(
        place < 0 ? sorted.length : place,
      )
    }),
  )
})

it('doubles the interval with each failure, up to the maximum', () => {
  const interval = (failures: number, random?: () => number): number =>
    backOffMs({ firstMs: 100, maxMs: 1000, ...(random && { random }) }, failures)
  expect([1, 2, 3, 4, 5, 5000].map(failures => interval(failures))).toEqual([100, 200, 400, 800, 1000, 1000])
  expect([interval(2, () => 0), interval(2, () => 0.5)]).toEqual([100, 150])
})

it('distinguishes lists by their items and order', () => {
  const item = {}
  expect(sameList([item, 1], [item, 1])).toBe(true)
  expect([sameList([item], [{}]), sameList([1, 2], [2, 1]), sameList([1], [1, 1])]).toEqual([
    false,
    false,
    false,
  ])
})
