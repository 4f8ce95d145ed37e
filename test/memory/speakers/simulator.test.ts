import { expect, it } from 'vitest'
import { simulate } from '../../support/memory/simulate.ts'
import { generate } from '../../support/simulator/generate.ts'
import { play } from '../../support/simulator/play.ts'

// The part `load` runs 300 seeds, and pins their exceptions.
it('11 seeds violate no invariant, replay identically, and need only the pinned exception', {
  timeout: 600_000,
}, () => {
  const { stdout, stderr } = simulate('15-25', '--json', '--jobs=1')
  expect(stdout).toBe('')
  expect(stderr).toMatch(/^0 of 11 seeds failed/m)
  expect(stderr.match(/(?<=^Exception +)\S.*/gm)).toEqual(['blockedThread: 21'])
})

// The part `simulation` runs more of both.
it.each([
  ['--settings', '1-6'],
  ['--kubernetes', '1-3'],
])('the seeds %s %s violate no invariant', (family, seeds) => {
  expect(simulate(seeds, family, '--json', '--jobs=1')).toMatchObject({ stdout: '', status: 0 })
})

it.each([931_809, 1_151_052, 1_420_248, 1_430_275])(
  'a standby whose only announcement was lost needs the exception for a quiet segment (seed %i)',
  async seed => {
    const { violations, exceptions } = await play(generate(seed))
    expect([...violations, ...exceptions]).toEqual(['quietSegment'])
  },
)

it('a replay prints the same timeline in another process', async () => {
  const { timeline } = await play(generate(7), true)
  expect(simulate('replay', '7', '--logs').stdout.trimEnd().split('\n').slice(1)).toEqual(timeline)
})

it('shrinks a failure to its cause', () => {
  // No node announces a VIP that is the address of a node.
  const vips = ['10.9.1.1', '10.9.0.1']
  const scenario = { nodes: 3, vips, sticky: true, faults: [{ kind: 'crash', node: 1, at: 0, ms: 500 }] }
  const { stdout } = simulate('shrink', JSON.stringify(scenario), 'unowned')
  expect(JSON.parse(stdout)).toEqual({ seed: 1, nodes: 2, vips: ['10.9.0.1'], faults: [] })
})

it('refuses an invalid range', () => {
  expect(simulate('9-1')).toMatchObject({ status: 2, stderr: expect.stringContaining('9-1: expected seeds') })
})
