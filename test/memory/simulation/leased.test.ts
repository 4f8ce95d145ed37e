import { expect, it } from 'vitest'
import { generateLeased } from '../../support/simulator/generate.ts'
import { play } from '../../support/simulator/play.ts'

const hosts = { seed: 1, nodes: 3, vips: ['10.9.1.1'], leaseMs: 1500 }

it('after a pause, only the term ends the VIP in time', async () => {
  const faults = [{ kind: 'pause' as const, node: 1, at: 0, ms: 2000 }]
  const scenario = { ...hosts, leaseMs: 500, busy: true, faults }
  expect((await play(scenario)).violations).toEqual([])
  expect((await play({ ...scenario, unfenced: true })).violations[0]?.invariant).toBe('outlivesLease')
})

it('every client gets its reset in seed 1357: the network thread is blocked', async () => {
  expect((await play(generateLeased(1357))).violations).toEqual([])
})

it.each([false, true])(
  'a stop is safe beside a second primary; handover first: %s',
  async closesNodeFirst => {
    const faults = [1, 2].map(node => ({ kind: 'stop' as const, node, at: 5000 * node, ms: 1000 }))
    expect((await play({ ...hosts, primaries: 2, closesNodeFirst, faults })).violations).toEqual([])
  },
)

it('a holder keeps its term for 5 s without an answer, and its sessions for another minute', async () => {
  const faults = [{ kind: 'unanswered' as const, node: 1, at: 0, ms: 100_000 }]
  const { violations, outagesMs, timeline } = await play({ ...hosts, primaries: 1, faults })
  const resetAt = Number.parseFloat(timeline.find(line => line.includes('n1 has reset')) ?? '')
  expect([violations, outagesMs.map(ms => Math.round(ms / 1000)), Math.floor(resetAt)]).toEqual([
    [],
    [95],
    65,
  ])
})
