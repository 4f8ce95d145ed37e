/**
 * Cluster membership and failure detection: SWIM with Lifeguard, wire-compatible with hashicorp/memberlist.
 *
 * @packageDocumentation
 */
export { codes } from './codes.ts'
export type { Delegate } from './delegate.ts'
export { Gossip } from './gossip.ts'
export type { GossipEvents } from './gossip-events.ts'
export type { GossipStats } from './gossip-member.ts'
export type { GossipOptions } from './gossip-options.ts'
export {
  type HostAddress,
  HostMonitor,
  type HostMonitorEvents,
  type HostMonitorOptions,
} from './hosts/host-monitor.ts'
export type { Resolve } from './join/resolve.ts'
export { KeyFile, type KeyFileOptions } from './keys/key-file.ts'
export { deriveMetalLBKey, parseKeyFile, parseKeys } from './keys/key-text.ts'
export { Keyring } from './keys/keyring.ts'
export { type MemberlistConfig, parseMemberlistConfig } from './memberlist-config.ts'
export { type ProfileName, profiles, type Settings, type WatchSettings } from './profile.ts'
export type { MemberInfo } from './swim/member-info.ts'
export type { NonMemberOptions } from './transport/non-member-options.ts'
