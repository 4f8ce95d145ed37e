export {
  ActiveConfig,
  type AddressAnswer,
  type AddressConflict,
  type AddressGrant,
  AddressPool,
  type AddressQuery,
  type AddressRequest,
  type Advertisement,
  type Allocation,
  Allocator,
  type AllocatorInput,
  type AllocatorOptions,
  type AnnouncementStatus,
  type Announcer,
  type AnnouncerCapability,
  type AnnouncerContext,
  type AnnouncerEvents,
  type AnnouncerFactory,
  type AnnouncerRole,
  type AnnouncerSettings,
  type Config,
  ConfigParser,
  collect,
  describePlan,
  emptySnapshot,
  explain,
  type PeerRoute,
  Plan,
  Planner,
  type Problem,
  type Protocol,
  parseResource,
  plan,
  type Service,
  type ServiceHealth,
  type SessionStatus,
  type Shutdown,
  type Snapshot,
  type StandbyAddress,
  StatusAssignments,
} from '@carillon/model'
export {
  type Candidate,
  CarillonError,
  type Clock,
  canonicalAddress,
  codes,
  consoleLogger,
  EventEmitter,
  elect,
  type Family,
  failoverOrder,
  formatAddress,
  formatMac,
  type Link,
  type Logger,
  type LoggerLike,
  type Member,
  type Membership,
  type MembershipEvents,
  type MembershipState,
  type Metrics,
  type MetricsLike,
  type Network,
  noMetrics,
  Reader,
  silentLogger,
  systemClock,
  Writer,
} from '@carillon/runtime'
export type { ClusterChannel } from './cluster-channel.ts'
export { type DiskOptions, manifestsOnDisk } from './source/disk.ts'
export type { ManifestFile, ManifestFiles } from './source/files.ts'
export { followInformer, type InformerOptions } from './source/informer.ts'
export type { InformerLike, InformerSubscription } from './source/informer-follower.ts'
export { informerSource, type KindInformer } from './source/informer-source.ts'
export { ManifestSource, type ManifestsOptions } from './source/manifests.ts'
export { MemorySource } from './source/memory.ts'
export type { Source, SourceEvents } from './source/source.ts'
export type { ForeignKind, ManifestTranslation, SnapshotTranslation } from './source/translation.ts'
export type { Announcement } from './speaker/announcers/announcement.ts'
export { announcerContext } from './speaker/announcers/announcer-context.ts'
export type {
  AnnouncerDefinition,
  ClaimContext,
  DefinedFactory,
  ReadsData,
  TypedClaimContext,
} from './speaker/announcers/announcer-definition.ts'
export { defineAnnouncer } from './speaker/announcers/define-announcer.ts'
export type { Delivery } from './speaker/delivery.ts'
export type { AddressFault } from './speaker/fault-message.ts'
export type { SpeakerEvents, SpeakerOptions } from './speaker/options.ts'
export type { IneligibleReason } from './speaker/reports/eligibility/ineligible-reason.ts'
export { Faults, type FaultsOptions } from './speaker/reports/faults/faults.ts'
export type {
  AnnouncerStatus,
  DirectReturnStatus,
  EgressStatus,
  InterfaceStatus,
  LeaseStatus,
  MemberStatus,
  ServiceStatus,
  SilentStatus,
  SpeakerOverview,
  SpeakerStatus,
} from './speaker/reports/status.ts'
export type { VipVerdict } from './speaker/reports/verdicts/vip-verdict.ts'
export { Speaker } from './speaker/speaker.ts'
export type { SpeakerEvent } from './speaker/speaker-event.ts'
