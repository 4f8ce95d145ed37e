import { expect, it } from 'vitest'
import {
  apiFaults,
  nodeFaults,
  type Round,
  type SourceName,
  sharedFaults,
} from '../../namespaces/soak/fault.ts'
import { schedule } from '../../namespaces/soak/schedule.ts'

const nodes = ['node-a', 'node-b', 'node-c', 'node-d', 'node-e']

const sources = ['files', 'kubernetes'] as const

function first(count: number, seed: number, source: SourceName = 'files'): readonly Round[] {
  const rounds = schedule(seed, source, nodes, 'node-a')
  return Array.from({ length: count }, () => rounds.next().value)
}

it('the schedule is determined by the seed', () => {
  expect(first(200, 7)).toEqual(first(200, 7))
  expect(first(200, 7)).not.toEqual(first(200, 8))
})

it.each(sources)('every kind of fault for %s occurs once before any kind repeats', source => {
  const kinds = [...nodeFaults, ...sharedFaults[source]]
  for (let seed = 0; seed < 50; seed++)
    expect(
      first(kinds.length, seed, source)
        .map(([fault]) => fault?.kind)
        .toSorted(),
    ).toEqual(kinds.toSorted())
})

it('simultaneous faults hit different nodes, and the long-lived node is never killed or stopped', () => {
  let pairs = 0
  for (let seed = 0; seed < 50; seed++)
    for (const round of first(60, seed)) {
      const struck = round.flatMap(fault => ('node' in fault ? [fault.node] : []))
      expect(new Set(struck).size).toBe(struck.length)
      if (struck.length > 1) pairs++
      for (const fault of round)
        if (fault.kind === 'kill' || fault.kind === 'stop')
          expect(fault).not.toMatchObject({ node: 'node-a' })
    }
  expect(pairs).toBeGreaterThan(100)
})

it('every API server fault is sometimes combined with a node fault', () => {
  const struck = first(300, 1, 'kubernetes').filter(
    ([fault, other]) => other && apiFaults.some(kind => kind === fault?.kind),
  )
  expect(new Set(struck.map(([fault]) => fault?.kind))).toEqual(new Set(apiFaults))
})
