import type { SpeakerStatus } from '@carillon/core'
import { canonicalAddress, EventEmitter, type Logger } from '@carillon/runtime'
import type { AddressHealth } from './address-health.ts'
import type { AddressSource } from './address-source.ts'
import { type AddressExplanation, explainAddress } from './explain-address.ts'
import type { GatedSource } from './gated-source.ts'
import type { SpeakerNode } from './node/open-node.ts'
import { type AddressEvent, Ownership } from './ownership.ts'
import { type Protocols, readAddresses } from './read-addresses.ts'
import { readNodes } from './read-nodes.ts'
import type { VipSpeaker, VipSpeakerEvents } from './vip-speaker.ts'
import type { InvalidAddress, NodeDescription, VirtualAddress } from './virtual-address.ts'

/** The parts that `createSpeaker` has opened. */
export interface VipSpeakerParts {
  readonly node: SpeakerNode
  /** Absent if the program has its own `source`. */
  readonly addresses: AddressSource | undefined
  readonly health: AddressHealth
  readonly protocols: Protocols
  readonly gate: GatedSource
  /** The IPs of the other nodes from `setNodes`, which gossip joins when it starts. */
  readonly discovered: string[]
  readonly log: Logger
}

/** Implements `VipSpeaker` on top of a `Speaker`. */
export class EmbeddedSpeaker implements VipSpeaker {
  readonly name: string
  readonly events: EventEmitter<VipSpeakerEvents> = new EventEmitter()
  readonly ready: Promise<void>
  readonly #parts: VipSpeakerParts
  readonly #ownership: Ownership
  readonly #started: Promise<void>
  /** The Service of each key. */
  #services: ReadonlyMap<string, string> = new Map()
  #reportedInvalid: ReadonlySet<string> = new Set()
  #closed: Promise<void> | undefined

  constructor(parts: VipSpeakerParts) {
    const { node, addresses, log } = parts
    const { speaker, cluster } = node
    this.#parts = parts
    this.name = speaker.node
    this.#ownership = new Ownership(
      speaker,
      service => (addresses ? addresses.keys.get(service) : service),
      this.#emit,
    )
    this.#started = node.start()
    this.ready = this.#started.then(
      () => void cluster?.failed.catch(error => log.error({ err: error }, 'this node announces nothing')),
      async error => {
        if (this.#closed) return
        await this.close()
        throw error
      },
    )
  }

  /** Listeners run outside the speaker's plan, so they may call `setAddresses`, and their exceptions cannot break the plan. */
  readonly #emit = (name: keyof VipSpeakerEvents, event: object): void =>
    queueMicrotask(() => this.events.emit(name, event as never))

  get held(): readonly AddressEvent[] {
    return this.#ownership.held
  }

  on<Name extends keyof VipSpeakerEvents>(name: Name, listener: VipSpeakerEvents[Name]): this {
    this.events.on(name, listener as never)
    return this
  }

  off<Name extends keyof VipSpeakerEvents>(name: Name, listener: VipSpeakerEvents[Name]): this {
    this.events.off(name, listener as never)
    return this
  }

  setAddresses(addresses: Iterable<VirtualAddress>): readonly InvalidAddress[] {
    const { protocols, health, gate } = this.#parts
    const source = this.#source('setAddresses')
    const { valid, invalid } = readAddresses(addresses, protocols)
    if (this.#closed) return invalid
    this.#report(invalid)
    source.setAddresses(valid)
    this.#services = new Map([...source.keys].map(([service, key]) => [key, service]))
    // A changed key causes no new plan.
    this.#ownership.update()
    void health.set(valid).then(() => gate.open())
    return invalid
  }

  #report(invalid: readonly InvalidAddress[]): void {
    const before = this.#reportedInvalid
    this.#reportedInvalid = new Set(invalid.map(entry => JSON.stringify(entry)))
    for (const entry of invalid) {
      if (before.has(JSON.stringify(entry))) continue
      const { key, field, message } = entry
      this.#parts.log.warn({ key, field, cause: message }, 'an invalid address is not announced')
      this.#emit('invalid', entry)
    }
  }

  setNodes(nodes: Iterable<NodeDescription>): void {
    const { discovered, node } = this.#parts
    const { objects, addresses } = readNodes(nodes)
    this.#source('setNodes').setNodes(objects)
    const others = addresses.filter(({ name }) => name !== this.name).map(({ address }) => address)
    const before = new Set(discovered.splice(0, discovered.length, ...others))
    if (!this.#closed) node.cluster?.join(others.filter(address => !before.has(address)))
  }

  #source(method: string): AddressSource {
    const { addresses } = this.#parts
    if (!addresses)
      throw new TypeError(`${method} cannot be used with the option source, which provides the resources`)
    return addresses
  }

  owner(keyOrAddress: string): string | undefined {
    const { plan } = this.#parts.node.speaker
    const address = canonicalAddress(keyOrAddress)
    if (address !== undefined && !this.#services.has(keyOrAddress)) return plan?.addresses.get(address)?.node
    return plan?.services.get(this.#serviceOf(keyOrAddress))?.owner
  }

  explain(keyOrAddress: string): AddressExplanation | undefined {
    const { addresses, node } = this.#parts
    const { speaker } = node
    return (
      speaker.plan && explainAddress(speaker.plan, this.#serviceOf(keyOrAddress), addresses !== undefined)
    )
  }

  #serviceOf(keyOrAddress: string): string {
    const address = canonicalAddress(keyOrAddress) ?? ''
    return (
      this.#services.get(keyOrAddress) ??
      this.#parts.node.speaker.plan?.addresses.get(address)?.services[0] ??
      keyOrAddress
    )
  }

  status(): SpeakerStatus {
    return this.#parts.node.speaker.status()
  }

  close(): Promise<void> {
    this.#closed ??= this.#close()
    return this.#closed
  }

  async #close(): Promise<void> {
    const { node, gate } = this.#parts
    gate.abort()
    // A start that has passed the gate may still open sockets.
    await this.#started.catch(() => {})
    await node.close()
    this.#ownership.releaseAll()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
