import type { AddressRow } from '../api.ts'
import { verdictNames } from './format.ts'
import { addressKey } from './sort-key.ts'

/** An address row with its precomputed sort key and search text. */
export interface IndexedAddress {
  readonly row: AddressRow
  readonly key: string
  /** What a search finds, in lower case. */
  readonly fields: readonly string[]
  /** Browser time of the last change of owner; undefined if the owner has not changed since the dashboard was opened. */
  readonly movedAt: number | undefined
}

/** The node in the Owner column. */
export const holderOf = ({ leftTo, owner }: AddressRow): string | undefined => leftTo ?? owner

function fieldsOf(row: AddressRow): readonly string[] {
  const { address, services, pool, syncGroup = '', verdict } = row
  const owner = holderOf(row)
  const names = isHostVip(row) ? [] : [...services, pool]
  const nodes = owner === undefined ? (verdict?.nodes ?? []) : [owner]
  return [address, ...names, syncGroup, ...nodes, verdict ? verdictNames[verdict.state] : '']
}

/** Indexes a row. `previous` is the prior version of the same address, if any. */
export function indexAddress(
  row: AddressRow,
  previous: IndexedAddress | undefined,
  now: number,
): IndexedAddress {
  const moved = previous !== undefined && previous.row.owner !== row.owner
  return {
    row,
    key: previous?.key ?? addressKey(row.address),
    fields: fieldsOf(row).map(field => field.toLowerCase()),
    movedAt: moved ? now : previous?.movedAt,
  }
}

/** Keys by which addresses can be sorted. */
type AddressOrder = 'address' | 'service' | 'verdict' | 'pool' | 'owner' | 'since'

const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
const names = new Intl.Collator('en', { numeric: true })

/** Compares names in natural order: `node-2` before `node-10`. */
export const byName = (a: string, b: string): number => names.compare(a, b)

const worstFirst = ['down', 'degraded', 'unknown', 'noStandby', 'serving', undefined]

const orders: Readonly<Record<AddressOrder, (a: IndexedAddress, b: IndexedAddress) => number>> = {
  address: (a, b) => compareText(a.key, b.key),
  service: (a, b) => byName(a.row.services[0] ?? '', b.row.services[0] ?? ''),
  verdict: (a, b) => worstFirst.indexOf(a.row.verdict?.state) - worstFirst.indexOf(b.row.verdict?.state),
  pool: (a, b) => byName(a.row.pool, b.row.pool),
  owner: (a, b) => byName(holderOf(a.row) ?? '', holderOf(b.row) ?? ''),
  // Most recently moved first.
  since: (a, b) => compareText(b.row.since ?? '', a.row.since ?? ''),
}

/** Sorts addresses, breaking ties by IP. */
export function sortAddresses(
  rows: Iterable<IndexedAddress>,
  by: string,
  descending: boolean,
): readonly IndexedAddress[] {
  // `by` comes from the URL.
  const order = Object.hasOwn(orders, by) ? orders[by as AddressOrder] : orders.address
  const sign = descending ? -1 : 1
  return [...rows].sort((a, b) => sign * order(a, b) || compareText(a.key, b.key))
}

/** Whether the Service and the pool of a row are generated. Their names mean nothing to the user. */
export const isHostVip = (row: AddressRow): boolean => row.interfaces !== undefined
