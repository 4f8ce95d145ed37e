// Decodes the objects that nftables returns. The numbers are from linux/netfilter/nf_tables.h.
import { copyOf, readAttributeList, readAttributes, textOf } from './message.ts'
import type { Fields, Value } from './nftables.ts'

/** The attributes of a table, chain, rule or list of set elements. Integers are big-endian. */
export type NftObject = ReadonlyMap<number, DataView>

const [TABLE_FLAGS, TABLE_F_DORMANT] = [2, 0x1]
const [CHAIN_HOOK, HOOK_HOOKNUM] = [4, 1]
const RULE_EXPRESSIONS = 4
const [SET_ELEM_LIST_ELEMENTS, LIST_ELEM, SET_ELEM_EXPIRATION] = [3, 1, 5]

const nestedIn = (parent: DataView | undefined, type: number): DataView | undefined =>
  parent && readAttributes(parent, 0).get(type)

/** Whether the table has the flag `dormant`, with which its chains see no packets. */
export function isDormant(table: NftObject): boolean {
  const flags = table.get(TABLE_FLAGS)?.getUint32(0) ?? 0
  return (flags & TABLE_F_DORMANT) !== 0
}

/** The hook of a base chain. Undefined for a regular chain. */
export function hookOf(chain: NftObject): number | undefined {
  return nestedIn(chain.get(CHAIN_HOOK), HOOK_HOOKNUM)?.getUint32(0)
}

/** The time until the only element of the list expires. Infinite if the element has no timeout. */
export function remainingMsOf(elements: NftObject): number {
  const element = nestedIn(elements.get(SET_ELEM_LIST_ELEMENTS), LIST_ELEM)
  const expiration = nestedIn(element, SET_ELEM_EXPIRATION)
  return expiration ? Number(expiration.getBigUint64(0)) : Number.POSITIVE_INFINITY
}

/** Whether the rule consists of exactly these expressions. */
export function hasExpressions(rule: NftObject, expressions: readonly Fields[]): boolean {
  return hasValue(rule.get(RULE_EXPRESSIONS), expressions)
}

/** Compares by attribute, because the kernel does not return the bytes that it received. */
function hasValue(found: DataView | undefined, value: Value | undefined): boolean {
  if (!found || value === undefined) return false
  if (typeof value === 'number') return found.byteLength === 4 && found.getUint32(0) === value >>> 0
  if (typeof value === 'bigint') return found.byteLength === 8 && found.getBigInt64(0) === value
  if (typeof value === 'string') return textOf(found) === value
  if (value instanceof Uint8Array) return Buffer.compare(copyOf(found), value) === 0
  if (!Array.isArray(value)) return hasFields(readAttributes(found, 0), value as Fields)

  const items = readAttributeList(found, 0)
  return items.length === value.length && items.every(([, item], i) => hasValue(item, value[i]))
}

function hasFields(found: NftObject, fields: Fields): boolean {
  for (const type in fields) if (!hasValue(found.get(Number(type)), fields[type])) return false
  // The kernel adds the attributes that were omitted, with their default of 0. Any other value changes the
  // meaning, as the flag that inverts a lookup does.
  for (const [type, value] of found) if (!(type in fields) && !hasValue(value, 0)) return false
  return true
}
