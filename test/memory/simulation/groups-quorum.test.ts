import { env } from 'node:process'
import { seededRandom } from '@carillon/core/testing'
import { expect, it } from 'vitest'
import { quorumChaosEvents, runChaos } from '../../support/chaos-events.ts'
import { membersOf } from '../../support/memory/simulated-members.ts'
import { SimulatedWorkers } from '../../support/memory/simulated-workers.ts'

const names = Array.from({ length: 5 }, (_, i) => `worker-${i}`)
const tasks = Array.from({ length: 4 }, (_, i) => `part-${i}`)
const seeds = Array.from({ length: Number(env.CARILLON_SEEDS ?? 3) }, (_, i) => i + 1)

it.each(seeds)(
  'with a quorum, terms never overlap, and tasks resume within 3 s of a connected majority (seed %i)',
  async seed => {
    const simulation = new SimulatedWorkers(seed, tasks, 3)
    for (const name of names) await simulation.start(name)
    const members = membersOf(simulation, names)
    const { lines, faults } = await runChaos(members, seededRandom(seed), 25, quorumChaosEvents)
    const leaders = simulation.hasQuorum ? 1 : 0
    for (const task of tasks) expect(simulation.running(task), lines.join('\n')).toHaveLength(leaders)
    expect([...faults, ...simulation.violations], lines.join('\n')).toEqual([])
  },
)
