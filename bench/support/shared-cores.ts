import type { Clock, Network } from '@carillon/core'
import type { Datagrams, Stream } from '@carillon/runtime'

/** CPU time in milliseconds, fitted to profiles of `carillon run` in a fleet that overloads its machine. */
const costs = { wakeUp: 0.1, timer: 0.05, sent: 0.08, received: 0.1, connection: 1, perKilobyte: 0.5 }

/** A simulated process. Its timers and packets wait until a core runs it. */
export interface SimulatedProcess {
  readonly clock: Clock
  readonly network: Network
  /** The CPU time used so far, in milliseconds. */
  readonly usedMs: () => number
}

interface Task {
  readonly costMs: number
  readonly run: () => void
}

interface ProcessState {
  tasks: Task[]
  isRunnable: boolean
  usedMs: number
}

/**
 * A model of CPU cores that simulated processes share. Runnable processes take turns. In its turn, a process
 * handles all its pending events, and occupies the core for their cost. The sockets have no heartbeat offload.
 */
export class SharedCores {
  readonly #clock: Clock
  readonly #runQueue: ProcessState[] = []
  #idleCores: number

  constructor(clock: Clock, cores: number) {
    this.#clock = clock
    this.#idleCores = cores
  }

  spawn(network: Network): SimulatedProcess {
    const state: ProcessState = { tasks: [], isRunnable: false, usedMs: 0 }
    const enqueue = (costMs: number, run: () => void = () => {}): void => {
      state.tasks.push({ costMs, run })
      this.#wake(state)
    }
    const later = <T>(costMs: number, value: T): Promise<T> =>
      new Promise(resolve => enqueue(costMs, () => resolve(value)))
    const costOf = ({ length }: Uint8Array): number => costs.received + (costs.perKilobyte * length) / 1000
    const delayed = (stream: Stream): Stream => {
      const emit = stream.emit.bind(stream)
      stream.emit = (event: string | symbol, ...values: unknown[]): boolean => {
        if (event === 'data') enqueue(costOf(values[0] as Uint8Array), () => emit(event, ...values))
        else if (event === 'end' || event === 'close') enqueue(0, () => emit(event, ...values))
        else return emit(event, ...values)
        return true
      }
      return stream
    }
    const datagramsOf = (socket: Datagrams): Datagrams => ({
      local: socket.local,
      send(to, bytes) {
        enqueue(costs.sent)
        socket.send(to, bytes)
      },
      receive: handle =>
        socket.receive((from, bytes, info) => {
          const copy = bytes.slice()
          enqueue(costOf(copy), () => handle(from, copy, info))
        }),
      [Symbol.asyncDispose]: () => socket[Symbol.asyncDispose](),
    })
    return {
      usedMs: () => state.usedMs,
      clock: {
        now: () => this.#clock.now(),
        date: () => this.#clock.date(),
        after: (ms, run) => {
          let isCancelled = false
          const cancel = this.#clock.after(ms, () => enqueue(costs.timer, () => isCancelled || run()))
          return () => {
            isCancelled = true
            cancel()
          }
        },
      },
      network: {
        isSimulated: true,
        datagrams: async (at, options) => datagramsOf(await network.datagrams(at, options)),
        connect: async (to, options) => later(costs.connection, delayed(await network.connect(to, options))),
        async listen(at, options) {
          const listener = await network.listen(at, options)
          return {
            local: listener.local,
            accept: handle =>
              listener.accept(stream => enqueue(costs.connection, () => handle(delayed(stream)))),
            [Symbol.asyncDispose]: () => listener[Symbol.asyncDispose](),
          }
        },
        frames: (link, type, filter) => network.frames(link, type, filter),
        icmp6: (link, types) => network.icmp6(link, types),
        links: () => network.links(),
      },
    }
  }

  #wake(state: ProcessState): void {
    if (state.isRunnable) return
    state.isRunnable = true
    this.#runQueue.push(state)
    if (this.#idleCores === 0) return
    this.#idleCores--
    this.#clock.after(0, () => this.#runNext())
  }

  #runNext(): void {
    const state = this.#runQueue.shift()
    if (!state) {
      this.#idleCores++
      return
    }
    let costMs = costs.wakeUp
    for (let task = state.tasks.shift(); task; task = state.tasks.shift()) {
      costMs += task.costMs
      task.run()
    }
    state.usedMs += costMs
    this.#clock.after(costMs, () => {
      state.isRunnable = false
      if (state.tasks.length > 0) this.#wake(state)
      this.#runNext()
    })
  }
}
