import type { Plan } from '@carillon/model'
import { changedKeys } from '@carillon/runtime/unstable'

/** An address with its key. With a `source`, the key is the `namespace/name` of a Service. */
export interface AddressEvent {
  readonly key: string
  readonly address: string
}

/** Events of a `VipSpeaker` about ownership. */
export interface OwnershipEvents {
  /**
   * This node has started to announce the address, and a server can bind to it. Emitted again, with `again: true`, if another node
   * may have acquired it since, as in a partition: publish the owner again.
   */
  acquired: (event: AddressEvent & { readonly again: boolean }) => void
  /** This node has given the address up. A failed announcement alone does not cause this: see `stateChanged`. */
  released: (event: AddressEvent) => void
  /** The elected node has changed, as this node sees it. Undefined means no owner. */
  ownerChanged: (
    event: AddressEvent & { readonly owner: string | undefined; readonly previous: string | undefined },
  ) => void
}

type Emit = <Name extends keyof OwnershipEvents>(
  name: Name,
  event: Parameters<OwnershipEvents[Name]>[0],
) => void

const none: readonly never[] = []

/** The owner of an address, and the keys that use it. Only the Services of a `source` can share one. */
function usersOf(
  plan: Plan | undefined,
  address: string,
): { readonly keys: readonly string[]; readonly owner: string | undefined } {
  const { node: owner, services = none, advertisement } = plan?.addresses.get(address) ?? {}
  // A key without an owner has no events.
  if (owner === undefined) return { keys: none, owner }
  return { keys: advertisement?.key === undefined ? services : [advertisement.key], owner }
}

/** Derives ownership events. For each key and address, `acquired` and `released` alternate. */
export class Ownership {
  readonly #emit: Emit
  /** The keys of each address that this node announces. */
  readonly #held = new Map<string, readonly string[]>()
  readonly #isHandedOver: (address: string) => boolean
  /** The part of `#held` whose release waits for the end of a handover. */
  readonly #leaving = new Set<string>()
  #plan: Plan | undefined

  /** @param isHandedOver whether clients may still reach this node, so that its server must keep running */
  constructor(emit: Emit, isHandedOver: (address: string) => boolean = () => false) {
    this.#isHandedOver = isHandedOver
    this.#emit = emit
  }

  /** The addresses that this node announces. */
  get held(): readonly AddressEvent[] {
    return [...this.#held].flatMap(([address, keys]) => keys.map(key => ({ key, address })))
  }

  setPlan(plan: Plan): void {
    const earlier = this.#plan
    this.#plan = plan
    for (const address of changedKeys(earlier?.addresses, plan.addresses)) {
      const before = usersOf(earlier, address)
      const after = usersOf(plan, address)
      for (const key of after.keys) {
        const previous = before.keys.includes(key) ? before.owner : undefined
        if (previous !== after.owner)
          this.#emit('ownerChanged', { key, address, owner: after.owner, previous })
      }
      for (const key of before.keys)
        if (!after.keys.includes(key))
          this.#emit('ownerChanged', { key, address, owner: undefined, previous: before.owner })
    }
  }

  /** @param changes the keys for which this node now announces each address, which may be none */
  updateHeld(changes: ReadonlyMap<string, readonly string[]>): void {
    for (const address of changes.keys()) if (this.#isHandedOver(address)) this.#leaving.add(address)
    this.#apply([...changes].filter(([address]) => !this.#leaving.has(address)))
  }

  /** @param returned the VIPs that this node owns again; it has served them throughout */
  endHandovers(addresses: readonly string[], returned: ReadonlySet<string>): void {
    const ended = addresses.filter(address => this.#leaving.has(address))
    for (const address of ended) this.#leaving.delete(address)
    this.#apply(ended.filter(address => !returned.has(address)).map(address => [address, none]))
  }

  #apply(changes: readonly (readonly [address: string, keys: readonly string[]])[]): void {
    // Releases come first, so that a key that moves to another address is never held twice.
    for (const [address, keys] of changes)
      for (const key of this.#held.get(address) ?? none)
        if (!keys.includes(key)) this.#emit('released', { key, address })
    for (const [address, keys] of changes) {
      const before = this.#held.get(address) ?? none
      if (keys.length === 0) this.#held.delete(address)
      else this.#held.set(address, keys)
      for (const key of keys)
        if (!before.includes(key)) this.#emit('acquired', { key, address, again: false })
    }
  }

  releaseAll(): void {
    this.#apply(Array.from(this.#held.keys(), address => [address, none]))
  }

  /** Emits `acquired` again for these held addresses, or for all. A VIP in a handover is skipped, so that the next owner writes last. */
  repeat(addresses: ReadonlySet<string> | undefined): void {
    for (const event of this.held)
      if (addresses?.has(event.address) !== false && !this.#leaving.has(event.address))
        this.#emit('acquired', { ...event, again: true })
  }
}
