// The key files that are refused. Each pattern is so narrow that no random key matches it, unless that key looks like a comment.
// `accidental-key.ts` has the wider heuristics, which only warn.
import { isUtf8 } from 'node:buffer'
import { keyLinesOf, textOf } from './key-text.ts'
import { keyLengths } from './keyring.ts'

/** A shorter secret can be guessed from one captured packet. MetalLB generates 22 characters. */
export const minSecretLength = 16

/** A line of a key file that is read as a key, but is probably something else. */
export interface AccidentalKey {
  /** Counted from 1, including comments and blank lines. */
  readonly line: number
  /** Completes the sentence "the line …". Never contains text of the file. */
  readonly cause: string
}

const encryptedWith = (tool: string): string => `is encrypted with ${tool}`

/** A signature may be anywhere: SOPS keeps the first lines of a document readable. */
const encryptedText: readonly (readonly [pattern: RegExp, tool: string])[] = [
  [/^[ \t]*\$ANSIBLE_VAULT;/m, 'Ansible Vault'],
  [/ENC\[AES256_GCM,/, 'SOPS'],
  [/^age-encryption\.org\/|-----BEGIN AGE ENCRYPTED/m, 'age'],
  [/-----BEGIN PGP MESSAGE/, 'GPG'],
  [/^\0GITCRYPT/, 'git-crypt'],
  [/^(Salted__|U2FsdGVkX1)/, 'OpenSSL'],
  [/^(Whxqht\+dQJax|k6iUCUh0RJCQ|DHzAexF2RZGc)/, 'systemd-creds'],
]

/**
 * The session key packet that starts a binary OpenPGP message, in hex (RFC 9580 sections 5.1 and 5.3): its tag and length, and
 * the fields that have few values.
 */
const openPgpHeaders: readonly RegExp[] = [
  // For a passphrase: version, cipher and string-to-key type.
  /^(8c|c3)[0-7].(040[1-9a-d]0[0134]|050[7-9]0[1-3]|06..0[7-9]0[1-3])/,
  // For a public key with a long packet: version.
  /^(850[0-4]|c1c[0-3])..0[36]/,
  // For a public key with a short packet: version, key ID and algorithm.
  /^(84|c1)..(03.{16}(01|10|12|19|1a)|06(00|1504|2106))/,
]

const pemHeader = /-{4} ?BEGIN [A-Z]/

/** As in `GOSSIP_KEY`, `gossip_key`, `gossipKey` or `GossipKey`. Random text mixes the cases more often. */
const variable = '([A-Z_][A-Z\\d_]*|[a-z_][a-z\\d_]*|[A-Z]?[a-z]+([A-Z][a-z]+)+)'
/** The start of an expression, such as `var.key`, `KEY:-default` or `cat key`. */
const expression = ' *([A-Z_]{3}|[A-Za-z][a-z_]{2}).*'

const placeholders: readonly string[] = [
  '\\$?\\{\\{.*\\}\\}',
  '\\{%.*%\\}',
  '<%.*%>',
  `[$%]\\{(${expression}|[\\w.]+)\\}`,
  `\\$\\((${expression}|[\\w.]+)\\)`,
  `\\$${variable}`,
  `[@%]+${variable}[@%]+`,
  '<([A-Z _-]+|[A-Z]?[a-z _-]+)>',
]

/** A whole line, quoted or not. */
const placeholder = new RegExp(`^[ \\t]*(["'\`]?)(${placeholders.join('|')})\\1[ \\t]*\\r?$`, 'm')

/** A comment of another syntax in the line that gives the primary key. */
const foreignComment = /^\s*(;|\/\/) /

/** A comment above raw bytes is not removed, because the file is no text. With this length, it fills much of the key. */
const commentAboveBytes = /^[ \t]*(#|; |\/\/ )[ -~]{12}/

/** A random key may start or end with a space, but not with this many. */
const padding = /^[ \t]{4,}|[ \t]{4,}$/gm

const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1')

const lineAt = (text: string, index: number): number => text.slice(0, index).split('\n').length

/** Detects random bytes that happen to have no control character, which `textOf` takes for text. */
export function isBinary(content: Uint8Array): boolean {
  const nonAscii = content.filter(byte => byte >= 0x80).length
  return !isUtf8(content) && (keyLengths.includes(content.length) || nonAscii * 6 >= content.length)
}

/** Like `textOf`, but undefined for random bytes, unless they start like a comment, which gives no key. */
function plainTextOf(content: Uint8Array): string | undefined {
  return isBinary(content) && !/^\s*#/.test(latin1(content)) ? undefined : textOf(content)
}

/** The header of an encrypted file, if the content has one. */
export function encryptionOf(content: Uint8Array): AccidentalKey | undefined {
  const text = textOf(content) ?? latin1(content)
  for (const [pattern, tool] of encryptedText) {
    const at = text.search(pattern)
    if (at >= 0) return { line: lineAt(text, at), cause: encryptedWith(tool) }
  }
  // An OpenPGP message is longer than any usual raw key.
  if (content.length <= 64) return undefined
  const start = Buffer.from(content).toString('hex', 0, 16)
  const isOpenPgp = openPgpHeaders.some(pattern => pattern.test(start))
  return isOpenPgp ? { line: 1, cause: encryptedWith('GPG') } : undefined
}

function publicLineOf(content: Uint8Array): AccidentalKey | undefined {
  const text = plainTextOf(content)
  const searched = textOf(content) ?? latin1(content)
  const pemAt = searched.search(pemHeader)
  if (pemAt >= 0) return { line: lineAt(searched, pemAt), cause: 'is a PEM header' }
  if (text === undefined) {
    // Without its zero bytes, UTF-16 that lacks a BOM is ASCII.
    const isComment = commentAboveBytes.test(searched.replaceAll('\0', ''))
    return isComment ? { line: 1, cause: 'is a comment in a file that is not plain text' } : undefined
  }

  const placeholderAt = text.search(placeholder)
  if (placeholderAt >= 0) return { line: lineAt(text, placeholderAt), cause: 'is a template placeholder' }
  if (!foreignComment.test(text)) return undefined
  return { line: lineAt(text, text.search(/\S/)), cause: 'is a comment, but only "#" starts a comment' }
}

/** The number of secret bytes. Line ends and padding count only in raw bytes, of which they are a part. */
export function secretLengthOf(content: Uint8Array): number {
  if (plainTextOf(content) === undefined) return content.length
  return latin1(keyLinesOf(content)).replace(padding, '').replaceAll('\n', '').length
}

/** Why the content gives no secret key, in words that start with `path` or a line of it. Never contains text of the file. */
export function whyNoKey(content: Uint8Array, path: string): string | undefined {
  if (content.length === 0) return `${path} is empty`
  const found = encryptionOf(content) ?? publicLineOf(content)
  if (found) return `line ${found.line} of ${path} ${found.cause}`
  const length = secretLengthOf(content)
  if (length === 0) return `${path} has only comments or blank lines`
  return length < minSecretLength
    ? `the secret in ${path} has fewer than ${minSecretLength} bytes`
    : undefined
}
