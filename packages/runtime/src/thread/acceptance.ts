import { EventEmitter } from 'eventemitter3'

interface AcceptanceEvents {
  /** These VIPs were added to `requested`, or removed from it. */
  requested: (addresses: readonly string[]) => void
  /** `isAccepted` may have changed for these VIPs. */
  changed: (addresses: readonly string[]) => void
}

/** Connects the announcers of a speaker with its local delivery, inside the network thread. Either side may start first. */
export class Acceptance extends EventEmitter<AcceptanceEvents> {
  /** The VIPs that ARP and NDP announce, or are about to. The host must accept them, whatever the main thread has planned. */
  readonly requested: Set<string> = new Set()
  /** Set by the local delivery. */
  isAccepted: (address: string) => boolean = () => false
}

/** Returns a function that finds the `Acceptance` of a local delivery by its ID, which is unique on a host. */
export function acceptanceRegistry(): (id: number) => Acceptance {
  const known = new Map<number, Acceptance>()
  return id => {
    const acceptance = known.get(id) ?? new Acceptance()
    known.set(id, acceptance)
    return acceptance
  }
}
