import { env } from 'node:process'
import { expect, it } from 'vitest'
import { QuorumSimulation } from '../test-support/quorum-simulation.ts'

// CARILLON_SEEDS=10000 runs the full series, and CARILLON_SEED repeats a failure.
const seeds = Number(env.CARILLON_SEEDS ?? 40)
const firstSeed = Number(env.CARILLON_SEED ?? 1)

it(
  `with a quorum, terms never overlap, tokens rise and tasks resume within 3 s (${seeds} seeds)`,
  async () => {
    const failures: string[] = []
    let history = ''
    let terms = 0
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      const simulation = new QuorumSimulation(seed)
      await simulation.run()
      terms += simulation.terms
      if (simulation.violations.length === 0) continue
      failures.push(`seed ${seed}: ${simulation.violations[0]}`)
      history ||= simulation.history.join('\n')
    }
    expect(failures, history).toEqual([])
    expect(terms).toBeGreaterThan(3 * seeds)
  },
  180_000 + seeds * 500,
)
