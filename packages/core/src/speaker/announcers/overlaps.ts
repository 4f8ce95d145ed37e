import type { Advertisement, Plan } from '@carillon/model'
import type { Clock, Membership } from '@carillon/runtime'
import { diffLists } from '@carillon/runtime/unstable'
import { PeerDelivery } from '../../peer-delivery.ts'
import { encodeMessage, SpeakerMessages } from '../../speaker-messages.ts'
import type { Peers } from '../inputs/peers.ts'
import { handoverMs } from '../timeouts.ts'

/** A full message may be truncated, so it makes the owner repeat all its addresses. */
const maxAddresses = 16
/** The peers that relay a notice to all. Either of them may be the owner, whose path from the sender is broken. */
const broadcastRelays = 2

interface Notice {
  readonly isBrief: unknown
  /** The receiver does not relay the notice. */
  readonly isRelayed: boolean
}

const encodeNotice = (addresses: readonly string[], notice: Notice): Uint8Array =>
  encodeMessage({ says: 'released', addresses: addresses.slice(0, maxAddresses), ...notice })

interface OverlapsContext {
  readonly node: string
  readonly clock: Clock
  readonly membership: Membership | undefined
  readonly peers: Peers
  /** Whether the plan lacks VIPs, because the address list of this node is outdated. */
  readonly isOutdated: () => boolean
  /** A peer has held these VIPs of this node at the same time, and has now released them. Undefined: possibly all. */
  readonly ended: (addresses: readonly string[] | undefined) => void
}

/**
 * Gives the owner of a VIP the last word. Nodes with different views can hold a VIP together without any sign in gossip, so a
 * node that releases a VIP notifies the next owner. If that node has held the VIP for longer than a handover takes, or the
 * sender for less, the sender may have announced it last. The sender's path to the owner may be broken, or its view outdated, so a
 * second peer gets the message too, and relays it to the owner in its own plan.
 */
export class Overlaps implements Disposable {
  /** When this node last repeated its external claims, which can coincide with a handover. */
  reclaimedAt: number = Number.NEGATIVE_INFINITY
  readonly #context: OverlapsContext
  readonly #delivery: PeerDelivery
  #plan: Plan | undefined
  #held: readonly Advertisement[] = []
  readonly #heldSince = new Map<string, number>()
  /** The addresses in `#heldSince` that this node no longer holds. */
  readonly #unheld = new Set<string>()

  constructor(context: OverlapsContext) {
    const { clock, membership, ended } = context
    this.#context = context
    this.#delivery = new PeerDelivery({ clock, membership, isUrgent: true })
    if (!membership) return
    SpeakerMessages.of(membership).on('released', ({ addresses, isBrief, isRelayed }) => {
      if (!Array.isArray(addresses)) return
      if (!isRelayed) this.#notify(addresses.map(String), { isBrief, isRelayed: true })
      const now = clock.now()
      const isOverlap = (address: string): boolean => now - (this.#heldSince.get(address) ?? now) > handoverMs
      if (addresses.some(address => (isBrief ? this.#heldSince.has(address) : isOverlap(address))))
        ended(addresses.length < maxAddresses ? addresses : undefined)
    })
  }

  update(plan: Plan, held: readonly Advertisement[]): void {
    const { node, clock, membership } = this.#context
    this.#plan = plan
    if (!membership?.send || (held === this.#held && this.#unheld.size === 0)) return
    const now = clock.now()
    const { removed, added } = diffLists(this.#held, held)
    this.#held = held
    for (const { address } of removed) this.#unheld.add(address)
    for (const { address } of added) {
      this.#unheld.delete(address)
      if (!this.#heldSince.has(address)) this.#heldSince.set(address, now)
    }
    const gone: (readonly [address: string, since: number])[] = []
    for (const address of this.#unheld) {
      const planned = plan.addresses.get(address)
      // A node that is paused, defers or is silent does not know the next owner yet.
      if (planned && (planned.node ?? node) === node) continue
      gone.push([address, this.#heldSince.get(address) ?? now])
      this.#unheld.delete(address)
      this.#heldSince.delete(address)
    }
    const isBrief = gone.some(([, at]) => now - Math.max(at, this.reclaimedAt) <= handoverMs)
    this.#notify(
      gone.map(([address]) => address),
      { isBrief, isRelayed: false },
    )
  }

  #notify(released: readonly string[], notice: Notice): void {
    if (released.length === 0) return
    const { peers, isOutdated } = this.#context
    const readers = peers
      .others()
      .filter(peers.isReader)
      .map(({ name }) => name)
    this.#notifyOwners(readers, released, notice)
    // Any peer may own a VIP that this node withholds.
    const withheld = isOutdated() ? released.filter(address => !this.#plan?.addresses.has(address)) : []
    if (withheld.length > 0) this.#notifyAll(readers, withheld, notice)
  }

  #notifyOwners(readers: readonly string[], released: readonly string[], notice: Notice): void {
    for (const [i, owner] of readers.entries()) {
      const owned = released.filter(address => this.#plan?.addresses.get(address)?.node === owner)
      if (owned.length === 0) continue

      const message = encodeNotice(owned, notice)
      this.#sendToOwner(owner, message)

      const relay = readers.at(i - 1) ?? owner
      if (!notice.isRelayed && relay !== owner) this.#delivery.enqueue({ to: relay, write: () => message })
    }
  }

  /** An outdated relay notifies all peers too, so the number of relays must not grow with the cluster. */
  #notifyAll(readers: readonly string[], withheld: readonly string[], notice: Notice): void {
    for (const [i, peer] of readers.entries()) {
      const isRelayed = notice.isRelayed || i >= broadcastRelays
      this.#sendToOwner(peer, encodeNotice(withheld, { ...notice, isRelayed }))
    }
  }

  /** The owner has no other way to learn of the overlap, so its notice is repeated for as long as the owner is alive. */
  #sendToOwner(owner: string, message: Uint8Array): void {
    const isAlive = (): boolean => this.#context.membership?.alive()?.has(owner) ?? false
    this.#delivery.enqueue({ to: owner, write: () => message, shouldRetry: isAlive })
  }

  [Symbol.dispose](): void {
    this.#delivery[Symbol.dispose]()
  }
}
