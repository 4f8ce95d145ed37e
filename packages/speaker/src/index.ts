/**
 * Virtual IPs for your own program: an embedded speaker with failover, or one host that holds an address.
 *
 * @packageDocumentation
 */
export { arp, ndp } from '@carillon/arp'
export {
  type AnnouncerDefinition,
  type ClaimContext,
  type DefinedFactory,
  defineAnnouncer,
  followInformer,
  informerSource,
  type SpeakerStatus,
  type VipVerdict,
} from '@carillon/core'
export type { AnnouncerFactory } from '@carillon/model'
export {
  type AnyPeerOptions,
  type BgpAnnouncerOptions,
  type BgpPeerOptions,
  bgp,
  type UnnumberedPeerOptions,
} from './bgp.ts'
export { codes } from './codes.ts'
export { type CreateSpeakerOptions, createSpeaker } from './create-speaker.ts'
export type { AddressExplanation, NodeVerdict } from './explain-address.ts'
export { type HeldAddress, type HoldAddressOptions, holdAddress } from './hold-address.ts'
export type { HolderTerm } from './leased-vip-holder.ts'
export type { AddressEvent } from './ownership.ts'
export type { AddressState, DrainOutage } from './states/address-state.ts'
export type { VipSpeaker, VipSpeakerEvents } from './vip-speaker.ts'
export type {
  AddressEntry,
  HealthCheck,
  InvalidAddress,
  ListOptions,
  NodeDescription,
  NodeSelector,
  VirtualAddress,
  VirtualAddressGroup,
} from './virtual-address.ts'
