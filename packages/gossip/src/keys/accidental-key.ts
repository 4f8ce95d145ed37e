import { textOf } from './key-text.ts'
import { keyLengths } from './keyring.ts'
import { type AccidentalKey, encryptionOf, isBinary, minSecretLength } from './public-text.ts'

type Signatures = readonly (readonly [pattern: RegExp, name: string])[]

/** Base64 and base64url, which include hex digits, UUIDs and the secrets of MetalLB. */
const keyAlphabet = /^[A-Za-z0-9+/_-]+={0,2}$/

/** The lengths of 16, 24, 32, 48 and 64 bytes in base64, with and without padding. */
const base64Lengths: readonly number[] = [22, 24, 32, 43, 44, 64, 86, 88]

/** The widths at which `openssl` and `base64` wrap their output. The line after such a line may be short. */
const wrapWidths: readonly number[] = [64, 76]

/** Words with separators, as in `YOUR_KEY_HERE` or `/run/secrets/key`. */
const words = /^[-_/]*(([A-Z]?[a-z]+|[A-Z]+)[-_/]+)+([A-Z]?[a-z]+|[A-Z]+)[-_/]*$/

/** Text in the alphabet of a key that is predictable, or starts with a constant header. */
const lookalikes: Signatures = [
  [/^[-_/+=]+$/, 'looks like a separator'],
  [/change.?(me|this)|replace.?(me|this|with)|placeholder/i, 'looks like a template placeholder'],
  [words, 'looks like a placeholder or a path'],
  [
    /^(LS0tLS1CRUdJTi|b3BlbnNzaC1rZXkt|MC4CAQAwBQYD|AGE-SECRET-KEY-)/,
    'starts with the header of a private key',
  ],
]

const comment = 'looks like a comment, but only "#" starts a comment'

/** Specific causes for a line that is not in the alphabet of a key. The first match applies. */
const causes: Signatures = [
  [/^\s*-{4,} ?(BEGIN|END) /, 'is a PEM header'],
  [/\{\{|\{%|\$[{(]|<%|%\{|^\s*(\$\w+|<[\w -]+>|[@%]+\w+[@%]+)\s*$/, 'looks like a template placeholder'],
  [/^\s*(;|\/\/|--|\/\*|\*|<!--|\{#|%|!|::|rem\s)/i, comment],
  [/^\s*(["'`]|\xe2\x80[\x98\x9c])/, 'has quotes, which are not removed'],
  [/^\s/, 'starts with white space'],
  [/^(export\s+)?[\w.-]+\s*(=\s*[^=\s]|:(\s|$))/, 'looks like an assignment of the form NAME=value'],
  [/^\S+\s+$/, 'ends with white space'],
]

const nameIn = (signatures: Signatures, text: string): string | undefined =>
  signatures.find(([pattern]) => pattern.test(text))?.[1]

/**
 * Finds the first line of a key file that does not look like base64, hex or raw key bytes. Any bytes yield a key in MetalLB's
 * format, so such a line would otherwise go unnoticed, although a header or a placeholder is the same in every cluster.
 */
export function accidentalKeyOf(content: Uint8Array): AccidentalKey | undefined {
  const encrypted = encryptionOf(content)
  if (encrypted) return encrypted
  const text = isBinary(content) ? undefined : textOf(content)
  if (text === undefined) {
    const cause = binaryCauseOf(Buffer.from(content))
    return cause === undefined ? undefined : { line: 1, cause }
  }
  const lines = text.split('\n')
  const hasSeveralKeys = lines.filter(line => !isBlank(line)).length > 1
  for (const [index, line] of lines.entries()) {
    if (isBlank(line)) continue
    // The remainder of a wrapped key can be so short that it resembles anything.
    if (wrapWidths.includes(lines[index - 1]?.length ?? 0) && keyAlphabet.test(line)) continue
    // A short key on its own has a warning of its own: see `FileKeys.isShort`.
    const cause = causeOf(line, hasSeveralKeys ? minSecretLength : 0)
    if (cause !== undefined) return { line: index + 1, cause }
  }
  return undefined
}

const isBlank = (line: string): boolean => /^[ \t]*$/.test(line)

/** Raw key bytes have no header, and come in multiples of 8, perhaps with a final newline. */
function binaryCauseOf(bytes: Buffer): string | undefined {
  const length = bytes.at(-1) === 0x0a && bytes.length % 8 === 1 ? bytes.length - 1 : bytes.length
  if (keyLengths.includes(length)) return undefined
  const start = bytes.subarray(0, 24)
  // Headers of binary formats are text, or have many small numbers.
  const hasHeader = start.every(byte => byte < 0x80) || start.filter(byte => byte < 0x08).length >= 8
  return length % 8 === 0 && !hasHeader ? undefined : 'is binary data that does not look like a raw key'
}

function causeOf(line: string, minLength: number): string | undefined {
  // Only the first 32 characters become the key, so white space after them changes nothing.
  const key = line.replace(/^(.{32,}?)[ \t]+$/, '$1')
  if (!keyAlphabet.test(key)) return nameIn(causes, key) ?? 'does not look like base64 or hex'
  const lookalike = nameIn(lookalikes, key)
  if (lookalike !== undefined) return lookalike
  // One in 4,096 random keys starts like a comment.
  if (/^(\/\/|--)/.test(key) && ![...base64Lengths, ...wrapWidths].includes(key.length)) return comment
  return key.length < minLength ? 'is too short for a key' : undefined
}
