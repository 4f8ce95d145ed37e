/**
 * Announces addresses to routers: BGP-4 with BFD.
 *
 * @packageDocumentation
 */
export type { BgpAnnouncer } from './announcer/announcer.ts'
export { bfdWatcher } from './announcer/bfd-watcher.ts'
export { bgp } from './announcer/bgp.ts'
export type { BgpOptions } from './announcer/options.ts'
export { codes } from './codes.ts'
export type { Negotiated } from './fsm/negotiated.ts'
export type { SessionState } from './fsm/state.ts'
export type { ImportOptions } from './import/imported-routes.ts'
export type {
  BfdObserver,
  BfdState,
  BfdTarget,
  BfdWatch,
  BfdWatcher,
  BfdWatchStatus,
} from './session/bfd-watch.ts'
export type { BgpRoute, RouteChanges, RouteStatus } from './session/routes.ts'
export type { SessionCounters, SessionStatus } from './session/status.ts'
export { BgpSpeaker } from './speaker/bgp-speaker.ts'
export type { ListenOptions } from './speaker/listeners.ts'
export type { BgpSpeakerEvents, BgpSpeakerOptions } from './speaker/options.ts'
export type { BgpPeer } from './speaker/peer.ts'
export type { BgpRole, NotificationMessage, RouteFamily } from './wire/message.ts'
