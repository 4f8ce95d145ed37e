import { existsSync } from 'node:fs'
import { MessageChannel, SHARE_ENV, Worker } from 'node:worker_threads'
import { moduleFile } from '../module-file.ts'
import { Channel, type ChannelEvents, type Procedures } from './channel.ts'
import type { OpenRequest } from './worker.ts'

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
const program = threadModule('worker', import.meta.url)

interface NetworkWorker {
  readonly worker: Worker
  /** Open channels. */
  users: number
}

let running: NetworkWorker | undefined

function start(program: URL): NetworkWorker {
  const worker = new Worker(program, {
    name: 'carillon-wire',
    env: SHARE_ENV,
    // A worker inherits this flag of `node --eval`, and then refuses to run a file.
    ...(process.execArgv.some(arg => arg.startsWith('--input-type')) && { execArgv: [] }),
    resourceLimits: { maxYoungGenerationSizeMb: youngGenerationMb, maxOldGenerationSizeMb: oldGenerationMb },
  })
  const thread: NetworkWorker = { worker, users: 0 }
  const ended = (): void => {
    if (running === thread) running = undefined
  }
  // Users learn about the exit when their ports close.
  worker.on('error', ended)
  worker.on('exit', ended)
  worker.unref()
  return thread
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
 * the lease's renewals.
 */
export function preloadVipModules(): void {
  for (const { href } of vipModules) running?.worker.postMessage({ module: href } satisfies OpenRequest)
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
  return new Channel<Remote>(port1, offered, events)
}
