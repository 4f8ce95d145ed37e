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
  better,
  type Candidate,
  elect,
  failoverOrder,
  type RankedCandidate,
  rank,
  type Winner,
} from './election/election.ts'
export { CarillonError, codes, type ErrorDetails } from './errors.ts'
export { EventEmitter } from './events.ts'
export { consoleLogger, type Logger, type LoggerLike, type LogLevel, levels, silentLogger } from './logger.ts'
export { drive, type Effect, type Machine, type Step, type TimerEvent } from './machine.ts'
export {
  isAliveMember,
  type Member,
  type Membership,
  type MembershipEvents,
  type MembershipState,
} from './membership.ts'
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
export { type ScheduledTask, TimerQueue } from './timer-queue.ts'
