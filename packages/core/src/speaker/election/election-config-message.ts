import type { UnknownRecord } from '@carillon/runtime/unstable'
import { isStringArray } from '../inputs/election-config/election-config.ts'

/** A request for an election config, or the response with its items. Field names are wire format. */
export interface ElectionConfigMessage {
  /** Hash of the election config. */
  readonly view: string
  readonly from: string
  /** Absent in a request. */
  readonly items?: readonly string[]
}

/** Returns undefined for a malformed message. */
export function readElectionConfigMessage({
  view,
  from,
  items,
}: UnknownRecord): ElectionConfigMessage | undefined {
  if (typeof view !== 'string' || typeof from !== 'string') return undefined
  if (items === undefined) return { view, from }
  return isStringArray(items) ? { view, from, items } : undefined
}
