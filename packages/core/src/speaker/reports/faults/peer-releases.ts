import type { Membership } from '@carillon/runtime'
import { differingElements } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import type { Faults } from './faults.ts'

interface PeerReleaseEvents {
  released: (addresses: readonly string[]) => void
}

/**
 * Notifies the detectors of conflicts when a peer has probably stopped announcing VIPs. No frame shows that, so a conflict
 * with the peer would otherwise last until its timeout. A wrong notice is harmless, because the owner probes the VIP again.
 */
export class PeerReleases implements Disposable {
  readonly events: EventEmitter<PeerReleaseEvents> = new EventEmitter()
  readonly #membership: Membership | undefined
  readonly #faults: Pick<Faults, 'all'>
  #alive: ReadonlySet<string>

  constructor(membership: Membership | undefined, faults: Pick<Faults, 'all'>) {
    this.#membership = membership
    this.#faults = faults
    this.#alive = new Set(membership?.alive())
    membership?.events.on('membership:changed', this.#membersChanged)
  }

  /** Call with the VIPs that a peer no longer announces. */
  report(addresses: readonly string[]): void {
    if (addresses.length > 0) this.events.emit('released', addresses)
  }

  /** A member that leaves or fails releases all its VIPs, and a member that rejoins releases the VIPs of other owners. */
  readonly #membersChanged = (): void => {
    const alive = new Set(this.#membership?.alive())
    const changed = new Set(differingElements(this.#alive, alive))
    this.#alive = alive
    if (changed.size === 0) return

    const conflicts = this.#faults.all().filter(({ on }) => on !== undefined && changed.has(on))
    this.report(conflicts.map(({ address }) => address))
  };

  [Symbol.dispose](): void {
    this.#membership?.events.off('membership:changed', this.#membersChanged)
  }
}
