import type { Clock } from '@carillon/runtime'
import { ConnectionLimiter, type Sender } from '@carillon/runtime/unstable'

/** A receiver serves a limited number of connections from one address. Pings and push/pull need some too. */
const maxOpenPerMember = 28
/** A receiver buffers 64 MiB for all its senders. A larger message is sent alone. */
const maxBytesPerMember = 16 << 20
/** A connection that takes longer waits for a distant or unreachable member, and costs no CPU time meanwhile. */
const slowMs = 20

interface SendQueueOptions {
  readonly clock: Clock
  /** A member that takes no message for this long loses its queue at the next failure. */
  readonly timeoutMs: number
  readonly send: (member: string, payload: Uint8Array) => Promise<boolean>
  /** Called when the waiting messages to a member are given up. */
  readonly abandoned: (member: string, messages: number) => void
}

interface Queued {
  readonly payload: Uint8Array
  readonly settle: (result: boolean | Promise<boolean>) => void
}

/** The messages to one member. */
interface Lane extends Sender {
  readonly member: string
  readonly waiting: Set<Queued>
  open: number
  openBytes: number
  progressAt: number
}

/** Queues reliable user messages. Members take turns, so a burst to one member does not delay the others. */
export class SendQueue {
  readonly #options: SendQueueOptions
  readonly #limiter: ConnectionLimiter
  readonly #lanes = new Map<string, Lane>()
  readonly #drainListeners: (() => void)[] = []

  constructor(options: SendQueueOptions) {
    this.#options = options
    this.#limiter = new ConnectionLimiter(options.clock, slowMs)
  }

  /** Settles as `send` does. Resolves to false if the message is never sent. */
  add(member: string, payload: Uint8Array): Promise<boolean> {
    const lane: Lane = this.#lanes.get(member) ?? {
      member,
      waiting: new Set(),
      open: 0,
      openBytes: 0,
      progressAt: this.#options.clock.now(),
      isUrgent: false,
      resume: () => this.#advance(lane),
    }
    this.#lanes.set(member, lane)
    return new Promise(settle => {
      // The caller may reuse its buffer.
      lane.waiting.add({ payload: new Uint8Array(payload), settle })
      this.#advance(lane)
    })
  }

  #advance(lane: Lane): void {
    for (const queued of lane.waiting) {
      const isFull =
        lane.open >= maxOpenPerMember || lane.openBytes + queued.payload.length > maxBytesPerMember
      if (isFull && lane.open > 0) return
      if (!this.#limiter.mayOpen(lane)) {
        this.#limiter.wait(lane)
        return
      }
      lane.waiting.delete(queued)
      queued.settle(this.#send(lane, queued.payload))
    }
  }

  async #send(lane: Lane, payload: Uint8Array): Promise<boolean> {
    const { clock, timeoutMs, send } = this.#options
    const release = this.#limiter.open(lane)
    lane.open++
    lane.openBytes += payload.length
    try {
      const isTaken = await send(lane.member, payload)
      if (isTaken) lane.progressAt = clock.now()
      else if (clock.now() - lane.progressAt >= timeoutMs) this.#abandon(lane)
      return isTaken
    } finally {
      lane.open--
      lane.openBytes -= payload.length
      release()
      this.#advance(lane)
      if (lane.open + lane.waiting.size === 0) this.#lanes.delete(lane.member)
      if (this.#lanes.size === 0) for (const listener of this.#drainListeners.splice(0)) listener()
    }
  }

  #abandon({ member, waiting }: Lane): void {
    if (waiting.size > 0) this.#options.abandoned(member, waiting.size)
    for (const { settle } of waiting) settle(false)
    waiting.clear()
  }

  /** Calls `listener` now if no message waits, and otherwise once all have a result. */
  whenDrained(listener: () => void): void {
    if ([...this.#lanes.values()].some(({ waiting }) => waiting.size > 0)) this.#drainListeners.push(listener)
    else listener()
  }

  close(): void {
    for (const lane of this.#lanes.values()) this.#abandon(lane)
  }
}
