import { isRecord } from '@carillon/runtime/unstable'
import { encodeTaskClaims, type TaskClaims } from '../task-claims/task-claims.ts'
import type { MemberData } from './member-data.ts'

/** Member state that does not fit into gossip metadata: user data and overflow claims. The metadata carries only its digest. */
export interface MemberDocument {
  readonly data: MemberData | undefined
  /** The claims in wire format; empty if there are none. */
  readonly claims: Uint8Array
}

export const emptyDocument: MemberDocument = { data: undefined, claims: new Uint8Array(0) }

/** Encodes a document as JSON. An empty document is the empty string. */
export function encodeDocument(data: MemberData | undefined, claims: TaskClaims): string {
  if (data === undefined && claims.size === 0) return ''
  return JSON.stringify({
    data,
    claims: claims.size > 0 ? Buffer.from(encodeTaskClaims(claims)).toString('base64') : undefined,
  })
}

/** Returns an empty document for malformed text. */
export function decodeDocument(text: string): MemberDocument {
  let read: unknown
  try {
    read = JSON.parse(text)
  } catch {
    return emptyDocument
  }
  if (!isRecord(read)) return emptyDocument
  const { data, claims } = read
  return {
    data: isRecord(data) ? data : undefined,
    claims: typeof claims === 'string' ? Buffer.from(claims, 'base64') : emptyDocument.claims,
  }
}
