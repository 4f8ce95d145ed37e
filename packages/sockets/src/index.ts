/**
 * Packet sockets, ICMPv6, link events, and TCP and UDP with the options that Node lacks, on Linux.
 *
 * @packageDocumentation
 */
export { codes } from './codes.ts'
export type { Icmp6Stats, SystemIcmp6 } from './icmp6.ts'
export { type KernelChange, watchKernelChanges } from './kernel-changes.ts'
export { type SystemNetwork, systemNetwork } from './network.ts'
export { type SchedulingPriority, setUrgency } from './scheduling-priority.ts'
export type { ConnectOptions } from './tcp/connect.ts'
export { takeDescriptor } from './tcp/descriptor.ts'
export type { SystemStream } from './tcp/stream.ts'
export type { MarkedTable, Tunnel, TunnelOptions, TunnelPeer } from './tunnel.ts'
