import type { Clock } from '@carillon/runtime'
import { isLive, type MemberRecord } from '../swim/member-record.ts'
import { sameBytes } from '../swim/node-address.ts'
import type { SecretKeys } from '../wire/index.ts'
import { type FallbackKey, type MemberKeys, withFirst } from './keyring.ts'

/** Minimum time between two checks of a peer that keeps encrypting with a fallback key, in milliseconds. */
const recheckMs = 30_000

interface KeyNegotiatorOptions {
  readonly keyring: MemberKeys
  readonly clock: Clock
  readonly livePeers: () => readonly MemberRecord[]
  /** Pings a peer over TCP, encrypted with the first of `keys`. Resolves to whether the peer acknowledged. */
  readonly ping: (peer: MemberRecord, keys: SecretKeys) => Promise<boolean>
}

/**
 * Chooses between the primary key and the fallback keys, which other programs derive from the same key file: older versions from a
 * comment in it, and MetalLB since 0.16.2 from its hash.
 *
 * This node encrypts with a fallback key only while a live peer refuses the primary key. A node that restarts with a corrected file
 * or an older version cannot know that key, so the cluster must have left it by then. A message with a fallback key
 * proves no refusal: its sender may be using it for a third node. So this node checks the peer with a TCP ping, which every version
 * acknowledges or refuses. Responses use the key of their request, so a peer can join before it has been checked.
 *
 * One key encrypts for all live peers, because peers without a common key cannot form a cluster anyway.
 *
 * The negotiator sends nothing until a message with a fallback key arrives. From then on, it checks each peer that joins. If the key
 * expires, it pings the peer with that key too. A restarted peer thus keeps accepting the key, and all nodes can follow a rollback.
 */
export class KeyNegotiator implements SecretKeys {
  readonly #options: KeyNegotiatorOptions
  /** The live peers that have refused the primary key, by name, with the fallback key of their refusal. */
  readonly #refusing = new Map<string, Uint8Array>()
  /** The same for peers that were refusing when they failed or left. */
  readonly #departed = new Map<string, Uint8Array>()
  /** The latest check of each live peer. The result of an earlier check is ignored. */
  readonly #checks = new Map<string, { readonly startedAt: number }>()
  /** The fallback keys with which a message has been encrypted. */
  #usedKeys: readonly Uint8Array[] = []
  /** Overrides the key for the messages that are being sent. */
  #forcedKey: Uint8Array | undefined

  constructor(options: KeyNegotiatorOptions) {
    this.#options = options
  }

  get keys(): readonly Uint8Array[] {
    const { keys } = this.#options.keyring
    const first = this.#forcedKey ?? this.#requiredKey()
    return first ? withFirst(first, keys) : keys
  }

  onSecondaryKey(key: Uint8Array): void {
    const { keyring, livePeers } = this.#options
    keyring.onSecondaryKey?.(key)
    if (!this.#fallbackOf(key) || this.#isUsed(key)) return
    this.#usedKeys = [...this.#usedFallbacks().map(fallback => fallback.key), key]
    for (const peer of livePeers()) this.memberChanged(peer)
  }

  /** The keys for one request: once they have decrypted it, its key comes first. Undefined without a fallback key. */
  forRequest(): SecretKeys | undefined {
    if (!this.#options.keyring.fallbacks?.length) return undefined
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
    this.#sendWith(request?.keys[0], respond)
  }

  /**
   * Calls `send` to reach a peer that is not live, and again with the peer's fallback key if it had refused the primary key. A MetalLB
   * speaker that was wrongly declared dead would otherwise not learn of it until its next push/pull.
   */
  sendToDeparted(name: string, send: () => void): void {
    send()
    const key = this.#fallbackOf(this.#departed.get(name))?.key
    if (key && key !== this.keys[0]) this.#sendWith(key, send)
  }

  /** Called for a datagram of a peer, with the result of `forRequest` that has decrypted it. */
  received(peer: MemberRecord, request: SecretKeys): void {
    const { clock } = this.#options
    const [key] = request.keys
    if (!key || !this.#fallbackOf(key)) {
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
      const key = this.#refusing.get(peer.name)
      if (key) this.#departed.set(peer.name, key)
      this.#checks.delete(peer.name)
      this.#refusing.delete(peer.name)
      return
    }
    this.#departed.delete(peer.name)
    const used = this.#usedFallbacks()
    if (used.length === 0) return
    const { keyring, ping } = this.#options
    void this.#check(peer)
    for (const { key, expires } of used) if (expires) void ping(peer, { keys: withFirst(key, keyring.keys) })
  }

  #sendWith(key: Uint8Array | undefined, send: () => void): void {
    this.#forcedKey = key
    try {
      send()
    } finally {
      this.#forcedKey = undefined
    }
  }

  /** The fallback key of the peer that has refused the primary key for the longest time. */
  #requiredKey(): Uint8Array | undefined {
    for (const key of this.#refusing.values()) {
      const fallback = this.#fallbackOf(key)
      // After a change of the file, the peer's key may no longer be a fallback key.
      if (fallback) return fallback.key
    }
    return undefined
  }

  /** Compares bytes, because the network thread gets new copies of the keys with every change. */
  #fallbackOf(key: Uint8Array | undefined): FallbackKey | undefined {
    return key && this.#options.keyring.fallbacks?.find(fallback => sameBytes(fallback.key, key))
  }

  #isUsed(key: Uint8Array): boolean {
    return this.#usedKeys.some(used => sameBytes(used, key))
  }

  #usedFallbacks(): readonly FallbackKey[] {
    return this.#options.keyring.fallbacks?.filter(({ key }) => this.#isUsed(key)) ?? []
  }

  async #check(peer: MemberRecord): Promise<void> {
    const { keyring, clock, ping } = this.#options
    const { keys } = keyring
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
    else if (responseKey && this.#fallbackOf(responseKey)) this.#refusing.set(peer.name, responseKey)
    // Without a response, the peer's next datagram with the fallback key repeats the check.
    else this.#checks.delete(peer.name)
  }
}
