import type { Clock } from '@carillon/runtime'
import { isLive, type MemberRecord } from '../swim/member-record.ts'
import { sameBytes } from '../swim/node-address.ts'
import type { SecretKeys } from '../wire/index.ts'
import type { MemberKeys } from './keyring.ts'

/** Minimum time between two checks of a peer that keeps encrypting with the fallback key, in milliseconds. */
const recheckMs = 30_000

interface KeyNegotiatorOptions {
  readonly keyring: MemberKeys
  readonly clock: Clock
  readonly livePeers: () => readonly MemberRecord[]
  /** Pings a peer over TCP, encrypted with the first of `keys`. Resolves to whether the peer acknowledged. */
  readonly ping: (peer: MemberRecord, keys: SecretKeys) => Promise<boolean>
}

/**
 * Chooses between the primary key and the fallback key, which older versions derive from a comment in the key file.
 *
 * This node encrypts with the fallback key only while a live peer refuses the primary key. A node that restarts with a
 * corrected file cannot know the fallback key, so the cluster must have left that key by then. A message with the fallback key
 * proves no refusal: its sender may be using it for a third node. So this node checks the peer with a TCP ping, which every version
 * acknowledges or refuses. Responses use the key of their request, so a peer can join before it has been checked.
 *
 * The negotiator sends nothing until a message with the fallback key arrives. From then on, it checks each peer that joins, and
 * pings it with the fallback key too. A restarted peer thus keeps accepting that key, and all nodes can follow a rollback.
 */
export class KeyNegotiator implements SecretKeys {
  readonly #options: KeyNegotiatorOptions
  /** Names of the live peers that have refused the primary key. */
  readonly #refusing = new Set<string>()
  /** The latest check of each live peer. The result of an earlier check is ignored. */
  readonly #checks = new Map<string, { readonly startedAt: number }>()
  /** The fallback key, once a message has been encrypted with it. */
  #usedFallbackKey: Uint8Array | undefined
  /** The key of the request that is being answered. */
  #responseKey: Uint8Array | undefined

  constructor(options: KeyNegotiatorOptions) {
    this.#options = options
  }

  get keys(): readonly Uint8Array[] {
    const { keys } = this.#options.keyring
    const first = this.#responseKey ?? (this.#refusing.size > 0 ? this.#activeFallbackKey() : undefined)
    return first ? withFirst(first, keys) : keys
  }

  onSecondaryKey(key: Uint8Array): void {
    const { keyring, livePeers } = this.#options
    keyring.onSecondaryKey?.(key)
    if (key !== keyring.fallbackKey || this.#activeFallbackKey()) return
    this.#usedFallbackKey = key
    // Earlier results are about the fallback key of another file.
    this.#refusing.clear()
    for (const peer of livePeers()) this.memberChanged(peer)
  }

  /** The keys for one request: once they have decrypted it, its key comes first. Undefined without a fallback key. */
  forRequest(): SecretKeys | undefined {
    if (!this.#options.keyring.fallbackKey) return undefined
    const request = {
      keys: this.keys,
      onSecondaryKey: (key: Uint8Array): void => {
        request.keys = withFirst(key, request.keys)
        this.onSecondaryKey(key)
      },
    }
    return request
  }

  /** Encrypts the messages that `respond` sends synchronously with the key of `request`. */
  respondTo(request: SecretKeys | undefined, respond: () => void): void {
    this.#responseKey = request?.keys[0]
    try {
      respond()
    } finally {
      this.#responseKey = undefined
    }
  }

  /** Called for a datagram of a peer, with the result of `forRequest` that has decrypted it. */
  received(peer: MemberRecord, request: SecretKeys): void {
    const { keyring, clock } = this.#options
    const [key] = request.keys
    if (!key || key !== keyring.fallbackKey) {
      // The peer may have been upgraded or corrected without being declared dead.
      this.#refusing.delete(peer.name)
      return
    }
    // While this node encrypts with the fallback key, decryption does not report its use.
    this.onSecondaryKey(key)
    const checkedAt = this.#checks.get(peer.name)?.startedAt ?? Number.NEGATIVE_INFINITY
    if (isLive(peer) && clock.now() - checkedAt >= recheckMs) void this.#check(peer)
  }

  /** Called when a peer has joined, changed its metadata, left or failed. */
  memberChanged(peer: MemberRecord): void {
    if (!isLive(peer)) {
      this.#checks.delete(peer.name)
      this.#refusing.delete(peer.name)
      return
    }
    const fallbackKey = this.#activeFallbackKey()
    if (!fallbackKey) return
    const { keyring, ping } = this.#options
    void this.#check(peer)
    void ping(peer, { keys: withFirst(fallbackKey, keyring.keys) })
  }

  /** The fallback key of the current file, if a message has been encrypted with it. */
  #activeFallbackKey(): Uint8Array | undefined {
    const { fallbackKey } = this.#options.keyring
    const used = this.#usedFallbackKey
    // The network thread gets new copies of the keys with every change.
    return fallbackKey && used && sameBytes(fallbackKey, used) ? fallbackKey : undefined
  }

  async #check(peer: MemberRecord): Promise<void> {
    const { keyring, clock, ping } = this.#options
    const { keys, fallbackKey } = keyring
    const check = { startedAt: clock.now() }
    this.#checks.set(peer.name, check)
    let responseKey: Uint8Array | undefined
    const onSecondaryKey = (key: Uint8Array): void => {
      responseKey = key
    }
    const isAccepted = await ping(peer, { keys, onSecondaryKey })
    if (this.#checks.get(peer.name) !== check) return
    if (isAccepted) this.#refusing.delete(peer.name)
    // A peer encrypts its refusal with its own primary key.
    else if (responseKey && responseKey === fallbackKey) this.#refusing.add(peer.name)
    // Without a response, the peer's next datagram with the fallback key repeats the check.
    else this.#checks.delete(peer.name)
  }
}

const withFirst = (first: Uint8Array, keys: readonly Uint8Array[]): readonly Uint8Array[] => [
  first,
  ...keys.filter(key => key !== first),
]
