/** Deprecated exports of the package. They keep working for programs that import them. */

export {
  /** @deprecated Use `Decision`. */
  type Decision as Admittance,
  /** @deprecated Use `TokenAuthorizer`. */
  TokenAuthorizer as Gatekeeper,
  /** @deprecated Use `TokenAuthorizerOptions`. */
  type TokenAuthorizerOptions as GatekeeperOptions,
} from './access/index.ts'
export {
  /** @deprecated Use `CaBundleTargets`. */
  type CaBundleTargets as TrustTargets,
  /** @deprecated Use `EphemeralCertificates`. */
  EphemeralCertificates as PassingCertificates,
  /** @deprecated Use `EphemeralCertificatesOptions`. */
  type EphemeralCertificatesOptions as PassingCertificatesOptions,
} from './certificates/index.ts'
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
export {
  /** @deprecated Internal to Carillon; has no public replacement. */
  aboutService,
} from './events/event-draft.ts'
export type {
  /** @deprecated Use `EventCorrelatorConfig`. */
  EventCorrelatorConfig as EventBookConfig,
  /** @deprecated Use `EventDraft`. */
  EventDraft as EventNote,
} from './events/index.ts'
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
} from './webhook/index.ts'
