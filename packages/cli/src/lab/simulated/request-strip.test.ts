import { expect, it } from 'vitest'
import type { Answer } from '../answers.ts'
import { lastTransition, liveStrip } from './request-strip.ts'

const served = (node: string, from: number, until: number): readonly Answer[] =>
  Array.from({ length: (until - from) / 5 }, (_, i) => ({ node, at: from + 5 * i }))

const failover = [...served('a', 9400, 9700), ...served('b', 9840, 10_000)]

it('draws a failover as a gap between the bars of two nodes', () => {
  expect(liveStrip(failover, 10_000)).toEqual({
    spanMs: 10_000,
    bars: [
      { node: 'a', from: 9400, to: 9600 },
      { node: 'a', from: 9600, to: 9700 },
      { node: 'b', from: 9840, to: 10_000 },
    ],
    gaps: [{ from: 9700, to: 9840 }],
  })
})

it('draws an outage that began before the strip and has not ended', () => {
  expect(liveStrip(failover, 60_000)).toMatchObject({ bars: [], gaps: [{ from: 0, to: 10_000 }] })
})

it('keeps the last failover after it has left the live strip, with one bar for each request', () => {
  const transition = lastTransition([...failover, ...served('b', 10_000, 30_000)], 30_000, 0)
  expect(transition).toMatchObject({ from: 'a', to: 'b', downtimeMs: 145 })
  expect(transition?.strip).toMatchObject({ spanMs: 450, gaps: [{ from: 155, to: 295 }] })
  expect(new Set(transition?.strip.bars.map(({ from, to }) => to - from))).toEqual(new Set([5]))
})

it('reports no downtime for a handover that loses no request', () => {
  const answers = [...served('a', 0, 500), ...served('b', 500, 1000)]
  expect(lastTransition(answers, 1000, 0)).toMatchObject({ downtimeMs: 0, strip: { gaps: [] } })
})

it('ignores transitions before the given time', () => {
  expect(lastTransition(failover, 10_000, 9900)).toBeUndefined()
})
