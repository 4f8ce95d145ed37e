import type { Datagrams, Endpoint, Heartbeats, HeartbeatsSeen, RunningHeartbeats } from '../../network.ts'
import type { MemoryThread } from './thread.ts'

// The constants of heartbeats.h and heartbeat-thread.h in `@carillon/sockets`, which explain them.
const maxShift = 1 / 40
const maxEarly = 1 / 20
const loopCheckMs = 5000
const loopTimeoutMs = 1000

type Thread = Pick<MemoryThread, 'clock' | 'enter' | 'deliver'>

interface Threads {
  /** The thread that opened the socket. */
  readonly loop: Thread
  readonly native: Thread
}

/** A model of the addon's heartbeat thread. */
class MemoryHeartbeats implements RunningHeartbeats {
  readonly #options: Heartbeats
  readonly #threads: Threads
  readonly #socket: Datagrams
  readonly #ended: () => void
  readonly #heard: { at: number; count: number }[]
  /** `ending`: the event loop has yet to call `ended`. */
  #state: 'running' | 'ending' | 'stopped' = 'running'
  #ranAt: number
  #dueAt: number
  #wakeAt = Number.NaN
  #lateMs = 0
  #sent = 0
  #reads = 0
  /** Set while the socket waits for the event loop. */
  #handedOverAt: number | undefined
  #handedBackAt: number
  #cancel = (): void => {}

  constructor(options: Heartbeats, threads: Threads, socket: Datagrams, ended: () => void) {
    const now = threads.native.clock.now()
    this.#options = options
    this.#threads = threads
    this.#socket = socket
    this.#ended = ended
    this.#heard = options.from.map(({ heardMs }) => ({ at: now - heardMs, count: 0 }))
    this.#ranAt = now
    this.#handedBackAt = now
    this.#dueAt = now + options.dueMs
    this.#planWake()
  }

  get #now(): number {
    return this.#threads.native.clock.now()
  }

  /** Whether the native thread reads the socket. */
  get listens(): boolean {
    return this.#state === 'running' && this.#handedOverAt === undefined
  }

  get #silentAt(): number {
    let at = Number.POSITIVE_INFINITY
    if (this.listens) for (const peer of this.#heard) at = Math.min(at, peer.at + this.#options.silenceMs)
    return at
  }

  #planWake(): void {
    const at = Math.min(this.#dueAt, this.#silentAt)
    if (this.#state !== 'running' || at === this.#wakeAt) return
    this.#wakeAt = at
    this.#cancel()
    this.#cancel = this.#threads.native.clock.after(at - this.#now, () => this.#step())
  }

  #step(): void {
    const now = this.#now
    if (this.#handedOverAt !== undefined && now - this.#handedOverAt >= loopTimeoutMs) {
      this.#wakeAt = this.#handedOverAt
      this.#end()
      return
    }
    this.#lateMs = now - this.#wakeAt
    if (this.#lateMs > this.#options.lateMs || now >= this.#silentAt) {
      this.#end()
      return
    }
    this.#ranAt = now
    if (now >= this.#dueAt) this.#send()
    this.#wakeAt = Number.NaN
    this.#planWake()
    if (now - this.#handedBackAt >= loopCheckMs) this.handOver()
  }

  #end(): void {
    this.#state = 'ending'
    this.#sendUntilNoticed()
    this.#threads.loop.enter(() => {
      if (this.#state !== 'ending') return
      this.#lateMs = this.#now - this.#wakeAt
      this.stop()
      this.#ended()
    })
  }

  #sendUntilNoticed(): void {
    const now = this.#now
    if (now - this.#wakeAt >= loopTimeoutMs) return
    if (now >= this.#dueAt) {
      if (now - this.#ranAt < 2 * this.#options.intervalMs) this.#ranAt = now
      this.#dueAt = Math.max(this.#dueAt, now - this.#options.lateMs)
      this.#send()
    }
    this.#cancel = this.#threads.native.clock.after(this.#dueAt - now, () => this.#sendUntilNoticed())
  }

  #send(): void {
    const { intervalMs, bytes, to } = this.#options
    this.#dueAt += intervalMs
    const next = to[this.#sent % to.length]
    if (!next) return
    this.#socket.send(next, bytes)
    this.#sent++
  }

  /** Leaves the socket to the event loop, until that has run. */
  handOver(): void {
    if (!this.listens) return
    this.#handedOverAt = this.#now
    this.#threads.loop.enter(() => {
      this.#handedOverAt = undefined
      this.#handedBackAt = this.#now
    })
  }

  /** Counts a datagram if it is an expected heartbeat. Returns false if the application has to handle it. */
  count(from: Endpoint, bytes: Uint8Array): boolean {
    const { intervalMs, lateMs, from: senders } = this.#options
    const index = senders.findIndex(
      ({ at, bytes: expected }) =>
        at.address === from.address &&
        at.port === from.port &&
        expected.length === bytes.length &&
        expected.every((byte, i) => byte === bytes[i]),
    )
    if (this.#state === 'stopped' || index < 0) return false
    const now = this.#now
    this.#heard[index] = { at: now, count: (this.#heard[index]?.count ?? 0) + 1 }
    const late = now - this.#dueAt
    const shift = late - intervalMs * Math.round(late / intervalMs)
    this.#dueAt += Math.max(-maxShift * intervalMs, Math.min(maxShift * intervalMs, shift))
    if (!this.listens || now - this.#wakeAt > lateMs) return true
    if (this.#dueAt - now <= maxEarly * intervalMs) {
      this.#ranAt = now
      this.#send()
    }
    this.#planWake()
    return true
  }

  seen(): HeartbeatsSeen {
    // The addon has its own clock, so consecutive reads differ slightly.
    const now = this.#now - ++this.#reads / 1e6
    return {
      ranMs: now - this.#ranAt,
      dueMs: now - this.#dueAt,
      lateMs: this.#lateMs,
      sent: this.#sent,
      heard: this.#heard.map(({ at, count }) => ({ ms: now - at, count })),
    }
  }

  stop(): void {
    this.#state = 'stopped'
    this.#cancel()
  }
}

/** Binds a socket to a thread, and adds native heartbeats. */
export function withHeartbeats(socket: Datagrams, threads: Threads): Datagrams {
  let running: MemoryHeartbeats | undefined
  let isOpen = true
  return {
    local: socket.local,
    send: socket.send,
    receive: handle =>
      socket.receive((from, bytes, info) =>
        threads.native.deliver(() => {
          if (running?.listens && running.count(from, bytes)) return
          running?.handOver()
          threads.loop.deliver(() => {
            if (isOpen && !running?.count(from, bytes)) handle(from, bytes, info)
          })
        }),
      ),
    heartbeats(heartbeats, ended) {
      running?.stop()
      running = new MemoryHeartbeats(heartbeats, threads, socket, ended)
      return running
    },
    [Symbol.asyncDispose]() {
      isOpen = false
      running?.stop()
      return socket[Symbol.asyncDispose]()
    },
  }
}
