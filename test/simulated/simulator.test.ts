import { expect, it } from 'vitest'
import { generate } from '../simulator/generate.ts'
import { play } from '../simulator/play.ts'
import { simulate } from './support/simulate.ts'

// This takes over a minute of CPU time, so on a busy machine the usual timeout would decide the result.
it('300 seeds violate no invariant, replay identically, need only the pinned exceptions, and reach every kind of fault', {
  timeout: 600_000,
}, () => {
  const { stdout, stderr } = simulate('1-300', '--json', '--jobs=1')
  expect(stdout).toBe('')
  expect(stderr).toMatch(/^0 of 300 seeds failed/m)
  expect(stderr).not.toMatch(/^Faults .* 0$/m)
  // A change of the timing can change these too. In review, check that no exception has become wider.
  expect(stderr.match(/(?<=^Exception +)\S.*/gm)).toEqual(['hiddenOwner: 153 236', 'blockedThread: 21'])
  expect(Number(/^Excused +([\d.]+) %/m.exec(stderr)?.[1])).toBeLessThanOrEqual(22.9)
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
