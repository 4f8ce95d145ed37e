import { expect, it } from 'vitest'
import { timeouts } from './timeouts.ts'

const { probesMs, retriesMs, defenceMs, deferMs, contestMs, linkCheckMs } = timeouts
const sum = (values: readonly number[]) => values.reduce((a, b) => a + b)

it('a node notices the failure of its link before it takes silence for the failure of an owner', () => {
  expect(2 * linkCheckMs).toBeLessThanOrEqual(sum(retriesMs))
})

it('the winner of a tie answers before the loser probes again', () => {
  expect(sum(probesMs)).toBeLessThan(deferMs)
})

it('a node that defers to a failing owner takes over within the two seconds of the guarantee', () => {
  expect(Math.max(contestMs, linkCheckMs) + deferMs + sum(retriesMs)).toBeLessThan(2000)
})

it('an active node corrects a claim within a second, but notices a failure of its own link first', () => {
  expect(contestMs + sum(defenceMs)).toBeLessThan(1000)
  expect(contestMs + sum(defenceMs)).toBeGreaterThanOrEqual(2 * linkCheckMs)
})
