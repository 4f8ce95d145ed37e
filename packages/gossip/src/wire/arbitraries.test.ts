import fc from 'fast-check'
import { expect, test } from 'vitest'
import { arbitraryMessage } from '../test-support/arbitraries.ts'

test('generated messages include addresses of both lengths', () => {
  const lengths = new Set<number>()
  for (const message of fc.sample(arbitraryMessage, { numRuns: 300, seed: 1 }))
    if (message.type === 'alive') lengths.add(message.addr.length)
  expect(lengths).toEqual(new Set([4, 16]))
})
