import type { Clock } from '@carillon/runtime'
import { CachedValue } from '../client/cached-value.ts'
import { type Fields, fieldsOf, isFields } from '../fields.ts'
import type { IpamRecord, IpamRequestOptions } from './ipam.ts'

/** An IP address record as the IPAM stores it. */
export interface StoredRecord {
  readonly id: string
  readonly address: string
  /** The DNS name, or empty. */
  readonly name: string
  /** The free-text field that holds the ownership mark. */
  readonly note: string
  /** Assigned to an interface or a device. */
  readonly isAssigned: boolean
  /** Has the description with which Carillon creates records, with or without a mark. */
  readonly hasOwnDescription?: boolean
  /** See `IpamRecord.bare`. */
  readonly bare?: IpamRecord['bare']
  /** In NetBox's global table although the block is in a VRF. The record does not occupy the IP; `update` moves it. */
  readonly isMisplaced?: boolean
  /** The record as the API returned it. */
  readonly fields: Fields
}

/** A block of a pool, with the settings of that pool. */
export interface Scope extends IpamRequestOptions {
  readonly block: string
}

/** The fields that Carillon writes into a record. */
export type RecordContent = Pick<StoredRecord, 'name' | 'note'>

/** The REST API of an IPAM that has other users. A backend has no ownership rules; `SharedIpam` applies them. */
export interface IpamBackend extends AsyncDisposable {
  /** The field that holds `note`. */
  readonly noteField: string
  /** The fields that a pool may not set, because they identify or assign the record. */
  readonly reservedFields: readonly string[]
  /**
   * The records of a block, including at least all records whose name ends in the cluster name. Empty for an
   * unknown or ambiguous block.
   */
  list(cluster: string, scope: Scope): Promise<readonly StoredRecord[]>
  /** The current records of an IP in the VRF or section of the block; without a scope, in all of them. */
  find(address: string, scope?: Scope): Promise<readonly StoredRecord[]>
  /** Creates a record for the first free IP of the block; undefined if the block is full. */
  allocate(content: RecordContent, scope: Scope): Promise<string | undefined>
  create(address: string, content: RecordContent, scope: Scope): Promise<void>
  /** Writes the content, and each field of the pool that is empty in the record. */
  update(record: StoredRecord, content: RecordContent, scope: Scope): Promise<void>
  delete(record: StoredRecord, signal?: AbortSignal): Promise<void>
}

const isEmpty = (value: unknown): boolean =>
  (value ?? '') === '' || (Array.isArray(value) && value.length === 0)

/** The part of `wanted` that is empty in `existing`, so that an update overwrites no edit of a user. */
export function missingFields(wanted: Fields, existing: Fields): Fields {
  return Object.fromEntries(
    Object.entries(wanted).flatMap(([key, value]) => {
      if (key !== 'custom_fields' || !isFields(value)) return isEmpty(existing[key]) ? [[key, value]] : []
      return [[key, missingFields(value, fieldsOf(existing[key]))]]
    }),
  )
}

/** How long the result of a prefix lookup is used. */
const lookupTtlMs = 60_000

/** Caches a lookup by block and VRF. Concurrent callers share one request. */
export function cachedByScope<T>(
  clock: Clock,
  lookUp: (block: string, vrf: string | undefined) => Promise<T>,
): (scope: Scope) => Promise<T> {
  const cache = new Map<string, CachedValue<T>>()
  return ({ block, vrf }) => {
    const key = `${block} ${vrf ?? ''}`
    const cached = cache.get(key) ?? new CachedValue(() => lookUp(block, vrf), clock, lookupTtlMs)
    cache.set(key, cached)
    return cached.get()
  }
}
