import type { Clock } from '@carillon/core'
import { type Fault, nameOf } from './scenario.ts'
import type { Trace } from './trace.ts'

type Writer = 'hook' | 'event' | 'announcer'

/** The part of `Situation` that decides whether a report can arrive. */
interface FaultState {
  readonly faults: readonly Fault[]
  readonly recent: readonly Fault[]
  readonly isNoisy: boolean
}

/** The report of a peer's claim may be delayed by this much, which makes the claim look that much newer. */
const reportMs = 5000

/** A floating IP or DNS record for each VIP and kind of writer. All nodes reach it at all times, and the last write wins. */
export class ExternalSystem {
  readonly records: Readonly<Record<Writer, Map<string, string>>> = {
    hook: new Map(),
    event: new Map(),
    announcer: new Map(),
  }
  /** Reports a needless repeat. Once faults begin, the checkers replace it, so that exceptions apply. */
  onNeedlessRepeat = (message: string): void => this.#trace.violate('needlessRepeat', message)
  /** By writer and address, the nodes that have claimed it and not released it, and the node that wrote last. */
  readonly #histories = new Map<string, { readonly claimants: Set<string>; readonly lastWriter: string }>()
  readonly #trace: Trace

  readonly #clock: Clock
  /** By node and address: the hook that has run last, in any process. */
  readonly #roles = new Map<string, 'move' | 'release'>()
  /** By writer and address: when each node has claimed it last. */
  readonly #claimedAt = new Map<string, Map<string, number>>()
  #startedAt = 0
  #situation: FaultState | undefined
  /** When each node was last without its peers or its clients. */
  readonly #cutOffAt = new Map<string, number>()

  constructor(trace: Trace, clock: Clock) {
    this.#clock = clock
    this.#trace = trace
  }

  /** The nodes whose write has replaced the claim of a node that still counts on it. */
  get overwriters(): readonly string[] {
    return [...this.#histories.values()].flatMap(({ claimants, lastWriter }) =>
      [...claimants].some(node => node !== lastWriter) ? lastWriter : [],
    )
  }

  /** A new process knows nothing of its predecessor's claims. */
  onStart(node: string): void {
    this.#startedAt = this.#clock.now()
    for (const { claimants } of this.#histories.values()) claimants.delete(node)
  }

  /** Whether the last hook of a node for this address was the move hook. */
  isMaster(node: string, address: string): boolean {
    return this.#roles.get(`${node} ${address}`) === 'move'
  }

  /** Call with each check. */
  observe(situation: FaultState, cutOff: readonly { readonly name: string }[]): void {
    this.#situation = situation
    for (const { name } of cutOff) this.#cutOffAt.set(name, this.#clock.now())
  }

  /** One fault has cut the node off, and another may keep a peer from reporting whether it took over. */
  #mayLackReport(node: string): boolean {
    const { recent = [], faults = [], isNoisy = false } = this.#situation ?? {}
    // Packet loss looks like outages that begin and end.
    const hasOneOfSeveralEnded = recent.length > 1 && (isNoisy || recent.length > faults.length)
    return (
      hasOneOfSeveralEnded &&
      this.#clock.now() - (this.#cutOffAt.get(node) ?? Number.NEGATIVE_INFINITY) <= reportMs
    )
  }

  /** A report also waits for the main thread of its receiver. */
  #reportDelayMs(node: string): number {
    const blocks = (this.#situation?.recent ?? []).filter(
      fault => fault.kind === 'blockMainThread' && nameOf(fault.node) === node,
    )
    return blocks.reduce((sum, { ms }) => sum + ms, reportMs)
  }

  /** A repeat needs a peer's claim. Without a state directory, a peer that has started may also have forgotten one. */
  #checkRepeat(writer: Writer, address: string, node: string, isRepeat: boolean): void {
    const times = this.#claimedAt.get(`${writer} ${address}`) ?? new Map<string, number>()
    const since = (times.get(node) ?? 0) - this.#reportDelayMs(node)
    const hasReason =
      [...times].some(([other, at]) => other !== node && at > since) ||
      (writer === 'event' && this.#startedAt > since)
    if (isRepeat && !hasReason && !this.#mayLackReport(node))
      this.onNeedlessRepeat(`${writer}: ${node} claims ${address} again`)
    this.#claimedAt.set(`${writer} ${address}`, times.set(node, this.#clock.now()))
  }

  claim(writer: Writer, address: string, node: string, isRepeat = false): void {
    this.#checkRepeat(writer, address, node, isRepeat)
    if (writer === 'hook') this.#roles.set(`${node} ${address}`, 'move')
    if (this.records[writer].get(address) !== node) this.#trace.add(`  ${writer}: ${node} claims ${address}`)
    this.records[writer].set(address, node)
    const { claimants = new Set<string>() } = this.#histories.get(`${writer} ${address}`) ?? {}
    this.#histories.set(`${writer} ${address}`, { claimants: claimants.add(node), lastWriter: node })
  }

  release(writer: Writer, address: string, node: string): void {
    if (writer === 'hook') this.#roles.set(`${node} ${address}`, 'release')
    this.#trace.add(`  ${writer}: ${node} releases ${address}`)
    this.#histories.get(`${writer} ${address}`)?.claimants.delete(node)
    if (this.records[writer].get(address) === node) this.records[writer].delete(address)
  }
}
