import fc from 'fast-check'
import { expect, it } from 'vitest'
import { sameJson } from './same-json.ts'

it('sameJson agrees with JSON equality, regardless of key order', () => {
  fc.assert(
    fc.property(fc.jsonValue(), fc.jsonValue(), (a, b) => {
      expect(sameJson(a, structuredClone(a))).toBe(true)
      const order = (value: unknown): unknown =>
        Array.isArray(value)
          ? value.map(order)
          : typeof value === 'object' && value !== null
            ? Object.fromEntries(
                Object.entries(value)
                  .map(([key, item]) => [key, order(item)] as const)
                  .sort(([one], [other]) => (one < other ? -1 : 1)),
              )
            : value
      expect(sameJson(a, b)).toBe(JSON.stringify(order(a)) === JSON.stringify(order(b)))
    }),
  )
})
