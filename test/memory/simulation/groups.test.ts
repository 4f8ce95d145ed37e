import { seededRandom } from '@carillon/core/testing'
import { expect, it } from 'vitest'
import { runChaos } from '../../support/chaos-events.ts'
import { membersOf } from '../../support/memory/simulated-members.ts'
import { SimulatedWorkers } from '../../support/memory/simulated-workers.ts'

const names = Array.from({ length: 6 }, (_, i) => `worker-${i}`)
const tasks = Array.from({ length: 6 }, (_, i) => `part-${i}`)

it.each([1, 2, 3])(
  'every task resumes within 3 s of a random failure, and no acknowledged message is lost (seed %i)',
  async seed => {
    const simulation = new SimulatedWorkers(seed, tasks)
    for (const name of names) await simulation.start(name)
    const { lines, faults } = await runChaos(membersOf(simulation, names), seededRandom(seed), 25)
    const views = [...simulation.workers].map(({ group }) => group.members.map(({ name }) => name).join())
    expect(new Set(views).size, [...views, ...lines].join('\n')).toBe(1)
    for (const task of tasks) expect(simulation.running(task), `${task}\n${lines.join('\n')}`).toHaveLength(1)
    expect([...faults, ...simulation.violations], lines.join('\n')).toEqual([])
  },
)
