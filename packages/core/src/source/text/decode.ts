import { decodeUnicode } from '@carillon/model/unstable'
import { placeAt, type TextPlace } from './text-place.ts'

/** The text of a file, or the location of its first invalid character; see `ManifestFile.lossyText`. */
export type Decoded =
  | { readonly text: string }
  | { readonly invalid: TextPlace; readonly hasNul?: true; readonly lossyText?: string }

// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern detects control characters
const control = /[\0-\x08\x0b\x0c\x0e-\x1f]/

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark. A mark may start any line, because files may have been concatenated.
 * Other encodings are rejected, because a wrong guess could alter a password. So are control characters,
 * which indicate corruption, as after a crash.
 */
export function decodeText(bytes: Uint8Array): Decoded {
  const text = decodeUnicode(bytes, { fatal: false })
    .replace(/\r\n?/g, '\n')
    .replace(/^\ufeff/gm, '')
  const replaced = text.indexOf('\ufffd')
  const at = replaced < 0 || isWellFormed(bytes) ? text.search(control) : replaced
  if (at < 0) return { text }
  const invalid = placeAt(text, at)
  if (text.includes('\0')) return { invalid, hasNul: true }
  return control.test(text) ? { invalid } : { invalid, lossyText: text }
}

/** Distinguishes a literal U+FFFD in the file from the replacement for an invalid byte. */
function isWellFormed(bytes: Uint8Array): boolean {
  try {
    decodeUnicode(bytes, { fatal: true })
    return true
  } catch {
    return false
  }
}
