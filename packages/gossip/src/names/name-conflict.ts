import type { Clock } from '@carillon/runtime'
import { compareAddresses, type NodeAddress } from '../swim/node-address.ts'
import { decodeNameClaim, encodeNameClaim } from './name-claim.ts'

/** Query interval in milliseconds, and the number of queries after which a decision is made without a claim. */
const retryMs = 100
const maxQueries = 10
/** Direct queries before relays and TCP are tried as well. */
const directQueries = 3

/** Time after a decision in which conflicts are ignored, because older messages are still in flight. In milliseconds. */
const cooldownMs = 1000
/** Interval at which the loser checks whether the winner still exists. Long enough for the winner to restart. */
const recheckMs = 30_000

/** The payload of a direct ack, or `reachable` for an ack through a relay or over TCP, which carries no claim. */
export type NameResponse = { readonly payload: Uint8Array } | 'reachable'

interface NameConflictOptions {
  readonly own: () => NodeAddress
  readonly clock: Clock
  readonly id: number
  readonly incarnation: () => number
  /** Queries the host with this node's name at an address. With `allPaths`, also through relays and over TCP. */
  readonly sendQuery: (at: NodeAddress, allPaths: boolean, answered: (response: NameResponse) => void) => void
  /** This node has won, and must announce an incarnation above the other host's. */
  readonly keep: (incarnation: number) => void
  /** The other address is silent. This node takes over the name, which peers know at this incarnation. */
  readonly claim: (incarnation: number) => void
  /** This node has lost and must stop using the name. */
  readonly yield: () => void
  /** Called when this node loses or regains the name. */
  readonly changed: () => void
}

interface Query {
  readonly at: NodeAddress
  /** The highest known incarnation of the other host; 0: none known. */
  incarnation: number
  sent: number
  answered: boolean
}

type Outcome = 'stay' | 'go' | 'silent'

const same = (a: NodeAddress | undefined, b: NodeAddress): boolean =>
  a !== undefined && compareAddresses(a, b) === 0

/**
 * Resolves duplicate node names: decides which host keeps a name that peers know at another address. This
 * node pings that address, and the two hosts exchange a `NameClaim` in their acks.
 *
 * - If the address is silent, it belonged to a previous run of this node or to a failed host, and this node
 *   takes the name.
 * - If both hosts are alive, the host that started first wins. Only the host with the lower address decides,
 *   and the other adopts its decision, so the two always agree.
 * - A host that sends no claim, such as a plain memberlist node, wins.
 * - A host that has lost answers every query with `stay`, so that at least one host always keeps the name.
 */
export class NameConflict {
  readonly #options: NameConflictOptions
  readonly #startedAt: number
  #query: Query | undefined
  #winner: NodeAddress | undefined
  /** The hosts that have lost the name to this node. */
  #losers: readonly NodeAddress[] = []
  #cooldownUntil = Number.NEGATIVE_INFINITY
  #waiting: (() => void)[] = []
  #cancel: (() => void) | undefined
  #stopped = false

  constructor(options: NameConflictOptions) {
    this.#options = options
    this.#startedAt = options.clock.now()
  }

  /** The address of the host that won the name. Undefined while this node owns the name. */
  get winner(): NodeAddress | undefined {
    return this.#winner
  }

  stop(): void {
    this.#stopped = true
    this.#cancel?.()
    this.#resolveWaiting()
  }

  /** Resolves when no decision is pending. */
  settled(): Promise<void> {
    if (!this.#query || this.#stopped) return Promise.resolve()
    return new Promise(resolve => this.#waiting.push(resolve))
  }

  /** Called when peers know this node's name at another address. Starts a query unless the conflict is already being handled. */
  seenAt(at: NodeAddress, incarnation: number): void {
    const query = this.#query
    if (query && same(query.at, at)) query.incarnation = Math.max(query.incarnation, incarnation)
    if (query || this.#winner || this.#stopped || this.#options.clock.now() < this.#cooldownUntil) return
    this.#send({ at, incarnation, sent: 0, answered: false })
  }

  /** Builds the ack payload for a ping from a host with the same name, and starts this node's own query if needed. */
  ackPayload(to: NodeAddress): Uint8Array {
    const { own, id, incarnation } = this.#options
    if (!same(own(), to) && !this.#isLoser(to)) this.seenAt(to, 0)
    const decision = this.#winner ? 'stay' : this.#isLoser(to) ? 'go' : 'wait'
    return encodeNameClaim({ id, upMs: this.#upMs(), incarnation: incarnation(), decision })
  }

  #upMs(): number {
    return this.#options.clock.now() - this.#startedAt
  }

  #send(query: Query): void {
    const { sendQuery, clock } = this.#options
    this.#query = query
    if (query.sent >= maxQueries) {
      this.#decide(query, query.answered ? this.#decideUnreachable(query.at) : 'silent')
      return
    }
    query.sent++
    this.#cancel = clock.after(retryMs, () => this.#send(query))
    sendQuery(query.at, query.sent > directQueries, response => {
      if (this.#query === query) this.#onResponse(query, response)
    })
  }

  /** Both hosts are alive but cannot exchange claims, so the lower address wins. */
  #decideUnreachable(at: NodeAddress): Outcome {
    return !this.#winner && this.#isArbiter(at) ? 'stay' : 'go'
  }

  #isLoser(at: NodeAddress): boolean {
    return this.#losers.some(host => same(host, at))
  }

  #isArbiter(at: NodeAddress): boolean {
    return compareAddresses(this.#options.own(), at) < 0
  }

  #onResponse(query: Query, response: NameResponse): void {
    const { at } = query
    query.answered = true
    if (response === 'reachable') return
    const claim = decodeNameClaim(response.payload)
    if (claim?.id === this.#options.id) {
      this.#decide(query, 'silent')
      return
    }
    query.incarnation = Math.max(query.incarnation, claim?.incarnation ?? 0)
    // A decision holds for as long as the other host lives.
    if (!claim || (claim.decision === 'wait' && this.#winner)) this.#decide(query, 'go')
    else if (claim.decision !== 'wait') this.#decide(query, claim.decision)
    else if (this.#isArbiter(at))
      this.#decide(query, this.#isLoser(at) || this.#upMs() >= claim.upMs ? 'stay' : 'go')
  }

  #decide({ at, incarnation }: Query, outcome: Outcome): void {
    const { clock, keep, claim, changed } = this.#options
    const hadLost = this.#winner !== undefined
    this.#query = undefined
    this.#cancel?.()
    this.#cooldownUntil = clock.now() + cooldownMs
    this.#winner = outcome === 'go' ? at : undefined
    const losers = hadLost || outcome === 'go' ? [] : this.#losers.filter(host => !same(host, at))
    this.#losers = outcome === 'stay' ? [...losers, at] : losers
    if (outcome === 'go') {
      this.#cancel = clock.after(recheckMs, () => this.#send({ at, incarnation, sent: 0, answered: false }))
      if (!hadLost) this.#options.yield()
    } else if (outcome === 'stay') keep(incarnation)
    else if (incarnation > 0 || hadLost) claim(incarnation)
    if (hadLost !== (outcome === 'go')) changed()
    this.#resolveWaiting()
  }

  #resolveWaiting(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}
