import { expect, it } from 'vitest'
import type { Probe } from '../probe-client.ts'
import { findOutages } from './outages.ts'

/** One probe every 10 ms: `+` is answered at once, `l` late, and `-` never. */
const probes = (pattern: string): Probe[] =>
  [...pattern].map((mark, i) => {
    const at = i * 10
    if (mark === '-') return { at }
    return { at, answeredAt: at + (mark === 'l' ? 500 : 1) }
  })

const healthy = (at: number, hasHealthyHost = true) => ({ at, hasHealthyHost })

it('joins consecutive unanswered and late probes into one outage', () => {
  expect(findOutages(probes('+--l+-+'), [healthy(0)])).toEqual([
    { from: 10, to: 40 },
    { from: 50, to: 60 },
  ])
})

it('excludes the warm-up and the time without a healthy host', () => {
  expect(findOutages(probes('-+------+'), [healthy(10), healthy(30, false), healthy(60)])).toEqual([
    { from: 20, to: 30 },
    { from: 60, to: 80 },
  ])
})

it('counts an outage that lasts until the end', () => {
  expect(findOutages(probes('+---'), [healthy(0)])).toEqual([{ from: 10, to: 30 }])
})
