/**
 * A DHCP client that leases an address for a name, so that several hosts can share the lease.
 *
 * @packageDocumentation
 */
export { codes } from './codes.ts'
export { Lease, type LeaseEvents, type LeaseOptions } from './lease.ts'
export type { LeasedAddress } from './leased-address.ts'
