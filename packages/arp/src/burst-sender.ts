import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import type { InterfaceAddress } from './interface-responder.ts'
import { type Rounds, Schedule } from './schedule.ts'

// Announcements are sent in bursts that fit a socket's send buffer: 64 addresses are at most 192 frames.
const BURST = 64
const BURST_EVERY_MS = 2

/** Sends scheduled gratuitous announcements in rate-limited bursts. A custom `send` can send other frames, such as probes. */
export class BurstSender {
  readonly #clock: Clock
  readonly #schedule: Schedule<InterfaceAddress>
  readonly #send: (entry: InterfaceAddress, isRepeat: boolean) => void
  readonly #timer: Debounce
  #burstStart = Number.NEGATIVE_INFINITY
  #burstUsed = 0
  #stopped = false

  constructor(
    clock: Clock,
    rounds: Rounds,
    send: (entry: InterfaceAddress, isRepeat: boolean) => void = ({ responder, owned }, isRepeat) =>
      responder.announce(owned, isRepeat),
  ) {
    this.#clock = clock
    this.#send = send
    this.#timer = new Debounce(clock, () => this.#sendDue())
    this.#schedule = new Schedule(rounds)
  }

  /** Sends the first round now and schedules the remaining rounds. */
  trigger(entries: Iterable<InterfaceAddress>): void {
    const now = this.#clock.now()
    for (const entry of entries) if (entry.responder.ready) this.#schedule.trigger(entry, now)
    this.#sendDue()
  }

  /** Sends an announcement that probes have delayed, and schedules its repeats, or only its refreshes. */
  sendNow(entry: InterfaceAddress, hasRepeats: boolean): void {
    if (this.#stopped) return
    const now = this.#clock.now()
    entry.responder.announceNow(entry.owned, true)
    this.#schedule.sent(entry, now, hasRepeats)
    const at = this.#schedule.next()
    if (at !== undefined) this.#timer.within(at - now)
  }

  cancel(entry: InterfaceAddress): void {
    this.#schedule.cancel(entry)
  }

  /** Stops sending permanently. */
  stop(): void {
    this.#stopped = true
    this.#timer.cancel()
  }

  #sendDue(): void {
    if (this.#stopped) return
    const now = this.#clock.now()
    if (now - this.#burstStart >= BURST_EVERY_MS) {
      this.#burstStart = now
      this.#burstUsed = 0
    }
    const { triggered } = this.#schedule
    const due = this.#schedule.takeDue(now, BURST - this.#burstUsed)
    this.#burstUsed += due.length
    for (const [i, entry] of due.entries()) this.#send(entry, i >= triggered)
    this.#timer.cancel()
    const next = this.#schedule.next()
    if (next === undefined) return
    const at = next <= now ? this.#burstStart + BURST_EVERY_MS : next
    this.#timer.within(Math.ceil(at - now))
  }
}
