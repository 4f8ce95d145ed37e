import { stderr } from 'node:process'
import type { BenchResult } from './support/result.ts'
import { choice } from './support/settings.ts'
import { Simulation } from './support/simulation.ts'

/** The number of cores for each number of members. */
const coresOf: Readonly<Record<string, number>> = { 40: 2, 100: 2, 250: 250, 1000: 1000 }
const limitMs = 60_000
/** The traffic of an event is counted for at least this long. */
const eventMs = 8000

/**
 * Simulates gossip members that lose a quarter of their number, which then returns. `CARILLON_BENCH_NODES` selects
 * among the sizes. The model covers gossip only, not the planner or the announcers. It gives each member a core of its own,
 * and each lost member an arbitrary survivor as its standby. Traffic is counted without TCP.
 */
export async function run(): Promise<BenchResult[]> {
  const results: BenchResult[] = []
  for (const size of choice('CARILLON_BENCH_NODES', Object.keys(coresOf))) {
    const cores = coresOf[size] ?? 1
    await using simulation = await Simulation.form(Number(size), cores)
    const add = (name: string, value: number, unit: string): void => {
      results.push({ name: `${size} members on ${cores} cores, ${name}`, value, unit })
      // The largest size takes minutes, so report progress.
      stderr.write(`${size} members, ${name}: ${Number(value.toPrecision(3))} ${unit}\n`)
    }
    const idle = simulation.usage()
    await simulation.run(2000)
    add('idle: packets per member', (simulation.usage().packets - idle.packets) / 2, '1/s')
    add('idle: bytes per member', (simulation.usage().bytes - idle.bytes) / 2, 'B/s')
    for (const [event, cause] of [
      ['rack lost', () => simulation.loseRack()],
      ['rack returns', () => simulation.restoreRack()],
    ] as const) {
      const before = simulation.usage()
      cause()
      const knownMs = await simulation.untilStandbysKnow(limitMs)
      if (event === 'rack lost') add(`${event}: until the standbys know`, knownMs, 'ms')
      const ms = knownMs + (await simulation.converge(limitMs))
      await simulation.run(eventMs - ms)
      const after = simulation.usage()
      add(`${event}: until converged`, ms / 1000, 's')
      add(`${event}: packets per member`, after.packets - before.packets, '')
      add(`${event}: bytes per member`, (after.bytes - before.bytes) / 1000, 'kB')
      add(`${event}: CPU per member`, after.cpuMs - before.cpuMs, 'ms')
    }
    add('false failures', simulation.falseFailures, '')
  }
  return results
}
