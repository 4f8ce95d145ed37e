import { isDeepStrictEqual } from 'node:util'
import { previousRelease } from '../../previous-release.ts'
import { generate } from './generate/generate.ts'
import type { Finding } from './judge/finding.ts'
import { play, type Run } from './play.ts'
import type { Scenario } from './scenario.ts'
import { type ClusterKind, versionsOf } from './versions.ts'

/** The work of a worker thread for each routine seed. */
export interface RoutineJob {
  readonly kind: 'routine'
  readonly clusters: readonly ClusterKind[]
  /** Runs this scenario with the timing of each seed, instead of the seed's own scenario. */
  readonly scenario: Scenario | undefined
  /** Every seed that is a multiple of this number runs twice, to check that the histories are identical. */
  readonly replayEvery: number
}

export interface RoutineResult {
  readonly scenario: Scenario
  /** Empty for a cluster that the job does not include. */
  readonly findings: Readonly<Record<ClusterKind, readonly Finding[]>>
}

/** The previous release must have been built, unless the cluster is `current`. */
export async function playOn(cluster: ClusterKind, scenario: Scenario, hasLogs = false): Promise<Run> {
  return play(scenario, await versionsOf(cluster, scenario.seed, previousRelease.folder), hasLogs)
}

async function findingsOf(
  cluster: ClusterKind,
  scenario: Scenario,
  isReplayed: boolean,
): Promise<readonly Finding[]> {
  try {
    const { findings, history } = await playOn(cluster, scenario)
    if (!isReplayed) return findings

    const replay = await playOn(cluster, scenario)
    if (!isDeepStrictEqual(replay.history, history)) throw new Error('a replay has another history')
    return findings
  } catch (error) {
    // An exception fails its own seed, and the other seeds still run.
    return [{ rule: 'error', address: '', at: 0, message: String(error) }]
  }
}

export async function playRoutineSeed(job: RoutineJob, seed: number): Promise<RoutineResult> {
  const scenario = job.scenario ? { ...job.scenario, seed } : generate(seed)
  const findings: Record<ClusterKind, readonly Finding[]> = { current: [], previous: [], mixed: [] }
  for (const cluster of job.clusters)
    findings[cluster] = await findingsOf(cluster, scenario, seed % job.replayEvery === 0)
  return { scenario, findings }
}
