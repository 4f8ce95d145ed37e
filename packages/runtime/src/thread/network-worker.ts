import { existsSync } from 'node:fs'
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads'
import { moduleFile } from '../module-file.ts'
import { Channel, type ChannelEvents, type Procedures, type ThreadPort } from './channel.ts'
import type { OpenRequest } from './worker.ts'
import { workerEnvironment } from './worker-environment.ts'

/** Size of the young generation: enough for seconds of packets, and small enough to collect in under a millisecond. */
const youngGenerationMb = 4
/**
 * Limit of the old generation: twenty times the need of 10,000 addresses. V8 lets garbage grow in proportion
 * to the limit, by default to three times the live size.
 */
const oldGenerationMb = 512

/**
 * The URL of a sibling module of `from`, if a worker can run it. Undefined in a bundled program, and for
 * TypeScript sources under a test runner.
 */
export function threadModule(name: string, from: string | undefined): URL | undefined {
  const module = new URL(`./${name}.js`, moduleFile(from))
  return existsSync(module) ? module : undefined
}

/** The worker's entry module. Undefined if no worker can be started. */
let program = threadModule('worker', import.meta.url)

/** Replaces the worker's entry module, for a bundle that has its own. Call it before the worker starts. */
export function setNetworkWorkerProgram(url: URL | undefined): void {
  program = url
}

interface NetworkWorker {
  readonly worker: Worker
  /** Resolves when the thread has exited, to the error that has ended it. */
  readonly exited: Promise<Error>
  /** Open channels. */
  users: number
}

let running: NetworkWorker | undefined

function start(program: URL): NetworkWorker {
  const worker = new Worker(program, {
    name: 'carillon-wire',
    ...workerEnvironment([program.href]),
    resourceLimits: { maxYoungGenerationSizeMb: youngGenerationMb, maxOldGenerationSizeMb: oldGenerationMb },
  })
  const exited = new Promise<Error>(resolve => {
    const end = (cause: Error): void => {
      if (running?.worker === worker) running = undefined
      resolve(cause)
    }
    worker.on('error', error => end(error instanceof Error ? error : new Error(String(error))))
    worker.on('exit', code => end(new Error(`exit code ${code}`)))
  })
  worker.unref()
  return { worker, exited, users: 0 }
}

/**
 * A port whose `close` event has the cause. The worker never closes a port itself, so a port that this thread has not closed means
 * that the worker is exiting. Node may report the worker's error only after that.
 */
function withCause(port: MessagePort, { worker, exited }: NetworkWorker): ThreadPort {
  let isClosedHere = false
  return {
    postMessage: message => port.postMessage(message),
    on: (event, listener) => port.on(event, listener),
    once: (event, listener) =>
      port.once(event, () => {
        if (isClosedHere) return listener()
        // The closed port no longer keeps the process alive until the exit is reported.
        worker.ref()
        void exited.then(listener)
      }),
    close() {
      isClosedHere = true
      port.close()
    },
  }
}

/** Starts the network worker early, so that its startup overlaps with other work. */
export function startNetworkWorker(): void {
  if (program) running ??= start(program)
}

const vipModules: URL[] = []

/** A `threadModule` that serving a VIP needs; see `preloadVipModules`. */
export function vipThreadModule(name: string, from: string | undefined): URL | undefined {
  const module = threadModule(name, from)
  if (module) vipModules.push(module)
  return module
}

/**
 * Makes a running worker load each `vipThreadModule` of the imported packages. During a term, the loading would delay the VIP and
 * the lease's renewals, and the files may be missing by then. Never rejects: the user of a module gets its error.
 */
export async function preloadVipModules(): Promise<void> {
  if (running) await Promise.allSettled(vipModules.map(load))
}

/** A channel answers every request, even for an unknown procedure, once its module runs. */
async function load(module: URL): Promise<void> {
  const channel = openWorkerChannel<{ ping(): void }>(module, {}, {})
  await channel.ask('ping').finally(() => channel.close())
}

/**
 * Runs a module in the network worker, and opens a channel to it. Each process has one such thread, reserved
 * for time-critical network work. The module must export `serve` (see `NetworkWorkerModule`). The worker
 * terminates when its last channel closes.
 */
export function openWorkerChannel<Remote extends Procedures<Remote>>(
  module: URL | undefined,
  offered: object,
  events: ChannelEvents,
): Channel<Remote> {
  if (!program || !module) throw new TypeError('the network worker is not available in this program')
  running ??= start(program)
  const thread = running
  const { port1, port2 } = new MessageChannel()
  thread.users++
  port1.once('close', () => {
    if (--thread.users > 0) return
    if (running === thread) running = undefined
    void thread.worker.terminate()
  })
  thread.worker.postMessage({ module: module.href, port: port2 } satisfies OpenRequest, [port2])
  return new Channel<Remote>(withCause(port1, thread), offered, events)
}
