import type { EventEmitter as NodeEventEmitter } from 'node:events'
import type { SpeakerStatus } from '@carillon/core'
import type { EventEmitter } from '@carillon/runtime'
import type { AddressLike } from '@carillon/runtime/unstable'
import type { AddressExplanation } from './explain-address.ts'
import type { HttpHandler } from './http-handler.ts'
import type { AddressEvent, OwnershipEvents } from './ownership.ts'
import type { AnyPeerOptions } from './routers.ts'
import type { AddressState, DrainOutage } from './states/address-state.ts'
import type { AddressInput, InvalidAddress, ListOptions, NodeDescription } from './virtual-address.ts'

/** Events of a `VipSpeaker`. */
export interface VipSpeakerEvents extends OwnershipEvents {
  /** An entry of `setAddresses` is invalid. Emitted and logged once for each mistake. */
  invalid: (address: InvalidAddress) => void
  /** A key is new, or its state has changed. Emitted on every node. */
  stateChanged: (state: AddressState) => void
}

/** Rejects a literal that names no event. Variables, symbols and the events of every Node emitter are allowed. */
type EventName<Name> = Name extends
  | keyof VipSpeakerEvents
  | symbol
  | 'error'
  | 'newListener'
  | 'removeListener'
  ? Name
  : string extends Name
    ? Name
    : keyof VipSpeakerEvents

type Listener<Name> = Name extends keyof VipSpeakerEvents
  ? VipSpeakerEvents[Name]
  : Parameters<NodeEventEmitter['addListener']>[1]

/** A member of a cluster of speakers that announces virtual IPs (VIPs). Create it with `createSpeaker`. */
export interface VipSpeaker<Data = unknown> extends AsyncDisposable, NodeEventEmitter {
  /** The name of this node. */
  readonly name: string
  readonly events: EventEmitter<VipSpeakerEvents>
  /**
   * Resolves when this node has its first address list and has joined the cluster, or is closed. If it cannot join, for example
   * with `NAME_TAKEN`, the speaker closes and this rejects.
   */
  readonly ready: Promise<void>
  /** The addresses that this node announces. */
  readonly held: readonly AddressEvent[]
  /** The state of every key. Empty once the speaker closes. */
  readonly states: readonly AddressState[]
  /** Serves `/healthz`, `/readyz` and the read-only `/api/v1/status`, which `carillon status` and `explain` query. */
  readonly httpHandler: HttpHandler
  once<Name extends keyof VipSpeakerEvents>(name: Name, listener: VipSpeakerEvents[Name]): this
  on<Name extends keyof VipSpeakerEvents>(name: Name, listener: VipSpeakerEvents[Name]): this
  off<Name extends keyof VipSpeakerEvents>(name: Name, listener: VipSpeakerEvents[Name]): this
  addListener<Name extends string | symbol>(name: EventName<Name>, listener: Listener<Name>): this
  removeListener<Name extends string | symbol>(name: EventName<Name>, listener: Listener<Name>): this
  prependListener<Name extends string | symbol>(name: EventName<Name>, listener: Listener<Name>): this
  prependOnceListener<Name extends string | symbol>(name: EventName<Name>, listener: Listener<Name>): this
  /**
   * Replaces the complete list of addresses, and returns its invalid entries. This node joins the cluster, and becomes eligible,
   * only after the first call.
   */
  setAddresses(
    addresses: Iterable<AddressInput<Data>> & object,
    options?: ListOptions,
  ): readonly InvalidAddress[]
  /** Replaces the labels of all nodes, for `nodeSelector`. Nodes with an IP are also used as `peers`. Call it before `setAddresses`. */
  setNodes(nodes: Iterable<NodeDescription>): void
  /** Replaces the `peers` of `bgp({ asn })`. Unchanged sessions stay up. Throws `BAD_OPTIONS`, and then changes nothing. */
  setPeers(peers: readonly AnyPeerOptions[]): void
  /** Whether a key or an address is really announced, and why not. Undefined if it is not in the list. */
  state(keyOrAddress: AddressLike): AddressState | undefined
  /** The node that is elected for a key or an address. */
  owner(keyOrAddress: AddressLike): string | undefined
  /** Why that node is elected, and the others are not. Undefined for an unknown key, and before `ready`. */
  explain(keyOrAddress: AddressLike): AddressExplanation | undefined
  /** Members, announcers, BGP sessions, faults and recent events, as `carillon status --json` shows them. */
  status(): SpeakerStatus
  /** The VIPs that would go down with `drain`. Empty if another node can serve each VIP of this node. */
  previewDrain(): readonly DrainOutage[]
  /** Makes this node ineligible, even for addresses that no other node can take. Resolves once it has handed everything over, or is undrained. */
  drain(): Promise<void>
  /** Makes a drained node eligible again. */
  undrain(): void
  /**
   * With `restart: true`, closes for a program that starts again at once, while the servers behind its VIPs keep running. Routers
   * with `gracefulRestart` then keep the routes, and this host keeps accepting their traffic.
   */
  close(options: { readonly restart?: boolean | undefined }): Promise<void>
  /** Hands all addresses over to other nodes, and leaves the cluster. */
  close(): Promise<void>
}
