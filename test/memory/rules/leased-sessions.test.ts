import { expect, it } from 'vitest'
import { play } from '../../support/simulator/play.ts'
import type { Fault } from '../../support/simulator/scenario.ts'

/** The seconds at which a host has reset its sessions. With two primaries, n2 is the first holder. */
async function resetsOf(primaries: number, ...faults: readonly Fault[]): Promise<readonly number[]> {
  const hosts = { seed: 1, nodes: 3, vips: ['10.9.1.1'], leaseMs: 1500 }
  const { violations, timeline } = await play({ ...hosts, primaries, faults })
  expect(violations, timeline.join('\n')).toEqual([])
  return timeline.filter(line => line.includes('has reset')).map(line => Math.floor(Number.parseFloat(line)))
}

it('a restart keeps the sessions of the only primary, and a stop resets them', async () => {
  const restart = { kind: 'stop', isRestart: true, node: 1, at: 0, ms: 500 } as const
  expect(await resetsOf(1, restart, { kind: 'stop', node: 1, at: 3000, ms: 1000 })).toEqual([3])
})

it('a restart resets the sessions at once if it hands the VIP over', async () => {
  expect(await resetsOf(2, { kind: 'stop', isRestart: true, node: 2, at: 0, ms: 1500 })).toEqual([0])
})

it('a holder without an answer hands over at once if the check passes on another host', async () => {
  expect(await resetsOf(2, { kind: 'unanswered', node: 2, at: 0, ms: 1500 })).toEqual([0])
})

it('a demoted host that is cut off resets its sessions when the clients can receive the resets', async () => {
  const demotion = { kind: 'unhealthy', node: 1, at: 1500, ms: 7000 } as const
  const [resetAt] = await resetsOf(1, { kind: 'isolate', node: 1, at: 0, ms: 6000 }, demotion)
  expect(resetAt).toBeGreaterThanOrEqual(6)
})

it('sessions continue if only a slow voter can confirm the last term', async () => {
  const resets = await resetsOf(
    1,
    { kind: 'unplug', node: 1, at: 0, ms: 4500 },
    { kind: 'kill', node: 3, at: 500, ms: 100 },
    { kind: 'delay', node: 2, at: 4000, ms: 3000, level: 40 },
  )
  expect(resets).toEqual([])
})

it('sessions wait for a minute after the term has ended, whatever an earlier outage has taken', async () => {
  const earlier = { kind: 'unanswered', node: 1, at: 0, ms: 7000 } as const
  // The term ends 5 s into each fault.
  expect(await resetsOf(1, earlier, { kind: 'unanswered', node: 1, at: 8000, ms: 66_000 })).toEqual([73])
})
