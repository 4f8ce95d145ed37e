/** Deprecated exports of the package. They keep working for programs that import them. */

export {
  /** @deprecated Use `Decision`. */
  type Decision as Admittance,
  /** @deprecated Use `TokenAuthorizer`. */
  TokenAuthorizer as Gatekeeper,
  /** @deprecated Use `TokenAuthorizerOptions`. */
  type TokenAuthorizerOptions as GatekeeperOptions,
} from './access/token-authorizer.ts'
export type {
  /** @deprecated Use `CaBundleTargets`. */
  CaBundleTargets as TrustTargets,
} from './certificates/ca-bundle-injector.ts'
export {
  /** @deprecated Use `EphemeralCertificates`. */
  EphemeralCertificates as PassingCertificates,
  /** @deprecated Use `EphemeralCertificatesOptions`. */
  type EphemeralCertificatesOptions as PassingCertificatesOptions,
} from './certificates/ephemeral-certificates.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  isKubeObject,
} from './client/object.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  apiVersionOf,
  /** @deprecated Internal to Carillon; has no public replacement. */
  resourceName,
} from './client/resource-type.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  DhcpAddresses,
} from './controller/dhcp-addresses.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  allocationNotes,
} from './events/allocation-notes.ts'
export type {
  /** @deprecated Use `EventCorrelatorConfig`. */
  EventCorrelatorConfig as EventBookConfig,
} from './events/event-correlator.ts'
export type {
  /** @deprecated Use `EventDraft`. */
  EventDraft as EventNote,
} from './events/event-draft.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  aboutService,
} from './events/event-draft.ts'
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  currentLeases,
  /** @deprecated Internal to Carillon; has no public replacement. */
  type Leases,
  /** @deprecated Internal to Carillon; has no public replacement. */
  leaseNames,
  /** @deprecated Internal to Carillon; has no public replacement. */
  leaseText,
  /** @deprecated Internal to Carillon; has no public replacement. */
  readLeases,
} from './source/dhcp-lease-reports.ts'
export {
  /** @deprecated Use `validateChange`. */
  validateChange as judge,
} from './webhook/validate-change.ts'
