import { expect, it } from 'vitest'
import { generateLeased } from '../../support/simulator/generate.ts'
import { play } from '../../support/simulator/play.ts'

it.each(['kill', 'blockMainThread'] as const)('after %s, only the term ends the VIP in time', async kind => {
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
})

it.each([
  [569, 'the VIP is about to expire after a pause'],
  [1639, 'the VIP is removed during a restart'],
])('every client gets its reset in seed %i: %s', async seed => {
  expect((await play(generateLeased(seed))).violations).toEqual([])
})

const hosts = { seed: 1, nodes: 3, vips: ['10.9.1.1'], leaseMs: 1500 }

it('a brief 503 interrupts the term of the only primary, but resets no session', async () => {
  const faults = [{ kind: 'unhealthy' as const, node: 1, at: 0, ms: 1000 }]
  const { violations, outagesMs } = await play({ ...hosts, primaries: 1, faults })
  expect([violations, outagesMs.length]).toEqual([[], 1])
})
