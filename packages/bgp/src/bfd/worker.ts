// The thread that runs BFD: an engine that is controlled by messages. Started by `ThreadRunner`.
import { parentPort, workerData } from 'node:worker_threads'
import type { Network } from '@carillon/runtime'
import { raisePriority } from '@carillon/runtime/unstable'
import { Engine } from './engine.ts'
import { secureRandom } from './random.ts'
import type { Command } from './report.ts'
import { StallTolerantClock } from './stall-tolerant-clock.ts'
import type { Ping, Ready, ThreadData } from './thread.ts'

interface Exports {
  readonly setUrgency?: (urgent: boolean) => string
  readonly [name: string]: unknown
}

function networkOf(exports: Exports, { module, export: name }: ThreadData): Network {
  const found = exports[name] as Network | (() => Network) | undefined
  if (found === undefined) throw new TypeError(`${module} exports no ${name}`)
  return typeof found === 'function' ? found() : found
}

const main = parentPort
if (main) {
  const data = workerData as ThreadData
  const exports = (await import(data.module)) as Exports
  /** Resolves the pings that the main thread has not echoed yet, oldest first. */
  const pings: (() => void)[] = []
  const engine = new Engine({
    network: networkOf(exports, data),
    clock: new StallTolerantClock(),
    random: secureRandom,
    report: report => main.postMessage(report),
    pingMainThread: () =>
      new Promise(resolve => {
        pings.push(resolve)
        main.postMessage({ type: 'ping' } satisfies Ping)
      }),
  })
  main.on('message', (message: Command | Ping) => {
    if ('do' in message) engine.execute(message)
    else pings.shift()?.()
  })
  const urgency = exports.setUrgency === undefined ? 'none' : raisePriority(exports.setUrgency)
  main.postMessage({ type: 'ready', urgency } satisfies Ready)
}
