/**
 * Unstable: code that Carillon's own packages and tests share. Any version may change or remove these exports.
 *
 * @packageDocumentation
 */

export { addressNames, addressResources, hostsSelector } from './addresses/address-resources.ts'
export { bgpWarnings, noOwnerMessage } from './bgp-warnings.ts'
export { configErrors } from './config-errors.ts'
export type { QuorumGroup } from './leases/quorum-group.ts'
export { QuorumLeases } from './leases/quorum-leases.ts'
export { GossipMembership } from './node/gossip-membership.ts'
export { checkGossipPortFree } from './node/gossip-port.ts'
export { openNode, type SpeakerNode } from './node/open-node.ts'
export type { GossipSettings, NodeOptions } from './node/options.ts'
export type { GossipHealth } from './queries/own-report.ts'
export { encodeReportMessage } from './queries/report-message.ts'
export { type Received, Reports } from './queries/reports.ts'
export { RouteFailures } from './queries/route-failures.ts'
export { peerNameOf, routerResources } from './routers.ts'
export type { BgpAnnouncing } from './virtual-address.ts'
