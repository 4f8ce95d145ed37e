import { expect, it } from 'vitest'
import { testScenariosIn } from '../../support/memory/scenarios.ts'
import { play } from '../../support/simulator/play.ts'

testScenariosIn('.')

it.each([
  {
    seed: 65_477,
    vips: ['fd09::1:111'],
    embedded: true,
    holdDownMs: 3000,
    faults: [
      { kind: 'blockMainThread', node: 2, at: 0, ms: 8619 },
      { kind: 'replay', node: 1, at: 2716, ms: 480 },
    ],
  },
  {
    seed: 85_785,
    vips: ['10.9.1.107'],
    faults: [
      { kind: 'dropOutbound', node: 1, at: 0, ms: 3000 },
      { kind: 'blockMainThread', node: 1, at: 230, ms: 20_000 },
      { kind: 'stop', node: 2, at: 7785, ms: 3000 },
    ],
  },
] as const)(
  'a sticky owner that restarts while its peer is blocked gets its claim back afterwards (seed $seed)',
  async scenario => {
    expect((await play({ ...scenario, nodes: 2, sticky: true })).violations).toEqual([])
  },
)
