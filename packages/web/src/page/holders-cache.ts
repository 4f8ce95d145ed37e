import type { AddressHolders, AddressRow, FailoverOrderResponse } from '../api.ts'

/** Requests are collected for this long, in milliseconds. */
const batchMs = 120

/** Retry delay after a failed request, in milliseconds. */
const retryMs = 1000

/** Maximum number of addresses per request. */
const batchSize = 100

interface CacheEntry {
  readonly plan: number
  /** The row at the time of the request. Its verdict decides which nodes count as holders. */
  readonly row: AddressRow
  readonly holders: AddressHolders | undefined
}

/**
 * Fetches and caches the holders of the visible addresses. Entries from an earlier plan or row are served
 * until they have been refetched. At most one request is in flight.
 */
export class HoldersCache {
  readonly #cache = new Map<string, CacheEntry>()
  readonly #notify: () => void
  #visible: readonly AddressRow[] = []
  #plan = -1
  #timer: ReturnType<typeof setTimeout> | undefined
  #requesting = false

  /** @param notify called when the cache has been updated */
  constructor(notify: () => void) {
    this.#notify = notify
  }

  /** Undefined until the holders have been fetched. */
  of(address: string): AddressHolders | undefined {
    return this.#cache.get(address)?.holders
  }

  /** Sets the visible rows, and schedules a fetch for any that are not cached for `plan`. */
  request(rows: readonly AddressRow[], plan: number): void {
    this.#plan = plan
    this.#visible = rows
    if (this.#missing().length > 0) this.#timer ??= setTimeout(() => void this.#fetch(), batchMs)
  }

  #missing(): readonly AddressRow[] {
    return this.#visible.filter(row => {
      const cached = this.#cache.get(row.address)
      return cached?.plan !== this.#plan || cached.row !== row
    })
  }

  async #fetch(): Promise<void> {
    this.#timer = undefined
    const plan = this.#plan
    const missing = this.#missing().slice(0, batchSize)
    if (this.#requesting || missing.length === 0) return
    this.#requesting = true
    let waitMs = retryMs
    try {
      const addresses = missing.map(({ address }) => address).join(',')
      const response = await fetch(`api/v1/succession?of=${encodeURIComponent(addresses)}`)
      if (!response.ok) return
      const { holders } = (await response.json()) as FailoverOrderResponse
      for (const row of missing) this.#cache.set(row.address, { plan, row, holders: holders[row.address] })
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
