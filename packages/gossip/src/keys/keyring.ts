import { CarillonError } from '@carillon/runtime'
import { isByteList } from '../payload.ts'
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
  snapshots.delete(keyring)
  for (const listener of listeners.get(keyring) ?? []) listener()
}

/** A key that peers may need in place of the primary key: see `KeyNegotiator`. */
export interface FallbackKey {
  readonly key: Uint8Array
  /**
   * An expiring key has an effect only while it is in the keyring, from which it is removed unless a peer uses it. Any other
   * fallback key decrypts without being in the keyring, and so never becomes the primary key.
   */
  readonly expires: boolean
}

/** A fallback key and its use. */
export interface Fallback extends FallbackKey {
  /** A peer has encrypted a message with the key. */
  isUsed: boolean
}

const fallbacks = new WeakMap<Keyring, readonly Fallback[]>()

const fallbackOf = (keyring: Keyring, key: Uint8Array): Fallback | undefined =>
  fallbacks.get(keyring)?.find(fallback => sameBytes(fallback.key, key))

/** Replaces the fallback keys. The keyring updates their `isUsed`. */
export function setFallbacks(keyring: Keyring, all: readonly Fallback[]): void {
  fallbacks.set(keyring, all)
  notifyListeners(keyring)
}

/** The keys of a member. */
export interface MemberKeys extends SecretKeys {
  /** Each fallback key is an element of `keys`. */
  readonly fallbacks?: readonly FallbackKey[]
}

/** The keys of a keyring at one time. */
export type KeySnapshot = Required<Pick<MemberKeys, 'keys' | 'fallbacks'>>

/** Cached until the next change, because every packet reads the keys. */
const snapshots = new WeakMap<Keyring, KeySnapshot>()

/** The keys that decrypt. Those outside the keyring come last, so that they cost nothing unless no other key fits. */
export function snapshotOf(keyring: Keyring): KeySnapshot {
  const cached = snapshots.get(keyring)
  if (cached) return cached
  const effective = (fallbacks.get(keyring) ?? []).flatMap(({ key, expires }): readonly FallbackKey[] => {
    const listed = keyring.keys.find(candidate => sameBytes(candidate, key))
    if (listed) return [{ key: listed, expires }]
    // An empty keyring disables encryption, which a fallback key must not enable.
    return expires || keyring.keys.length === 0 ? [] : [{ key, expires }]
  })
  const keys = [...new Set([...keyring.keys, ...effective.map(({ key }) => key)])]
  const snapshot: KeySnapshot = { keys, fallbacks: effective }
  snapshots.set(keyring, snapshot)
  return snapshot
}

/** A live view of a keyring, which records the use of fallback keys and never changes the primary key. */
export function memberKeysOf(keyring: Keyring): MemberKeys {
  return {
    get keys(): readonly Uint8Array[] {
      return snapshotOf(keyring).keys
    },
    get fallbacks(): readonly FallbackKey[] {
      return snapshotOf(keyring).fallbacks
    },
    onSecondaryKey(key: Uint8Array): void {
      const fallback = fallbackOf(keyring, key)
      if (fallback) fallback.isUsed = true
    },
  }
}

/** The same keys, with `first` as the key that encrypts. */
export const withFirst = (first: Uint8Array, keys: readonly Uint8Array[]): readonly Uint8Array[] =>
  keys[0] === first ? keys : [first, ...keys.filter(key => key !== first)]

/**
 * A list of AES keys. The first key, the primary, encrypts, and all keys decrypt. An empty keyring disables
 * encryption. Every change replaces the `keys` array, so readers never see a partial update.
 */
export class Keyring {
  #keys: readonly Uint8Array[] = []

  /** `keys`: the primary first. Throws `BAD_KEY` for text, or a length other than 16, 24 or 32 bytes. */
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
    checkBytes(key)
    return this.#keys.some(existing => sameBytes(existing, key))
  }

  /** Appends a copy of a key for decryption; a known key stays where it is. Throws `BAD_KEY`. */
  add(key: Uint8Array): void {
    checkLength(key)
    if (!this.has(key)) this.#replace([...this.#keys, Uint8Array.from(key)])
  }

  /** Makes `key` the primary key. Throws `BAD_KEY` if it has not been added. */
  use(key: Uint8Array): void {
    checkBytes(key)
    const found = this.#keys.find(existing => sameBytes(existing, key))
    if (found === undefined)
      throw new CarillonError('BAD_KEY', 'the key to use is not in the keyring; add it first, on every node')
    this.#replace([found, ...this.#keys.filter(existing => existing !== found)])
  }

  /** Removes a key, if it is there. Throws `BAD_KEY` for the primary. */
  remove(key: Uint8Array): void {
    checkBytes(key)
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
    if (fallbackOf(this, key)?.expires && this.has(key)) this.use(key)
  }

  #replace(keys: readonly Uint8Array[]): void {
    this.#keys = keys
    notifyListeners(this)
  }
}

/** Throws a `TypeError` unless the option `keyring` has a list of keys. */
export function checkKeyring(keyring: Keyring | undefined): void {
  if (!Array.isArray(keyring?.keys))
    throw new TypeError('keyring must be a Keyring, such as new Keyring([key])')
}

/** Throws `BAD_KEY` for anything but bytes. Text is refused because its encoding is unknown. */
export function checkBytes(value: unknown, argument = 'the key'): void {
  if (isByteList(value)) return
  const advice = typeof value === 'string' ? ': convert it with Buffer.from(text, encoding)' : ''
  throw new CarillonError('BAD_KEY', `${argument} must be a Uint8Array, not of type ${typeof value}${advice}`)
}

/** Throws `BAD_KEY` for an invalid AES key length. The error message starts with `prefix`. */
export function checkLength(key: Uint8Array, prefix = 'the key has'): void {
  checkBytes(key)
  if (keyLengths.includes(key.length)) return
  const wanted = 'a key has 16, 24 or 32 bytes (AES-128, AES-192, AES-256)'
  throw new CarillonError('BAD_KEY', `${prefix} ${key.length} bytes; ${wanted}`, { length: key.length })
}
