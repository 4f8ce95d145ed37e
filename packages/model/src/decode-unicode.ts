import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'

/**
 * Decodes UTF-8, or the encoding that a byte order mark selects, and removes the mark. Invalid bytes throw a
 * `TypeError` if `fatal` is set, and become U+FFFD otherwise.
 */
export function decodeUnicode(bytes: Uint8Array, { fatal }: { readonly fatal: boolean }): string {
  const encoding = getBOMEncoding(bytes) ?? 'utf-8'
  // `stream` ignores half a code unit at the end, such as the newline that `echo >>` appends to UTF-16.
  return new TextDecoder(encoding, { fatal }).decode(bytes, { stream: encoding !== 'utf-8' })
}

/** The reason for rejecting text with NUL characters. It follows the name of the file or field. */
export const containsNul =
  'contains NUL characters, so it is corrupt, or UTF-16 without a byte order mark: save it as UTF-8'
