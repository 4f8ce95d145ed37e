import type { Advertisement, Plan } from '@carillon/model'
import type { Clock, Membership } from '@carillon/runtime'
import { encodeMessage, SpeakerMessages } from '../../speaker-messages.ts'
import type { Peers } from '../peers.ts'
import { handoverMs } from '../timeouts.ts'

/** A few addresses are enough, because one overlap makes the owner repeat all its addresses. */
const maxAddresses = 16

interface OverlapsContext {
  readonly node: string
  readonly clock: Clock
  readonly membership: Membership | undefined
  readonly peers: Peers
  /** A peer has held one of this node's VIPs at the same time, and has now released it. */
  readonly ended: () => void
}

/**
 * Gives the owner of a VIP the last word. Nodes with different views can hold a VIP together without any sign in gossip, so a
 * node that releases a VIP notifies the next owner. If that node has held the VIP for longer than a handover takes, or the
 * sender for less, the sender may have announced it last.
 */
export class Overlaps {
  readonly #context: OverlapsContext
  #held: readonly Advertisement[] = []
  #heldSince: ReadonlyMap<string, number> = new Map()

  constructor(context: OverlapsContext) {
    const { node, clock, membership, ended } = context
    this.#context = context
    if (!membership) return
    SpeakerMessages.of(membership).on('released', ({ addresses, isBrief, owner = node }) => {
      if (owner !== node)
        return void membership.send?.(String(owner), encodeMessage({ says: 'released', addresses, isBrief }))
      const now = clock.now()
      const isOverlap = (address: string): boolean => now - (this.#heldSince.get(address) ?? now) > handoverMs
      if (isBrief === true || (Array.isArray(addresses) && addresses.some(isOverlap))) ended()
    })
  }

  update(plan: Plan, held: readonly Advertisement[]): void {
    const { node, clock, membership, peers } = this.#context
    if (!membership?.send || (held === this.#held && held.length === this.#heldSince.size)) return
    const [before, now] = [this.#heldSince, clock.now()]
    const ownerOf = (address: string): string | undefined => plan.addresses.get(address)?.node
    const since = new Map(held.map(({ address }) => [address, before.get(address) ?? now]))
    // A node that is paused, defers or is silent does not know the next owner yet.
    for (const [address, at] of before)
      if (plan.addresses.has(address) && (ownerOf(address) ?? node) === node) since.set(address, at)
    this.#held = held
    this.#heldSince = since
    const gone = [...before].filter(([address]) => !since.has(address))
    const readers = gone.length > 0 ? peers.others().filter(peers.isReader) : []
    for (const [i, { name: owner }] of readers.entries()) {
      const released = gone.filter(([address]) => ownerOf(address) === owner)
      const addresses = released.slice(0, maxAddresses).map(([address]) => address)
      const isBrief = released.some(([, at]) => now - at <= handoverMs)
      // A broken path to the owner is a cause of overlaps, so another peer relays a copy.
      const relay = readers.at(i - 1)?.name ?? owner
      for (const name of released.length > 0 ? new Set([owner, relay]) : [])
        void membership.send(name, encodeMessage({ says: 'released', addresses, isBrief, owner }))
    }
  }
}
