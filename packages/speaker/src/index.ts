/**
 * Virtual IPs for your own program: an embedded speaker with failover, or one host that holds an address.
 *
 * @packageDocumentation
 */
export { arp, type Layer2Options, type Layer2StartOptions, ndp } from '@carillon/arp'
export {
  type AnnouncerDefinition,
  type ClaimContext,
  type DefinedFactory,
  defineAnnouncer,
  followInformer,
  type InformerLike,
  type InformerOptions,
  type InformerSubscription,
  informerSource,
  type KindInformer,
  type Source,
  type SpeakerStatus,
  type TypedClaimContext,
  type VipVerdict,
} from '@carillon/core'
export type { ProfileName } from '@carillon/gossip'
export type { AnnouncerFactory, BuiltInFactory, StandaloneAnnouncer } from '@carillon/model'
export type { AddressLike } from '@carillon/runtime/unstable'
export { type BgpAnnouncerOptions, bgp } from './bgp.ts'
export { codes } from './codes.ts'
export { type CreateSpeakerOptions, createSpeaker } from './create-speaker.ts'
export type { AddressExplanation, NodeVerdict } from './explain-address.ts'
export { type HeldAddress, type HoldAddressOptions, holdAddress } from './hold-address.ts'
export type { HttpHandler } from './http-handler.ts'
export type { HolderTerm } from './leased-vip-holder.ts'
export type { AddressEvent } from './ownership.ts'
export type { AnyPeerOptions, BgpPeerOptions, UnnumberedPeerOptions } from './routers.ts'
export type { AddressState, DrainOutage } from './states/address-state.ts'
export type { VipSpeaker, VipSpeakerEvents } from './vip-speaker.ts'
export type {
  AddressEntry,
  AddressInput,
  BgpAnnouncing,
  HealthCheck,
  InvalidAddress,
  Layer2Announcing,
  ListOptions,
  NodeDescription,
  NodeSelector,
  VirtualAddress,
  VirtualAddressGroup,
} from './virtual-address.ts'
