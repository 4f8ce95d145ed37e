import { sameList } from '@carillon/runtime/unstable'
import type { AwaitedAddress } from './fetched-addresses.ts'

/**
 * Why a Service has no address, or not the requested address.
 *
 * - `AllocationFailed`: no pool can satisfy the request: the pool is unknown or does not admit the Service, the
 *   address is outside the pools or in use, or the pools are full.
 * - `LoadBalancerFailed`: the request is malformed.
 * - `NotEnoughClusterIPs`: RequireDualStack with fewer than two cluster IPs.
 * - `NoClusterIPs`: no cluster IP, or none with an address family.
 * - `NoPools`: there is no valid IPAddressPool.
 * - `FamilyMismatch`: the requested addresses are not of the Service's address families.
 * - `NoPrefix`: the pool has a dynamic IPv6 prefix, and the interface has no prefix yet.
 * - `AddressOfNode`: the Service holds a node's address, which is therefore not announced.
 * - `AwaitsAddress`: the pool's IPAM or DHCP server has not provided the address yet.
 * - `AddressNotRequested`: on hosts without Kubernetes, the Service neither requests nor reserves its address.
 * - `notLoadBalancer`, `otherClass`: Carillon does not manage the Service.
 * - `beingDeleted`: the Service is being deleted, whatever finalizers it still has.
 * - `noIPAllocated`, `invalidIP`, `ipNotAllowed`: a speaker cannot announce the Service.
 */
export type ReasonCode =
  | 'AllocationFailed'
  | 'LoadBalancerFailed'
  | 'NotEnoughClusterIPs'
  | 'NoClusterIPs'
  | 'NoPools'
  | 'FamilyMismatch'
  | 'NoPrefix'
  | 'AddressOfNode'
  | 'AwaitsAddress'
  | 'AddressNotRequested'
  | 'notLoadBalancer'
  | 'otherClass'
  | 'beingDeleted'
  | 'noIPAllocated'
  | 'invalidIP'
  | 'ipNotAllowed'

/** A machine-readable code, and a human-readable message with the cause and the fix. */
export interface Reason {
  readonly code: ReasonCode
  readonly message: string
}

/** The addresses of one Service. An assignment that did not change keeps its identity between updates. */
export interface Assignment {
  /** `pending`: managed by Carillon, but without an address. `ignored`: not managed by Carillon. */
  readonly state: 'assigned' | 'pending' | 'ignored'
  /** Canonical text, in publishing order; empty unless assigned. */
  readonly addresses: readonly string[]
  /** Name of the pool that contains the addresses, or whose IPAM or DHCP server the Service is waiting for. */
  readonly pool?: string
  /**
   * The pool address behind each entry of `addresses`. With a dynamic IPv6 prefix this is the host part,
   * which survives a prefix change. If absent, the pool addresses equal `addresses`.
   */
  readonly poolAddresses?: readonly string[]
  /**
   * Set if there is a problem. With `assigned`, either the current request was refused and the Service keeps
   * its previous addresses, or it holds a node's address.
   */
  readonly reason?: Reason
  /** How to update the Service's status: write `addresses`, clear it, or leave it to another controller. */
  readonly publish: 'addresses' | 'nothing' | 'asIs'
}

/** The usage of a pool in distinct addresses, each figure at most 2^53-1. */
export interface PoolUsage {
  readonly name: string
  readonly assignedIPv4: number
  readonly assignedIPv6: number
  readonly availableIPv4: number
  readonly availableIPv6: number
  /** False if the pool serves only Services that request it explicitly. */
  readonly autoAssign?: false
}

/** The assignments of all Services after an update. */
export interface Allocation {
  /**
   * By `namespace/name`, in no particular order. A live view that the next update changes in place, since
   * copying thousands of entries would cost more than most changes. Copy what must outlive the next update.
   */
  readonly services: ReadonlyMap<string, Assignment>
  /** `namespace/name` of each Service whose assignment was added, changed or removed by this update; sorted. */
  readonly changed: readonly string[]
  /** In name order. Keeps its identity while no figure changes. */
  readonly pools: readonly PoolUsage[]
  /** The addresses to obtain from an IPAM or DHCP for `AllocatorInput.fetchedAddresses`. Absent if there are none. */
  readonly awaited?: readonly AwaitedAddress[]
}

const nothing: readonly never[] = []

/** The distinct pool addresses of an assignment. */
export const heldOf = ({ addresses, poolAddresses }: Assignment): readonly string[] =>
  poolAddresses ? [...new Set(poolAddresses)] : addresses

/** Whether two assignments are equal. */
export const sameAssignment = (a: Assignment, b: Assignment): boolean =>
  a.state === b.state &&
  a.publish === b.publish &&
  a.pool === b.pool &&
  a.reason?.code === b.reason?.code &&
  a.reason?.message === b.reason?.message &&
  sameList(a.addresses, b.addresses) &&
  sameList(a.poolAddresses ?? nothing, b.poolAddresses ?? nothing)

/** Whether two lists of pool usage are equal. */
export const sameUsage = (a: readonly PoolUsage[], b: readonly PoolUsage[]): boolean =>
  a.length === b.length &&
  a.every((one, i) => {
    const other = b[i]
    return (
      other !== undefined &&
      one.name === other.name &&
      one.assignedIPv4 === other.assignedIPv4 &&
      one.assignedIPv6 === other.assignedIPv6 &&
      one.availableIPv4 === other.availableIPv4 &&
      one.availableIPv6 === other.availableIPv6
    )
  })
