// The command `npm run simulate -- families`, which prints the table of docs/reference/guarantees.md.
import type { FaultJob } from '../job.ts'
import type { KubernetesJob, KubernetesResult } from '../kubernetes/job.ts'
import { excusedPercent, type Outcome } from '../report.ts'
import type { RoutineJob, RoutineResult } from '../routine/job.ts'
import { exceptionNames, isHarm } from '../routine/judge/finding.ts'
import { type Range, runRange } from '../workers.ts'

interface Summary {
  readonly failedSeeds: readonly number[]
  readonly excused: string
}

interface Family {
  readonly title: string
  /** The published range begins with seed 1. */
  readonly lastSeed: number
  run(range: Range, replayEvery: number): Promise<Summary>
}

const noExceptions = 'no exceptions'

async function resultsOf<Result>(range: Range, job: object): Promise<readonly Result[]> {
  const results: Result[] = []
  await runRange<Result>(range, job, result => results.push(result))
  return results
}

function failedSeedsOf(results: readonly (Outcome | KubernetesResult)[]): readonly number[] {
  return results.filter(({ violations }) => violations.length > 0).map(({ scenario }) => scenario.seed)
}

function faultRunner(family: FaultJob['family']): Family['run'] {
  return async (range, replayEvery) => {
    const job: FaultJob = { kind: 'faults', family, scenario: undefined, replayEvery }
    const outcomes = await resultsOf<Outcome>(range, job)
    const excused = family === 'leased' ? noExceptions : excusedPercent(outcomes)
    return { failedSeeds: failedSeedsOf(outcomes), excused }
  }
}

async function runKubernetes(range: Range, replayEvery: number): Promise<Summary> {
  const job: KubernetesJob = { kind: 'kubernetes', scenario: undefined, replayEvery }
  const results = await resultsOf<KubernetesResult>(range, job)
  return { failedSeeds: failedSeedsOf(results), excused: noExceptions }
}

/** Routine seeds have no fault time, so their row counts the seeds that need an exception. */
async function runRoutine(range: Range, replayEvery: number): Promise<Summary> {
  const job: RoutineJob = { kind: 'routine', clusters: ['current'], scenario: undefined, replayEvery }
  const results = await resultsOf<RoutineResult>(range, job)
  const failed = results.filter(({ findings }) => findings.current.some(isHarm))
  const excused = results.filter(({ findings }) =>
    findings.current.some(({ allowance }) => exceptionNames.some(name => name === allowance)),
  )
  return {
    failedSeeds: failed.map(({ scenario }) => scenario.seed),
    excused: `no fault time; exceptions in ${excused.length} of the seeds`,
  }
}

const families: readonly Family[] = [
  { title: 'Faults', lastSeed: 2000, run: faultRunner('faults') },
  { title: 'Settings', lastSeed: 300, run: faultRunner('settings') },
  { title: 'Ranked routes', lastSeed: 2000, run: faultRunner('ranked') },
  { title: 'Leased VIP', lastSeed: 300, run: faultRunner('leased') },
  { title: 'Kubernetes', lastSeed: 400, run: runKubernetes },
  { title: 'Routine work', lastSeed: 300, run: runRoutine },
]

/** Such as `2 (seeds 7, 12)`. */
function describeFailures(seeds: readonly number[]): string {
  if (seeds.length === 0) return '0'
  const noun = seeds.length === 1 ? 'seed' : 'seeds'
  return `${seeds.length} (${noun} ${seeds.toSorted((a, b) => a - b).join(', ')})`
}

/**
 * Runs every family, and prints its row of a Markdown table as soon as it is known. Returns whether all seeds have passed.
 *
 * @param rangeFor the seeds to run, given the family's published range, such as `1-300`
 */
export async function printFamilies(
  rangeFor: (published: string) => Range,
  replayEvery: number,
): Promise<boolean> {
  // An invalid range must fail before the table begins.
  const runs = families.map(family => ({ family, range: rangeFor(`1-${family.lastSeed}`) }))
  console.log('| Family | Seeds | Failures | Excused time |\n|---|---|---|---|')

  let hasPassed = true
  for (const { family, range } of runs) {
    const { failedSeeds, excused } = await family.run(range, replayEvery)
    const seeds = `${range.first} to ${range.last}`
    console.log(`| ${family.title} | ${seeds} | ${describeFailures(failedSeeds)} | ${excused} |`)
    if (failedSeeds.length > 0) hasPassed = false
  }
  return hasPassed
}
