import { containsNul, decodeUnicode } from '../../decode-unicode.ts'
import { isEncrypted } from '../../resources/secret.ts'

/** A decoded password, or the decoding error. `error` never contains the password. */
export interface PasswordText {
  readonly text?: string
  readonly error?: string
}

/** Strips the byte order mark and trailing newlines that editors and shells add to a password. */
export const cleanPassword = (given: string): string => given.replace(/^\ufeff/, '').replace(/[\r\n]+$/, '')

/** Reads a password from a Secret or a file. */
export function readPassword(bytes: Uint8Array): PasswordText {
  try {
    const text = cleanPassword(decodeUnicode(bytes, { fatal: true }))
    if (text.includes('\0')) return { error: containsNul }
    return isEncrypted(text) ? { error: 'is encrypted by SOPS' } : { text }
  } catch {
    return { error: 'is not UTF-8 text' }
  }
}
