import { formatAddress, formatMac } from '@carillon/runtime'
import { holdsVip } from '@carillon/runtime/unstable'
import type { BurstSender } from '../burst-sender.ts'
import type { InterfaceAddress, InterfaceResponder } from '../interface-responder.ts'
import type { EarlyProbes, ProbeProgress } from './early-probes.ts'
import { LinkMonitor, type LinkMonitorContext } from './link-monitor.ts'
import { answersProbes, initial, mayAnnounce, type VipEvent, type VipState, vipStep } from './step.ts'
import { timeouts } from './timeouts.ts'

/** Offset between the retries of deferred addresses, so that their probes are not sent all at once. */
const staggerMs = 3

/** Maximum number of client requests queued per address. The oldest are dropped. */
const maxQueuedRequests = 16

/**
 * The additional deferral on an overloaded node. Only the main thread can end the probing, and every probe wakes the
 * real-time thread of each host that claims the address.
 */
const overloadDelayMs = (runQueueDelayMs: number): number => Math.min(10_000, 30 * runQueueDelayMs)

/** Where an ARP or IPv6 frame has the sender's IP, which is unspecified in a probe. */
const senderAt = { 4: [28, 32], 6: [22, 38] } as const

interface Machine {
  state: VipState
  readonly requests: Uint8Array[]
  cancel?: () => void
  /** When another host has last probed for the VIP. */
  otherProbeAt?: number
  /** The running series began as `EarlyProbes`, and keeps their timeouts. */
  isEarly?: boolean
}

interface VipMachinesContext extends LinkMonitorContext {
  readonly sender: BurstSender
  /** Returns `RunQueueDelay.ms`. */
  readonly runQueueDelayMs: () => number
  /** The measured round-trip time of ARP or NDP. */
  readonly roundTripMs: () => number
  /** The name or the cause of a state has changed. */
  readonly changed: (entry: InterfaceAddress, state: VipState) => void
}

/** Runs `vipStep` for each VIP and interface, with its timers and frames, for the duration of one isolation. */
export class VipMachines {
  readonly #context: VipMachinesContext
  readonly #machines = new Map<InterfaceAddress, Machine>()
  readonly #links = new Map<InterfaceResponder, LinkMonitor>()
  readonly #early: ReadonlyMap<InterfaceResponder, EarlyProbes>
  readonly #startedAt: number
  #staggerSlot = 0

  /** @param held the addresses that this node has served until now */
  constructor(
    context: VipMachinesContext,
    held: Iterable<InterfaceAddress>,
    early: ReadonlyMap<InterfaceResponder, EarlyProbes> = new Map(),
  ) {
    this.#context = context
    this.#early = early
    this.#startedAt = context.clock.now()
    for (const [responder, probes] of early) {
      const monitor = probes.takeLink()
      if (!monitor) continue
      monitor.changed = () => this.#linkChanged(responder)
      this.#links.set(responder, monitor)
    }
    for (const entry of held) {
      this.#machines.set(entry, { state: initial.held, requests: [] })
      this.#linkOf(entry.responder)
    }
  }

  /** Applies the results of the link checks that began before the isolation. Call once `allow` is in effect. */
  start(): void {
    for (const [responder, { reception }] of this.#links)
      if (reception !== 'unknown') this.#linkChanged(responder)
  }

  stateOf(entry: InterfaceAddress): VipState {
    return this.#machines.get(entry)?.state ?? initial.elected
  }

  /** The neighbour that has verified the link of a VIP. */
  neighbourOf({ responder }: InterfaceAddress): string | undefined {
    return this.#links.get(responder)?.neighbour
  }

  /** Whether this node may answer `request` now or, without a request, announce the address. If not, that may follow the probes. */
  allow(entry: InterfaceAddress, request?: Uint8Array): boolean {
    const sender = request?.subarray(...senderAt[this.#context.protocol.family])
    const isProbe = sender?.every(byte => byte === 0)
    const link = this.#linkOf(entry.responder)
    if (request && sender)
      link.onFrame(isProbe ? undefined : [formatAddress(sender), formatMac(request.subarray(6, 12))])
    const progress =
      request || this.#machines.has(entry)
        ? undefined
        : this.#early.get(entry.responder)?.takeProgress(entry.owned.text)
    if (progress) {
      this.#continueSeries(entry, progress)
      return false
    }
    if (!request && link.isReplyOverdue) this.handle(entry, 'silence')
    const { state, requests } = this.#machineOf(entry)
    if (isProbe && answersProbes(state)) return true
    if (request ? state.name === 'active' : mayAnnounce(state, link.reception)) return true
    if (request && requests.push(request.slice()) > maxQueuedRequests) requests.shift()
    if (!request || requests.length === 1) this.handle(entry, request ? 'request' : 'announce')
    return false
  }

  #continueSeries(entry: InterfaceAddress, { probes, remainingMs }: ProbeProgress): void {
    const machine = this.#machineOf(entry)
    const timeOut = (): void => this.handle(entry, 'timeout')
    machine.state = { ...machine.state, probes }
    machine.isEarly = true
    entry.probedAt = this.#context.clock.now()
    if (remainingMs > 0) machine.cancel = this.#context.clock.after(remainingMs, timeOut)
    else timeOut()
  }

  /** Another host probes for the VIP. */
  onProbe(entry: InterfaceAddress, mac: Uint8Array): void {
    if (Buffer.compare(mac, entry.responder.link.mac) < 0) this.handle(entry, 'lostTie')
    const { clock, sender } = this.#context
    const machine = this.#machineOf(entry)
    const quietMs = clock.now() - Math.max(entry.announcedAt, machine.otherProbeAt ?? this.#startedAt)
    machine.otherProbeAt = clock.now()
    // That host may have had the clients while this node could not hear it, and will now defer to this node's reply.
    if (machine.state.name === 'active' && quietMs > timeouts.unheardMs) sender.trigger([entry])
  }

  handle(entry: InterfaceAddress, event: VipEvent): void {
    const { clock, sender, changed } = this.#context
    const { responder } = entry
    const machine = this.#machineOf(entry)
    const before = machine.state
    const { state, send, timerMs } = vipStep(before, event, this.#linkOf(responder).reception)
    const onlyProbes = state.owesAnnouncement && (send ?? 'probe') === 'probe'
    if (!holdsVip(state) && !onlyProbes) throw new Error('only a holder announces')
    machine.state = state
    if (timerMs !== undefined || (state.probes === 0 && !state.isWaiting)) machine.cancel?.()
    if (state.probes === 0) machine.isEarly = false
    const earlyMs = machine.isEarly ? timeouts.earlyProbesMs[state.probes - 1] : undefined
    if (send === 'probe') this.#probe(entry, machine, earlyMs ?? timerMs ?? 0)
    else if (timerMs !== undefined) {
      const isDeferral = state.name === 'deferring' && state.isWaiting
      if (isDeferral) machine.requests.length = 0
      machine.cancel = clock.after(timerMs + (isDeferral ? this.#extraDeferralMs() : 0), () =>
        this.handle(entry, 'timeout'),
      )
    }
    if (send && send !== 'probe') sender.sendNow(entry, send === 'announcement')
    if (state.name === 'active') for (const request of machine.requests.splice(0)) responder.receive(request)
    if (state.name !== before.name || state.cause !== before.cause) changed(entry, state)
  }

  /** The timeout starts when the frame budget lets the probe pass. A series lasts at least two round trips. */
  #probe(entry: InterfaceAddress, machine: Machine, timeoutMs: number): void {
    const { clock, roundTripMs } = this.#context
    const { probes, name } = machine.state
    const isSlow = name === 'probing' && probes > 1 && this.#linkOf(entry.responder).isReplyOverdue
    const minMs = isSlow
      ? timeouts.maxProbeMs
      : Math.min(timeouts.maxProbeMs, (2 * roundTripMs()) / timeouts.probesMs.length)
    let isWanted = true
    machine.cancel = () => {
      isWanted = false
    }
    entry.responder.probe(entry.owned, () => {
      if (isWanted)
        machine.cancel = clock.after(Math.max(timeoutMs, minMs), () => this.handle(entry, 'timeout'))
      return isWanted
    })
  }

  #extraDeferralMs(): number {
    this.#staggerSlot = (this.#staggerSlot + 1) % this.#machines.size
    return staggerMs * this.#staggerSlot + overloadDelayMs(this.#context.runQueueDelayMs())
  }

  #machineOf(entry: InterfaceAddress): Machine {
    const machine = this.#machines.get(entry) ?? { state: initial.elected, requests: [] }
    this.#machines.set(entry, machine)
    return machine
  }

  #linkOf(responder: InterfaceResponder): LinkMonitor {
    const monitor =
      this.#links.get(responder) ??
      new LinkMonitor(this.#context, responder, () => this.#linkChanged(responder))
    this.#links.set(responder, monitor)
    return monitor
  }

  /** Announcements may have been lost before the link worked. The sender paces the probes that precede their repetition. */
  #linkChanged(responder: InterfaceResponder): void {
    const { reception } = this.#linkOf(responder)
    const entries = [...responder.entries.values()]
    for (const entry of entries) this.handle(entry, 'link')
    const isDue = (entry: InterfaceAddress): boolean =>
      reception === 'connected' || (reception === 'receiving' && this.stateOf(entry).owesAnnouncement)
    if (reception === 'receiving') this.#confirm(entries.filter(entry => !isDue(entry)))
    const { clock, sender } = this.#context
    // On a quiet segment, the first frames are the result of the single announcement, so its repetition is not urgent.
    const waitMs = (entry: InterfaceAddress): number =>
      this.stateOf(entry).cause === 'noReception' ? entry.announcedAt + timeouts.burstMs - clock.now() : 0
    const due = entries.filter(isDue)
    for (const entry of due) {
      const machine = this.#machineOf(entry)
      if (waitMs(entry) > 0 && machine.state.probes === 0 && !machine.state.isWaiting)
        machine.cancel = clock.after(waitMs(entry), () => sender.trigger([entry]))
    }
    sender.trigger(due.filter(entry => waitMs(entry) <= 0))
  }

  /** Probes for the VIPs that this node has held all along, without announcing them. Only an active VIP is evidence for sticky ownership. */
  #confirm(entries: readonly InterfaceAddress[]): void {
    for (const [i, entry] of entries.entries()) {
      const machine = this.#machineOf(entry)
      const { name, probes, isWaiting } = machine.state
      if (name === 'unconfirmed' && probes === 0 && !isWaiting)
        machine.cancel = this.#context.clock.after(staggerMs * i, () => this.handle(entry, 'request'))
    }
  }

  /** Drops the state of an address that was withdrawn from the interface. */
  forget(entry: InterfaceAddress): void {
    this.#machines.get(entry)?.cancel?.()
    this.#machines.delete(entry)
  }

  /** Discards all results for an interface that is down or removed. */
  reset(responder: InterfaceResponder): void {
    this.#links.get(responder)?.close()
    this.#links.delete(responder)
    for (const entry of responder.entries.values()) this.forget(entry)
  }

  /** Stops probing. Returns the replies and announcements that were held back. */
  close(): readonly (readonly [InterfaceAddress, Machine])[] {
    const machines = [...this.#machines]
    for (const responder of this.#links.keys()) this.reset(responder)
    return machines
  }
}
