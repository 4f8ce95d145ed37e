import fc from 'fast-check'
import { expect, test } from 'vitest'
import { arbitraryMessage } from '../test-support/arbitraries.ts'

test('drawn messages include all types, and OPENs that need the extended form', () => {
  const drawn = fc.sample(arbitraryMessage, { numRuns: 300, seed: 1 })
  expect(new Set(drawn.map(message => message.type)).size).toBe(5)
  expect(drawn.some(message => message.type === 'open' && message.capabilities.length > 50)).toBe(true)
})
