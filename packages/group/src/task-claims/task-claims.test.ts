import fc from 'fast-check'
import { expect, test } from 'vitest'
import { decodeTaskClaims, encodeTaskClaims, maxTaskClaims, type TaskClaim, taskKey } from './task-claims.ts'

const claims = fc
  .uniqueArray(fc.string(), { maxLength: maxTaskClaims })
  .chain(names =>
    fc.tuple(
      ...names.map(name =>
        fc.tuple(
          fc.constant(taskKey(name)),
          fc.record({ leads: fc.boolean(), token: fc.nat({ max: Number.MAX_SAFE_INTEGER }) }),
        ),
      ),
    ),
  )

test('claims round-trip through metadata and fit its size limit', () => {
  fc.assert(
    fc.property(claims, entries => {
      const given = new Map<string, TaskClaim>(entries)
      const meta = encodeTaskClaims(given)
      expect(meta.length).toBeLessThanOrEqual(512)
      expect(decodeTaskClaims(meta)).toEqual(given)
    }),
  )
})

test('decodes no claims from foreign metadata', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 512 }), meta => {
      fc.pre(meta[0] !== 1)
      expect(decodeTaskClaims(meta).size).toBe(0)
    }),
  )
  expect(decodeTaskClaims(Uint8Array.of(1, 2, 3)).size).toBe(0)
})
