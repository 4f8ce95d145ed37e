import type { Clock, Network } from '@carillon/core'
import type { Stream, Streams } from '@carillon/runtime'
import { withHeartbeats } from '../../../packages/runtime/src/testing/machine/heartbeats.ts'

/**
 * Pauses and resumes a gossip member that has a clock of its own, like SIGSTOP and SIGCONT. While the process is paused, time
 * advances but its timers do not fire, and incoming packets queue in its sockets. On resuming, overdue timers
 * fire first and queued packets are delivered afterwards, as in Node.js.
 */
export class Freezer {
  readonly clock: Clock
  readonly network: Network
  readonly #timers: (() => void)[] = []
  readonly #arrived: (() => void)[] = []
  #frozen = false

  constructor(clock: Clock, network: Network) {
    this.clock = {
      now: () => clock.now(),
      date: () => clock.date(),
      after: (ms, run) => {
        let cancelled = false
        const cancel = clock.after(ms, () => {
          if (!this.#frozen) return run()
          this.#timers.push(() => {
            if (!cancelled) run()
          })
        })
        return () => {
          cancelled = true
          cancel()
        }
      },
    }
    const enter = (run: () => void): void => this.#later(run)
    const after: Clock['after'] = (ms, run) => this.clock.after(Math.max(1, Math.ceil(ms)), run)
    const thread = { clock: { ...this.clock, after }, enter, deliver: enter }
    this.network = {
      isSimulated: true,
      datagrams: async (at, options) =>
        withHeartbeats(await network.datagrams(at, options), { loop: thread, native: thread }),
      listen: async (at, options) => this.#streams(await network.listen(at, options)),
      connect: (to, options) => network.connect(to, options),
      frames: (link, type, filter) => network.frames(link, type, filter),
      icmp6: (link, types) => network.icmp6(link, types),
      links: () => network.links(),
    }
  }

  get isFrozen(): boolean {
    return this.#frozen
  }

  freeze(): void {
    this.#frozen = true
  }

  thaw(): void {
    this.#frozen = false
    for (const run of this.#timers.splice(0)) run()
    for (const run of this.#arrived.splice(0)) run()
  }

  #later(run: () => void): void {
    if (!this.#frozen) run()
    else if (this.#arrived.length < 1000) this.#arrived.push(run)
  }

  #streams(listener: Streams): Streams {
    return {
      local: listener.local,
      accept: (handle: (stream: Stream) => void) =>
        listener.accept(stream => this.#later(() => handle(stream))),
      [Symbol.asyncDispose]: () => listener[Symbol.asyncDispose](),
    }
  }
}
