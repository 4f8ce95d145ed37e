import { createHash } from 'node:crypto'
import { CarillonError } from '@carillon/runtime'
import { checkBytes, checkLength, keyLengths } from './keyring.ts'

/** Length of a key derived from a secret, in bytes. */
export const derivedLength = 32

/**
 * Derives the key from a secret as Carillon and MetalLB up to 0.16.1 do: appends the SHA-256 of the empty string and takes
 * the first 32 bytes. The secret is used verbatim, including a trailing newline. Returns undefined for an
 * empty secret, which disables encryption. Throws `BAD_KEY` for text.
 */
export function deriveMetalLBKey(secret: Uint8Array): Uint8Array | undefined {
  if (secret.length === 0) return undefined
  checkBytes(secret, 'the secret')
  const key = new Uint8Array(secret.length + derivedLength)
  key.set(secret)
  key.set(createHash('sha256').digest(), secret.length)
  return key.slice(0, derivedLength)
}

/** Derives the key from a secret as MetalLB does since 0.16.2: the SHA-256 of all its bytes. Undefined for an empty secret. */
export function hashedKeyOf(secret: Uint8Array): Uint8Array | undefined {
  return secret.length === 0 ? undefined : Uint8Array.from(createHash('sha256').update(secret).digest())
}

/**
 * Parses a file with a single key of 16, 24 or 32 bytes, either raw or in base64 with an optional trailing
 * newline. Throws `BAD_KEY` for anything else.
 *
 * Some files are valid both ways. 24 characters are read as base64 if they decode to 16 bytes. 32 characters
 * are read as base64 if they mix upper and lower case, as the base64 of a random key does, and otherwise as a
 * raw key (hex digits, for example).
 */
export function parseKeyFile(content: Uint8Array): Uint8Array {
  return decodeBase64(content) ?? raw(content)
}

function raw(content: Uint8Array): Uint8Array {
  checkLength(content, 'the key file holds')
  return Uint8Array.from(content)
}

function decodeBase64(content: Uint8Array): Uint8Array | undefined {
  const text = Buffer.from(content).toString('latin1').trimEnd()
  const decoded = Buffer.from(text, 'base64')
  if (!keyLengths.includes(decoded.length) || decoded.toString('base64') !== text) return undefined
  // 24 bytes are 32 characters without padding: a raw key of 32 characters would look the same.
  if (decoded.length === 24 && !(/[a-z]/.test(text) && /[A-Z]/.test(text))) return undefined
  return Uint8Array.from(decoded)
}

const commentLine = /^[ \t]*#.*/gm

/** Removes the BOM of a text file, and turns CRLF into LF. Undefined for binary content. */
function decode(content: Uint8Array): string | undefined {
  const bytes = Buffer.from(content)
  const utf16 = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)]
  // A binary key can start like a BOM, but UTF-16 has a zero byte in each ASCII character.
  const narrow =
    utf16 && content.length > derivedLength && bytes.includes(0)
      ? Buffer.from(new TextDecoder(utf16).decode(bytes))
      : bytes
  if (narrow.some(byte => byte < 0x20 && !'\t\r\n'.includes(String.fromCharCode(byte)))) return undefined
  return narrow
    .toString('latin1')
    .replace(/^\xef\xbb\xbf/, '')
    .replaceAll('\r\n', '\n')
}

/** The decoded text of a file, whose comment lines are empty. Undefined for binary content. */
export const textOf = (content: Uint8Array): string | undefined => decode(content)?.replace(commentLine, '')

/** Whether the content is text with a line that starts with `#`. */
export const hasComment = (content: Uint8Array): boolean => decode(content) !== textOf(content)

/** The lines of a file that hold keys, each with its LF: no BOM, comments or blank lines. Binary content is unchanged. */
export function keyLinesOf(content: Uint8Array): Uint8Array {
  const text = textOf(content)
  return text === undefined ? content : Buffer.from(text.replace(/^[ \t]*(\n|$)/gm, ''), 'latin1')
}

/**
 * Parses a key file with one key per line, primary first, each in a format of `parseKeyFile`. Ignores a BOM, blank
 * lines, and lines that start with `#`. Throws `BAD_KEY` with the line number, never with the line's content.
 */
export function parseKeys(content: Uint8Array): readonly Uint8Array[] {
  const lines = keyLinesOf(content)
  const keys = attempt(() => parseKeysVerbatim(lines))
  if (keys) return keys
  // A raw key may look like a comment. Otherwise the file is invalid, and the blank lines keep the error's line number right.
  if (keyLengths.includes(content.length) || lines === content) return parseKeysVerbatim(content)
  return parseKeyLines(textOf(content) ?? '')
}

/** Like `parseKeys`, but a comment or a BOM counts as part of the keys. */
export function parseKeysVerbatim(content: Uint8Array): readonly Uint8Array[] {
  return attempt(() => [parseKeyFile(content)]) ?? parseKeyLines(Buffer.from(content).toString('latin1'))
}

function parseKeyLines(text: string): readonly Uint8Array[] {
  if (text.trim() === '') throw new CarillonError('BAD_KEY', 'the key file holds no key')
  return text.split('\n').flatMap((line, index) => {
    try {
      return line.trim() === '' ? [] : [parseKeyFile(Buffer.from(line.trim(), 'latin1'))]
    } catch (error) {
      throw new CarillonError('BAD_KEY', `line ${index + 1} of the key file: ${(error as Error).message}`)
    }
  })
}

/** The keys that `parse` returns, or undefined if it throws. */
export function attempt(parse: () => readonly Uint8Array[]): readonly Uint8Array[] | undefined {
  try {
    return parse()
  } catch {
    return undefined
  }
}

/**
 * Derives keys from a file with one MetalLB secret per line, primary first. MetalLB uses the first 32 bytes
 * of the file, so if the first line is shorter, its newline is part of the key and the whole file is one
 * secret.
 */
export function parseSecrets(content: Uint8Array): readonly Uint8Array[] {
  const primary = deriveMetalLBKey(content)
  if (!primary) return []
  const [first = '', ...others] = Buffer.from(content).toString('latin1').split(/\r?\n/)
  if (first.length < derivedLength) return [primary]
  const more = others.filter(line => line.length >= derivedLength)
  return [primary, ...more.flatMap(line => deriveMetalLBKey(Buffer.from(line, 'latin1')) ?? [])]
}
