import type { AnnouncementStatus, PeerRoute } from '@carillon/model'
import { roleOf } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import { announcementsOf } from '../../announcers/announcement.ts'
import type { AnnouncerRunner } from '../../announcers/announcer-runner.ts'
import type { Faults } from './faults.ts'

/** How long a route may wait for a session before the peer is reported: the router may be restarting. */
const graceMs = 10_000

export interface BgpSessionFaultsOptions {
  readonly clock: Clock
  readonly faults: Faults
  readonly runners: readonly AnnouncerRunner[]
}

/** Reports the BGPPeers of routes that are still pending, which means that no peer has an established session for them. */
export class BgpSessionFaults {
  readonly #options: BgpSessionFaultsOptions
  readonly #checks: Debounce
  #hasDownPeers = false

  constructor(options: BgpSessionFaultsOptions) {
    this.#options = options
    this.#checks = new Debounce(options.clock, () => this.#check())
  }

  /** Call when an announcer reports a state change of an advertisement. */
  changed({ announcer }: AnnouncerRunner, { state }: AnnouncementStatus): void {
    if (roleOf(announcer).advertises !== 'bgp') return
    if (state === 'pending') this.#checks.within(graceMs)
    else this.update()
  }

  /** Call when the desired advertisements may have changed. */
  update(): void {
    if (this.#hasDownPeers) this.#checks.within(0)
  }

  #check(): void {
    const { faults, runners } = this.#options
    const downPeers = new Set<string>()
    for (const { advertisement, status } of announcementsOf(runners, 'bgp')) {
      if (status.state !== 'pending') continue
      for (const { peer } of (advertisement.options.peers ?? []) as readonly PeerRoute[]) downPeers.add(peer)
    }
    this.#hasDownPeers = downPeers.size > 0
    faults.setLostPeers([...downPeers].sort())
  }

  [Symbol.dispose](): void {
    this.#checks.cancel()
  }
}
