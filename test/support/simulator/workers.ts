import { once } from 'node:events'
import { parentPort, Worker, workerData } from 'node:worker_threads'

/** A range of seeds, and the threads that run it. */
export interface Range {
  readonly first: number
  readonly last: number
  readonly threads: number
  /** Skips the seeds without a BGP router. */
  readonly isBgpOnly: boolean
  /** The module that each thread loads. It must call `serveRange`. */
  readonly entry: URL
}

interface Assignment<Job> extends Pick<Range, 'first' | 'last' | 'isBgpOnly'> {
  readonly job: Job
  /** The number of seeds that the threads have begun. */
  readonly taken: Int32Array
}

/** Runs a job for each seed of a range in worker threads. */
export async function runRange<Result>(
  { first, last, threads, isBgpOnly, entry }: Range,
  job: object,
  done: (result: Result) => void,
): Promise<void> {
  const taken = new Int32Array(new SharedArrayBuffer(4))
  const assignment: Assignment<object> = { first, last, isBgpOnly, job, taken }
  // Nearly all objects die with their run, so a large young generation saves most of the garbage collection.
  const options = { workerData: assignment, resourceLimits: { maxYoungGenerationSizeMb: 384 } }
  await Promise.all(
    Array.from({ length: threads }, () => once(new Worker(entry, options).on('message', done), 'exit')),
  )
}

/** Plays seeds in a worker thread until the range is exhausted. */
export async function serveRange<Job>(
  playSeed: (job: Job, seed: number) => Promise<object>,
  hasBgp: (job: Job, seed: number) => boolean,
): Promise<void> {
  const { first, last, isBgpOnly, job, taken } = workerData as Assignment<Job>
  const next = (): number => first + Atomics.add(taken, 0, 1)
  for (let seed = next(); seed <= last; seed = next())
    if (!isBgpOnly || hasBgp(job, seed)) parentPort?.postMessage(await playSeed(job, seed))
}
