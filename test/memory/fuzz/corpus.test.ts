import { describe, expect, it } from 'vitest'
import { corpora, corpusOf } from './corpus.ts'
import { parsers } from './parsers.ts'

/** Time limit for parsing one input, in milliseconds. All inputs are small, so this suffices on a busy machine. */
const longestMs = 10_000

describe('fuzz corpus', () => {
  it.each(parsers)(
    '$name parses or cleanly rejects every corpus input',
    { timeout: 10 * longestMs },
    async ({ name, read }) => {
      const inputs = corpusOf(name)
      expect(inputs.length).toBeGreaterThan(1)
      const outcomes = new Set<string>()
      for (const { name: file, bytes } of inputs) {
        const outcome = await Promise.resolve(bytes)
          .then(read)
          .catch((error: unknown) => {
            throw new Error(`${name}/${file}: ${String(error)}`, { cause: error })
          })
        outcomes.add(outcome)
      }
      // Otherwise a parser that rejects everything would pass.
      expect(outcomes.size).toBeGreaterThan(1)
    },
  )

  it('every corpus belongs to a parser', () => {
    expect(corpora()).toEqual(parsers.map(({ name }) => name).toSorted())
  })
})
