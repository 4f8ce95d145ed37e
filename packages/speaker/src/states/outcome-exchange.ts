import { SpeakerMessages } from '@carillon/core/internal'
import type { Clock, Membership } from '@carillon/runtime'
import { compareText, Debounce } from '@carillon/runtime/unstable'
import type { Outcomes } from './outcome.ts'
import { encodeOutcomes, type OutcomeMessage, readOutcomes } from './outcome-message.ts'

/** Each change costs a connection to every peer, so a larger cluster collects changes for longer. */
const delayPerMemberMs = 20
const retryMs = 1000

function sameOutcomes(a: Outcomes, b: Outcomes): boolean {
  if (a.size !== b.size) return false
  for (const [address, { state, message }] of a) {
    const other = b.get(address)
    if (other?.state !== state || other.message !== message) return false
  }
  return true
}

/** Sends the outcomes of this node to all peers, and keeps theirs. No election depends on outcomes. */
export class OutcomeExchange implements Disposable {
  readonly #membership: Membership
  readonly #changed: () => void
  readonly #sending: Debounce
  readonly #received = new Map<string, OutcomeMessage>()
  /** The peers that have `#own`, or are receiving it. */
  readonly #informed = new Set<string>()
  #own: OutcomeMessage
  #isClosed = false

  constructor(from: string, membership: Membership, clock: Clock, changed: () => void) {
    const startedAt = clock.date().getTime()
    this.#own = { from, startedAt, sequence: 0, wantsReply: false, outcomes: new Map(), contested: new Map() }
    this.#membership = membership
    this.#changed = changed
    this.#sending = new Debounce(clock, () => this.#send())
    SpeakerMessages.of(membership).on('outcomes', message => this.#receive(readOutcomes(message)))
    membership.events.on('membership:changed', () => {
      const alive = membership.alive()
      for (const known of [this.#received, this.#informed])
        for (const name of known.keys()) if (!alive?.has(name)) known.delete(name)
      this.#schedule()
    })
  }

  outcomesOf(node: string): Outcomes | undefined {
    return (node === this.#own.from ? this.#own : this.#received.get(node))?.outcomes
  }

  /** The key of a contested address on the node that has run longest. */
  readonly userOf = (address: string): string | undefined =>
    [this.#own, ...this.#received.values()]
      .filter(message => message === this.#own || message.contested.has(address))
      .sort((a, b) => a.startedAt - b.startedAt || compareText(a.from, b.from))
      .map(message => (message === this.#own ? undefined : message.contested.get(address)))[0]

  publish(outcomes: Outcomes, contested: OutcomeMessage['contested'] = this.#own.contested): void {
    const own = this.#own
    if (contested === own.contested && (outcomes === own.outcomes || sameOutcomes(outcomes, own.outcomes)))
      return
    this.#own = { ...own, outcomes, contested, sequence: own.sequence + 1 }
    this.#informed.clear()
    this.#schedule()
  }

  #receive(message: OutcomeMessage | undefined): void {
    // A peer that this node considers dead is asked again when it joins.
    if (!message || this.#isClosed || !this.#membership.alive()?.has(message.from)) return
    const { from, startedAt, sequence, wantsReply } = message
    const known = this.#received.get(from)
    if (wantsReply && this.#informed.delete(from)) this.#schedule()
    if (known?.startedAt === startedAt && known.sequence >= sequence) return
    this.#received.set(from, message)
    this.#changed()
  }

  #schedule(ms = delayPerMemberMs * (this.#membership.alive()?.size ?? 1)): void {
    if (!this.#isClosed) this.#sending.within(ms)
  }

  #send(): void {
    const encoded = new Map<boolean, Uint8Array>()
    for (const name of this.#membership.alive() ?? []) {
      if (name === this.#own.from || this.#informed.has(name)) continue
      const wantsReply = !this.#received.has(name)
      const bytes = encoded.get(wantsReply) ?? encodeOutcomes({ ...this.#own, wantsReply })
      encoded.set(wantsReply, bytes)
      this.#informed.add(name)
      void this.#membership.send?.(name, bytes).then(isSent => {
        if (!isSent && this.#informed.delete(name)) this.#schedule(retryMs)
      })
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#sending.cancel()
  }
}
