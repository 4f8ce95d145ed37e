import { createHash } from 'node:crypto'

/**
 * A member's gossiped state in the leader election for one task. A member has a claim only while it is a
 * candidate or the leader.
 */
export interface TaskClaim {
  readonly leads: boolean
  /** Fencing token: for a leader, the token of its term; for a candidate, the highest token seen when it entered the election. */
  readonly token: number
}

/** The claims of a member, by `taskKey`. */
export type TaskClaims = ReadonlyMap<string, TaskClaim>

/** Wire format: a version byte, then the key and the token of each task. The token's top bit is the leader flag. */
const version = 1
const keyBytes = 6
const tokenBytes = 7
const entryBytes = keyBytes + tokenBytes
const leadsBit = 0x80
const maxMetaBytes = 512

/** Number of claims that fit into a member's gossip metadata. */
export const maxTaskClaims: number = Math.floor((maxMetaBytes - 1) / entryBytes)

/** The fixed-length hash that identifies a task in claims. */
export const taskKey = (task: string): string =>
  createHash('sha256')
    .update(task)
    .digest('hex')
    .slice(0, 2 * keyBytes)

export function encodeTaskClaims(claims: TaskClaims): Uint8Array {
  const bytes = Buffer.alloc(1 + claims.size * entryBytes)
  const view = viewOf(bytes)
  // One conversion for all keys: a native call per key would dominate the cost.
  const keys = Buffer.from([...claims.keys()].join(''), 'hex')
  bytes[0] = version
  let at = 1
  let from = 0
  for (const { leads, token } of claims.values()) {
    for (let i = 0; i < keyBytes; i++) bytes[at++] = keys[from++] as number
    // A token has 53 bits, which leaves the top bit of its 7 bytes free for the leader flag.
    bytes[at] = Math.floor(token / 2 ** 48) | (leads ? leadsBit : 0)
    view.setUint16(at + 1, (token % 2 ** 48) / 2 ** 32)
    view.setUint32(at + 3, token % 2 ** 32)
    at += tokenBytes
  }
  return bytes
}

/** Returns no claims for metadata in an unknown format. */
export function decodeTaskClaims(bytes: Uint8Array): Map<string, TaskClaim> {
  const claims = new Map<string, TaskClaim>()
  const view = viewOf(bytes)
  for (const [key, offset] of entryOffsets(bytes)) claims.set(key, claimAt(view, offset))
  return claims
}

/** The offset of each key's last entry, for `claimAt`. Empty for an unknown format. */
export function entryOffsets(from: Uint8Array): Map<string, number> {
  const offsets = new Map<string, number>()
  if (!isValid(from)) return offsets
  const bytes = Buffer.from(from.buffer, from.byteOffset, from.length)
  for (let at = 1; at < bytes.length; at += entryBytes)
    offsets.set(bytes.toString('hex', at, at + keyBytes), at)
  return offsets
}

/** Joins the entries of several encodings. Skips an encoding in an unknown format. */
export const concatTaskClaims = (...parts: readonly Uint8Array[]): Uint8Array =>
  Buffer.concat([Uint8Array.of(version), ...parts.filter(isValid).map(part => part.subarray(1))])

/** Whether two valid encodings have the same keys in the same order. */
export function hasSameKeys(a: DataView, b: DataView): boolean {
  const length = a.byteLength
  if (length !== b.byteLength) return false
  for (let at = 1; at < length; at += entryBytes)
    if (a.getInt32(at) !== b.getInt32(at) || a.getInt16(at + 4) !== b.getInt16(at + 4)) return false
  return true
}

/**
 * The entries of `after` that differ from those of `before`. Decodes no other entries. Undefined unless both
 * encodings are valid and have the same keys in the same order.
 */
export function decodeChangedTaskClaims(before: Uint8Array, after: Uint8Array): TaskClaims | undefined {
  if (before.length !== after.length) return undefined
  const changed = new Map<string, TaskClaim>()
  if (after.length === 0) return changed
  if (!isValid(before) || !isValid(after)) return undefined
  const bytes = Buffer.from(after.buffer, after.byteOffset, after.length)
  const [old, view] = [viewOf(before), viewOf(after)]
  for (let i = 1; i < after.length; i++) {
    // Skip equal bytes four at a time.
    while (i + 4 < after.length && old.getInt32(i) === view.getInt32(i)) i += 4
    if (before[i] === after[i]) continue
    const at = i - ((i - 1) % entryBytes)
    if (i - at < keyBytes) return undefined
    changed.set(bytes.toString('hex', at, at + keyBytes), claimAt(view, at))
    i = at + entryBytes - 1
  }
  return changed
}

const isValid = (bytes: Uint8Array): boolean => bytes[0] === version && (bytes.length - 1) % entryBytes === 0

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length)

/** Decodes the entry at an offset. */
export function claimAt(view: DataView, entry: number): TaskClaim {
  const at = entry + keyBytes
  const first = view.getUint8(at)
  return {
    leads: (first & leadsBit) !== 0,
    token: (first & ~leadsBit) * 2 ** 48 + view.getUint16(at + 1) * 2 ** 32 + view.getUint32(at + 3),
  }
}
