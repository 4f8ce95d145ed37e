import { generate, generateLeased } from './generate.ts'
import { play } from './play.ts'
import type { Outcome } from './report.ts'
import type { Scenario } from './scenario.ts'

/** The work of a worker thread for each fault seed. */
export interface FaultJob {
  readonly kind: 'faults'
  /** Runs this scenario with the timing of each seed, instead of the seed's own scenario. */
  readonly scenario: Scenario | undefined
  readonly isLeased: boolean
  /** Every seed that is a multiple of this number runs twice, to check that the traces are identical. */
  readonly replayEvery: number
}

export async function playFaultSeed(job: FaultJob, seed: number): Promise<Outcome> {
  const generator = job.isLeased ? generateLeased : generate
  const scenario = job.scenario ? { ...job.scenario, seed } : generator(seed)
  const { timeline, ...result } = await play(scenario)

  const violations = [...result.violations]
  if (seed % job.replayEvery === 0 && String((await play(scenario)).timeline) !== String(timeline))
    violations.push({ invariant: 'nondeterministic', at: 0, message: 'a replay has another trace' })
  return { ...result, violations, scenario }
}
