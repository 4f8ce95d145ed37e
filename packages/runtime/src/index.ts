export { EventEmitter } from 'eventemitter3'
export {
  type AddressBytes,
  canonicalAddress,
  compareAddresses,
  type Family,
  familyOf,
  formatAddress,
  formatEndpoint,
  formatMac,
  maskAddress,
  parseAddress,
  tryParseAddress,
  tryParseMac,
  unmap,
} from './address.ts'
export { Reader, Writer } from './bytes.ts'
export { type Clock, systemClock } from './clock.ts'
export { formatDuration, tryParseDuration } from './duration.ts'
export {
  type Candidate,
  elect,
  failoverOrder,
  type RankedCandidate,
  type Winner,
} from './election/election.ts'
export { CarillonError, codes, type ErrorDetails } from './errors.ts'
export { consoleLogger, type Logger, type LoggerLike, type LogLevel, levels, silentLogger } from './logger.ts'
export type { Member, Membership, MembershipEvents, MembershipState } from './membership.ts'
export { type Counter, type Gauge, type Histogram, type Labels, type Metrics, noMetrics } from './metrics.ts'
export type {
  BpfInstruction,
  ClosedConnection,
  Connection,
  Datagrams,
  Endpoint,
  Frames,
  Heartbeats,
  HeartbeatsSeen,
  HostRoute,
  HostRouteHop,
  Icmp6,
  Link,
  LinkAddress,
  Links,
  Md5Key,
  Neighbour,
  NeighbourState,
  Network,
  RouteTable,
  RunningHeartbeats,
  SocketOptions,
  Stream,
  Streams,
} from './network.ts'
export type { MetricsLike } from './registry-metrics.ts'
export type { TermLease } from './term-lease.ts'
