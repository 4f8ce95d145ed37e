import { expect, it } from 'vitest'
import { simulate } from '../../support/memory/simulate.ts'
import { play } from '../../support/simulator/play.ts'

it('a leased VIP is never served outside its term', () => {
  expect(simulate('1-40', '--leased', '--json', '--jobs=1')).toMatchObject({ stdout: '', status: 0 })
})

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
