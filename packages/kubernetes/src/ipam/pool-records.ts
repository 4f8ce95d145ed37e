import type { AwaitedAddress } from '@carillon/model'
import type { Demand } from './demand.ts'
import type { IpamRecord } from './ipam.ts'
import { placeholderFor } from './record-name.ts'

/** A record as it was last read or written. */
export interface KnownRecord {
  /** `namespace/name` */
  readonly service: string
  readonly ownership: IpamRecord['ownership']
  readonly bare?: IpamRecord['bare']
  /** A user's reservation, which the Service uses and the cluster does not own. */
  readonly isBorrowed?: boolean
  /**
   * Since when no Service has needed the record. A user of the IPAM may take over an idle record at any time, so the
   * record is verified before its IP is assigned again.
   */
  readonly idleSince?: number
}

/** A write that brings the IPAM closer to the demand. */
export type Change =
  /** Creates, renames, verifies or adopts the record of an IP. */
  | { readonly kind: 'record'; readonly address: string; readonly service: string }
  | { readonly kind: 'allocate'; readonly awaited: AwaitedAddress }
  | {
      readonly kind: 'release'
      readonly address: string
      readonly service: string
      readonly idleSince: number
    }

const requestKey = (service: string, isIPv6: boolean): string => `${service} ${isIPv6}`

/** The cluster's records in one pool, and the changes that the demand calls for. Does no I/O. */
export class PoolRecords {
  #records = new Map<string, KnownRecord>()
  #demand: Demand
  /** The `requestKey` of each Service that waits for any free IP. */
  #openRequests: ReadonlySet<string> = new Set()

  constructor(demand: Demand, now: number) {
    this.#demand = demand
    this.setDemand(demand, now)
  }

  get demand(): Demand {
    return this.#demand
  }

  get all(): ReadonlyMap<string, KnownRecord> {
    return this.#records
  }

  /** Sets a new demand, and starts the idle time of the records that are no longer needed. */
  setDemand(demand: Demand, now: number): void {
    this.#demand = demand
    this.#openRequests = new Set(
      demand.awaited.flatMap(({ service, family, address }) =>
        address ? [] : requestKey(service, family === 6),
      ),
    )
    for (const [address, record] of this.#records) this.set(address, record, now)
  }

  /** Replaces all records with the IPAM's list. Idle times continue, and borrowed records stay borrowed. */
  replace(listed: Iterable<readonly [address: string, record: KnownRecord]>, now: number): void {
    const before = this.#records
    this.#records = new Map()
    for (const [address, record] of listed) {
      if (this.#records.get(address)?.ownership === 'marked') continue
      const known = before.get(address)
      const { idleSince, isBorrowed = false } = known?.service === record.service ? known : {}
      this.set(address, { ...record, isBorrowed, ...(idleSince !== undefined && { idleSince }) }, now)
    }
  }

  set(address: string, record: KnownRecord, now: number): void {
    const becomesIdle = record.idleSince === undefined && this.wantedService(address, record) === undefined
    this.#records.set(address, becomesIdle ? { ...record, idleSince: now } : record)
  }

  delete(address: string): void {
    this.#records.delete(address)
  }

  /** The Service for which an IP should be recorded; undefined if the cluster has no use for the record. */
  wantedService(address: string, record: KnownRecord | undefined): string | undefined {
    const demand = this.#demand
    const users = demand.assigned.get(address) ?? demand.requested.get(address)
    if (users) return record && users.includes(record.service) ? record.service : users[0]
    // From here on no live Service has the IP, so an unmarked record is not used.
    if (record?.ownership === 'unmarked') return undefined
    const reserved = demand.pool.reserved?.get(address)
    if (!record) return reserved
    const { service, ownership } = record
    const isUnusable = demand.isUnusable(address, service)
    if (ownership === 'legacy') {
      const isAwaited = this.#openRequests.has(requestKey(service, address.includes(':')))
      return isAwaited && !isUnusable && reserved === undefined ? service : undefined
    }
    if (reserved !== undefined) return reserved
    if (isUnusable) return placeholderFor(address)
    return demand.isNeededBy(address, service) ? service : undefined
  }

  /** The IPs that the allocator may assign, each with its Service. */
  assignable(): readonly (readonly [address: string, service: string])[] {
    return [...this.#records].flatMap(([address, record]) =>
      this.#isCurrent(address, record) && record.service !== placeholderFor(address)
        ? [[address, record.service] as const]
        : [],
    )
  }

  /** All pending changes. `isRefused`: whether the IPAM refuses to record an IP, so that its Service needs another IP. */
  changes(isRefused: (address: string) => boolean): readonly Change[] {
    const { assigned, requested, awaited, pool } = this.#demand
    const changes: Change[] = []
    const unserved = new Set(this.#openRequests)
    const addresses = [this.#records, assigned, requested, pool.reserved].flatMap(map => [
      ...(map?.keys() ?? []),
    ])
    for (const address of new Set(addresses)) {
      const record = this.#records.get(address)
      const service = this.wantedService(address, record)
      if (service === undefined) {
        if (record?.ownership === 'marked' && record.idleSince !== undefined)
          changes.push({ kind: 'release', address, service: record.service, idleSince: record.idleSince })
        continue
      }
      if (record?.service === service && !isRefused(address))
        unserved.delete(requestKey(service, address.includes(':')))
      if (!record || !this.#isCurrent(address, record)) changes.push({ kind: 'record', address, service })
    }
    for (const request of awaited)
      if (request.address === undefined && unserved.has(requestKey(request.service, request.family === 6)))
        changes.push({ kind: 'allocate', awaited: request })
    return changes
  }

  #isCurrent(address: string, record: KnownRecord): boolean {
    const { service, ownership, idleSince, isBorrowed = false } = record
    return (
      (ownership === 'marked' || isBorrowed) &&
      idleSince === undefined &&
      this.wantedService(address, record) === service
    )
  }
}
