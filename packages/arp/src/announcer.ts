import type {
  AddressAnswer,
  AddressConflict,
  AddressQuery,
  Advertisement,
  AnnouncementStatus,
  AnnouncerCapability,
  AnnouncerContext,
  AnnouncerEvents,
  ClosableAnnouncer,
  VipStatus,
} from '@carillon/model'
import { type Family, formatMac, type Link, type Links, type Logger } from '@carillon/runtime'
import { type AddressLike, describeVip, holdsVip, toAdvertisements } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { abilityOn, sameAbility, unable, unusableReasons } from './ability.ts'
import { announcementStatus, sameStatus } from './announcement-status.ts'
import { BurstSender } from './burst-sender.ts'
import { ConflictTracker } from './conflicts/conflict-tracker.ts'
import { IgnoredReplies } from './conflicts/ignored-replies.ts'
import { Counters } from './counters.ts'
import { type DesiredAddress, readAdvertisement, sameInterfaces } from './desired.ts'
import { unusable } from './eligibility.ts'
import { FollowUps } from './follow-ups.ts'
import { HostRouting } from './host-routing.ts'
import {
  type AcceptanceCheck,
  type InterfaceAddress,
  InterfaceResponder,
  type InterfaceResponderContext,
} from './interface-responder.ts'
import { LimitedLog } from './limited-log.ts'
import type { Layer2Settings } from './options.ts'
import { OwnMacs } from './own-macs.ts'
import type { OwnedAddress } from './owned.ts'
import type { Protocol } from './protocol.ts'
import { AddressResolver } from './resolution/address-resolver.ts'
import { NeighbourResolver } from './resolution/neighbour-resolver.ts'
import { isMac } from './responder.ts'
import { SharedSegments } from './shared-segments.ts'
import { outranks } from './stacked-links.ts'
import { isOnSubnet, Subnets } from './subnets.ts'
import { UnusableInterfaces } from './unusable-interfaces.ts'
import { EarlyProbes } from './vip/early-probes.ts'
import { timeouts } from './vip/timeouts.ts'
import { VipMachines } from './vip/vip-machines.ts'

/** Maximum time that a reply may be in flight or queued in a socket. */
const lateReplyMs = 1000
/** Consecutive calls of the main thread arrive within this time. */
const sameCallMs = 10
/** Further VIPs are probed for only once gossip has declared the peer dead, so that a false alarm costs few frames. */
const maxEarlyProbes = 32

/**
 * The announcer for both ARP and NDP. Runs one `InterfaceResponder` per usable interface, assigns addresses
 * to the responders, schedules gratuitous announcements and reports address conflicts.
 */
export class Layer2Announcer implements ClosableAnnouncer {
  readonly name: string
  readonly speakers = 'one' as const
  readonly families: readonly Family[]
  readonly events: EventEmitter<AnnouncerEvents> = new EventEmitter<AnnouncerEvents>()
  /** Called when another host claims an address that this node announces without probes. */
  onForeignClaim: (address: string) => void = () => {}
  /** Called when another host claims an address for which this node only probes. */
  onDeferral: (address: string, mac: string) => void = () => {}
  /** Called when another host claims or probes for an address after `prepareShutdown`. */
  onTakenOver: (address: string) => void = () => {}
  readonly #protocol: Protocol
  readonly #subnets: Subnets
  readonly #segments: SharedSegments
  readonly #settings: Layer2Settings
  readonly #context: AnnouncerContext
  readonly #log: Logger
  readonly #counters: Counters
  readonly #conflicts: ConflictTracker
  readonly #sender: BurstSender
  readonly #followUps: FollowUps
  readonly #ignoredReplies: IgnoredReplies
  readonly #isSilent: (address: string) => boolean
  readonly #runQueueDelayMs: () => number
  /** Present while this node probes before it announces. */
  #machines: VipMachines | undefined
  /** Emptied a second after the probes began, which limits their rate. */
  readonly #earlyProbes = new Map<InterfaceResponder, EarlyProbes>()
  #cancelEarlyProbes: (() => void) | undefined
  readonly #responders = new Map<number, InterfaceResponder>()
  readonly #conflictLog: LimitedLog
  readonly #stateLog: LimitedLog
  readonly #responderContext: InterfaceResponderContext
  readonly #neighbours: NeighbourResolver
  readonly #ownMacs = new OwnMacs()
  readonly #addresses: AddressResolver
  readonly #desired = new Map<string, DesiredAddress>()
  #links: Links | undefined
  #unusable = new UnusableInterfaces(new Map())
  #starting: Promise<void> | undefined
  #started = false
  #ability: AnnouncerCapability
  #preparing: Promise<void> | undefined
  /** `prepare` does not repeat a `reannounce` that accompanies it. */
  #reannouncedAt = Number.NEGATIVE_INFINITY
  #disposed = false
  #isShuttingDown = false

  /**
   * @param isSilent checked before each reply and announcement; true while the addresses may have failed over
   * to another node
   */
  constructor(
    protocol: Protocol,
    settings: Layer2Settings,
    context: AnnouncerContext,
    isSilent: (address: string) => boolean = () => false,
    runQueueDelayMs: () => number = () => 0,
    acceptance?: AcceptanceCheck,
  ) {
    this.name = protocol.name
    this.families = [protocol.family]
    this.#ability = unable(`${protocol.name.toUpperCase()} has not started on this node`)
    this.#protocol = protocol
    this.#subnets = new Subnets(protocol.family)
    this.#segments = new SharedSegments(protocol.family, context.network)
    this.#settings = settings
    this.#context = context
    this.#isSilent = isSilent

    this.#log = context.log.child({ component: protocol.name })
    this.#conflictLog = new LimitedLog(
      context.clock,
      (...line) => this.#log.warn(...line),
      'more address conflicts were detected but not logged individually',
    )
    this.#stateLog = new LimitedLog(
      context.clock,
      (...line) => this.#log.info(...line),
      'more VIPs changed their state',
    )
    this.#counters = new Counters(protocol.name, context.metrics, context.clock)

    this.#sender = new BurstSender(context.clock, {
      rounds: settings.rounds,
      intervalMs: settings.roundIntervalMs,
      refreshMs: settings.refreshMs,
    })
    this.#followUps = new FollowUps(context.clock, settings.probe)
    this.#runQueueDelayMs = runQueueDelayMs
    this.#ignoredReplies = new IgnoredReplies(context.clock)

    this.#conflicts = new ConflictTracker(context.clock, settings.conflictGraceMs, {
      probe: (owned, name) => this.#entryOn(name, owned)?.responder.probe(owned),
      defend: (owned, name) => {
        if (settings.defend) this.#entryOn(name, owned)?.responder.announce(owned)
      },
      reported: (owned, conflict, isNew) => this.#reportConflict(owned, conflict, isNew),
      ended: owned => this.#updateStatus([owned.text]),
    })

    this.#responderContext = {
      protocol,
      network: context.network,
      clock: context.clock,
      log: this.#log,
      counters: this.#counters,
      settings,
      acceptance,
      routing: new HostRouting(context.network, context.clock),
      isCurrent: entry => !this.#isShuttingDown && !isSilent(entry.owned.text) && this.#holds(entry),
      isOwnMac: (frame, at) => this.#ownMacs.has(frame, at),
      // After a process pause, the sockets hold stale requests that the new owner has already answered.
      maySend: (entry, request) =>
        !isSilent(entry.owned.text) && (this.#machines?.allow(entry, request) ?? true),
      foreignClaim: (responder, owned, frame, at) => this.#handleForeignClaim(responder, owned, frame, at),
      probed: (entry, frame, at) => this.#onProbe(entry, frame, at),
      changed: responder => this.#onResponderChanged(responder),
    }

    const { network, clock } = context
    const { family } = protocol
    const responders = this.#responders
    this.#neighbours = new NeighbourResolver({ network, clock, log: this.#log, family, responders })
    this.#addresses = new AddressResolver({ protocol, network, clock, responders })
  }

  /** Handles a frame in which another host says that it has one of this node's addresses. Its MAC address starts at `at`. */
  #handleForeignClaim(
    responder: InterfaceResponder,
    owned: OwnedAddress,
    frame: Uint8Array,
    at: number,
  ): void {
    owned.conflicts++
    this.#counters.count(owned)

    // A host that has ignored this node's replies cannot receive. This node does not defer to it, but announces again.
    const entry = responder.entries.get(owned)
    const holds = entry && this.#holds(entry)
    const hasIgnoredReplies = entry && this.#ignoredReplies.onForeignClaim(entry, frame, at)
    const isFromDeafHost = hasIgnoredReplies && holds
    if (entry && !isFromDeafHost)
      this.#machines?.handle(entry, isMac(frame, 0, responder.link.mac) ? 'claim' : 'broadcastClaim')
    if (entry && !holds) this.onDeferral(owned.text, formatMac(frame.subarray(at, at + 6)))
    if (this.#isShuttingDown) this.onTakenOver(owned.text)

    // After `prepareShutdown`, a claim comes from the next owner and is not a conflict.
    if (this.#isShuttingDown || this.#isLateReply(responder, owned, frame)) return
    if (isFromDeafHost && this.#settings.defend && !this.#isSilent(owned.text)) responder.announceNow(owned)
    this.#conflicts.recordForeignClaim(owned, responder.link.name, () =>
      formatMac(frame.subarray(at, at + 6)),
    )
    if (!this.#machines && !isFromDeafHost) this.onForeignClaim(owned.text)
  }

  /** Handles another host's probe for one of this node's addresses. Its MAC address starts at `at`. */
  #onProbe(entry: InterfaceAddress, frame: Uint8Array, at: number): void {
    // An isolated successor defers for as long as this node replies.
    if (this.#isShuttingDown) this.onTakenOver(entry.owned.text)
    // A host that only probes after its claim has released the address, but clients may still map it to that host.
    const mayMisleadClients = this.#ignoredReplies.onProbe(entry, frame, at)
    if (mayMisleadClients && this.#settings.defend && this.#responderContext.isCurrent(entry))
      entry.responder.announce(entry.owned)
    this.#machines?.onProbe(entry, frame.subarray(at, at + 6))
  }

  #onResponderChanged(responder: InterfaceResponder): void {
    if (responder.state === 'open') {
      this.#sender.trigger(responder.entries.values())
      this.#followUps.added(responder.entries.values())
      // An interface that appears after startup has just been connected, so its switch port may still be blocked.
      if (this.#started) this.#followUps.linkUp(responder)
    }

    if (this.#segments.hasAny) this.#reassignInterfaces()
    this.#updateStatus(addressesOn(responder))
    this.#updateAbility()
  }

  #reportConflict(owned: OwnedAddress, conflict: AddressConflict, isNew: boolean): void {
    const entry = this.#entryOn(conflict.interface, owned)
    const isLeft = entry !== undefined && !this.#holds(entry)
    const message = isLeft
      ? 'address conflict: this node is isolated and defers to another host that uses the address'
      : 'address conflict: another host uses an address that this node announces'
    if (isNew) this.#conflictLog.write(conflict, message)

    this.#updateStatus([owned.text])
    this.events.emit('address:conflict', { ...conflict, ...(isLeft && { isLeft }) })
  }

  /** Resolves when every usable interface is open or has failed. Rejects when links cannot be watched. */
  start(): Promise<void> {
    this.#starting ??= this.#start()
    return this.#starting
  }

  async #start(): Promise<void> {
    if (this.#disposed) return
    const links = await this.#context.network.links()
    if (this.#disposed) return links[Symbol.asyncDispose]()
    this.#links = links
    links.changed(present => void this.#updateLinks(present))
    await this.#updateLinks(links.current())
    this.#started = true
    this.#updateAbility()
  }

  announce(desired: readonly (Advertisement | AddressLike)[]): void {
    const after = new Map<string, Advertisement>()
    for (const entry of toAdvertisements<Advertisement>(desired))
      if (!after.has(entry.address)) after.set(entry.address, entry)
    this.change(
      after.values(),
      [...this.#desired.keys()].filter(address => !after.has(address)),
    )
  }

  /** Incremental form of `announce`: adds or updates the advertisements in `set` and withdraws the addresses in `removed`. */
  change(set: Iterable<Advertisement>, removed: Iterable<string>): void {
    if (this.#disposed) return
    const desired = this.#desired
    const affected: string[] = []
    const released: OwnedAddress[] = []
    for (const address of removed) {
      const { owned } = desired.get(address) ?? {}
      if (owned) released.push(owned)
      desired.delete(address)
    }

    for (const advertisement of set) {
      const { address } = advertisement
      const known = desired.get(address)
      const isSame = known && sameInterfaces(known.advertisement, advertisement)
      const next = isSame ? known : readAdvertisement(this.#protocol, advertisement, known)
      // `status` lists the addresses in the caller's order.
      desired.delete(address)
      desired.set(address, next)
      if (!isSame) affected.push(address)
      if (known?.owned && next.owned !== known.owned) released.push(known.owned)
    }

    this.#apply(released, affected)
  }

  /** Withdraws the released addresses from all interfaces, and assigns each affected address to its interfaces. */
  #apply(released: readonly OwnedAddress[], affected: readonly string[]): void {
    const changed = new Set<InterfaceResponder>()
    const added: InterfaceAddress[] = []
    for (const owned of released) {
      this.#conflicts.release(owned)
      for (const responder of this.#responders.values()) this.#withdraw(responder, owned, changed)
    }
    this.#counters.forget(released)

    for (const address of affected) {
      const owned = this.#desired.get(address)?.owned
      if (!owned) continue
      owned.since ??= this.#context.clock.now()
      for (const responder of this.#responders.values()) {
        if (!this.#shouldAnnounce(owned, responder)) this.#withdraw(responder, owned, changed)
        else if (!responder.entries.has(owned)) {
          added.push(responder.add(owned))
          changed.add(responder)
        }
      }
    }

    for (const responder of changed) responder.commit()
    this.#sender.trigger(added)
    this.#followUps.added(added)
    for (const responder of changed) responder.joinGroups()
    this.#updateStatus(affected)
  }

  prepareShutdown(): void {
    this.#isShuttingDown = true
    this.#sender.stop()
    this.#followUps.stop()
  }

  /** @deprecated Use `prepareShutdown`. */
  retire(): void {
    this.prepareShutdown()
  }

  askFirst(isNeeded: boolean): void {
    if (isNeeded === (this.#machines !== undefined) || this.#disposed) return
    const heldBack = this.#machines?.close() ?? []
    const held = [...this.#responders.values()].flatMap(({ entries }) => [...entries.values()])
    this.#machines = isNeeded ? new VipMachines(this.#probeContext(), held, this.#earlyProbes) : undefined
    this.#machines?.start()

    // The previous state machines have held back announcements and replies, which are due now.
    this.#sender.trigger(heldBack.flatMap(([entry, { state }]) => (state.owesAnnouncement ? entry : [])))
    for (const [{ responder }, { requests }] of heldBack)
      for (const request of requests) responder.receive(request)
    this.#updateStatus(this.#desired.keys())
  }

  #probeContext() {
    // The link checks of an isolation measure kernels, which reply faster than a speaker does, so they can only raise this.
    const { roundTripMs = timeouts.unknownRoundTripMs } = this.#addresses
    return {
      ...this.#responderContext,
      sender: this.#sender,
      runQueueDelayMs: this.#runQueueDelayMs,
      changed: this.#vipChanged,
      roundTripMs: () => Math.max(roundTripMs, this.#addresses.roundTripMs ?? 0),
      resolve: (query: AddressQuery) => this.resolve(query),
    }
  }

  /** Starts to probe for the VIPs of the only peer, which gossip is about to declare dead; see `EarlyProbes`. */
  probeEarly(advertisements: Iterable<Advertisement>): void {
    const isBusy = this.#machines !== undefined || this.#earlyProbes.size > 0
    // A frame budget is too small to spend on what may be a false alarm.
    if (isBusy || this.#settings.frameBudget > 0 || this.#disposed) return

    const addresses: OwnedAddress[] = []
    for (const advertisement of advertisements) {
      const { owned } = readAdvertisement(this.#protocol, advertisement, undefined)
      if (owned && !this.#desired.has(owned.text)) addresses.push(owned)
      if (addresses.length === maxEarlyProbes) break
    }

    const context = { ...this.#probeContext(), changed: () => {}, claimed: this.onDeferral }
    for (const responder of this.#responders.values()) {
      const own = addresses.filter(owned => responder.ready && this.#shouldAnnounce(owned, responder))
      if (own.length > 0) this.#earlyProbes.set(responder, new EarlyProbes(context, responder, own))
    }
    if (this.#earlyProbes.size > 0)
      this.#cancelEarlyProbes = this.#context.clock.after(timeouts.burstMs, () => this.#endEarlyProbes())
  }

  /** Treats these addresses as claimed by another host, unless this node already holds them. */
  defer(addresses: readonly string[]): void {
    for (const probes of this.#earlyProbes.values()) probes.discard(addresses)
    for (const owned of addresses.flatMap(address => this.#desired.get(address)?.owned ?? []))
      for (const { entries } of this.#responders.values()) {
        const entry = entries.get(owned)
        if (entry && !this.#holds(entry)) this.#machines?.handle(entry, 'claim')
      }
  }

  #endEarlyProbes(): void {
    this.#cancelEarlyProbes?.()
    for (const probes of this.#earlyProbes.values()) probes.close()
    this.#earlyProbes.clear()
  }

  readonly #vipChanged = (entry: InterfaceAddress, { name, cause }: VipStatus): void => {
    const { owned, responder } = entry
    this.#stateLog.write(
      { address: owned.text, interface: responder.link.name },
      `the VIP is ${describeVip({ name, cause })}`,
    )
    if (name === 'active' && this.#conflicts.of(owned)) this.#conflicts.release(owned)
    this.#updateStatus([owned.text])
    if (cause === 'verified' && this.#facesClients(entry)) this.events.emit('address:acquired', owned.text)
  }

  #holds(entry: InterfaceAddress): boolean {
    return !this.#machines || holdsVip(this.#machines.stateOf(entry))
  }

  /** The state of a VIP on the interfaces that face its clients. A claim on any of them counts. */
  #vipOf(owned: OwnedAddress): VipStatus | undefined {
    const machines = this.#machines
    if (!machines) return undefined
    const states = [...this.#responders.values()].flatMap(({ entries }) => {
      const entry = entries.get(owned)
      return entry && this.#facesClients(entry) ? { entry, ...machines.stateOf(entry) } : []
    })
    const state =
      states.find(({ name, cause }) => name === 'deferring' && cause === 'claimed') ??
      states.find(({ cause }) => cause === 'verified') ??
      states.find(holdsVip) ??
      states[0]
    if (!state) return undefined
    const { name, cause, isContested, entry } = state
    const verifiedBy = cause === 'verified' ? machines.neighbourOf(entry) : undefined
    return { name, cause, ...(verifiedBy && { verifiedBy }), ...(isContested && { isContested }) }
  }

  status(): readonly AnnouncementStatus[] {
    return Array.from(this.#desired.values(), desired => desired.status ?? this.#statusOf(desired))
  }

  /**
   * Primes the kernel's neighbour cache, because traffic to the announced addresses is forwarded to those
   * neighbours. Then announces all addresses again, since other nodes may have announced them in the
   * meantime.
   */
  prepare(): Promise<void> {
    const since = this.#context.clock.now() - sameCallMs
    this.#preparing ??= this.#neighbours.resolve().finally(() => {
      this.#preparing = undefined
      if (this.#reannouncedAt < since) this.reannounce()
    })
    return this.#preparing
  }

  reannounce(): void {
    this.#reannouncedAt = this.#context.clock.now()
    for (const responder of this.#responders.values()) this.#sender.trigger(responder.entries.values())
  }

  recheckConflicts(addresses: readonly string[]): void {
    for (const address of addresses) {
      const owned = this.#desired.get(address)?.owned
      if (owned) this.#conflicts.recheck(owned)
    }
  }

  probeForConflicts(addresses: readonly string[]): void {
    const owned = addresses.flatMap(address => this.#desired.get(address)?.owned ?? [])
    for (const { entries } of this.#responders.values())
      this.#followUps.probe(owned.flatMap(address => entries.get(address) ?? []))
  }

  resolve(query: AddressQuery): Promise<readonly AddressAnswer[] | undefined> {
    return this.#addresses.resolve(query).catch(() => undefined)
  }

  ability(): AnnouncerCapability {
    return this.#ability
  }

  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#disposed = true
    this.#sender.stop()
    this.#followUps.stop()
    this.#machines?.close()
    this.#endEarlyProbes()
    this.#conflictLog[Symbol.dispose]()
    this.#stateLog[Symbol.dispose]()
    for (const { owned } of this.#desired.values()) if (owned) this.#conflicts.release(owned)
    for (const responder of this.#responders.values()) responder.close()
    this.#responders.clear()
    this.#neighbours.close()
    this.#addresses[Symbol.dispose]()
    this.#counters.flush()
    const links = this.#links
    this.#links = undefined
    await links?.[Symbol.asyncDispose]()
  }

  /**
   * Looks up the entry of an address on the named interface. Returns undefined during shutdown, which
   * disables probing and defence.
   */
  #entryOn(name: string, owned: OwnedAddress): InterfaceAddress | undefined {
    if (this.#isShuttingDown) return undefined
    for (const { link, entries } of this.#responders.values())
      if (link.name === name) return entries.get(owned)
    return undefined
  }

  /** False for an interface outside the subnet of the address, if another interface is inside. */
  #facesClients({ responder, owned }: InterfaceAddress): boolean {
    const isInside = ({ link }: InterfaceResponder): boolean => isOnSubnet(link, owned.bytes)
    return isInside(responder) || ![...this.#responders.values()].some(isInside)
  }

  /** Whether the frame is the previous owner's reply to a request that this node sent before the failover. */
  #isLateReply({ link }: InterfaceResponder, { since = 0 }: OwnedAddress, frame: Uint8Array): boolean {
    return isMac(frame, 0, link.mac) && this.#context.clock.now() - since < lateReplyMs
  }

  /**
   * Whether this interface should announce the address: the advertisement selects it, and no preferred
   * interface on the same segment announces the address.
   */
  #shouldAnnounce(owned: OwnedAddress, responder: InterfaceResponder): boolean {
    const isOutranked = this.#segments.stackedWith(responder.link.index).some(index => {
      const other = this.#responders.get(index)
      if (!other?.ready || !this.#isFirstInSubnet(owned, other)) return false
      return outranks(other.link, responder.link, owned.bytes)
    })
    return (
      !isOutranked && this.#isFirstInSubnet(owned, responder) && !this.#belongsElsewhere(owned, responder)
    )
  }

  /** See `Layer2Options.hostAddresses`. An interface that is down counts too, so that the address never moves to another network. */
  #belongsElsewhere(owned: OwnedAddress, { link }: InterfaceResponder): boolean {
    if (owned.interfaces !== 'all' || !this.#settings.hostAddresses.has(owned.text)) return false
    return (
      !isOnSubnet(link, owned.bytes) && this.#selectedLinks().some(other => isOnSubnet(other, owned.bytes))
    )
  }

  #selectedLinks(): readonly Link[] {
    return (this.#links?.current() ?? []).filter(
      link => unusable({ ...link, up: true }, this.#settings) === undefined,
    )
  }

  /** Whether the advertisement selects this interface, and no preferred interface in the same subnet. */
  #isFirstInSubnet(owned: OwnedAddress, responder: InterfaceResponder): boolean {
    const isCovered = this.#segments.preferredOver(responder.link.index).some(index => {
      const other = this.#responders.get(index)
      return other?.ready && allows(owned, other)
    })
    return allows(owned, responder) && !isCovered
  }

  /** Re-evaluates which interface announces each address. Needed when several interfaces share a segment. */
  #reassignInterfaces(): void {
    this.#apply([], [...this.#desired.keys()])
  }

  #withdraw(responder: InterfaceResponder, owned: OwnedAddress, changed: Set<InterfaceResponder>): void {
    const entry = responder.remove(owned)
    if (!entry) return
    this.#sender.cancel(entry)
    this.#machines?.forget(entry)
    changed.add(responder)
  }

  /** Opens and closes responders to match the interfaces. Resolves when new ones are open or have failed. */
  async #updateLinks(links: readonly Link[]): Promise<void> {
    if (this.#disposed) return
    const before = this.#linkFingerprint()
    this.#ownMacs.update(links)

    const unusable = new Map<string, string>()
    const usable = new Map<number, Link>()
    for (const link of links) {
      const why = this.#protocol.unusable(link, this.#settings)
      if (why === undefined) usable.set(link.index, link)
      else unusable.set(link.name, why)
    }
    this.#unusable = new UnusableInterfaces(unusable)

    // A renamed interface is treated as a new interface, because options and advertisements select by name.
    for (const [index, responder] of this.#responders)
      if (usable.get(index)?.name !== responder.link.name) this.#closeResponder(responder)

    const wereShared = this.#segments.hasAny
    this.#segments.update([...usable.values()], () => this.#reassignInterfaces())
    const opening: Promise<void>[] = []
    for (const [index, link] of usable) {
      const responder = this.#responders.get(index)
      if (responder) this.#updateResponder(responder, link)
      else opening.push(this.#openResponder(link))
    }
    if (wereShared || this.#segments.hasAny || this.#settings.hostAddresses.size > 0)
      this.#reassignInterfaces()

    // With many containers, most link changes do not concern announced addresses, so their status is not computed again.
    if (this.#linkFingerprint() === before) this.#updateStatus(this.#unannounced())
    else this.#updateStatus(this.#desired.keys())
    this.#updateAbility()
    await Promise.all(opening)
  }

  #openResponder(link: Link): Promise<void> {
    const responder = new InterfaceResponder(this.#responderContext, link)
    this.#responders.set(link.index, responder)
    for (const { owned } of this.#desired.values())
      if (owned && this.#shouldAnnounce(owned, responder)) responder.add(owned)
    return responder.open()
  }

  #updateResponder(responder: InterfaceResponder, link: Link): void {
    if (!link.carrier) this.#machines?.reset(responder)
    const mustAnnounceAgain = responder.update(link)
    if (!mustAnnounceAgain) return
    this.#sender.trigger(responder.entries.values())
    this.#followUps.linkUp(responder)
  }

  #closeResponder(responder: InterfaceResponder): void {
    responder.close()
    this.#addresses.release(responder)
    this.#machines?.reset(responder)
    for (const entry of responder.entries.values()) this.#sender.cancel(entry)
    this.#responders.delete(responder.link.index)
    this.#log.debug({ interface: responder.link.name }, 'responder stopped on interface')
  }

  /** A fingerprint of the responders and their readiness, used to detect changes. */
  #linkFingerprint(): string {
    return Array.from(
      this.#responders.values(),
      responder => `${responder.link.name} ${responder.ready}`,
    ).join()
  }

  *#unannounced(): Generator<string> {
    for (const [address, { status }] of this.#desired) if (status?.state !== 'announced') yield address
  }

  /** Updates the ability, and emits an event when it has changed. */
  #updateAbility(): void {
    if (!this.#started || this.#disposed) return
    const responders = [...this.#responders.values()]
    const ready = responders.filter(responder => responder.ready).map(responder => responder.link.name)
    const subnets = this.#subnets.update(
      this.#selectedLinks(),
      ({ index }) => this.#responders.get(index)?.ready === true,
    )
    const ability = abilityOn(this.name, ready, subnets, () =>
      unusableReasons(responders, this.#links?.current() ?? [], this.#settings, this.#unusable),
    )
    if (sameAbility(ability, this.#ability)) return
    this.#ability = ability
    this.events.emit('ability:changed')
  }

  /** Updates the status of these addresses, and emits an event for each change. */
  #updateStatus(addresses: Iterable<string>): void {
    if (this.#disposed) return
    const changed: AnnouncementStatus[] = []
    for (const address of addresses) {
      const desired = this.#desired.get(address)
      if (!desired) continue
      const status = this.#statusOf(desired)
      const known = desired.status
      desired.status = status
      if (!known || !sameStatus(known, status)) changed.push(status)
    }
    // Emit last, since a listener may re-enter the announcer or throw.
    for (const status of changed) this.events.emit('announcement:changed', status)
  }

  #statusOf({ advertisement, owned, rejection }: DesiredAddress): AnnouncementStatus {
    const { address } = advertisement
    if (rejection) return { address, state: 'failed', via: [], error: rejection }
    if (!owned || !this.#links) return { address, state: 'pending', via: [] }
    const responders = this.#responders.values()
    return announcementStatus(owned, {
      responders,
      unusable: this.#unusable,
      conflicts: this.#conflicts,
      vip: this.#vipOf(owned),
    })
  }
}

function* addressesOn(responder: InterfaceResponder): Generator<string> {
  for (const owned of responder.entries.keys()) yield owned.text
}

function allows(owned: OwnedAddress, responder: InterfaceResponder): boolean {
  return owned.interfaces === 'all' || owned.interfaces.has(responder.link.name)
}
