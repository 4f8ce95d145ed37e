import { generate, generateLeased } from './generate.ts'
import { play } from './play.ts'
import type { Outcome } from './report.ts'
import type { Scenario } from './scenario.ts'
import { generateRanked, generateWithSettings } from './settings/generate.ts'
import { compareWithoutRanks } from './settings/rank-comparison.ts'

/** Each family numbers its seeds separately, so that a new family changes no history. */
export const generators = {
  faults: generate,
  leased: generateLeased,
  settings: generateWithSettings,
  ranked: generateRanked,
}

/** The work of a worker thread for each fault seed. */
export interface FaultJob {
  readonly kind: 'faults'
  /** Runs this scenario with the timing of each seed, instead of the seed's own scenario. */
  readonly scenario: Scenario | undefined
  readonly family: keyof typeof generators
  /** Every seed that is a multiple of this number runs twice, to check that the traces are identical. */
  readonly replayEvery: number
}

export async function playFaultSeed(job: FaultJob, seed: number): Promise<Outcome> {
  const generator = generators[job.family]
  const scenario = job.scenario ? { ...job.scenario, seed } : generator(seed)
  const { timeline, ...result } = await play(scenario)

  const violations = [...result.violations]
  if (job.family === 'ranked') violations.push(...(await compareWithoutRanks(scenario, result)))
  if (seed % job.replayEvery === 0 && String((await play(scenario)).timeline) !== String(timeline))
    violations.push({ invariant: 'nondeterministic', at: 0, message: 'a replay has another trace' })
  return { ...result, violations, scenario }
}
