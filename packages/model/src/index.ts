export type { VipStatus } from '@carillon/runtime/unstable'
export { type AddressGrant, AddressPool, type AddressRequest } from './allocation/address-pool.ts'
export { Allocator, type AllocatorOptions } from './allocation/allocator.ts'
export type { AllocatorInput } from './allocation/allocator-input.ts'
export type { Allocation, Assignment, PoolUsage, Reason, ReasonCode } from './allocation/assignment.ts'
export type { AwaitedAddress, FetchedAddresses } from './allocation/fetched-addresses.ts'
export { RecentAddresses, type RecentAddressesOptions } from './allocation/recent-addresses.ts'
export type { ClassOptions } from './allocation/service-request.ts'
export { StatusAssignments, type StatusAssignmentsInput } from './allocation/status-assignments.ts'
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
  BuiltInFactory,
  ClosableAnnouncer,
  PeerRoute,
  Shutdown,
  StandaloneAnnouncer,
  StandbyAddress,
} from './announcer.ts'
export { collect } from './collect.ts'
export { ActiveConfig } from './config/active-config.ts'
export type {
  BfdProfile,
  BgpAd,
  Config,
  IpamSettings,
  L2Ad,
  LabelMap,
  Peer,
  Pool,
  Selector,
  ServiceAllocation,
} from './config/config.ts'
export { ConfigParser } from './config/parse-config.ts'
export type { NodeAddresses, UsedAddresses } from './node-addresses.ts'
export type { BgpAdvertisement } from './ownership/bgp/route-plan.ts'
export type { Cluster, ClusterInputs, NodeFacts } from './ownership/cluster.ts'
export {
  type DescribeOptions,
  describePlan,
  type PlanDocument,
  type ServiceDocument,
  type SilentNode,
} from './ownership/describe.ts'
export {
  type Explanation,
  explain,
  type FailoverCandidate,
  type NodeExplanation,
} from './ownership/explain.ts'
export type { AddressPlan, Layer2Advertisement } from './ownership/layer2/address-plan.ts'
export type { Interfaces } from './ownership/layer2/intent.ts'
export type { PreferredOwner } from './ownership/layer2/preferred-owner.ts'
export type { NodeConditions, SpeakerRole } from './ownership/node-conditions.ts'
export type { NodeMetadata } from './ownership/node-metadata.ts'
export {
  type CheckResult,
  type ReasonText,
  reasons,
  reasonText,
  type SilenceReason,
  type Verdict,
} from './ownership/node-verdict.ts'
export { Placement } from './ownership/placement.ts'
export {
  type BgpAnnouncement,
  type Layer2Announcement,
  Plan,
  type PlannedAnnouncement,
  ServicePlan,
} from './ownership/plan.ts'
export type { PlanInputs } from './ownership/plan-inputs.ts'
export { Planner, plan } from './ownership/planner.ts'
export type { Protocol } from './ownership/protocol.ts'
export type { ManifestPlace, Problem, ProblemCode } from './problem.ts'
export type { ReportedLease } from './reported-lease.ts'
export type {
  Endpoint as ServiceEndpoint,
  EndpointConditions,
  EndpointSlice,
  TargetReference,
} from './resources/endpoint-slice.ts'
export type { NamespacedMeta, ObjectMeta } from './resources/metadata.ts'
export type { Namespace } from './resources/namespace.ts'
export type { Node, NodeAddress, NodeCondition, Taint } from './resources/node.ts'
export { type ParsedResource, parseResource } from './resources/parse.ts'
export type { AddressEntry, AddressRange, Cidr } from './resources/ranges.ts'
export type { Resource } from './resources/resource.ts'
export type { Secret } from './resources/secret.ts'
export type { Service, ServicePort, ServiceSpec } from './resources/service.ts'
export type { ServiceClients } from './resources/service-clients.ts'
export type {
  BFDProfile,
  BFDProfileSpec,
  BGPAdvertisement,
  BGPAdvertisementSpec,
  BGPPeer,
  BGPPeerSpec,
  BGPSessionState,
  BGPSessionStateStatus,
  Community,
  CommunitySpec,
  ConfigurationState,
  ConfigurationStateStatus,
  IPAddressPool,
  IPAddressPoolSpec,
  IPAddressPoolStatus,
  L2Advertisement,
  L2AdvertisementSpec,
  LabelSelector,
  LabelSelectorRequirement,
  ServiceBGPStatus,
  ServiceBGPStatusContent,
  ServiceL2Status,
  ServiceL2StatusContent,
} from './resources/types.generated.ts'
export type { ServiceHealth, ServiceHealthEvents } from './service-health.ts'
export type {
  SessionAgreement,
  SessionDocument,
  SessionError,
  SessionRoutes,
  SessionStatus,
} from './session-status.ts'
export { emptySnapshot, type Snapshot } from './snapshot.ts'
