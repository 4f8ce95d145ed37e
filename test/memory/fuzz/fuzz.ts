// Usage, on compiled packages: node --import ../../support/lab/typescript.mjs fuzz.ts SECONDS SEED KEEP
// [PARSER...]
// Feeds each parser with mutations of its corpus. A failing input is saved to the corpus, where it becomes a
// regression test.
import { setTimeout as pause } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { keep } from './corpus.ts'
import { parsers } from './parsers.ts'
import { header, sharedBufferBytes, type Task, type TaskResult, timeoutMs } from './work.ts'

const [seconds = '60', seedText = '1', keeps = '', ...filters] = process.argv.slice(2)
const seed = Number(seedText)
const chosen = parsers.filter(({ name }) => filters.length === 0 || filters.some(part => name.includes(part)))
const print = (line: string): boolean => process.stdout.write(`${line}\n`)
const hook = new URL('../../support/lab/typescript.mjs', import.meta.url).href

/** Runs the fuzzing thread, and replaces it if an input hangs or crashes it. */
class FuzzWorker {
  readonly #sharedBuffer = new SharedArrayBuffer(sharedBufferBytes)
  #worker: Worker | undefined

  async fuzz(task: Task): Promise<TaskResult> {
    this.#worker ??= new Worker(new URL('./fuzz-thread.ts', import.meta.url), {
      workerData: this.#sharedBuffer,
      execArgv: ['--import', hook],
    })
    const worker = this.#worker
    const counter = new Int32Array(this.#sharedBuffer, 0, 2)
    Atomics.store(counter, 0, 0)
    let done: TaskResult | undefined
    const onResult = (message: TaskResult): void => {
      done = message
    }
    const fail = async (message: string): Promise<void> => {
      this.#worker = undefined
      const bytes = new Uint8Array(this.#sharedBuffer.slice(header, header + Atomics.load(counter, 1)))
      done ??= { runs: Atomics.load(counter, 0), found: [], failures: [{ bytes, message }] }
      await worker.terminate()
    }
    const died = (error: Error): void => void fail(error.stack ?? error.message)
    worker.once('message', onResult).once('error', died)
    worker.postMessage(task)
    let [last, since] = [0, performance.now()]
    while (!done) {
      await pause(50)
      const now = Atomics.load(counter, 0)
      if (now !== last || now === 0) [last, since] = [now, performance.now()]
      else if (performance.now() - since > 5 * timeoutMs) await fail('the parser hangs on this input')
    }
    worker.off('message', onResult).off('error', died)
    return done
  }

  async end(): Promise<void> {
    await this.#worker?.terminate()
  }
}

if (chosen.length === 0) {
  process.stderr.write(`There is no such parser; there are: ${parsers.map(({ name }) => name).join(', ')}.\n`)
  process.exit(2)
}
print(`seed ${seed}, ${chosen.length} parsers`)
const fuzzer = new FuzzWorker()
let failed = 0
for (const { name } of chosen) {
  const { runs, found, failures } = await fuzzer.fuzz({
    parser: name,
    seed,
    seconds: Number(seconds) / chosen.length,
  })
  print(`${name}: ${runs} inputs, ${found.length} new outcomes, ${failures.length} failures`)
  if (keeps === 'keep') for (const bytes of found) keep(name, 'found', bytes)
  for (const { bytes, message } of failures) print(`  ${keep(name, 'failing', bytes)}\n  ${message}`)
  failed += failures.length
}
await fuzzer.end()
process.exitCode = failed > 0 ? 1 : 0
