/**
 * Carillon in a Kubernetes cluster.
 *
 * @packageDocumentation
 */
export { type Decision, TokenAuthorizer, type TokenAuthorizerOptions } from './access/token-authorizer.ts'
export type { CaBundleTargets } from './certificates/ca-bundle-injector.ts'
export type {
  Certificates,
  CertificatesEvents,
  CertificatesStatus,
  ServingCertificate,
} from './certificates/certificates.ts'
export { MountedCertificates, type MountedCertificatesOptions } from './certificates/mounted-certificates.ts'
export type { Mint, RotationOptions } from './certificates/rotation.ts'
export { SecretCertificates, type SecretCertificatesOptions } from './certificates/secret-certificates.ts'
export type { TlsOptions } from './certificates/tls-settings.ts'
export {
  type CallOptions,
  Client,
  type ClientOptions,
  type DeleteOptions,
  type ListOptions,
  type ObjectName,
  type PatchOptions,
  type PatchType,
  type Selection,
  type WatchOptions,
} from './client/client.ts'
export { type Connection, type ConnectOptions, connect } from './client/connect.ts'
export type { KubeConfigLike } from './client/from-kube-config.ts'
export type { KubeMeta, KubeObject, OwnerReference, Page, WatchEvent } from './client/object.ts'
export { type ResourceType, type ResourceTypeName, resourceTypes } from './client/resource-type.ts'
export type { HttpAnswer, HttpRequest, Transport } from './client/transport.ts'
export { codes } from './codes.ts'
export {
  Controller,
  type ControllerIpam,
  type ControllerOptions,
  type ControllerStatus,
} from './controller/controller.ts'
export type { PublishedStatus } from './controller/status-publisher.ts'
export type { EventCorrelatorConfig } from './events/event-correlator.ts'
export type { EventDraft, EventSubject } from './events/event-draft.ts'
export { EventRecorder, type EventRecorderOptions } from './events/event-recorder.ts'
export type { HostLiveness } from './failover/host-liveness.ts'
export { type FailoverScope, PodFailover, type PodFailoverOptions } from './failover/pod-failover.ts'
export type { Ipam, IpamRecord, IpamRequestOptions } from './ipam/ipam.ts'
export {
  LeaderElection,
  type LeaderElectionEvents,
  type LeaderElectionOptions,
  type LeaderElectionStatus,
} from './lease/leader-election.ts'
export type { KindStatus, ObjectSelection } from './source/informer.ts'
export { KubernetesSource, type SourceStatus } from './source/kubernetes-source.ts'
export type { KubernetesSourceOptions } from './source/kubernetes-source-options.ts'
export type { ObjectTransform } from './source/object-list.ts'
export { ObjectSource, type ObjectSourceEvents, type ObjectSourceOptions } from './source/object-source.ts'
export type { SnapshotTranslation } from './source/translation.ts'
export type { KindName } from './source/watched-kind.ts'
export { type WebhookConfigurationOptions, webhookConfiguration } from './webhook/webhook-configuration.ts'
export { WebhookServer, type WebhookServerOptions } from './webhook/webhook-server.ts'
export { type BgpSession, BgpSessionStateWriter } from './writers/bgp-session-state-writer.ts'
export {
  type Component,
  type ConfigurationStateOptions,
  ConfigurationStateWriter,
} from './writers/configuration-state-writer.ts'
export { type PoolStatusOptions, PoolStatusWriter } from './writers/pool-status-writer.ts'
export { ServiceBgpStatusWriter } from './writers/service-bgp-status-writer.ts'
export {
  type ServiceL2Announcement,
  ServiceL2StatusWriter,
  type ServiceStatusObjectsOptions,
} from './writers/service-l2-status-writer.ts'
export { type ServiceStatusOptions, ServiceStatusWriter } from './writers/service-status-writer.ts'
export type { StatusObjectsOptions } from './writers/status-objects.ts'
export type { WantedStatus } from './writers/status-writer.ts'
export type { WriterOptions, WriterStatus } from './writers/write-queue.ts'
