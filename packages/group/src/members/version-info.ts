import { createHash } from 'node:crypto'
import type { TaskClaim, TaskClaims } from '../task-claims/task-claims.ts'

/** The protocol version selects the hash of `Placement`: 1 is SHA-256, and 2 is the fast hash. */
export const protocolVersionOf = (acceptsFastHash: boolean): number => (acceptsFastHash ? 2 : 1)

/** Protocol version and document digest in a member's metadata. Encoded as a pseudo-claim. */
export interface VersionInfo {
  /** See `protocolVersionOf`. */
  readonly protocolVersion: number
  /** Digest of the member's document; 0 if there is no document. */
  readonly digest: number
}

/** Reserved task key. A real task hashes to it with a probability of 2^-48. */
export const versionKey = 'ffffffffffff'
const digestBits = 44

export const versionClaim = ({
  protocolVersion,
  digest,
}: VersionInfo): readonly [key: string, claim: TaskClaim] => [
  versionKey,
  { leads: false, token: protocolVersion * 2 ** digestBits + digest },
]

export function versionInfoOf(claims: TaskClaims): VersionInfo | undefined {
  const token = claims.get(versionKey)?.token
  if (token === undefined) return undefined
  return { protocolVersion: Math.floor(token / 2 ** digestBits), digest: token % 2 ** digestBits }
}

/** A 44-bit digest that is zero only for the empty string. */
export function digestOf(text: string): number {
  if (text === '') return 0
  const digest = createHash('sha256').update(text).digest('hex')
  return Number.parseInt(digest.slice(0, digestBits / 4), 16) || 1
}
