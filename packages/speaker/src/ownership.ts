import type { Plan } from '@carillon/model'
import type { LocalOutcomes } from './states/outcome.ts'

/** An address with its key. With a `source`, the key is the `namespace/name` of a Service. */
export interface AddressEvent {
  readonly key: string
  readonly address: string
}

/** Events of a `VipSpeaker` about ownership. */
export interface OwnershipEvents {
  /**
   * This node has started to announce the address. Emitted again, with `again: true`, after a partition, a pause or a join during which
   * another node may have announced it: publish the owner again.
   */
  acquired: (event: AddressEvent & { readonly again: boolean }) => void
  /** This node has stopped announcing the address. */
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

/** The key of a Service. */
type KeyOf = (service: string) => string

/** The keys that use an address. Only the Services of a `source` can share one. */
interface Users {
  readonly keys: readonly string[]
  readonly owner?: string | undefined
}

const isUsedBy = ({ keys }: Users, services: readonly string[], keyOf: KeyOf): boolean =>
  keys.length === services.length && services.every((service, i) => keys[i] === keyOf(service))

const unused: Users = { keys: [] }

/** Derives ownership events. For each key and address, `acquired` and `released` alternate. */
export class Ownership {
  readonly #emit: Emit
  readonly #held = new Map<string, Users>()
  readonly #owners = new Map<string, Users>()
  #keyOf: KeyOf = service => service

  constructor(emit: Emit) {
    this.#emit = emit
  }

  /** The addresses that this node announces. */
  get held(): readonly AddressEvent[] {
    return [...this.#held].flatMap(([address, { keys }]) => keys.map(key => ({ key, address })))
  }

  /** @param keyOf must keep returning the keys that the plan was made for */
  setPlan({ addresses }: Plan, keyOf: KeyOf): void {
    this.#keyOf = keyOf
    for (const { address, services, node: owner } of addresses.values()) {
      const before = this.#owners.get(address) ?? unused
      if (before.owner !== owner || !isUsedBy(before, services, keyOf))
        this.#setOwner(address, before, { keys: services.map(keyOf), owner })
    }
    if (this.#owners.size > addresses.size)
      for (const [address, before] of this.#owners)
        if (!addresses.has(address)) this.#setOwner(address, before, unused)
  }

  #setOwner(address: string, before: Users, after: Users): void {
    if (after === unused) this.#owners.delete(address)
    else this.#owners.set(address, after)
    for (const key of new Set([...after.keys, ...before.keys])) {
      const [previous, owner] = [before, after].map(users =>
        users.keys.includes(key) ? users.owner : undefined,
      )
      if (owner !== previous) this.#emit('ownerChanged', { key, address, owner, previous })
    }
  }

  setHeld(held: LocalOutcomes['held']): void {
    for (const [address, before] of this.#held) if (!held.has(address)) this.#hold(address, before, unused)
    for (const [address, services] of held) {
      const before = this.#held.get(address) ?? unused
      if (!isUsedBy(before, services, this.#keyOf))
        this.#hold(address, before, { keys: services.map(this.#keyOf) })
    }
  }

  #hold(address: string, before: Users, after: Users): void {
    if (after === unused) this.#held.delete(address)
    else this.#held.set(address, after)
    for (const key of before.keys) if (!after.keys.includes(key)) this.#emit('released', { key, address })
    for (const key of after.keys)
      if (!before.keys.includes(key)) this.#emit('acquired', { key, address, again: false })
  }

  /** Emits `acquired` again for these held addresses, or for all. */
  repeat(addresses: ReadonlySet<string> | undefined): void {
    for (const event of this.held)
      if (addresses?.has(event.address) !== false) this.#emit('acquired', { ...event, again: true })
  }
}
