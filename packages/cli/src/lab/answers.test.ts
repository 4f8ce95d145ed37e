import { expect, it } from 'vitest'
import { sumUp } from './answers.ts'

it('finds the longest gap, the first and last node, and the number of changes', () => {
  const answers = [
    { at: 0, node: 'a' },
    { at: 10, node: 'a' },
    { at: 250, node: 'b' },
    { at: 260, node: 'b' },
  ]
  expect(sumUp(answers)).toEqual({ gapMs: 240, from: 'a', to: 'b', changes: 1 })
})

it('counts no extra change for a slow response from the previous owner', () => {
  const answers = [
    { at: 1, requestedAt: 0, node: 'a' },
    { at: 21, requestedAt: 20, node: 'b' },
    { at: 25, requestedAt: 10, node: 'a' },
    { at: 31, requestedAt: 30, node: 'b' },
  ]
  expect(sumUp(answers)).toEqual({ gapMs: 20, from: 'a', to: 'b', changes: 1 })
})

it('returns undefined for fewer than two responses', () => {
  expect(sumUp([])).toBeUndefined()
  expect(sumUp([{ at: 0, node: 'a' }])).toBeUndefined()
})
