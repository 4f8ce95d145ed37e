import { canonicalAddress } from '@carillon/runtime'
import { byName, diffLists, objectKey, sameList } from '@carillon/runtime/unstable'
import type { Config, Pool } from '../config/config.ts'
import type { NodeAddresses, UsedAddresses } from '../node-addresses.ts'
import type { Service } from '../resources/service.ts'
import { isFromPool } from '../resources/service.ts'
import { refusal } from './admission.ts'
import { AllocationTable } from './allocation-table.ts'
import type { Allocation, Assignment, PoolUsage, Reason } from './assignment.ts'
import { sameAssignment } from './assignment.ts'
import { explainWithheld } from './explain.ts'
import type { PoolAddress } from './pool-state.ts'
import { PoolUsageCounter } from './pool-usage-counter.ts'
import { samePools } from './same-pools.ts'
import { type ClassOptions, notOurs } from './service-request.ts'

/** The input of `StatusAssignments`. Unchanged values must be the same objects as before. */
export interface StatusAssignmentsInput {
  readonly services: readonly Service[]
  readonly config: Pick<Config, 'pools'>
  /** Addresses that are not announced; see `nodeAddresses`. @default none */
  readonly nodeAddresses?: NodeAddresses
  /** Addresses configured on nodes. A Service that got one from another load balancer is left to it. @default none */
  readonly usedAddresses?: UsedAddresses
}

const pending = (code: Reason['code'], message: string): Assignment => ({
  state: 'pending',
  addresses: [],
  reason: { code, message },
  publish: 'asIs',
})

const ignored = (reason: Reason): Assignment => ({ state: 'ignored', addresses: [], reason, publish: 'asIs' })

/**
 * Why the pool rejects a Service whose address another load balancer assigned. Pools with
 * `namespaceSelectors` are not checked, because speakers do not watch Namespaces.
 */
const foreignAddressRefusal = (service: Service, pool: Pool): string | undefined =>
  isFromPool(service) || pool.serviceAllocation?.namespaceSelectors.length
    ? undefined
    : refusal(pool, { ...service.metadata, namespaceLabels: undefined })

/**
 * Reads the assignments from the status of each Service. Used by speakers, which announce the controller's
 * allocation and do not allocate. All addresses of a Service must be in one pool.
 */
export class StatusAssignments {
  readonly #options: ClassOptions
  readonly #assignments = new Map<string, Assignment>()
  readonly #usageCounter = new PoolUsageCounter()
  #table = new AllocationTable([])
  #services: readonly Service[] = []
  #pools: readonly Pool[] | undefined
  #nodeAddresses: NodeAddresses | undefined
  #usedAddresses: UsedAddresses | undefined
  #usage: readonly PoolUsage[] = []

  constructor(options: ClassOptions = {}) {
    this.#options = options
  }

  /** Updates the assignments, and reports which Services changed. */
  update({ services, config: { pools }, nodeAddresses, usedAddresses }: StatusAssignmentsInput): Allocation {
    const changed: Service[] = []
    const sameTable = this.#updateTable(pools, nodeAddresses) && usedAddresses === this.#usedAddresses
    this.#usedAddresses = usedAddresses
    const { removed, added } = sameTable
      ? diffLists(this.#services, services)
      : { removed: this.#services, added: services }
    this.#services = services
    const present = new Set(added.map(({ metadata }) => objectKey(metadata)))
    for (const service of removed) {
      const key = objectKey(service.metadata)
      if (present.has(key)) continue
      this.#assign(key, undefined)
      changed.push(service)
    }
    for (const service of added) {
      if (this.#assign(objectKey(service.metadata), this.#read(service))) changed.push(service)
    }
    if (!sameTable || changed.length > 0) this.#usage = this.#usageCounter.usage(this.#table)
    const names = changed.map(({ metadata }) => metadata).sort(byName)
    return {
      services: this.#assignments,
      changed: names.map(objectKey),
      pools: this.#usage,
    }
  }

  /** Rebuilds the table if the pools or their node addresses changed. Returns true if the table is unchanged. */
  #updateTable(pools: readonly Pool[], nodeAddresses: NodeAddresses | undefined): boolean {
    const same = this.#pools !== undefined && samePools(this.#pools, pools)
    this.#pools = pools
    if (same && nodeAddresses === this.#nodeAddresses) return true
    this.#nodeAddresses = nodeAddresses
    if (same && this.#table.hasNodes(nodeAddresses)) return true
    this.#table = new AllocationTable(pools, nodeAddresses)
    return false
  }

  /** Returns whether the assignment changed. */
  #assign(key: string, next: Assignment | undefined): boolean {
    const before = this.#assignments.get(key)
    if (before && next && sameAssignment(before, next)) return false
    if (before) this.#usageCounter.remove(before)
    if (next) {
      this.#usageCounter.add(next)
      this.#assignments.set(key, next)
    } else this.#assignments.delete(key)
    return true
  }

  #read(service: Service): Assignment {
    const reason = notOurs(service, this.#options)
    if (reason) return ignored(reason)
    const texts = service.status.loadBalancer.ingress.map(({ ip }) => ip)
    if (texts.length === 0)
      return pending('noIPAllocated', 'the Service has no address yet: check its events for the reason')
    const places = new Map<string, PoolAddress>()
    for (const text of texts) {
      const address = canonicalAddress(text)
      if (address === undefined) {
        return pending(
          'invalidIP',
          `the status of the Service names "${text}", which is not an IP address: remove it`,
        )
      }
      const location = this.#table.locate(address)
      if (!location)
        return pending(
          'ipNotAllowed',
          `${address} is in no IPAddressPool: the controller must give the Service another address`,
        )
      if ('excludedBy' in location) {
        return pending(
          'ipNotAllowed',
          `pool "${location.excludedBy.name}" does not allow ${address} because of avoidBuggyIPs: the controller must give the Service another address`,
        )
      }
      const user = isFromPool(service) ? undefined : this.#usedAddresses?.get(address)
      if (user !== undefined)
        return pending(
          'ipNotAllowed',
          `another load balancer assigned ${address}, which is in use by ${user}`,
        )
      places.set(address, location.place)
    }
    const [first, ...rest] = [...places.values()] as [PoolAddress, ...PoolAddress[]]
    const stray = rest.find(({ pool: poolState }) => poolState !== first.pool)
    if (stray) {
      return pending(
        'ipNotAllowed',
        `${first.address} is in pool "${first.pool.pool.name}" and ${stray.address} in "${stray.pool.pool.name}": addresses of a Service must be of one pool`,
      )
    }
    const refusedBy = foreignAddressRefusal(service, first.pool.pool)
    if (refusedBy !== undefined)
      return pending('ipNotAllowed', `another load balancer assigned ${first.address}, and ${refusedBy}`)
    const warning = explainWithheld([first, ...rest])
    const addresses = [...places.keys()]
    const poolAddresses = [first, ...rest].map(({ address }) => address)
    return {
      state: 'assigned',
      addresses,
      ...(!sameList(addresses, poolAddresses) && { poolAddresses }),
      pool: first.pool.pool.name,
      ...(warning ? { reason: warning } : {}),
      publish: 'asIs',
    }
  }
}
