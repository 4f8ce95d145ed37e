import type { Clock } from '@carillon/runtime'
import type { InterfaceAddress, InterfaceResponder } from '../interface-responder.ts'
import type { ReceptionCheck } from './reception-check.ts'

/** Reply timeout of each probe. Several probes are sent because a probe or its reply may be lost or late. */
const timeoutsMs = [10, 20, 30] as const

/**
 * Reply timeouts for an address that another host has claimed before, one second in total. A virtual machine
 * may be paused for half of that, and taking over its addresses would break connections.
 */
const retryTimeoutsMs = [50, 100, 150, 300, 400] as const

/** How long this node defers to a host that claimed the address before probing again. */
const deferMs = 300

/**
 * The additional deferral on an overloaded node. Only the main thread can end the probing, and every probe wakes the
 * real-time thread of each host that claims the address.
 */
const backOffMs = (runQueueDelayMs: number): number => Math.min(10_000, 30 * runQueueDelayMs)

/** Offset between the retries of deferred addresses, so that their probes are not sent all at once. */
const staggerMs = 3

/** How long two hosts probe for the same address before the tie is broken. */
const tieBreakMs = 3000

/** Maximum number of client requests queued per address while probing. The oldest are dropped. */
const maxQueuedRequests = 16

/** Minimum interval between announcements of an address while it is unknown whether the interface receives. */
const blindIntervalMs = 10_000

interface ProbeState {
  timeoutsMs: readonly number[]
  probesSent: number
  /** Client requests to answer if no other host claims the address. */
  readonly requests: Uint8Array[]
  /** Whether to send a gratuitous announcement if no other host claims the address. */
  shouldAnnounce: boolean
  /** Another host has claimed the address, and probing is suspended until the retry timer fires. */
  isDeferred: boolean
  cancel: () => void
}

interface ProbeGateOptions {
  readonly clock: Clock
  /** Returns `RunQueueDelay.ms`. */
  readonly runQueueDelayMs: () => number
  /** Sends one probe for the address. */
  readonly probe: (entry: InterfaceAddress) => void
  /** Called when all probes have timed out without a claim. */
  readonly unanswered: (entry: InterfaceAddress) => void
  /** Starts a check, which must call `onReceived` on success. */
  readonly checkReception: (responder: InterfaceResponder) => ReceptionCheck
  /** Called when the probes for an address that is not held have timed out on an interface that receives. */
  readonly acquired: (entry: InterfaceAddress) => void
}

/**
 * Address conflict detection (RFC 5227) for an isolated node. Such a node cannot tell whether its peers are
 * down or only gossip is blocked, so it probes for an address before answering for it or announcing it.
 *
 * While the gate is enabled, an address on an interface goes through these states:
 *
 * - Probing (in `#probing`): replies and announcements are held back, and are sent if all probes time out.
 * - Deferred (in `#probing`, with `isDeferred`): another host claimed the address. Queued requests are
 *   dropped, and probing restarts after `deferMs` with longer timeouts.
 * - Verified (in `#verified`): the address is served without probing until the link goes down. Timeouts alone
 *   do not verify an address, because the segment may be cut off; a client request must have arrived too.
 *
 * `#held` is independent of these states. It marks addresses that the node served before the gate was
 * enabled: their announcements are postponed, and they win against another probing host.
 *
 * A node that receives nothing gets no reply to its probes either. Announcements are therefore dropped until
 * a `ReceptionCheck` succeeds. If the check is inconclusive, a single announcement is sent: on a quiet segment,
 * only that announcement makes clients send to this node. A healthy owner corrects it; see `IgnoredReplies`.
 */
export class ProbeGate {
  readonly #options: ProbeGateOptions
  readonly #probing = new Map<InterfaceAddress, ProbeState>()
  /**
   * Addresses that need no more probing: a client requested them and no other host replied, or they won a tie
   * as held addresses.
   */
  readonly #verified = new Set<InterfaceAddress>()
  /** Addresses that this node served before the gate was enabled and that no other host has claimed since. */
  readonly #held = new Set<InterfaceAddress>()
  /** Time at which another host was first seen probing for the same address. */
  readonly #tiedSince = new Map<InterfaceAddress, number>()
  readonly #checks = new Map<InterfaceResponder, ReceptionCheck>()
  /** Time of the last announcement that was sent while the reception was unknown. */
  readonly #blindAt = new Map<InterfaceAddress, number>()
  /** Addresses with a dropped announcement, which is sent when the gate is disabled. */
  readonly #unannounced = new Set<InterfaceAddress>()
  #isEnabled = false
  /** Rotating slot that staggers the retries of deferred addresses. */
  #staggerSlot = 0

  constructor(options: ProbeGateOptions) {
    this.#options = options
  }

  /**
   * Enables or disables the gate. Disabling it sends all replies and announcements that were held back.
   *
   * @param held the addresses that this node has served until now
   */
  setEnabled(isEnabled: boolean, held: Iterable<InterfaceAddress>): void {
    if (isEnabled === this.#isEnabled) return
    this.#isEnabled = isEnabled
    this.#held.clear()
    if (isEnabled) for (const entry of held) this.#held.add(entry)
    this.#verified.clear()
    this.#tiedSince.clear()
    this.#blindAt.clear()
    for (const responder of this.#checks.keys()) this.release(responder)
    for (const entry of [...this.#probing.keys()]) this.#finish(entry)
    for (const { responder, owned } of this.#unannounced) responder.announce(owned)
    this.#unannounced.clear()
  }

  /** Stops probing and sends the replies and the announcement that were held back. */
  #finish(entry: InterfaceAddress): void {
    const state = this.#probing.get(entry)
    this.#probing.delete(entry)
    state?.cancel()
    if (state) sendHeldBack(entry, state)
  }

  /**
   * Whether this node may answer `request` now or, without a request, announce the address. If not, starts
   * probing, and the reply or announcement is sent later unless another host claims the address.
   */
  allow(entry: InterfaceAddress, request?: Uint8Array): boolean {
    if (!this.#isEnabled || this.#verified.has(entry)) return true
    // Clients map a held address either to this node, or to a peer that took over and must not be disturbed yet.
    if (!request && this.#held.has(entry)) {
      this.#unannounced.add(entry)
      return false
    }
    let state = this.#probing.get(entry)
    if (!state) {
      state = {
        timeoutsMs,
        probesSent: 0,
        requests: [],
        shouldAnnounce: false,
        isDeferred: false,
        cancel: () => {},
      }
      this.#probing.set(entry, state)
      const { responder } = entry
      if (!request && !this.#checks.has(responder))
        this.#checks.set(responder, this.#options.checkReception(responder))
      this.#sendProbe(entry, state)
    }
    if (!request) {
      state.shouldAnnounce = true
      return false
    }
    // Restart the probe count at the first request: earlier probes may have been lost while the segment was
    // cut off.
    if (state.requests.length === 0) state.probesSent = Math.min(state.probesSent, 1)
    if (state.requests.push(request.slice()) > maxQueuedRequests) state.requests.shift()
    return false
  }

  /**
   * Handles the first frame on an interface. Earlier probes prove nothing, so running series start over.
   * Returns the other addresses that need probes, which an announcement triggers.
   */
  onReceived({ entries }: InterfaceResponder): readonly InterfaceAddress[] {
    const open = [...entries.values()].filter(entry => this.defers(entry))
    for (const entry of open) {
      const state = this.#probing.get(entry)
      if (state) state.probesSent = Math.min(state.probesSent, 1)
    }
    return open.filter(entry => !this.#probing.has(entry))
  }

  /** Whether this node defers to another host that claims the address. */
  defers(entry: InterfaceAddress): boolean {
    return this.#isEnabled && !this.#verified.has(entry) && !this.#held.has(entry)
  }

  /** Call before a defence. Clients may map the address to another host, so it needs an announcement even if it was held. */
  contest(entry: InterfaceAddress): void {
    this.#held.delete(entry)
  }

  /** Handles a claim by another host: defers the address and schedules a retry. */
  onClaim(entry: InterfaceAddress): void {
    this.#held.delete(entry)
    const state = this.#probing.get(entry)
    if (!state || state.isDeferred) return
    state.cancel()
    state.isDeferred = true
    state.requests.length = 0
    this.#staggerSlot = (this.#staggerSlot + 1) % this.#probing.size
    const delayMs = deferMs + staggerMs * this.#staggerSlot + backOffMs(this.#options.runQueueDelayMs())
    state.cancel = this.#options.clock.after(delayMs, () => {
      // If the other host is gone by then, announce the address so that its clients switch to this node.
      Object.assign(state, {
        timeoutsMs: retryTimeoutsMs,
        probesSent: 0,
        shouldAnnounce: true,
        isDeferred: false,
      })
      this.#sendProbe(entry, state)
    })
  }

  /**
   * Handles a probe from another host for the same address. A node that held the address keeps it. If neither
   * host held it, both defer so that gossip can elect the owner; after `tieBreakMs`, the host with `winsTie`
   * stops deferring.
   */
  onProbe(entry: InterfaceAddress, winsTie: boolean): void {
    if (this.#held.has(entry)) {
      this.#verified.add(entry)
      this.#finish(entry)
      return
    }
    if (!this.#probing.has(entry)) return
    const now = this.#options.clock.now()
    const since = this.#tiedSince.get(entry) ?? now
    this.#tiedSince.set(entry, since)
    if (!winsTie || now - since < tieBreakMs) this.onClaim(entry)
  }

  /** Drops all state of an address that was withdrawn from the interface. */
  forget(entry: InterfaceAddress): void {
    this.#probing.get(entry)?.cancel()
    this.#probing.delete(entry)
    this.#verified.delete(entry)
    this.#held.delete(entry)
    this.#tiedSince.delete(entry)
    this.#blindAt.delete(entry)
    this.#unannounced.delete(entry)
  }

  /** Ends the reception check of an interface. */
  release(responder: InterfaceResponder): void {
    this.#checks.get(responder)?.close()
    this.#checks.delete(responder)
  }

  /** Discards earlier probe results after the link went down. */
  invalidate(responder: InterfaceResponder): void {
    this.release(responder)
    for (const entry of responder.entries.values()) {
      this.#blindAt.delete(entry)
      this.#verified.delete(entry)
      this.#held.delete(entry)
    }
  }

  close(): void {
    for (const { cancel } of this.#probing.values()) cancel()
    this.#probing.clear()
    for (const responder of this.#checks.keys()) this.release(responder)
  }

  /** Sends what was held back after all probes have timed out, unless the replies may have been missed. */
  #onTimeout(entry: InterfaceAddress, state: ProbeState): void {
    // Timeouts prove nothing if the segment is cut off, but a client request shows that it is connected.
    const isRequested = state.requests.length > 0
    if (isRequested) this.#verified.add(entry)
    this.#options.unanswered(entry)
    const reception = isRequested ? 'receiving' : (this.#checks.get(entry.responder)?.reception ?? 'unknown')
    if (reception !== 'receiving') {
      const now = this.#options.clock.now()
      const isDue = now - (this.#blindAt.get(entry) ?? Number.NEGATIVE_INFINITY) >= blindIntervalMs
      if (reception === 'failed' || !isDue) {
        this.#unannounced.add(entry)
        return
      }
      this.#blindAt.set(entry, now)
    }
    if (this.#unannounced.delete(entry)) state.shouldAnnounce = true
    sendHeldBack(entry, state)
    if (reception === 'receiving' && !this.#held.has(entry)) this.#options.acquired(entry)
  }

  #sendProbe(entry: InterfaceAddress, state: ProbeState): void {
    const timeoutMs = state.timeoutsMs[state.probesSent]
    if (timeoutMs === undefined) {
      this.#probing.delete(entry)
      this.#onTimeout(entry, state)
      return
    }
    state.probesSent++
    state.cancel = this.#options.clock.after(timeoutMs, () => this.#sendProbe(entry, state))
    this.#options.probe(entry)
  }
}

function sendHeldBack(entry: InterfaceAddress, { shouldAnnounce, requests }: ProbeState): void {
  const { responder, owned } = entry
  if (responder.entries.get(owned) !== entry) return
  if (shouldAnnounce) responder.announceNow(owned)
  for (const request of requests) responder.receive(request)
}
