import { isDeepStrictEqual } from 'node:util'
import type { Violation } from '../trace.ts'
import { generateKubernetes } from './generate.ts'
import { playKubernetes } from './play.ts'
import type { KubernetesScenario } from './scenario.ts'

/** The work of a worker thread for each Kubernetes seed. */
export interface KubernetesJob {
  readonly kind: 'kubernetes'
  /** Runs this scenario with the timing of each seed, instead of the seed's own scenario. */
  readonly scenario: KubernetesScenario | undefined
  /** Every seed that is a multiple of this number runs twice, to check that the logs are identical. */
  readonly replayEvery: number
}

export interface KubernetesResult {
  readonly scenario: KubernetesScenario
  readonly violations: readonly Violation[]
}

async function violationsOf(
  scenario: KubernetesScenario,
  isReplayed: boolean,
): Promise<readonly Violation[]> {
  if (!isReplayed) return (await playKubernetes(scenario)).violations

  const first = await playKubernetes(scenario, true)
  const second = await playKubernetes(scenario, true)
  if (isDeepStrictEqual(first, second)) return first.violations
  return [{ invariant: 'nondeterministic', at: 0, message: 'a replay has another timeline' }]
}

export async function playKubernetesSeed(job: KubernetesJob, seed: number): Promise<KubernetesResult> {
  const scenario = job.scenario ? { ...job.scenario, seed } : generateKubernetes(seed)
  try {
    return { scenario, violations: await violationsOf(scenario, seed % job.replayEvery === 0) }
  } catch (error) {
    // An exception fails its own seed, and the other seeds still run.
    return { scenario, violations: [{ invariant: 'error', at: 0, message: String(error) }] }
  }
}
