import type { Speaker } from '@carillon/core'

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

const idOf = ({ key, address }: AddressEvent): string => `${address} ${key}`

/** Derives ownership events from a speaker's plans. For each address, `acquired` and `released` alternate. */
export class Ownership {
  readonly #speaker: Speaker
  readonly #keyOf: (service: string) => string | undefined
  readonly #emit: Emit
  #held = new Map<string, AddressEvent>()
  #owners = new Map<string, AddressEvent & { readonly owner: string }>()

  /** @param keyOf the key of a Service; undefined if its address has been removed since the plan */
  constructor(speaker: Speaker, keyOf: (service: string) => string | undefined, emit: Emit) {
    this.#speaker = speaker
    this.#keyOf = keyOf
    this.#emit = emit
    speaker.events.on('plan:changed', () => this.update())
    speaker.events.on('addresses:contested', () => {
      for (const event of this.#held.values()) emit('acquired', { ...event, again: true })
    })
  }

  /** The addresses that this node announces. */
  get held(): readonly AddressEvent[] {
    return [...this.#held.values()]
  }

  update(): void {
    this.#setOwners()
    this.#setHeld(this.#announced())
  }

  /** Reports every address as released, after the speaker has closed. */
  releaseAll(): void {
    this.#setHeld([])
  }

  #setOwners(): void {
    const before = this.#owners
    this.#owners = new Map()
    for (const { address, services, node: owner } of this.#speaker.plan?.addresses.values() ?? []) {
      if (owner === undefined) continue
      for (const event of this.#eventsFor(address, services)) {
        const previous = before.get(idOf(event))?.owner
        before.delete(idOf(event))
        this.#owners.set(idOf(event), { ...event, owner })
        if (owner !== previous) this.#emit('ownerChanged', { ...event, owner, previous })
      }
    }
    for (const { owner: previous, ...event } of before.values())
      this.#emit('ownerChanged', { ...event, owner: undefined, previous })
  }

  /**
   * Reads the announcers' input rather than the plan, because a paused node is elected but silent. An address without a layer 2
   * election counts on every node that announces it by BGP.
   */
  #announced(): readonly AddressEvent[] {
    const speaker = this.#speaker
    const elected = speaker
      .announcements('layer2')
      .flatMap(({ advertisement: { address, services } }) => this.#eventsFor(address, services))
    const routed = speaker
      .announcements('bgp')
      .flatMap(({ advertisement }) => advertisement.services)
      .flatMap(name => speaker.plan?.services.get(name) ?? [])
      .filter(service => !service.protocols.includes('layer2'))
      .flatMap(service => service.addresses.flatMap(address => this.#eventsFor(address, [service.key])))
    return [...elected, ...routed]
  }

  #setHeld(events: readonly AddressEvent[]): void {
    const before = this.#held
    this.#held = new Map(events.map(event => [idOf(event), event]))
    for (const [id, event] of before) if (!this.#held.has(id)) this.#emit('released', event)
    for (const [id, event] of this.#held)
      if (!before.has(id)) this.#emit('acquired', { ...event, again: false })
  }

  #eventsFor(address: string, services: readonly string[]): readonly AddressEvent[] {
    return services.flatMap(service => {
      const key = this.#keyOf(service)
      return key === undefined ? [] : { key, address }
    })
  }
}
