import type { SpeakerStatus } from '@carillon/core'
import { handoversBySpeaker } from '@carillon/core/unstable'
import { canonicalAddress, type Logger } from '@carillon/runtime'
import {
  type AddressLike,
  addressText,
  checkKnownOptions,
  checkSwitch,
  isAddressObject,
  isRecord,
} from '@carillon/runtime/unstable'
import { ListInput } from './addresses/list-input.ts'
import type { ListWarnings } from './addresses/list-warnings.ts'
import { rawEntries } from './addresses/raw-entries.ts'
import { type AddressExplanation, explainAddress } from './explain-address.ts'
import type { GatedSource } from './gated-source.ts'
import { type HttpHandler, httpHandler } from './http-handler.ts'
import type { CloseOptions } from './node/lifecycle.ts'
import type { AddressEvent } from './ownership.ts'
import { plainStatus } from './plain-status.ts'
import { readNodes } from './read-nodes.ts'
import type { AnyPeerOptions } from './routers.ts'
import { SpeakerEmitter } from './speaker-emitter.ts'
import type { AddressState, DrainOutage } from './states/address-state.ts'
import { Observer, type ObserverParts } from './states/observer.ts'
import type { VipSpeaker, VipSpeakerEvents } from './vip-speaker.ts'
import type { AddressInput, InvalidAddress, ListOptions, NodeDescription } from './virtual-address.ts'

/** The parts that `createSpeaker` has opened. */
export interface VipSpeakerParts extends ObserverParts {
  readonly gate: GatedSource
  /** The IPs of the other nodes from `setNodes`, which gossip joins when it starts. */
  readonly discovered: string[]
  readonly readPeers: (peers: readonly AnyPeerOptions[]) => readonly object[]
  readonly warnings: ListWarnings
  readonly log: Logger
}

/** Implements `VipSpeaker` on top of a `Speaker`. */
export class EmbeddedSpeaker extends SpeakerEmitter implements VipSpeaker {
  readonly name: string
  readonly ready: Promise<void>
  readonly httpHandler: HttpHandler
  readonly #parts: VipSpeakerParts
  readonly #observer: Observer
  readonly #input: ListInput | undefined
  readonly #started: Promise<void>
  /** Resolves the pending calls of `drain`. */
  readonly #drains: (() => void)[] = []
  #closed: Promise<void> | undefined

  constructor(parts: VipSpeakerParts) {
    super()
    const { node, plain, health, gate, log } = parts
    const { speaker, cluster } = node
    this.#parts = parts
    this.name = speaker.node
    this.#observer = new Observer(parts, { emit: this.#emit, adopt: userOf => this.#input?.adopt(userOf) })
    this.#input =
      plain &&
      new ListInput({
        ...plain,
        speaker,
        health,
        invalid: entry => this.#reportInvalid(entry),
        changed: this.#observer.invalidate,
        complete: () => gate.open(),
      })
    this.httpHandler = httpHandler({
      // A drain is deliberate, and must not stall a rolling update.
      isReady: () => !this.#closed && speaker.plan !== undefined && (speaker.ready || health.isDrained),
      isClosed: () => this.#closed !== undefined,
      status: of => this.#status(of),
      log,
    })
    speaker.events.on('plan:changed', () => this.#checkDrains())
    const handovers = handoversBySpeaker.get(speaker)
    handovers?.events.on('updated', ended => {
      // A plan follows the end of a slow handover, and starts the releases.
      if (ended.length > 0 && !handovers.areSlow) queueMicrotask(() => this.#checkDrains())
    })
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
    queueMicrotask(() => this.emit(name, event))

  get held(): readonly AddressEvent[] {
    return this.#observer.held
  }

  get states(): readonly AddressState[] {
    return [...this.#observer.states.values()]
  }

  setAddresses(addresses: Iterable<AddressInput>, options: ListOptions = {}): readonly InvalidAddress[] {
    const { list } = this.#plain('setAddresses')
    checkKnownOptions('setAddresses', options, ['revision'], { resourceVersion: 'revision' })
    const entries = rawEntries(addresses)
    if (this.#closed) list.set(entries)
    else this.#input?.set(entries, options)
    this.#warn()
    return list.invalid
  }

  #warn(): void {
    const { plain, warnings } = this.#parts
    if (plain) warnings.update(plain.list.entries, plain.source.current().bgpPeers)
  }

  #reportInvalid(entry: InvalidAddress): void {
    const { plain, log } = this.#parts
    const { key, field, message: cause } = entry
    const result = plain?.list.entries.has(key)
      ? 'leaves the last valid entry of its key active'
      : 'is not announced'
    log.warn({ key, field, cause }, `an invalid address ${result}`)
    this.#emit('invalid', entry)
  }

  setNodes(nodes: Iterable<NodeDescription>): void {
    const { discovered, node } = this.#parts
    const { objects, hostnames, addresses } = readNodes(nodes)
    this.#plain('setNodes').source.setNodes(objects, hostnames)
    const others = addresses.filter(({ name }) => name !== this.name).map(({ address }) => address)
    const before = new Set(discovered.splice(0, discovered.length, ...others))
    if (!this.#closed) node.cluster?.join(others.filter(address => !before.has(address)))
  }

  setPeers(peers: readonly AnyPeerOptions[]): void {
    this.#plain('setPeers').source.setPeers(this.#parts.readPeers(peers))
    this.#warn()
  }

  #plain(method: string): NonNullable<VipSpeakerParts['plain']> {
    const { plain } = this.#parts
    if (!plain)
      throw new TypeError(`${method} cannot be used with the option source, which provides the resources`)
    return plain
  }

  state(given: AddressLike): AddressState | undefined {
    const keyOrAddress = queryText(given)
    const { states } = this.#observer
    const address = canonicalAddress(keyOrAddress) ?? ''
    return (
      states.get(keyOrAddress) ??
      states.get(this.#parts.plain?.list.keyOf(address) ?? this.#serviceOf(keyOrAddress))
    )
  }

  owner(given: AddressLike): string | undefined {
    const keyOrAddress = queryText(given)
    const { plan } = this.#parts.node.speaker
    const address = this.#addressOf(keyOrAddress)
    return address === undefined
      ? plan?.services.get(keyOrAddress)?.owner
      : plan?.addresses.get(address)?.node
  }

  explain(given: AddressLike): AddressExplanation | undefined {
    const keyOrAddress = queryText(given)
    const { node, messages } = this.#parts
    const { plan } = node.speaker
    const state = this.state(keyOrAddress)
    return plan && explainAddress(plan, this.#serviceOf(keyOrAddress), messages, state)
  }

  #addressOf(keyOrAddress: string): string | undefined {
    return this.#parts.plain?.list.entries.get(keyOrAddress)?.addresses[0] ?? canonicalAddress(keyOrAddress)
  }

  #serviceOf(keyOrAddress: string): string {
    const { plain, node } = this.#parts
    const address = this.#addressOf(keyOrAddress) ?? ''
    return (
      plain?.source.idOf(address) ?? node.speaker.plan?.addresses.get(address)?.services[0] ?? keyOrAddress
    )
  }

  status(): SpeakerStatus {
    return this.#status(undefined)
  }

  #status(of: string | undefined): SpeakerStatus {
    const { plain, node, messages } = this.#parts
    return plain ? plainStatus(node.speaker, plain, messages, of) : node.speaker.status(of)
  }

  previewDrain(): readonly DrainOutage[] {
    const { verdicts } = this.#parts.node.speaker
    const outages: DrainOutage[] = []
    for (const { key, addresses } of this.states)
      for (const address of addresses) {
        const lastNode = verdicts.get(address)?.lastNode
        if (lastNode?.node === this.name) outages.push({ key, address, message: lastNode.why })
      }
    return outages
  }

  drain(): Promise<void> {
    return (
      this.#closed ??
      new Promise(resolve => {
        this.#drains.push(resolve)
        this.#parts.health.isDrained = true
        this.#checkDrains()
      })
    )
  }

  undrain(): void {
    this.#parts.health.isDrained = false
    this.#resolveDrains()
  }

  #checkDrains(): void {
    const { speaker } = this.#parts.node
    if (this.#drains.length === 0 || !handoversBySpeaker.get(speaker)?.isIdle) return
    if (this.held.length + speaker.announcements('bgp').length === 0) this.#resolveDrains()
  }

  #resolveDrains(): void {
    for (const resolve of this.#drains.splice(0)) resolve()
  }

  async close(options?: Pick<CloseOptions, 'restart'>): Promise<void> {
    // Programs pass this method as a signal or event listener, whose argument is no options object.
    if (isPlainObject(options)) {
      checkKnownOptions('close', options, ['restart'])
      checkSwitch('close', 'restart', options.restart)
    }
    this.#closed ??= this.#close(options?.restart === true)
    return this.#closed
  }

  async #close(restart: boolean): Promise<void> {
    const { node, gate } = this.#parts
    gate.abort()
    this.#observer.stop()
    // A start that has passed the gate may still open sockets.
    await this.#started.catch(() => {})
    await node.close({ restart })
    this.#observer.releaseAll()
    this.#resolveDrains()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

const isPlainObject = (value: unknown): value is object =>
  isRecord(value) && [Object.prototype, null].includes(Object.getPrototypeOf(value))

function queryText(value: unknown): string {
  if (typeof value === 'string' || isAddressObject(value)) return addressText(value, 'keyOrAddress')
  throw new TypeError(`keyOrAddress must be a key or an IP address, not a value of type ${typeof value}`)
}
