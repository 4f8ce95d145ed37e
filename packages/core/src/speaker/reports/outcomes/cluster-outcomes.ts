import type { Plan, SessionStatus } from '@carillon/model'
import { factsOf } from '@carillon/model/unstable'
import type { Clock, Membership } from '@carillon/runtime'
import { cooldownFactor, Debounce, sameList, sameMap, VersionedMap } from '@carillon/runtime/unstable'
import { replannedAddresses } from '../replanned-addresses.ts'
import {
  type LocalOutcome,
  localOutcomeReader,
  type OutcomeSources,
  withoutFailedRepeats,
} from './local-outcome.ts'
import { type Outcome, sameOutcome } from './outcome.ts'
import { OutcomeExchange } from './outcome-exchange.ts'
import { addressOfKey, isRouteKey, routeKeyOf, routeOutcomeReader } from './route-outcome.ts'
import { RoutedOnly } from './routed-only.ts'
import { noProblems, sessionProblemsOf } from './session-problems.ts'

export interface ClusterOutcomesOptions
  extends Pick<OutcomeSources, 'finderFor' | 'isDelivery' | 'isThreaded'> {
  readonly node: string
  readonly clock: Clock
  readonly membership: Membership | undefined
  /** Each node sends its outcomes to all others, so a larger cluster exchanges none. */
  readonly maxMembers: number
  readonly sessions: () => readonly SessionStatus[]
  /** Called with the addresses whose outcome may have changed, on any node. */
  readonly changed: (addresses: readonly string[]) => void
  /** Called with the addresses that a peer no longer reports, also because the peer is down. */
  readonly released: (addresses: readonly string[]) => void
}

/** The part of `ClusterOutcomes` from which an embedded speaker derives its events and states. */
export interface SpeakerOutcomes {
  readonly own: ReadonlyMap<string, LocalOutcome>
  of(node: string, address: string): Outcome | undefined
  hasReported(node: string): boolean
  readonly userOf: (address: string) => string | undefined
  setContested(contested: ReadonlyMap<string, string>): void
}

/** Announcers report one address at a time, so their reports are collected for at least this long. */
const collectMs = 10

/** See `SessionProblems.needsPolling`. */
const sessionPollMs = 1000

const noPeers: ReadonlySet<string> = new Set()

/** What each node really announces: this node reads its announcers, and the peers report theirs. */
export class ClusterOutcomes implements SpeakerOutcomes, Disposable {
  readonly #options: ClusterOutcomesOptions
  readonly #exchange: OutcomeExchange | undefined
  readonly #publishing: Debounce
  readonly #sessionPolls: Debounce
  #plan: Plan | undefined
  #own = VersionedMap.empty<LocalOutcome>()
  /** What the peers get: `#own`, and the route outcomes. */
  #reported = VersionedMap.empty<Outcome>()
  readonly #routedOnly = new RoutedOnly()
  #contested: ReadonlyMap<string, string> = new Map()
  #sessionProblems = noProblems
  /** The addresses for which the announcers must be read again. */
  readonly #unread = new Set<string>()
  #delayMs = collectMs
  #isClosed = false

  constructor(options: ClusterOutcomesOptions) {
    const { node, clock, membership, changed, released } = options
    this.#options = options
    this.#publishing = new Debounce(clock, () => this.#publish())
    this.#sessionPolls = new Debounce(clock, () => this.#pollSessions())
    const recipients = (): ReadonlySet<string> =>
      this.areExchanged ? new Set([...(membership?.alive() ?? [])].filter(name => name !== node)) : noPeers
    this.#exchange =
      membership &&
      new OutcomeExchange({
        from: node,
        membership,
        clock,
        recipients,
        changed: keys => changed(Array.from(keys, addressOfKey)),
        released: keys => released(keys.filter(key => !isRouteKey(key))),
      })
  }

  /** False in a cluster that is too large. */
  get areExchanged(): boolean {
    return (this.#options.membership?.alive()?.size ?? 1) <= this.#options.maxMembers
  }

  /** The outcomes of this node, by address. A new version after each change. */
  get own(): ReadonlyMap<string, LocalOutcome> {
    this.#read()
    return this.#own
  }

  /** Undefined if the node has not reported on the address. */
  of(node: string, address: string): Outcome | undefined {
    return (node === this.#options.node ? this.own : this.#exchange?.outcomesOf(node))?.get(address)
  }

  /** False for a peer that has just joined or is too old to report, and in a cluster that is too large. */
  hasReported(node: string): boolean {
    return this.#exchange?.outcomesOf(node) !== undefined
  }

  /** See `routeOutcomeReader`. */
  routeOf(node: string, address: string): Outcome | undefined {
    if (node !== this.#options.node) return this.#exchange?.outcomesOf(node)?.get(routeKeyOf(address))
    this.#read()
    return this.#reported.get(routeKeyOf(address))
  }

  /** See `RoutedOnly`. */
  readonly isRoutedOnly = (address: string): boolean => this.#routedOnly.has(address)

  /** The key of a contested address on the node that has run longest. */
  readonly userOf = (address: string): string | undefined => this.#exchange?.userOf(address)

  /** @param contested the key of each address that several entries of this node's list request */
  setContested(contested: ReadonlyMap<string, string>): void {
    if (contested === this.#contested) return
    this.#contested = contested
    if (!this.#isClosed) this.#publishing.within(0)
  }

  /** Call with each plan, once the announcers have it. */
  setPlan(plan: Plan, mayBeRoutedOnly = false): void {
    const before = this.#plan
    this.#plan = plan
    const mayAllHaveChanged = this.#routedOnly.update(plan, mayBeRoutedOnly)
    if (mayAllHaveChanged) this.invalidate([...plan.addresses.keys()])

    const wasImplied = (address: string): boolean =>
      before !== undefined &&
      factsOf(before, address).impliedLayer2 === true &&
      !factsOf(plan, address).impliedLayer2
    // Which routes count for an address, and under which key, follows from the plan.
    const mayBeAnnounced = (address: string): boolean =>
      this.#own.has(address) ||
      this.#reported.has(routeKeyOf(address)) ||
      plan.addresses.get(address)?.node === undefined ||
      this.isRoutedOnly(address) ||
      wasImplied(address)
    this.invalidate([...replannedAddresses(before, plan)].filter(mayBeAnnounced))
  }

  /** Call when the state of a BGP or BFD session has changed. */
  sessionsChanged(): void {
    if (!this.#isClosed) this.#sessionPolls.within(0)
  }

  /** Call when the announcers have changed these addresses. */
  invalidate(addresses: readonly string[]): void {
    if (addresses.length === 0) return
    for (const address of addresses) this.#unread.add(address)
    if (!this.#isClosed) this.#publishing.within(this.#delayMs)
    this.#options.changed(addresses)
  }

  #read(): void {
    if (this.#unread.size === 0) return
    const affected = this.#readSessions()
    const sources = { ...this.#options, plan: this.#plan, sessionFailures: this.#sessionProblems.failures }
    const read = localOutcomeReader(sources)
    const readRoute = routeOutcomeReader(sources, this.#sessionProblems, this.isRoutedOnly)

    const changes = new Map<string, LocalOutcome | undefined>()
    /** The changes that affect only a failover, and so cause no message to the peers. */
    const localChanges = new Map<string, LocalOutcome | undefined>()
    const routeChanges = new Map<string, Outcome | undefined>()
    for (const address of this.#unread) {
      const before = this.#own.get(address)
      const after = read(address, before)
      if (!sameOutcome(before, after) || !sameList(before?.keys ?? [], after?.keys ?? []))
        changes.set(address, after)
      else if (!sameOutcome(withoutFailedRepeats(before), withoutFailedRepeats(after)))
        localChanges.set(address, after)

      const key = routeKeyOf(address)
      const route = readRoute(address)
      if (!sameOutcome(this.#reported.get(key), route)) routeChanges.set(key, route)
    }

    this.#unread.clear()
    this.#own = this.#own.with(changes).with(localChanges)
    this.#reported = this.#reported.with(new Map([...changes, ...routeChanges]))
    if (affected.length > 0) this.#options.changed(affected)
  }

  /** If the problems have changed, marks all addresses as unread. Returns these addresses. */
  #readSessions(): readonly string[] {
    const { clock, sessions } = this.#options
    const before = this.#sessionProblems
    const problems = sessionProblemsOf(sessions(), clock.date())
    if (problems.needsPolling && !this.#isClosed) this.#sessionPolls.within(sessionPollMs)
    if (sameMap(problems.failures, before.failures) && sameMap(problems.withoutBfd, before.withoutBfd))
      return []

    this.#sessionProblems = problems
    const affected = [...(this.#plan?.addresses.keys() ?? [])]
    for (const address of affected) this.#unread.add(address)
    return affected
  }

  #pollSessions(): void {
    this.invalidate(this.#readSessions())
  }

  #publish(): void {
    const { clock } = this.#options
    const startedAt = clock.now()
    this.#read()
    this.#exchange?.publish(this.#reported, this.#contested)
    this.#delayMs = Math.max(collectMs, cooldownFactor * (clock.now() - startedAt))
  }

  /** Stops the exchange. `own` still follows the announcers. */
  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#publishing.cancel()
    this.#sessionPolls.cancel()
    this.#exchange?.[Symbol.dispose]()
  }
}
