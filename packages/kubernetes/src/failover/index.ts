export type { HostLiveness } from './host-liveness.ts'
export { type FailoverScope, PodFailover, type PodFailoverOptions } from './pod-failover.ts'
