import { isDeepStrictEqual } from 'node:util'
import type {
  Advertisement,
  AnnouncementStatus,
  AnnouncerContext,
  AnnouncerEvents,
  AnnouncerRole,
  StandaloneAnnouncer,
} from '@carillon/model'
import { roleOf } from '@carillon/model/unstable'
import { CarillonError, canonicalAddress, type Family } from '@carillon/runtime'
import {
  type AddressLike,
  backOffMs,
  copyPlain,
  redactUrlsIn,
  retryBackOff,
  toAdvertisements,
} from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import {
  type AnnouncerDefinition,
  checkDefinition,
  type DefinedFactory,
  defaultCallTimeoutMs,
  type PostponesRelease,
} from './announcer-definition.ts'
import { isFailedRepeat, markFailedRepeat } from './failed-repeat-mark.ts'
import { markSingleOwner } from './single-owner-mark.ts'

const firstRefreshMs = 2000
const refreshFactor = 4

/** An address that is desired, or that still has to be released. */
interface Entry {
  advertisement: Advertisement
  /** The advertisement's `data` as it was passed. The program may change the old value before it passes a new one. */
  dataCopy: unknown
  status: AnnouncementStatus
  /** False for an invalid address, which is never claimed. */
  readonly isValid: boolean
  /** The argument of the last `claim`. A failed or aborted call may have taken effect too. */
  claimed?: Advertisement | undefined
  /** Number of consecutive failed calls. */
  failures: number
  /** Number of successful claims since the last `#restart`. Above 0, each call is a periodic repeat. */
  claims: number
  /** The call in progress. */
  call?: AbortController | undefined
  /** The result of the call in progress is obsolete, and the next call follows at once. */
  isStale: boolean
  /** Cancels the next retry or refresh. */
  cancelTimer?: (() => void) | undefined
}

/**
 * Reconciles each address with calls to `claim` and `release`.
 *
 * A valid entry is either queued, in a call, waiting for its timer or a handover, or idle, so its calls never overlap. The
 * kind of call is chosen when the call starts: `claim` if the address is desired, and otherwise `release`. An
 * entry is deleted once it is released.
 */
class DefinedAnnouncer implements StandaloneAnnouncer, PostponesRelease {
  readonly name: string
  readonly speakers: AnnouncerRole['speakers']
  readonly advertises: 'layer2' | 'bgp'
  readonly families: readonly Family[]
  readonly events: EventEmitter<AnnouncerEvents> = new EventEmitter()
  readonly timeoutMs: number
  isReleasePostponed = (_address: string): boolean => false
  readonly #definition: AnnouncerDefinition
  readonly #context: AnnouncerContext
  readonly #entries = new Map<string, Entry>()
  #desired: ReadonlySet<Entry> = new Set()
  /** Addresses that this node has just acquired. They precede `#queue`, because clients wait for them. */
  readonly #urgent = new Set<Entry>()
  readonly #queue = new Set<Entry>()
  readonly #postponed = new Set<Entry>()
  /** The calls that count towards `concurrency`, each with the function that cancels its timeout. */
  readonly #active = new Map<AbortController, () => void>()
  #started = false
  #isShuttingDown = false
  #closed: Promise<void> | undefined
  #finishClosing: (() => void) | undefined

  constructor(definition: AnnouncerDefinition, context: AnnouncerContext) {
    const { name, speakers = 'one', families = [4, 6], timeoutMs = defaultCallTimeoutMs } = definition
    this.name = name
    this.speakers = speakers
    this.advertises = roleOf({ ...definition, speakers }).advertises
    this.families = families
    this.timeoutMs = timeoutMs
    this.#definition = definition
    this.#context = context
  }

  async start(): Promise<void> {
    this.#started = true
    this.#dispatch()
  }

  announce(desired: readonly (Advertisement | AddressLike)[]): void {
    if (this.#closed) return
    const before = this.#desired
    const after = new Set<Entry>()
    const added: Entry[] = []
    this.#desired = after
    for (const advertisement of toAdvertisements<Advertisement>(desired)) {
      const entry = this.#entryOf(advertisement)
      if (after.has(entry)) continue
      after.add(entry)
      const isChanged = replaceAdvertisement(entry, advertisement)
      if (!before.has(entry)) added.push(entry)
      else if (isChanged) this.#restart(entry)
    }
    for (const entry of added)
      if (entry.isValid) entry.status = { address: entry.status.address, state: 'pending', via: [] }
    for (const entry of [...added, ...[...before].filter(entry => !after.has(entry))]) {
      this.#restart(entry)
      entry.call?.abort()
    }
    for (const { status } of added) this.#emit(status)
    this.#unflagRestarted()
    this.#dispatch()
  }

  isClaiming(address: string): boolean {
    const entry = this.#entries.get(address)
    return entry?.call !== undefined && entry.status.state !== 'announced'
  }

  releaseDue(): void {
    for (const entry of [...this.#postponed]) this.#restart(entry)
    this.#dispatch()
  }

  reannounce(): void {
    // A claim in progress is repeated too: it may have taken effect before the peer's call.
    for (const entry of this.#desired) this.#restart(entry)
    this.#unflagRestarted()
    this.#dispatch()
  }

  /** Stops claiming, because a claim would pull the address back from its next owner. */
  prepareShutdown(): void {
    this.#isShuttingDown = true
    for (const entry of this.#desired) {
      this.#restart(entry)
      entry.call?.abort()
    }
  }

  status(): readonly AnnouncementStatus[] {
    return Array.from(this.#desired, entry => entry.status)
  }

  close(): Promise<void> {
    if (this.#closed) return this.#closed
    const { clock, log } = this.#context
    this.#closed = new Promise(resolve => {
      const finish = (): void => {
        cancelDeadline()
        const unreleased = [...this.#entries.values()]
        const addresses = [...this.#entries.keys()]
        if (addresses.length > 0)
          log.warn({ announcer: this.name, addresses }, 'timed out releasing addresses; closing anyway')
        this.#finishClosing = undefined
        this.#entries.clear()
        for (const cancelTimeout of this.#active.values()) cancelTimeout()
        for (const entry of unreleased) {
          this.#unschedule(entry)
          entry.call?.abort()
        }
        resolve()
      }
      const cancelDeadline = clock.after(this.timeoutMs, finish)
      this.#finishClosing = finish
    })
    this.prepareShutdown()
    this.#desired = new Set()
    for (const entry of this.#entries.values()) if (!entry.call) this.#restart(entry)
    this.#dispatch()
    return this.#closed
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #entryOf(advertisement: Advertisement): Entry {
    const { address } = advertisement
    const known = this.#entries.get(address)
    if (known) return known
    const isValid = canonicalAddress(address.replace(/\/\d+$/, '')) !== undefined
    const status: AnnouncementStatus = isValid
      ? { address, state: 'pending', via: [] }
      : failed(address, new CarillonError('BAD_ADDRESS', `"${address}" is not an IP address`, { address }))
    const entry = {
      advertisement,
      dataCopy: copyPlain(advertisement.data),
      status,
      isValid,
      failures: 0,
      claims: 0,
      isStale: false,
    }
    this.#entries.set(address, entry)
    return entry
  }

  #unschedule(entry: Entry): void {
    entry.cancelTimer?.()
    this.#urgent.delete(entry)
    this.#queue.delete(entry)
    this.#postponed.delete(entry)
  }

  /** Resets the back-off of an entry, and queues its next call if one is needed. */
  #restart(entry: Entry): void {
    this.#unschedule(entry)
    entry.failures = 0
    entry.claims = 0
    entry.isStale = entry.call !== undefined
    if (entry.call) return
    if (this.#desired.has(entry)) {
      const queue = entry.status.state === 'pending' ? this.#urgent : this.#queue
      if (entry.isValid && !this.#isShuttingDown) queue.add(entry)
    } else if (!entry.claimed || !this.#definition.release) this.#entries.delete(entry.status.address)
    else if (this.isReleasePostponed(entry.status.address)) this.#postponed.add(entry)
    else this.#queue.add(entry)
  }

  /**
   * After a `#restart`, the earlier success no longer shows where the provider routes the address, so a failed
   * repeat counts as any other failure. The next call cannot report that, because a hung call may block it.
   */
  #unflagRestarted(): void {
    for (const entry of this.#desired) {
      const isRestarted = entry.claims === 0
      // The flag belongs to the status object, so a copy lacks it.
      if (isRestarted && isFailedRepeat(entry.status)) this.#setStatus(entry, { ...entry.status })
    }
  }

  #queueAfter(ms: number, entry: Entry): void {
    entry.cancelTimer = this.#context.clock.after(ms, () => {
      this.#queue.add(entry)
      this.#dispatch()
    })
  }

  /** Starts queued calls, up to the concurrency limit. */
  #dispatch(): void {
    const { concurrency = 8 } = this.#definition
    for (const queue of [this.#urgent, this.#queue])
      for (const entry of queue) {
        if (!this.#started || this.#active.size >= concurrency) break
        queue.delete(entry)
        void this.#call(entry)
      }
    if (this.#entries.size === 0) this.#finishClosing?.()
  }

  async #call(entry: Entry): Promise<void> {
    const { node, clock } = this.#context
    const { advertisement, claimed = advertisement } = entry
    // The data of an earlier key may name a record, such as a DNS name, that the next claim does not replace.
    const isReused = claimed.key !== advertisement.key && claimed.data !== undefined
    const kind = this.#desired.has(entry) && !isReused ? 'claim' : 'release'
    entry.claimed = kind === 'claim' ? advertisement : claimed
    const { address, ...described } = entry.claimed
    const call = new AbortController()
    const { signal } = call
    entry.call = call
    const cancelTimeout = clock.after(this.timeoutMs, () => {
      const error = new DOMException(`timed out after ${this.timeoutMs} ms`, 'TimeoutError')
      call.abort(error)
      // A call that ignores its signal blocks only its own address.
      this.#active.delete(call)
      this.#fail(entry, kind, error)
      this.#dispatch()
    })
    this.#active.set(call, cancelTimeout)
    let succeeded = false
    try {
      // The executor turns a synchronous throw into a rejection, so `#dispatch` does not recurse.
      await new Promise(resolve => resolve(this.#definition[kind]?.(address, { ...described, node, signal })))
      succeeded = !signal.aborted
    } catch (error) {
      if (!signal.aborted) this.#fail(entry, kind, error)
    }
    cancelTimeout()
    this.#active.delete(call)
    entry.call = undefined
    // The deadline of `close` has passed.
    if (this.#entries.get(address) !== entry) return
    const { random } = this.#context
    const { refreshMs = 60_000 } = this.#definition
    if (succeeded && kind === 'release') entry.claimed = undefined
    if (entry.isStale || !entry.claimed) this.#restart(entry)
    else if (!succeeded) this.#queueAfter(backOffMs({ ...retryBackOff, random }, ++entry.failures), entry)
    else {
      entry.failures = 0
      if (refreshMs)
        this.#queueAfter(Math.min(refreshMs, firstRefreshMs * refreshFactor ** entry.claims++), entry)
    }
    if (succeeded && kind === 'claim')
      this.#setStatus(entry, { address, state: 'announced', via: [this.name] })
    this.#dispatch()
  }

  #fail(entry: Entry, kind: 'claim' | 'release', cause: unknown): void {
    const { address } = entry.status
    const level = entry.failures === 0 ? 'warn' : 'debug'
    this.#context.log[level]({ err: cause, announcer: this.name, address }, `cannot ${kind} the address`)
    if (kind === 'release' && (entry.isStale || !this.#desired.has(entry))) return
    const message = `${this.name} cannot ${kind} ${address}: ${redactUrlsIn(cause instanceof Error ? cause.message : String(cause))}`
    const status = failed(address, new CarillonError('CLAIM_FAILED', message, { address }, { cause }))
    if (entry.claims > 0) markFailedRepeat(status)
    this.#setStatus(entry, status)
  }

  #setStatus(entry: Entry, status: AnnouncementStatus): void {
    if (!this.#desired.has(entry) || sameStatus(entry.status, status)) return
    entry.status = status
    this.#emit(status)
  }

  /** A listener that throws must not interrupt the reconciliation. */
  #emit(status: AnnouncementStatus): void {
    try {
      this.events.emit('announcement:changed', status)
    } catch (error) {
      this.#context.log.error(
        { err: error, announcer: this.name },
        'a listener of announcement:changed failed',
      )
    }
  }
}

/** Returns whether the new advertisement differs. */
function replaceAdvertisement(entry: Entry, advertisement: Advertisement): boolean {
  const previous = entry.advertisement
  entry.advertisement = advertisement
  if (advertisement.data === previous.data) return !isDeepStrictEqual(previous, advertisement)

  const isSame = isDeepStrictEqual(
    { ...previous, data: entry.dataCopy },
    { data: undefined, ...advertisement },
  )
  entry.dataCopy = copyPlain(advertisement.data)
  return !isSame
}

function sameStatus(a: AnnouncementStatus, b: AnnouncementStatus): boolean {
  if (isFailedRepeat(a) !== isFailedRepeat(b)) return false
  return a.state === b.state && a.error?.message === b.error?.message
}

function failed(address: string, error: CarillonError): AnnouncementStatus {
  return { address, state: 'failed', via: [], error }
}

/**
 * Creates an announcer from two functions, for an external system that stores the owner of an address: DNS, a
 * hosting provider's API, or a cloud route table. Throws `BAD_OPTIONS`.
 *
 * - `claim` is called when this node acquires an address, when its Services, options or data change, after a
 *   partition or a pause, and when a peer joins. `release` is called when this node loses the address or closes.
 *   In a handover, that waits until the next owner's `claim` has succeeded or failed, for at most `timeoutMs`.
 * - Failed calls are retried with exponential back-off of up to 30 seconds. On one node, calls for one address
 *   never overlap.
 * - Calls of different nodes are not ordered, so the owner repeats its claim after 2, 8 and 32 seconds, and
 *   then every `refreshMs`. The next repeat corrects a late `claim` or `release` of another node.
 * - During a partition, each side has an owner, and both claim the address.
 * - With one owner, which is the default of `speakers`, it makes `sticky` the default of `createSpeaker`.
 *
 * @example
 * ```ts
 * import { defineAnnouncer } from 'carillon/core'
 *
 * const routes = new Map<string, string>()
 * const announcer = defineAnnouncer({
 *   name: 'routes',
 *   claim: (address, { node }) => routes.set(address, node),
 *   release: (address, { node }) => routes.get(address) === node && routes.delete(address),
 * })
 * ```
 */
export function defineAnnouncer<Data = unknown>(definition: AnnouncerDefinition<Data>): DefinedFactory<Data> {
  checkDefinition(definition as AnnouncerDefinition)
  const create = (context: AnnouncerContext) =>
    new DefinedAnnouncer(definition as AnnouncerDefinition, context)
  return definition.speakers === 'each' ? create : markSingleOwner(create)
}
