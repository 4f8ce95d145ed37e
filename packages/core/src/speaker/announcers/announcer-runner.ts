import { isDeepStrictEqual } from 'node:util'
import type {
  AddressAnswer,
  AddressConflict,
  AddressQuery,
  Advertisement,
  AnnouncementStatus,
  Announcer,
  AnnouncerCapability,
  AnnouncerSettings,
  SessionStatus,
  StandbyAddress,
} from '@carillon/model'
import type { StatusLookup } from '@carillon/model/unstable'
import { type CarillonError, type Clock, familyOf, type Logger } from '@carillon/runtime'
import { backOffMs, retryBackOff, sortedIndexOf } from '@carillon/runtime/unstable'
import type { SpeakerEvent } from '../speaker-event.ts'

interface RunnerContext {
  readonly clock: Clock
  readonly log: Logger
  readonly report: (event: Omit<SpeakerEvent, 'at'>) => void
  /** Called when an address has been announced, or has failed to be. */
  readonly announced: (address: string, unrestricted: boolean) => void
}

const unrestricted: AnnouncerCapability = {}

const addressOf = ({ address }: Advertisement): string => address

/** Compares by identity. Lists for VRRP standby are rebuilt for each plan, so they are compared by content. */
function sameAdvertisements(a: readonly Advertisement[], b: readonly Advertisement[] | undefined): boolean {
  if (a === b) return true
  return a[0]?.options.elected !== undefined && isDeepStrictEqual(a, b)
}

/**
 * Runs one announcer and isolates its failures from the speaker. A failed start is retried with exponential
 * back-off. After a failed `announce`, the announcer is reported as unavailable for a back-off period, so
 * that its addresses fail over.
 */
export class AnnouncerRunner implements AsyncDisposable {
  readonly announcer: Announcer
  readonly #context: RunnerContext
  #desired: readonly Advertisement[] = []
  #lastInput: readonly Advertisement[] | undefined
  #standbyAddresses: readonly StandbyAddress[] = []
  #settings: AnnouncerSettings | undefined
  #started = false
  #failure: string | undefined
  /** Number of consecutive failures. */
  #failures = 0
  #cancel: (() => void) | undefined
  /** True between a failed `announce` and the next attempt. */
  #backingOff = false
  #probesFirst = false
  #closed = false

  constructor(announcer: Announcer, context: RunnerContext) {
    this.announcer = announcer
    this.#context = context
    announcer.events.on('address:conflict', this.#conflict)
    announcer.events.on('announcement:changed', this.#changed)
    announcer.events.on('peer:up', this.#peerUp)
    announcer.events.on('peer:down', this.#peerDown)
  }

  get started(): boolean {
    return this.#started
  }

  /** The announcer's last error. Undefined while it works. */
  get failure(): string | undefined {
    return this.#failure
  }

  /** The announcer's own `ability`, except that it is unavailable before it has started and during a back-off. */
  ability(): AnnouncerCapability {
    if (!this.#started) return { unable: this.#failure ?? 'it has not started yet' }
    if (this.#backingOff) return { unable: this.#failure ?? 'it failed' }
    const ability = this.#attempt('report its capabilities', () => this.announcer.ability?.() ?? unrestricted)
    return ability ?? { unable: this.#failure ?? '' }
  }

  /** The advertisements last passed to the announcer. */
  get desired(): readonly Advertisement[] {
    return this.#desired
  }

  /** The index of an address or prefix in `desired`, which is sorted, or -1. */
  indexOf(address: string): number {
    const index = sortedIndexOf(this.#desired, addressOf, address)
    return this.#desired[index]?.address === address ? index : -1
  }

  async start(): Promise<void> {
    if (this.#closed || this.#started) return
    try {
      await this.announcer.start()
      this.#started = true
      this.#failure = undefined
      this.#failures = 0
      this.announcer.events.emit('ability:changed')
    } catch (error) {
      if (this.#closed) return
      this.#fail(error, 'the announcer failed to start; other announcers are not affected')
      const retryMs = backOffMs(retryBackOff, ++this.#failures)
      this.#cancel = this.#context.clock.after(retryMs, () => void this.start())
    }
  }

  /** Reports the announcer as unavailable until the next attempt, so that its addresses fail over. */
  #backOff(): void {
    if (this.#backingOff || !this.#started) return
    this.#backingOff = true
    // Deferred, because the caller is applying a plan and `ability:changed` triggers the next plan.
    this.#cancel = this.#context.clock.after(0, () => {
      this.#recoverAfter(backOffMs(retryBackOff, ++this.#failures))
      this.announcer.events.emit('ability:changed')
    })
  }

  /** Ends the back-off after `ms`. */
  #recoverAfter(ms: number): void {
    this.#cancel?.()
    this.#cancel = this.#context.clock.after(ms, () => {
      this.#backingOff = false
      this.announcer.events.emit('ability:changed')
    })
  }

  /** Passes changed settings to the announcer, followed by all advertisements of its address families. */
  apply(advertisements: readonly Advertisement[], settings: AnnouncerSettings): void {
    const { announcer } = this
    const before = this.#settings
    const configured =
      !announcer.configure || (before?.config === settings.config && before.labels === settings.labels)
    if (configured && sameAdvertisements(advertisements, this.#lastInput)) return
    const { families } = announcer
    const desired = advertisements.filter(advertisement => families.includes(familyOf(advertisement.address)))
    try {
      if (!configured) announcer.configure?.(settings)
      announcer.announce(desired)
      this.#settings = settings
      this.#lastInput = advertisements
      this.#desired = desired
      // An empty list succeeds trivially, so it does not end a back-off.
      if (!this.#started || (this.#backingOff && desired.length === 0)) return
      this.#failure = undefined
      if (desired.length > 0) this.#failures = 0
      if (this.#backingOff) this.#recoverAfter(0)
    } catch (error) {
      this.#fail(error, 'the announcer failed; other announcers are not affected')
      this.#backOff()
    }
  }

  /** Passes the announcer the addresses for which this node is the standby. */
  standBy(standbyAddresses: readonly StandbyAddress[]): void {
    const { announcer } = this
    if (!announcer.standBy || standbyAddresses === this.#standbyAddresses) return
    this.#standbyAddresses = standbyAddresses
    const own = standbyAddresses.filter(({ advertisement }) =>
      announcer.families.includes(familyOf(advertisement.address)),
    )
    this.#attempt('accept its standby addresses', () => announcer.standBy?.(own))
  }

  /** Turns address conflict detection (RFC 5227) before announcing on or off; see `Announcer.askFirst`. */
  setProbesFirst(isNeeded: boolean): void {
    if (isNeeded === this.#probesFirst) return
    this.#probesFirst = isNeeded
    this.#attempt('switch address conflict detection', () => this.announcer.askFirst?.(isNeeded))
  }

  /** See `Announcer.recheckConflicts`. */
  recheckConflicts(addresses: readonly string[]): void {
    const own = addresses.filter(address => this.indexOf(address) >= 0)
    if (own.length === 0) return
    this.#attempt('check its conflicts again', () => this.announcer.recheckConflicts?.(own))
  }

  /** See `Announcer.probeForConflicts`. */
  probeForConflicts(addresses: readonly string[]): void {
    if (addresses.length === 0) return
    this.#attempt('probe for conflicts', () => this.announcer.probeForConflicts?.(addresses))
  }

  /** See `Announcer.reannounce`. */
  reannounce(): void {
    this.#attempt('announce its addresses again', () => this.announcer.reannounce?.())
  }

  /** Calls `Announcer.resolve`. Returns undefined if the announcer lacks that method or throws. */
  async resolve(query: AddressQuery): Promise<readonly AddressAnswer[] | undefined> {
    try {
      return await this.announcer.resolve?.(query)
    } catch (error) {
      this.#fail(error, 'the announcer failed to probe an address')
      return undefined
    }
  }

  status(): readonly AnnouncementStatus[] {
    return this.#attempt('report its status', () => this.announcer.status()) ?? []
  }

  /** Returns a function that finds the status of an address or prefix. Use it before the announcer changes again. */
  statusFinder(): (address: string) => AnnouncementStatus | undefined {
    const announcer: Announcer & Partial<StatusLookup> = this.announcer
    if (announcer.statusOf) return address => announcer.statusOf?.(address)
    let statuses: readonly AnnouncementStatus[] | undefined
    let byAddress: ReadonlyMap<string, AnnouncementStatus> | undefined
    return address => {
      statuses ??= this.status()
      // Most announcers report in the order of their advertisements, and so need no index.
      const inOrder = statuses[this.indexOf(address)]
      if (inOrder?.address === address) return inOrder
      byAddress ??= new Map(statuses.map(status => [status.address, status]))
      return byAddress.get(address)
    }
  }

  sessions(): readonly SessionStatus[] {
    return this.#attempt('report its sessions', () => this.announcer.sessions?.()) ?? []
  }

  #attempt<T>(action: string, call: () => T): T | undefined {
    try {
      return call()
    } catch (error) {
      this.#fail(error, `the announcer failed to ${action}`)
      return undefined
    }
  }

  #fail(error: unknown, message: string): void {
    const why = error instanceof Error ? error.message : String(error)
    if (why === this.#failure) return
    this.#failure = why
    this.#context.log.error({ err: error }, message)
    this.#context.report({ type: 'announcerFailed', message: `${this.announcer.name}: ${why}` })
  }

  readonly #conflict = (conflict: AddressConflict): void => {
    const { address, mac, interface: name, isLeft } = conflict
    const message = isLeft
      ? `${mac} on ${name} holds ${address}, so this node does not announce it while isolated`
      : `${mac} on ${name} uses ${address}, which this node announces`
    this.#context.report({ type: 'addressConflict', address, message })
  }

  readonly #changed = (status: AnnouncementStatus): void => {
    const { address, error } = status
    if (status.state !== 'pending') this.#context.announced(address, status.state === 'announced')
    if (status.state !== 'failed') return
    this.#context.report({
      type: 'announcementFailed',
      address,
      message: error?.message ?? `${address} cannot be announced`,
    })
  }

  readonly #peerUp = (peer: string): void => {
    const message = `the session with ${peer} is up`
    this.#context.report({ type: 'peerUp', peer, message })
  }

  readonly #peerDown = (peer: string, reason: CarillonError): void => {
    this.#context.report({
      type: 'peerDown',
      peer,
      message: `the session with ${peer} is down: ${reason.message}`,
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true
    this.#cancel?.()
    this.announcer.events.off('address:conflict', this.#conflict)
    this.announcer.events.off('announcement:changed', this.#changed)
    this.announcer.events.off('peer:up', this.#peerUp)
    this.announcer.events.off('peer:down', this.#peerDown)
    await this.announcer[Symbol.asyncDispose]()
  }
}
