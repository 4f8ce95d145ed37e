import { inspect } from 'node:util'
import { isRecord } from '@carillon/runtime/unstable'

/** A JSON-serializable object that a member publishes to the group, such as `{ http: 8080, zone: 'a' }`. */
export type MemberData = Readonly<Record<string, unknown>>

/** Throws a `TypeError` unless `data` is a JSON-serializable object. */
export function checkData(data: unknown): void {
  if (!isRecord(data)) throw new TypeError(`data is an object such as { http: 8080 }, not ${inspect(data)}`)
  JSON.stringify(data)
}
