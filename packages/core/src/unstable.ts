/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { leaseStatus } from './leases/lease-status.ts'
export { isMemberMac, mayBeNodeMac } from './leases/peer-macs.ts'
export { ManifestReader } from './source/manifest.ts'
export type { SourceList } from './source/source.ts'
export { maxDrainTimeMs, routeConvergenceMs } from './speaker/announcers/route-drain.ts'
export { entryLabel } from './speaker/election/newest-list.ts'
export { describeFailure } from './speaker/reports/owner-failure.ts'
export { type NodeReport, peerAddress, type SessionReport } from './speaker/reports/peer-report.ts'
export { PoolGauges } from './speaker/reports/pool-gauges.ts'
