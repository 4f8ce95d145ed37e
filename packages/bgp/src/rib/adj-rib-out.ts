import { diffLists } from '@carillon/runtime/unstable'
import type { RouteFamily } from '../wire/index.ts'
import { Entries } from './entries.ts'
import type { PathAttributes } from './path-attributes.ts'
import { NONE } from './prefix-table.ts'
import { SessionOutput } from './session-output.ts'
import type { SessionParameters } from './session-parameters.ts'

/** Numbers of prefixes by state. */
export interface RibCounts {
  /** Declared. */
  readonly desired: number
  /** Announced to the peer. */
  readonly announced: number
  /** With an announcement, change or withdrawal to send. Without a session: all. */
  readonly pending: number
  /** Cannot be sent in this session: the family was not negotiated or has no next hop, or the attributes do not fit a message. */
  readonly failed: number
}

/** State of one prefix. */
export type RouteState = 'announced' | 'pending' | 'failed'

/**
 * The Adj-RIB-Out of one peer (RFC 4271 section 3.2). Routes are declared as a whole or individually. When
 * the connection has room, `next` returns the UPDATEs that bring the peer up to date. A prefix that changes
 * several times before then is sent once, in its latest state.
 *
 * Routes are immutable and compared by identity, so declaring a list again costs little more than comparing
 * two arrays of pointers.
 */
export class AdjRibOut<Route extends { readonly prefix: string }> {
  readonly #attributesOf: (route: Route) => PathAttributes
  readonly #entries = new Entries()
  /** The list last declared; undefined after changes of single routes, or if a prefix is in it twice. */
  #declared: readonly Route[] | undefined
  #mark = 0
  #desired = 0
  /** Undefined without a session. */
  #output: SessionOutput | undefined

  /** `attributesOf` should return the same object for the same attributes (`PathAttributesPool`). */
  constructor(attributesOf: (route: Route) => PathAttributes) {
    this.#attributesOf = attributesOf
  }

  get counts(): RibCounts {
    const { announced = 0, failed = 0, waiting = this.#desired } = this.#output ?? {}
    return { desired: this.#desired, announced, pending: waiting, failed }
  }

  /** Whether nothing is to be sent. */
  get idle(): boolean {
    return this.#output?.idle ?? true
  }

  /** State of a prefix, in any notation; undefined when it is not declared. Throws `BAD_ROUTE`. */
  stateOf(prefix: string): RouteState | undefined {
    const { desired, failed, queued, sent } = this.#entries
    const entry = this.#entries.find(prefix)
    if (entry === NONE || desired[entry] === undefined) return undefined
    if (failed[entry] === 1) return 'failed'
    return queued[entry] === undefined && sent[entry] !== undefined ? 'announced' : 'pending'
  }

  /**
   * Replaces all routes. If a prefix occurs twice, the later route wins. Throws `BAD_ROUTE` for an invalid
   * prefix or attribute, and then changes nothing.
   */
  declare(routes: readonly Route[]): void {
    const before = this.#declared
    // A difference parses each removed prefix again, which is slower than a new list if most are removed.
    const isComparable = before !== undefined && 2 * routes.length >= before.length
    const isReplaced = isComparable && this.#replace(before, routes)
    if (!isReplaced) this.#declareAll(routes)
  }

  /** Adds a route, or replaces the route with the same prefix. Throws `BAD_ROUTE`. */
  announce(route: Route): void {
    const attributes = this.#attributesOf(route)
    const entry = this.#entries.of(route.prefix)
    this.#declared = undefined
    this.#setDesired(entry, attributes)
    this.#output?.removeUnusedBatches()
  }

  /** Removes the route of a prefix, if there is one. Throws `BAD_ROUTE`. */
  withdraw(prefix: string): void {
    const entry = this.#entries.find(prefix)
    if (entry === NONE) return
    this.#declared = undefined
    this.#setDesired(entry, undefined)
  }

  withdrawAll(): void {
    this.declare([])
  }

  /** Starts a session, in which the peer has no routes yet. All are sent, then End-of-RIB for each family. */
  open(parameters: SessionParameters): void {
    this.close()
    const output = new SessionOutput(parameters, this.#entries, entry => this.#dropUnused(entry))
    this.#output = output
    this.#entries.each(entry => output.reconcile(entry))
  }

  /** Changes the next hops. Families stay the same within a session. */
  setNextHops(nextHops: SessionParameters['nextHops']): void {
    const output = this.#output
    if (output === undefined) return
    output.setNextHops(nextHops)
    this.#entries.each(entry => output.reconcile(entry))
    output.removeUnusedBatches()
  }

  /** Ends the session. The next session sends all routes again. */
  close(): void {
    this.#output = undefined
    this.#entries.forgetSession()
    this.#entries.each(entry => this.#dropUnused(entry))
  }

  /** Resends all routes of a family in response to a ROUTE-REFRESH. */
  refresh(family: RouteFamily): void {
    this.#output?.refresh(family)
  }

  /** See `SessionOutput.next`; undefined without a session, too. */
  next(maxBytes?: number): Uint8Array | undefined {
    return this.#output?.next(maxBytes)
  }

  /** Applies the difference between two lists. Returns false, without changing anything, if a prefix occurs twice. */
  #replace(before: readonly Route[], after: readonly Route[]): boolean {
    const { removed, added } = diffLists(before, after)
    if (removed.length === 0 && added.length === 0 && before.length === after.length) return true
    const { entries, attributes } = this.#resolve(added)
    const { desired, marks } = this.#entries
    const [old, fresh] = [++this.#mark, ++this.#mark]
    const former = removed.map(route => this.#entries.of(route.prefix))
    for (const entry of former) marks[entry] = old
    for (const entry of entries) {
      const elsewhere = desired[entry] !== undefined && marks[entry] !== old
      if (marks[entry] === fresh || elsewhere) return false
      marks[entry] = fresh
    }
    for (const entry of former) if (marks[entry] === old) this.#setDesired(entry, undefined)
    for (let i = 0; i < entries.length; i++) this.#setDesired(entries[i] as number, attributes[i])
    // Fewer prefixes than routes means that the same route object is in the list twice.
    this.#declared = this.#desired === after.length ? after.slice() : undefined
    this.#output?.removeUnusedBatches()
    return true
  }

  #declareAll(routes: readonly Route[]): void {
    const { entries, attributes } = this.#resolve(routes)
    const { marks, prefixes } = this.#entries
    const mark = ++this.#mark
    let named = 0
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i] as number
      if (marks[entry] !== mark) named++
      marks[entry] = mark
      this.#setDesired(entry, attributes[i])
    }
    if (named < prefixes.size)
      this.#entries.each(entry => {
        if (marks[entry] !== mark) this.#setDesired(entry, undefined)
      })
    this.#declared = named < routes.length ? undefined : routes.slice()
    this.#output?.removeUnusedBatches()
  }

  /** Parses routes. Throws for the first invalid route and then leaves no entries behind. */
  #resolve(routes: readonly Route[]): {
    readonly entries: Int32Array
    readonly attributes: readonly PathAttributes[]
  } {
    const entries = new Int32Array(routes.length)
    const attributes = new Array<PathAttributes>(routes.length)
    let at = 0
    this.#entries.reserve(routes.length)
    try {
      for (; at < routes.length; at++) {
        const route = routes[at] as Route
        attributes[at] = this.#attributesOf(route)
        entries[at] = this.#entries.of(route.prefix)
      }
    } catch (error) {
      for (const entry of entries.subarray(0, at)) this.#dropUnused(entry)
      throw error
    }
    return { entries, attributes }
  }

  /** Removes an entry if it is neither declared nor currently announced to the peer. */
  #dropUnused(entry: number): void {
    const { desired, sent, prefixes } = this.#entries
    if (desired[entry] === undefined && sent[entry] === undefined && prefixes.has(entry))
      prefixes.delete(entry)
  }

  #setDesired(entry: number, attributes: PathAttributes | undefined): void {
    const { desired } = this.#entries
    const before = desired[entry]
    if (attributes === before) return
    if (before === undefined) this.#desired++
    else if (attributes === undefined) this.#desired--
    desired[entry] = attributes
    this.#output?.reconcile(entry)
    if (attributes === undefined) this.#dropUnused(entry)
  }
}
