export type {
  AddressAnswer,
  AddressConflict,
  AddressQuery,
  Advertisement,
  AnnouncementStatus,
  Announcer,
  AnnouncerCapability,
  AnnouncerContext,
  AnnouncerEvents,
  AnnouncerFactory,
  AnnouncerRole,
  AnnouncerSettings,
  PeerRoute,
  SessionAgreement,
  SessionDocument,
  SessionError,
  SessionRoutes,
  SessionStatus,
  Shutdown,
  StandbyAddress,
} from '@carillon/model'
export type { Announcement } from './announcers/announcement.ts'
export { announcerContext } from './announcers/announcer-context.ts'
export type {
  AnnouncerDefinition,
  ClaimContext,
  DefinedFactory,
  ReadsData,
  TypedClaimContext,
} from './announcers/announcer-definition.ts'
export { defineAnnouncer } from './announcers/define-announcer.ts'
export type { Delivery } from './delivery.ts'
export type { AddressFault } from './fault-message.ts'
export type { SpeakerEvents, SpeakerOptions } from './options.ts'
export type { IneligibleReason } from './reports/eligibility/ineligible-reason.ts'
export { Faults, type FaultsOptions } from './reports/faults/faults.ts'
export { PoolGauges } from './reports/pool-gauges.ts'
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
} from './reports/status.ts'
export { Speaker } from './speaker.ts'
export type { SpeakerEvent } from './speaker-event.ts'
