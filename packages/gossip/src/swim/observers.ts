import type { Clock } from '@carillon/runtime'
import type { MemberRecord } from './member-record.ts'
import type { MemberTable } from './member-table.ts'

/** `Gossip.close` spreads the leave message for up to this long. */
const leaveMs = 1000

/** Tracks observers: members that have left but still follow the membership (see `Gossip.takePart`). */
export class Observers {
  readonly #clock: Clock
  readonly #silentAfterMs: number
  /** Time of the last packet from each observer. */
  readonly #receivedAt = new Map<string, number>()

  /** @param silentAfterMs time without a packet after which a left member no longer counts as an observer */
  constructor(clock: Clock, silentAfterMs: number) {
    this.#clock = clock
    this.#silentAfterMs = silentAfterMs
  }

  /** Records an unsolicited packet from a member. */
  noteReceived({ name, liveness }: MemberRecord): void {
    if (liveness === 'left') this.#receivedAt.set(name, this.#clock.now())
  }

  has({ name, liveness }: MemberRecord): boolean {
    const receivedAt = liveness === 'left' ? this.#receivedAt.get(name) : undefined
    return receivedAt !== undefined && this.#clock.now() - receivedAt <= this.#silentAfterMs
  }

  /** Whether an observer has sent packets for longer than a member that closes. */
  isProven(record: MemberRecord): boolean {
    return this.has(record) && (this.#receivedAt.get(record.name) ?? 0) > record.since + leaveMs
  }

  /** Forgets observers that have rejoined or were reaped. */
  reap(members: MemberTable): void {
    for (const name of this.#receivedAt.keys())
      if (members.get(name)?.liveness !== 'left') this.#receivedAt.delete(name)
  }
}
