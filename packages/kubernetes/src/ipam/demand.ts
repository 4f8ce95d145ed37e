import type { Allocation, AwaitedAddress, Pool, Service } from '@carillon/model'
import { addressToNumber, rangeOf, rangesHave, serviceKey } from '@carillon/model/unstable'
import { canonicalAddress, parseAddress } from '@carillon/runtime'
import { blockOf, isRange } from './block.ts'

/** The state of the cluster after an allocation. */
export interface ClusterState {
  readonly allocation: Allocation
  readonly services: readonly Service[]
  readonly pools: readonly Pool[]
  /** IPs of nodes and their interfaces. @default none */
  readonly hostAddresses?: readonly string[]
}

/** Services by IP, each as `namespace/name`. */
type Users = Map<string, string[]>

function append<T>(lists: Map<string, T[]>, key: string, value: T): void {
  const list = lists.get(key)
  if (list) list.push(value)
  else lists.set(key, [value])
}

/** Cluster-wide state that the demands of all pools share. */
interface Usage {
  /** IPs that Services have been assigned from any pool, or have in their status or `externalIPs`. */
  readonly users: Users
  readonly hostAddresses: ReadonlySet<string>
  /** The `creationTimestamp` of each Service. */
  readonly createdAt: Map<string, string | undefined>
  /** The IPs that each Service waits for, in any pool. */
  readonly waiting: Map<string, AwaitedAddress[]>
}

/** The IPs that the cluster uses and needs from one IPAM-backed pool. */
export class Demand {
  readonly pool: Pool
  /** IPs of the pool that Services have been assigned. A shared IP has several Services. */
  readonly assigned: Users = new Map()
  /** IPs of the pool that waiting Services request by name. */
  readonly requested: Users = new Map()
  readonly awaited: AwaitedAddress[] = []
  readonly #usage: Usage

  private constructor(pool: Pool, usage: Usage) {
    this.pool = pool
    this.#usage = usage
  }

  /** The demand on each IPAM pool, by the pool's name. */
  static of({ allocation, services, pools, hostAddresses }: ClusterState): ReadonlyMap<string, Demand> {
    const { awaited = [] } = allocation
    const usage: Usage = {
      users: new Map(),
      hostAddresses: new Set(hostAddresses),
      createdAt: new Map(),
      waiting: new Map(),
    }
    const demands = new Map(
      pools.flatMap(pool => (pool.addressesFrom === 'ipam' ? [[pool.name, new Demand(pool, usage)]] : [])),
    )
    if (demands.size === 0) return demands
    for (const service of services) {
      const { metadata, spec, status } = service
      usage.createdAt.set(serviceKey(service), metadata.creationTimestamp)
      for (const ip of [...status.loadBalancer.ingress.map(({ ip }) => ip), ...(spec.externalIPs ?? [])]) {
        const address = canonicalAddress(ip)
        if (address !== undefined) append(usage.users, address, serviceKey(service))
      }
    }
    for (const [service, { pool = '', addresses }] of allocation.services)
      for (const address of addresses) {
        append(usage.users, address, service)
        const demand = demands.get(pool)
        if (demand) append(demand.assigned, address, service)
      }
    for (const request of awaited) {
      const { pool, address, service } = request
      append(usage.waiting, service, request)
      const demand = demands.get(pool)
      demand?.awaited.push(request)
      if (demand && address !== undefined && !demand.isAnycast(address))
        append(demand.requested, address, service)
    }
    return demands
  }

  /** The pool's entries, of one family or of both. */
  blocks(family?: AwaitedAddress['family']): readonly string[] {
    return this.pool.entries
      .filter(entry => (family ?? rangeOf(entry).family) === rangeOf(entry).family)
      .map(blockOf)
  }

  /** The pool's entry that contains an IP. */
  blockWith(address: string): string | undefined {
    const entry = this.pool.entries.find(candidate => rangesHave([rangeOf(candidate)], address))
    return entry && blockOf(entry)
  }

  contains(address: string): boolean {
    return rangesHave(this.pool.ranges, address)
  }

  /** Whether a record can have been created for the Service: the Service has the IP, and is not known to be newer than the record. */
  explains(address: string, service: string, recordCreatedAt: number): boolean {
    const isNewer = Date.parse(this.#usage.createdAt.get(service) ?? '') > recordCreatedAt
    return this.assigned.get(address)?.includes(service) === true && !isNewer
  }

  /** Whether the Service still uses the IP, or waits for an IP and could be assigned this IP. */
  isNeededBy(address: string, service: string): boolean {
    if (this.#usage.users.get(address)?.includes(service)) return true
    const family = address.includes(':') ? 6 : 4
    // A dual-stack Service that waits for the other family is assigned both IPs together.
    const awaited = this.#usage.waiting.get(service)
    return awaited?.every(request => request.family !== family || request.address === undefined) === true
  }

  /** Whether an IP that the IPAM considers free must not be assigned to the Service. */
  isUnusable(address: string, service: string): boolean {
    return (
      this.#usage.users.get(address)?.includes(service) === false ||
      this.#usage.hostAddresses.has(address) ||
      (this.pool.avoidBuggyIPs && /\.(0|255)$/.test(address)) ||
      this.isAnycast(address)
    )
  }

  /** Whether the IP is the subnet-router anycast address of its /64 or of a pool entry (RFC 4291, section 2.6.1). */
  isAnycast(address: string): boolean {
    if (!address.includes(':')) return false
    const value = addressToNumber(parseAddress(address))
    return (
      BigInt.asUintN(64, value) === 0n ||
      // Point-to-point prefixes have none (RFC 6164).
      this.pool.entries.some(
        ({ text, cidrs: [cidr] }) => !isRange(text) && cidr?.first === value && cidr.prefixLength < 127,
      )
    )
  }
}
