import fc from 'fast-check'
import { expect, it } from 'vitest'
import { rangesHave } from '../resources/ranges.ts'
import { SegmentIndex } from './segment-index.ts'
import { segmentsOf } from './segments.ts'

// The addresses of both families have the same numbers.
const prefix = fc.constantFrom('0.0.0.', '::')
const host = fc.integer({ min: 1, max: 9 })
const range = fc
  .tuple(prefix, host, host)
  .map(([at, a, b]) => `${at}${Math.min(a, b)}-${at}${Math.max(a, b)}`)

it('finds the same overlapping ranges as a linear search', () => {
  fc.assert(
    fc.property(fc.uniqueArray(range), prefix, host, (texts, at, number) => {
      const address = `${at}${number}`
      const expected = texts.filter(text => rangesHave(segmentsOf([text]), address))
      expect(new SegmentIndex(texts).containing(address).toSorted()).toEqual(expected.sort())
    }),
  )
})
