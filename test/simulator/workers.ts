import { once } from 'node:events'
import { parentPort, Worker, workerData } from 'node:worker_threads'
import { generate, generateLeased } from './generate.ts'
import { play } from './play.ts'
import type { Outcome } from './report.ts'
import type { Scenario } from './scenario.ts'

export interface Range {
  readonly first: number
  readonly last: number
  /** Runs this scenario with the timing of each seed, instead of the seed's own scenario. */
  readonly scenario?: Scenario | undefined
  readonly isLeased: boolean
  /** Every seed that is a multiple of this number runs twice, to check that the traces are identical. */
  readonly replayEvery: number
}

/** Runs a range of seeds in worker threads, which load `entry` and call `serveRange`. */
export async function runRange(
  entry: URL,
  range: Range,
  jobs: number,
  done: (outcome: Outcome) => void,
): Promise<void> {
  const taken = new Int32Array(new SharedArrayBuffer(4))
  // Nearly all objects die with their run, so a large young generation saves most of the garbage collection.
  const options = { workerData: { ...range, taken }, resourceLimits: { maxYoungGenerationSizeMb: 384 } }
  await Promise.all(
    Array.from({ length: jobs }, () => once(new Worker(entry, options).on('message', done), 'exit')),
  )
}

export async function serveRange(): Promise<void> {
  const {
    first,
    last,
    scenario: fixed,
    isLeased,
    replayEvery,
    taken,
  } = workerData as Range & { readonly taken: Int32Array }
  const next = (): number => first + Atomics.add(taken, 0, 1)
  for (let seed = next(); seed <= last; seed = next()) {
    const scenario = fixed ? { ...fixed, seed } : (isLeased ? generateLeased : generate)(seed)
    const { timeline, ...result } = await play(scenario)
    const violations = [...result.violations]
    if (seed % replayEvery === 0 && String((await play(scenario)).timeline) !== String(timeline))
      violations.push({ invariant: 'nondeterministic', at: 0, message: 'a replay has another trace' })
    parentPort?.postMessage({ ...result, violations, scenario } satisfies Outcome)
  }
}
