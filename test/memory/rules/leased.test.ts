import { expect, it } from 'vitest'
import { generateLeased } from '../../support/simulator/generate.ts'
import { play } from '../../support/simulator/play.ts'

it.each(['kill', 'pause', 'blockMainThread'] as const)(
  'after %s, only the term ends the VIP in time',
  async kind => {
    const scenario = {
      seed: 1,
      nodes: 3,
      vips: ['10.9.1.1'],
      leaseMs: 500,
      busy: true,
      faults: [{ kind, node: 1, at: 0, ms: 2000 }],
    }
    expect((await play(scenario)).violations).toEqual([])
    expect((await play({ ...scenario, unfenced: true })).violations[0]?.invariant).toBe('outlivesLease')
  },
)

it.each([
  [569, 'the VIP is about to expire after a pause'],
  [1357, 'the network thread is blocked'],
  [1639, 'the VIP is removed during a restart'],
])('every client gets its reset in seed %i: %s', async seed => {
  expect((await play(generateLeased(seed))).violations).toEqual([])
})

const hosts = { seed: 1, nodes: 3, vips: ['10.9.1.1'], leaseMs: 1500 }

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

it('a brief 503 interrupts the term of the only primary, but resets no session', async () => {
  const faults = [{ kind: 'unhealthy' as const, node: 1, at: 0, ms: 1000 }]
  const { violations, outagesMs } = await play({ ...hosts, primaries: 1, faults })
  expect([violations, outagesMs.length]).toEqual([[], 1])
})
