import { sameBytes } from '../swim/node-address.ts'
import {
  attempt,
  derivedLength,
  hasComment,
  keyLinesOf,
  parseKeys,
  parseKeysVerbatim,
  parseSecrets,
} from './key-text.ts'
import { minSecretLength, secretLengthOf } from './public-text.ts'

/** The keys of a key file. */
export interface FileKeys {
  /** The primary key comes first. */
  readonly keys: readonly Uint8Array[]
  /**
   * The key with which older MetalLB and Carillon speakers encrypt, unless it is one of `keys`. They read the file
   * verbatim, so that key includes comments, blank lines, CRs and the BOM.
   */
  readonly verbatimKey: Uint8Array | undefined
  readonly isShort: boolean
}

/** Parses a file in one of the formats of `KeyFileOptions`. Throws `BAD_KEY`. */
export function fileKeysOf(content: Uint8Array, format: 'keys' | 'metallb'): FileKeys {
  const isSecret = format === 'metallb'
  const lines = keyLinesOf(content)
  const [verbatim] = isSecret ? parseSecrets(content) : (attempt(() => parseKeysVerbatim(content)) ?? [])
  if (verbatim && lines.length === 0) return { keys: [], verbatimKey: verbatim, isShort: false }
  const keys = isSecret ? parseSecrets(lines) : parseKeys(content)
  return {
    keys,
    verbatimKey: verbatim && !keys.some(key => sameBytes(key, verbatim)) ? verbatim : undefined,
    isShort:
      isSecret && lines.length > 0 && Buffer.from(lines).toString('latin1').trim().length < minSecretLength,
  }
}

/** Whether `FileKeys.verbatimKey` is as secret as the keys of the file: neither a comment nor blank lines displace the secret. */
export const isVerbatimKeySecret = (content: Uint8Array): boolean =>
  !hasComment(content) && secretLengthOf(content.subarray(0, derivedLength)) >= minSecretLength
