// Worker thread that fuzzes one parser at a time, so that the main thread can terminate it if an input hangs.
import { performance } from 'node:perf_hooks'
import { parentPort, workerData } from 'node:worker_threads'
import { seededRandom } from '@carillon/core/testing'
import { corpusOf } from './corpus.ts'
import { mutate } from './mutate.ts'
import type { Parser } from './parser.ts'
import { parsers } from './parsers.ts'
import { header, type Task, type TaskResult, timeoutMs } from './work.ts'

/** Maximum number of failures, and of new inputs, reported per parser. */
const maxReported = 20

const sharedBuffer = workerData as SharedArrayBuffer
const counter = new Int32Array(sharedBuffer, 0, 2)
const shown = new Uint8Array(sharedBuffer, header)

function show(bytes: Uint8Array, run: number): void {
  const size = Math.min(bytes.length, shown.length)
  shown.set(bytes.subarray(0, size))
  Atomics.store(counter, 1, size)
  Atomics.store(counter, 0, run)
}

async function fuzz({ name, read, words = [] }: Parser, { seed, seconds }: Task): Promise<TaskResult> {
  const random = seededRandom(seed)
  const pool = corpusOf(name).map(({ bytes }) => bytes)
  const outcomes = new Set<string>()
  const reported = new Set<string>()
  const found: Uint8Array[] = []
  const failures: { bytes: Uint8Array; message: string }[] = []
  let runs = 0
  const tryOut = async (bytes: Uint8Array, known: boolean): Promise<void> => {
    show(bytes, ++runs)
    const from = performance.now()
    try {
      const outcome = await read(bytes)
      const took = performance.now() - from
      if (took > timeoutMs) throw new Error(`reading it took ${Math.round(took)} ms`)
      if (outcomes.has(outcome)) return
      outcomes.add(outcome)
      if (known) return
      pool.push(bytes)
      if (found.length < maxReported) found.push(bytes)
    } catch (error) {
      const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
      const kind = message.replace(/\d+/g, 'n')
      if (reported.has(kind) || failures.length >= maxReported) return
      reported.add(kind)
      failures.push({ bytes, message })
    }
  }
  for (const bytes of [...pool]) await tryOut(bytes, true)
  const end = performance.now() + seconds * 1000
  while (performance.now() < end) await tryOut(mutate(random, pool, words), false)
  return { runs, found, failures }
}

parentPort?.on('message', (task: Task) => {
  const parser = parsers.find(({ name }) => name === task.parser)
  if (!parser) throw new Error(`there is no parser ${task.parser}`)
  void fuzz(parser, task).then(done => parentPort?.postMessage(done))
})
