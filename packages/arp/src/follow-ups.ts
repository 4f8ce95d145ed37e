import type { Clock } from '@carillon/runtime'
import { Timers } from '@carillon/runtime/unstable'
import { BurstSender } from './burst-sender.ts'
import type { InterfaceAddress, InterfaceResponder } from './interface-responder.ts'

/**
 * With classic spanning tree, a switch port drops all frames for 30 s after link-up: 15 s listening and 15 s
 * learning (IEEE 802.1D). The margin allows for this host seeing the carrier slightly earlier.
 */
const portBlockedMs = 32_000

/** Delay of the conflict probe: long enough for the previous owner to have withdrawn the address. */
const probeAfterMs = 1100

const once = { rounds: 1, intervalMs: 0, refreshMs: 0 }

/**
 * Sends the delayed frames that follow an announcement: a repeat after link-up, and the optional conflict
 * probe. Never delays the announcement itself.
 */
export class FollowUps {
  readonly #timers: Timers<object>
  readonly #announcements: BurstSender
  readonly #probes: BurstSender
  readonly #probesAll: boolean

  /** @param probe whether to probe for other hosts that use any newly announced address */
  constructor(clock: Clock, probe: boolean) {
    this.#timers = new Timers(clock)
    this.#announcements = new BurstSender(clock, once)
    this.#probesAll = probe
    this.#probes = new BurstSender(clock, once, ({ responder, owned }) => responder.probe(owned))
  }

  /** Schedules one more announcement of the interface's addresses for when the switch port starts forwarding. */
  linkUp(responder: InterfaceResponder): void {
    this.#timers.set(responder, portBlockedMs, () => this.#announcements.trigger(responder.entries.values()))
  }

  /** Call with newly announced addresses. */
  added(added: Iterable<InterfaceAddress>): void {
    if (this.#probesAll) this.#scheduleProbes([...added])
  }

  /** Probes for other hosts that use these newly announced addresses, unless `added` has done so. */
  probe(entries: readonly InterfaceAddress[]): void {
    if (!this.#probesAll) this.#scheduleProbes(entries)
  }

  #scheduleProbes(entries: readonly InterfaceAddress[]): void {
    if (entries.length === 0) return
    const kept = (entry: InterfaceAddress): boolean => entry.responder.entries.get(entry.owned) === entry
    this.#timers.set(entries, probeAfterMs, () => this.#probes.trigger(entries.filter(kept)))
  }

  stop(): void {
    this.#timers.cancelAll()
    this.#announcements.stop()
    this.#probes.stop()
  }
}
