import type { FailoverOrderResponse } from '../api.ts'

/** Requests are collected for this long, in milliseconds. */
const batchMs = 120

/** Retry delay after a failed request, in milliseconds. */
const retryMs = 1000

/** Maximum number of addresses per request. */
const batchSize = 100

interface CacheEntry {
  readonly plan: number
  readonly names: readonly string[]
}

/**
 * Fetches and caches the failover order of the visible addresses. Entries from an earlier plan are served
 * until they have been refetched. At most one request is in flight.
 */
export class FailoverOrderCache {
  readonly #cache = new Map<string, CacheEntry>()
  readonly #notify: () => void
  #visible: readonly string[] = []
  #plan = -1
  #timer: ReturnType<typeof setTimeout> | undefined
  #requesting = false

  /** @param notify called when the cache has been updated */
  constructor(notify: () => void) {
    this.#notify = notify
  }

  /** Returns the failover order, owner first, or undefined if it has not been fetched yet. */
  of(address: string): readonly string[] | undefined {
    return this.#cache.get(address)?.names
  }

  /** Sets the visible addresses, and schedules a fetch for any that are not cached for `plan`. */
  request(addresses: readonly string[], plan: number): void {
    this.#plan = plan
    this.#visible = addresses
    if (this.#missing().length > 0) this.#timer ??= setTimeout(() => void this.#fetch(), batchMs)
  }

  #missing(): readonly string[] {
    return this.#visible.filter(address => this.#cache.get(address)?.plan !== this.#plan)
  }

  async #fetch(): Promise<void> {
    this.#timer = undefined
    const plan = this.#plan
    const missing = this.#missing().slice(0, batchSize)
    if (this.#requesting || missing.length === 0) return
    this.#requesting = true
    let waitMs = retryMs
    try {
      const response = await fetch(`api/v1/succession?of=${encodeURIComponent(missing.join(','))}`)
      if (!response.ok) return
      const { succession } = (await response.json()) as FailoverOrderResponse
      for (const address of missing) this.#cache.set(address, { plan, names: succession[address] ?? [] })
      waitMs = batchMs
      this.#notify()
    } catch {
      // Retried below. The banner already reports a lost connection.
    } finally {
      this.#requesting = false
      if (this.#missing().length > 0) this.#timer ??= setTimeout(() => void this.#fetch(), waitMs)
    }
  }
}
