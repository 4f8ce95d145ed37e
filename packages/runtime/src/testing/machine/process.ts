import type { Clock } from '../../clock.ts'
import type { Network } from '../../network.ts'
import { type Platform, platformKey } from '../../platform.ts'
import { sleep } from '../../sleep.ts'
import { RunQueueDelay } from '../../thread/run-queue-delay.ts'
import { createThreadHost } from '../../thread/worker-module.ts'
import type { MemoryHost } from '../memory-network/host.ts'
import type { MemoryLoopback } from './loopback.ts'
import { portPair } from './ports.ts'
import { MemoryThread, once } from './thread.ts'
import { SocketTable, threadNetwork } from './thread-network.ts'

/** The duration of `nft` on a busy host. */
const nftMs = 200

/** The options with which `createSpeaker`, `holdAddress`, `join` and `Gossip.create` run in a simulated process. */
export interface ProcessOptions {
  readonly network: Network
  readonly clock: Clock
  readonly random: () => number
}

/** A thread of a simulated process. Each fault returns the function that ends it. */
export type ProcessThread = Pick<MemoryThread, 'isRunning' | 'enter' | 'pause' | 'starve'>

/**
 * A process on a `MemoryMachine`. As in production, Carillon runs gossip, ARP and NDP in the network thread, which exchanges
 * messages with the main thread, and a native thread sends heartbeats. Code that uses `options` runs in the main thread.
 */
export class MemoryProcess {
  /** The `network`, `clock` and `random` of this process. Pass them to `createSpeaker`, `holdAddress` or `join`. */
  readonly options: ProcessOptions
  /** The thread of the program. `pause()` blocks it, and `starve(ms)` makes it wait for a CPU. */
  readonly mainThread: ProcessThread
  /** The thread of gossip, ARP and NDP. It has the same faults as `mainThread`. */
  readonly networkThread: ProcessThread
  readonly #threads: readonly MemoryThread[]
  readonly #sockets = new SocketTable()

  /** @internal */
  constructor(
    host: MemoryHost,
    loopback: MemoryLoopback,
    time: Clock,
    random: () => number,
    bootedAt = Number.NEGATIVE_INFINITY,
  ) {
    const thread = (): MemoryThread => new MemoryThread(time, random)
    const [main, worker, native] = [thread(), thread(), thread()]
    this.#threads = [native, worker, main]
    this.mainThread = main
    this.networkThread = worker
    const schedstat = (): string => main.schedstat
    const workerNetwork = threadNetwork(host, this.#sockets, worker, native)
    const shared = createThreadHost({
      network: async () => workerNetwork,
      loopback,
      clock: worker.clock,
      random,
      defer: run => void time.after(0, () => worker.enter(run)),
      runQueueDelay: new RunQueueDelay(worker.clock, schedstat),
    })
    const platform: Platform = {
      loopback,
      schedstat,
      uptimeMs: () => time.now() - bootedAt,
      async runNft(script) {
        // Only a script that adds rules takes noticeable time.
        if (script.includes('chain ')) await sleep(main.clock, nftMs)
        loopback.rules = script
        return ''
      },
      runInNetworkThread({ serve }) {
        const [near, far] = portPair(time, main, worker)
        worker.enter(() => serve(far, shared))
        return near
      },
    }
    const network = { ...threadNetwork(host, this.#sockets, main, native), [platformKey]: platform }
    this.options = { network, clock: main.clock, random }
  }

  /** Stops all threads, as SIGSTOP does, until the returned function is called. The kernel still accepts connections. */
  pause(): () => void {
    return once(...this.#threads.map(thread => thread.pause()))
  }

  /** Ends the process, as SIGKILL does. Its sockets close, and its addresses stay on `lo`. */
  kill(): void {
    for (const thread of this.#threads) thread.exit()
    this.#sockets.closeAll()
  }
}
