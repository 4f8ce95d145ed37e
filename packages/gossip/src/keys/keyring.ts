import { CarillonError } from '@carillon/runtime'
import { sameBytes } from '../swim/node-address.ts'
import type { SecretKeys } from '../wire/options.ts'

/** Valid key lengths, in bytes. */
export const keyLengths: readonly number[] = [16, 24, 32]

const listeners = new WeakMap<Keyring, Set<() => void>>()

/** Calls `listener` whenever the keys change. Returns a function that unsubscribes. */
export function onKeysChanged(keyring: Keyring, listener: () => void): () => void {
  const all = listeners.get(keyring) ?? new Set()
  listeners.set(keyring, all.add(listener))
  return () => {
    all.delete(listener)
  }
}

function notifyListeners(keyring: Keyring): void {
  for (const listener of listeners.get(keyring) ?? []) listener()
}

/** A key that peers may need in place of the primary key. It has an effect only while it is in the keyring. */
export interface Fallback {
  readonly key: Uint8Array
  /** A peer has encrypted a message with the key. */
  isUsed: boolean
}

const fallbacks = new WeakMap<Keyring, Fallback | undefined>()

/** Sets or removes the fallback key. The keyring updates `fallback.isUsed`. */
export function setFallback(keyring: Keyring, fallback: Fallback | undefined): void {
  fallbacks.set(keyring, fallback)
  notifyListeners(keyring)
}

/** The keys of a member. */
export interface MemberKeys extends SecretKeys {
  /** The element of `keys` that is the fallback key: see `KeyNegotiator`. */
  readonly fallbackKey?: Uint8Array | undefined
}

/** A live view of a keyring, which records the use of the fallback key and never changes the primary key. */
export function memberKeysOf(keyring: Keyring): MemberKeys {
  return {
    get keys(): readonly Uint8Array[] {
      return keyring.keys
    },
    get fallbackKey(): Uint8Array | undefined {
      const fallback = fallbacks.get(keyring)
      return fallback && keyring.keys.find(key => sameBytes(key, fallback.key))
    },
    onSecondaryKey(key: Uint8Array): void {
      const fallback = fallbacks.get(keyring)
      if (fallback && sameBytes(fallback.key, key)) fallback.isUsed = true
    },
  }
}

/**
 * A list of AES keys. The first key, the primary, encrypts, and all keys decrypt. An empty keyring disables
 * encryption. Every change replaces the `keys` array, so readers never see a partial update.
 */
export class Keyring {
  #keys: readonly Uint8Array[] = []

  /** `keys`: the primary first. Throws `BAD_KEY` for a length other than 16, 24 or 32 bytes. */
  constructor(keys: Iterable<Uint8Array> = []) {
    for (const key of keys) this.add(key)
  }

  get keys(): readonly Uint8Array[] {
    return this.#keys
  }

  /** The key that encrypts; undefined when there is none. */
  get primary(): Uint8Array | undefined {
    return this.#keys[0]
  }

  has(key: Uint8Array): boolean {
    return this.#keys.some(existing => sameBytes(existing, key))
  }

  /** Appends a copy of a key for decryption; a known key stays where it is. Throws `BAD_KEY`. */
  add(key: Uint8Array): void {
    checkLength(key)
    if (!this.has(key)) this.#replace([...this.#keys, Uint8Array.from(key)])
  }

  /** Makes `key` the primary key. Throws `BAD_KEY` if it has not been added. */
  use(key: Uint8Array): void {
    const found = this.#keys.find(existing => sameBytes(existing, key))
    if (found === undefined)
      throw new CarillonError('BAD_KEY', 'the key to use is not in the keyring; add it first, on every node')
    this.#replace([found, ...this.#keys.filter(existing => existing !== found)])
  }

  /** Removes a key, if it is there. Throws `BAD_KEY` for the primary. */
  remove(key: Uint8Array): void {
    const { primary } = this
    if (primary !== undefined && sameBytes(primary, key))
      throw new CarillonError(
        'BAD_KEY',
        'the primary key cannot be removed; make another key the primary first',
      )
    this.#replace(this.#keys.filter(existing => !sameBytes(existing, key)))
  }

  /** Called by a non-member, such as `probeMember`, when a key other than the primary has decrypted a message. */
  onSecondaryKey(key: Uint8Array): void {
    const fallback = fallbacks.get(this)?.key
    if (fallback && sameBytes(fallback, key) && this.has(key)) this.use(key)
  }

  #replace(keys: readonly Uint8Array[]): void {
    this.#keys = keys
    notifyListeners(this)
  }
}

/** Throws `BAD_KEY` for an invalid AES key length. The error message starts with `prefix`. */
export function checkLength(key: Uint8Array, prefix = 'the key has'): void {
  if (keyLengths.includes(key.length)) return
  const wanted = 'a key has 16, 24 or 32 bytes (AES-128, AES-192, AES-256)'
  throw new CarillonError('BAD_KEY', `${prefix} ${key.length} bytes; ${wanted}`, { length: key.length })
}
