import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { env, getuid, stderr } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import type { Programs } from './support/chaos/chaos-lab.ts'
import { generateHistory } from './support/chaos/history.ts'
import type { Comparison } from './support/chaos/observation.ts'
import { play } from './support/chaos/play.ts'
import { report } from './support/chaos/report.ts'
import { resultsOf } from './support/chaos/results.ts'
import { compile } from './support/compile.ts'
import type { BenchResult } from './support/result.ts'
import { count, counts } from './support/settings.ts'

/** Debian packages that Carillon is compared with. */
export const peers = ['keepalived']

/** The delay between the first histories of two jobs, so that their daemons do not all start at once. */
const staggerMs = 4000

/**
 * Applies the same random faults to Carillon and keepalived, and measures the clients' outages and the time with two
 * owners. Prints the faults and outages of each history.
 *
 * Settings: `CARILLON_BENCH_RUNS`, the number of histories from seed 1 (24); `CARILLON_BENCH_SEEDS`, a comma-separated
 * list of seeds to replay instead; and `CARILLON_BENCH_JOBS`, the number of concurrent histories (4).
 */
export async function run(): Promise<BenchResult[]> {
  const firstSeeds = Array.from({ length: count('CARILLON_BENCH_RUNS', 24) }, (_, i) => i + 1)
  const seeds = counts('CARILLON_BENCH_SEEDS', firstSeeds)
  const jobs = count('CARILLON_BENCH_JOBS', 4)
  if (getuid?.() !== 0) throw new Error('this benchmark creates network namespaces: run it as root')
  const missing = (env.CARILLON_MISSING ?? '').split(',')
  if (missing.includes('keepalived')) throw new Error('this benchmark needs keepalived')
  const folder = mkdtempSync(join(tmpdir(), 'carillon-chaos-'))
  try {
    const programs = { answers: compile('answers.cc', folder), observer: compile('arp-observer.cc', folder) }
    return resultsOf(await playAll(seeds, jobs, programs))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Plays the histories, `jobs` at a time. After a failure or a signal, all jobs remove their networks before this throws. */
async function playAll(seeds: readonly number[], jobs: number, programs: Programs): Promise<Comparison[]> {
  const controller = new AbortController()
  const { signal } = controller
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.on(name, () => controller.abort(new Error(`interrupted by ${name}`)))
  // The jobs share this iterator, so each seed is played once.
  const queue = seeds.values()
  const comparisons: Comparison[] = []
  async function work(job: number): Promise<void> {
    await pause(job * staggerMs, undefined, { signal })
    for (const seed of queue) {
      signal.throwIfAborted()
      const comparison = await play(generateHistory(seed), programs, signal).catch((cause: unknown) => {
        throw new Error(`the history of seed ${seed} failed`, { cause })
      })
      comparisons.push(comparison)
      stderr.write(report(comparison))
    }
  }
  const length = Math.min(jobs, seeds.length)
  await Promise.all(Array.from({ length }, (_, job) => work(job).catch(error => controller.abort(error))))
  signal.throwIfAborted()
  return comparisons.sort((a, b) => a.history.seed - b.history.seed)
}
