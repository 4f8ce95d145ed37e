import { Buffer, isUtf8 } from 'node:buffer'
import { placeAt, type TextPlace } from './text-place.ts'

/** The text of a file, or the location of its first invalid character; see `ManifestFile.lossyText`. */
export type Decoded = { readonly text: string } | { readonly invalid: TextPlace; readonly lossyText?: string }

/**
 * Converts UTF-16 to UTF-8, and returns other input unchanged. Without a byte order mark, UTF-16 is
 * recognized by a zero byte in the first character.
 */
function asUtf8(bytes: Buffer): Buffer {
  const [first, second] = bytes
  const isLittle = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0)
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0)
  if (!isLittle && !isBig) return bytes
  const even = bytes.subarray(0, bytes.length - (bytes.length % 2))
  return Buffer.from((isLittle ? even : Buffer.from(even).swap16()).toString('utf16le'))
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern detects control characters
const control = /[\0-\x08\x0b\x0c\x0e-\x1f]/

/**
 * Decodes UTF-8 or UTF-16. A byte order mark may start any line, because files may have been concatenated.
 * Other encodings are rejected, because a wrong guess could alter a password. So are control characters,
 * which indicate corruption, as after a crash.
 */
export function decodeText(bytes: Buffer): Decoded {
  const unified = asUtf8(bytes)
  const text = unified
    .toString('utf8')
    .replace(/\r\n?/g, '\n')
    .replace(/^\ufeff/gm, '')
  const invalid = isUtf8(unified) ? text.search(control) : text.indexOf('\ufffd')
  if (invalid < 0) return { text }
  return { invalid: placeAt(text, invalid), ...(!control.test(text) && { lossyText: text }) }
}
