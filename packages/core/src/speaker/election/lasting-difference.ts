import type { ElectionConfig } from '../inputs/election-config/election-config.ts'

/** `ElectionConfig.items` may be computed on each read, and all peers are compared with the same config of this node. */
const itemSets = new WeakMap<ElectionConfig, ReadonlySet<string>>()

function itemsOf(config: ElectionConfig): ReadonlySet<string> {
  const items = itemSets.get(config) ?? new Set(config.items)
  itemSets.set(config, items)
  return items
}

/**
 * Finds an item in which the election configs of this node and a peer differ for longer than the tolerated skew.
 *
 * During continuous edits, the hashes of two healthy nodes may never be equal, but each single difference ends soon. So the peer's
 * config is fetched once per tolerance period. A difference lasts if two consecutive samples have it, and this node has not changed
 * the item in between. That takes at most two periods.
 */
export class LastingDifference {
  readonly #fetch: (digest: string) => ElectionConfig | undefined
  /** The items that differed in the last sample, each with whether this node has the item. */
  readonly #differing = new Map<string, boolean>()
  /** When the peer last had each of its recent configs, by hash. */
  readonly #peerConfigs = new Map<string, number>()
  #sampledAt: number
  #isFound = false

  /** @param since when the configs began to differ */
  constructor(since: number, fetch: (digest: string) => ElectionConfig | undefined) {
    this.#sampledAt = since
    this.#fetch = fetch
  }

  /** Whether a difference has lasted. */
  get isFound(): boolean {
    return this.#isFound
  }

  /** Takes the hashes of both configs, and returns the time of the next sample. */
  update(own: string, peer: string, now: number, toleratedMs: number): number {
    this.#peerConfigs.set(peer, now)
    for (const [digest, at] of this.#peerConfigs)
      if (now >= at + toleratedMs) this.#peerConfigs.delete(digest)

    // This node has reached a recent config of the peer, so all earlier differences have ended, and no sample is needed.
    if (this.#peerConfigs.delete(own)) {
      this.#differing.clear()
      this.#sampledAt = now
    }

    this.#forgetChanged(own)
    if (now >= this.#sampledAt + toleratedMs) this.#sample(own, peer, now)
    return this.#sampledAt + toleratedMs
  }

  #forgetChanged(own: string): void {
    const config = this.#fetch(own)
    if (!config) return
    for (const [item, isOwn] of this.#differing)
      if (itemsOf(config).has(item) !== isOwn) this.#differing.delete(item)
  }

  #sample(own: string, peer: string, now: number): void {
    const ownConfig = this.#fetch(own)
    const peerConfig = this.#fetch(peer)
    // The arrival of the config causes another update.
    if (!ownConfig || !peerConfig) return

    const ownItems = itemsOf(ownConfig)
    const peerItems = itemsOf(peerConfig)
    this.#isFound = [...this.#differing].some(([item, isOwn]) => peerItems.has(item) !== isOwn)

    this.#sampledAt = now
    this.#differing.clear()
    for (const item of ownItems) if (!peerItems.has(item)) this.#differing.set(item, true)
    for (const item of peerItems) if (!ownItems.has(item)) this.#differing.set(item, false)
  }
}
