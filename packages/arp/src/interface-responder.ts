import type { AddressBytes, Clock, Frames, Link, Logger, Network } from '@carillon/runtime'
import { CarillonError } from '@carillon/runtime'
import { backOffMs, retryBackOff } from '@carillon/runtime/unstable'
import type { Counters } from './counters.ts'
import { FrameBudget, type FrameKind } from './frame-budget.ts'
import { SolicitedNodeGroups } from './groups.ts'
import type { HostRouting } from './host-routing.ts'
import type { Layer2Settings } from './options.ts'
import { AddressTable, type OwnedAddress } from './owned.ts'
import type { Protocol } from './protocol.ts'
import type { Responder } from './responder.ts'
import { timeouts } from './vip/timeouts.ts'

/** One address on one interface. */
export interface InterfaceAddress {
  readonly responder: InterfaceResponder
  readonly owned: OwnedAddress
  /** The time of the latest announcement. */
  announcedAt: number
  probedAt?: number
}

/** Keeps frames from attracting traffic that this host does not accept yet. */
export interface AcceptanceCheck {
  isAccepted(address: string): boolean
  /** Calls `retry` once the address is accepted. Of several calls with the same key, only the first counts. */
  whenAccepted(address: string, key: unknown, retry: () => void): void
}

/** Dependencies and callbacks of an `InterfaceResponder`. */
export interface InterfaceResponderContext {
  readonly protocol: Protocol
  readonly network: Network
  readonly clock: Clock
  readonly log: Logger
  readonly counters: Counters
  readonly settings: Pick<Layer2Settings, 'frameBudget' | 'hostAddresses' | 'rounds'>
  readonly routing: HostRouting
  readonly acceptance: AcceptanceCheck | undefined
  /** Whether an announcement that has waited for the frame budget or for acceptance is still valid. */
  readonly isCurrent: (entry: InterfaceAddress) => boolean
  readonly isOwnMac: (frame: Uint8Array, at: number) => boolean
  /** Another host claims an owned address. Its MAC address is at offset `at` of the frame. */
  readonly foreignClaim: (
    responder: InterfaceResponder,
    owned: OwnedAddress,
    frame: Uint8Array,
    at: number,
  ) => void
  /** Whether this node may answer `request` or, without a request, announce the address now; see `VipMachines`. */
  readonly maySend: (entry: InterfaceAddress, request?: Uint8Array) => boolean
  /** Another host probes for an owned address. Its MAC address is at offset `at` of the frame. */
  readonly probed: (entry: InterfaceAddress, frame: Uint8Array, at: number) => void
  /** The responder's `state` has changed. */
  changed(responder: InterfaceResponder): void
}

/**
 * Owns the sockets of one protocol on one interface and the addresses announced there. Failed sockets are
 * reopened with back-off for as long as the interface exists.
 */
export class InterfaceResponder {
  readonly entries: Map<OwnedAddress, InterfaceAddress> = new Map()
  readonly #context: InterfaceResponderContext
  readonly #table = new AddressTable()
  readonly #budget: FrameBudget | undefined
  #link: Link
  #state: 'opening' | 'open' | 'failed' | 'closed' = 'opening'
  #error: CarillonError | undefined
  #frames: Frames | undefined
  #groups: SolicitedNodeGroups | undefined
  #responder: Responder | undefined
  #failures = 0
  #cancelRetry: (() => void) | undefined
  /** Incremented on each open and close, so that a superseded `open` call can discard its sockets. */
  #generation = 0

  constructor(context: InterfaceResponderContext, link: Link) {
    this.#context = context
    this.#link = link
    const { network, clock, settings } = context
    if (settings.frameBudget > 0)
      this.#budget = FrameBudget.join(network, link.index, clock, this, settings.frameBudget)
  }

  get link(): Link {
    return this.#link
  }

  get state(): 'opening' | 'open' | 'failed' | 'closed' {
    return this.#state
  }

  /** The error of state `failed`. */
  get error(): CarillonError | undefined {
    return this.#state === 'failed' ? this.#error : undefined
  }

  /** Whether the sockets are open and the interface has a carrier. */
  get ready(): boolean {
    return this.#state === 'open' && this.#link.carrier
  }

  /** Adds an address; requests for it are received after `commit`. */
  add(owned: OwnedAddress): InterfaceAddress {
    const entry = { responder: this, owned, announcedAt: Number.NEGATIVE_INFINITY }
    this.entries.set(owned, entry)
    this.#table.add(owned)
    this.#groups?.add(owned.bytes)
    return entry
  }

  remove(owned: OwnedAddress): InterfaceAddress | undefined {
    const entry = this.entries.get(owned)
    if (!entry) return undefined
    this.entries.delete(owned)
    this.#table.delete(owned)
    this.#groups?.remove(owned.bytes)
    return entry
  }

  /** Updates the packet filter. */
  commit(): void {
    try {
      this.#frames?.setFilter(this.#filter())
    } catch (error) {
      this.#fail(error)
    }
  }

  /** Joins the multicast groups of new addresses. Joining is slow, so call this after announcing them. */
  joinGroups(): void {
    this.#groups?.join()
  }

  #filter(): ReturnType<Protocol['filter']> {
    return this.#context.protocol.tableFilter(this.#table)
  }

  /** Sends a gratuitous announcement if the interface is ready. `maySend` can defer or suppress it. */
  announce(owned: OwnedAddress, isRepeat = false): void {
    const entry = this.entries.get(owned)
    if (!this.ready || !entry || !this.#context.maySend(entry)) return
    if (isRepeat) this.#announce('repeat', entry, false)
    else this.announceNow(owned, this.#context.clock.now() - entry.announcedAt < timeouts.burstMs)
  }

  /** Like `announce`, but bypasses `maySend`. Within a budget, each address gets one frame before any gets a second. */
  announceNow(owned: OwnedAddress, isBrief = false): void {
    const entry = this.entries.get(owned)
    // Without repeats, the other frames would never follow.
    const hasRepeats = this.#context.settings.rounds > 1
    if (entry) this.#announce('announcement', entry, (isBrief && hasRepeats) || this.#budget !== undefined)
  }

  #announce(kind: FrameKind, entry: InterfaceAddress, isBrief: boolean): void {
    const { owned } = entry
    const { acceptance } = this.#context
    const isCurrent = (): boolean => this.entries.get(owned) === entry && this.#context.isCurrent(entry)
    this.#whenDue(kind, entry, () => {
      if (!this.ready || (this.#budget && !isCurrent())) return
      if (acceptance?.isAccepted(owned.text) === false)
        return acceptance.whenAccepted(
          owned.text,
          entry,
          () => isCurrent() && this.#announce(kind, entry, isBrief),
        )
      entry.announcedAt = this.#context.clock.now()
      const hasProbed = entry.probedAt !== undefined && entry.announcedAt - entry.probedAt < timeouts.burstMs
      this.#responder?.announce(owned, isBrief ? 1 : hasProbed ? 2 : 3)
    })
  }

  #whenDue(kind: FrameKind, key: unknown, action: () => void): void {
    if (this.#budget) this.#budget.run(kind, key, action)
    else action()
  }

  #send(frame: Uint8Array): void {
    if (!this.#frames) return
    this.#budget?.count()
    this.#frames.send(frame)
  }

  /** Sends a request when the frame budget has room. `onTurn` is always called just before, and can skip the frame. */
  request(frame: Uint8Array, onTurn: () => boolean): void {
    this.#whenDue('request', frame, () => onTurn() && this.ready && this.#send(frame))
  }

  receive(frame: Uint8Array): void {
    this.#responder?.receive(frame)
  }

  /** Sends a conflict probe for the address. A reply is reported through `foreignClaim`. */
  probe(owned: OwnedAddress, onTurn: () => boolean = () => this.entries.has(owned)): void {
    const entry = this.entries.get(owned)
    if (entry) entry.probedAt = this.#context.clock.now()
    this.request(this.#context.protocol.probe(this.#link, owned.bytes), onTurn)
  }

  /** Sends an ARP request or neighbour solicitation on behalf of the kernel, which processes the reply. */
  requestNeighbour(target: AddressBytes): void {
    const frame = this.#context.protocol.neighbourRequest(this.#link, target)
    if (frame) this.#sendForKernel(frame)
  }

  /** Announces the host's own addresses. */
  announceHost(): void {
    for (const frame of this.#context.protocol.ownAnnouncements(this.#link)) this.#sendForKernel(frame)
  }

  /** These frames only save the kernel some time, so they have the lowest priority. */
  #sendForKernel(frame: Uint8Array): void {
    this.#whenDue('repeat', String(frame), () => this.#send(frame))
  }

  /** Updates the state of the interface. True when the addresses should be announced again. */
  update(link: Link): boolean {
    const before = this.#link
    this.#link = link
    const macChanged = String(before.mac) !== String(link.mac)
    if (macChanged && this.#frames) this.#responder = this.#createResponder()
    if (this.#state === 'failed') void this.open()
    return this.ready && (macChanged || !before.carrier || before.notifyPeers !== link.notifyPeers)
  }

  /** Opens the sockets. Never rejects: a failure is reported by `changed`, and retried. */
  async open(): Promise<void> {
    const generation = ++this.#generation
    this.#cancelRetry?.()
    const { clock, network, protocol } = this.#context
    const { index } = this.#link
    let groups: SolicitedNodeGroups | undefined
    let frames: Frames
    try {
      if (protocol.groups)
        groups = await SolicitedNodeGroups.open(network, index, clock, error => this.#fail(error))
      frames = await network.frames(index, protocol.etherType, this.#filter())
    } catch (error) {
      await groups?.[Symbol.asyncDispose]()
      if (generation === this.#generation) this.#fail(error)
      return
    }
    if (generation !== this.#generation) {
      await Promise.all([groups?.[Symbol.asyncDispose](), frames[Symbol.asyncDispose]()])
      return
    }
    this.#frames = frames
    this.#groups = groups
    this.#responder = this.#createResponder()
    for (const owned of this.#table) groups?.add(owned.bytes)
    try {
      // Addresses may have been added or removed while the socket was opening.
      frames.setFilter(this.#filter())
      frames.receive(frame => this.receive(frame))
    } catch (error) {
      this.#fail(error)
      return
    }
    this.#state = 'open'
    this.#failures = 0
    this.#error = undefined
    frames.closed(error => this.#fail(error))
    this.#context.log.debug({ interface: this.#link.name }, 'responder started on interface')
    this.#context.changed(this)
    this.joinGroups()
  }

  #createResponder(): Responder {
    const { acceptance, foreignClaim, counters, isOwnMac, maySend, probed, protocol, routing, settings } =
      this.#context
    return protocol.responder({
      mac: this.#link.mac,
      table: this.#table,
      counters,
      send: frame => this.#send(frame),
      gatewayFor: ({ bytes }) => routing.gatewayFor(this.#link, bytes),
      isRouter: ({ text }) =>
        (settings.hostAddresses.has(text) || text.startsWith('fe80:')) && routing.forwardsIpv6(this.#link),
      isOwnMac,
      foreignClaim: (owned, frame, at) => foreignClaim(this, owned, frame, at),
      mayAnswer: (owned, request) => {
        const entry = this.entries.get(owned)
        if (entry === undefined || !maySend(entry, request)) return false
        const isAccepted = acceptance?.isAccepted(owned.text) ?? true
        if (isAccepted && this.#budget?.mayReply !== false) return true
        const copy = Uint8Array.from(request)
        const retry = (): void => this.receive(copy)
        if (isAccepted) this.#budget?.run('reply', String(copy), retry)
        else acceptance?.whenAccepted(owned.text, String(copy), retry)
        return false
      },
      probed: (owned, frame, at) => {
        const entry = this.entries.get(owned)
        if (entry) probed(entry, frame, at)
      },
    })
  }

  #fail(cause: unknown): void {
    if (this.#state === 'closed') return
    this.#closeSockets()
    const { clock, counters, log, protocol } = this.#context
    const { name } = this.#link
    const why = cause instanceof Error ? cause.message : String(cause)
    const again = this.#error?.details.why === why
    this.#state = 'failed'
    this.#error = new CarillonError(
      'INTERFACE_FAILED',
      `${protocol.name.toUpperCase()} socket failed on ${name}: ${why}`,
      { interface: name, protocol: protocol.name, why },
      { cause },
    )
    counters.interfaceFailed(name)
    const retryMs = backOffMs(retryBackOff, ++this.#failures)
    this.#cancelRetry = clock.after(retryMs, () => void this.open())
    const fields = { interface: name, error: why, retryMs }
    if (again) log.debug(fields, 'socket failed again on interface; retrying')
    else log.warn(fields, 'socket failed on interface; retrying')
    // Notify asynchronously: the announcer may be in the middle of an update.
    queueMicrotask(() => this.#context.changed(this))
  }

  #closeSockets(): void {
    this.#generation++
    this.#cancelRetry?.()
    const sockets = [this.#frames, this.#groups]
    this.#frames = undefined
    this.#groups = undefined
    this.#responder = undefined
    for (const socket of sockets) void socket?.[Symbol.asyncDispose]().then(undefined, () => {})
  }

  /** Closes the sockets permanently. */
  close(): void {
    this.#closeSockets()
    this.#state = 'closed'
    this.#budget?.leave(this)
  }
}
