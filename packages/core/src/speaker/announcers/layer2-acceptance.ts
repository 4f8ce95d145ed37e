import type { Advertisement, Announcer, StandbyAddress } from '@carillon/model'
import type { AcceptsInThread } from '@carillon/model/unstable'
import type { Delivery } from '../delivery.ts'
import { AcceptanceGate } from './acceptance-gate.ts'
import type { AnnouncerRunner } from './announcer-runner.ts'

/** Whether an announcer runs in the network thread. */
export const runsInThread = (announcer: Announcer): announcer is Announcer & AcceptsInThread =>
  'acceptWith' in announcer

/**
 * Keeps two orders for a delivery that accepts only the VIPs of this node: source ranges, then acceptance, then the announcement.
 *
 * ARP and NDP in the network thread accept each VIP themselves, so they wait only for the source ranges, and can fail over without
 * a plan. Every other announcer gets a VIP once the delivery has reported it as accepted.
 */
export class Layer2Acceptance {
  readonly #delivery: Delivery
  readonly #gates = new Map<AnnouncerRunner, AcceptanceGate>()
  /** The announcers that may get standby addresses. */
  readonly inThread: readonly AnnouncerRunner[]

  /** @param changed called when a VIP that was held back can pass */
  constructor(delivery: Delivery, runners: readonly AnnouncerRunner[], changed: () => void) {
    const { acceptanceId } = delivery
    const isProtected = ({ address }: Advertisement): boolean => !delivery.unprotected?.has(address)
    const inThread: AnnouncerRunner[] = []
    for (const runner of runners) {
      const { announcer } = runner
      const acceptsItself = acceptanceId !== undefined && runsInThread(announcer)
      if (acceptsItself) {
        announcer.acceptWith(acceptanceId)
        inThread.push(runner)
      }
      this.#gates.set(runner, new AcceptanceGate(delivery, changed, acceptsItself ? isProtected : undefined))
    }
    this.#delivery = delivery
    this.inThread = inThread
    // The standby addresses pass no gate.
    let { unprotected } = delivery
    delivery.events.on('acceptance:changed', () => {
      if (unprotected !== delivery.unprotected) changed()
      unprotected = delivery.unprotected
    })
  }

  /** The part of an announcer's VIPs that it may announce. */
  filter(runner: AnnouncerRunner, planned: readonly Advertisement[]): readonly Advertisement[] {
    return this.#gates.get(runner)?.filter(planned) ?? planned
  }

  /** The standby addresses that the network thread may accept. */
  filterStandby(all: readonly StandbyAddress[]): readonly StandbyAddress[] {
    const { unprotected } = this.#delivery
    return unprotected?.size
      ? all.filter(({ advertisement }) => !unprotected.has(advertisement.address))
      : all
  }
}
