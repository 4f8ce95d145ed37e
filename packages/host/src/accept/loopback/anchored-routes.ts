import type { LocalRoutes } from '@carillon/runtime/unstable'
import { attemptChanges, type Errors } from './attempt-changes.ts'

/** The VIPs that are local routes of one anchor, and so share its lifetime. Calls must not overlap. */
export class AnchoredRoutes {
  readonly vips: Set<string> = new Set()
  readonly #kernel: LocalRoutes
  /** `refused`: the kernel has no anchor for the routes, so all VIPs are addresses. */
  #anchor: 'unknown' | 'present' | 'refused' = 'unknown'

  constructor(kernel: LocalRoutes) {
    this.#kernel = kernel
  }

  /** Takes over the routes of a previous process. */
  async adopt(): Promise<void> {
    for (const address of await this.#kernel.list()) this.vips.add(address)
  }

  /** `vips` shows afterwards which routes the kernel has accepted. */
  async add(addresses: readonly string[], lifetimeSeconds: number | undefined): Promise<void> {
    if (addresses.length === 0) return
    if (this.#anchor === 'unknown') await this.#createAnchor(lifetimeSeconds)
    if (this.#anchor !== 'present') return

    const errors = await this.#change(true, addresses)
    for (const [i, address] of addresses.entries()) if (!errors[i]) this.vips.add(address)
  }

  async #createAnchor(lifetimeSeconds: number | undefined): Promise<void> {
    try {
      await this.#kernel.anchor(lifetimeSeconds)
      this.#anchor = 'present'
    } catch {
      this.#anchor = 'refused'
    }
  }

  /** Removes those of these VIPs that are routes here. They leave `vips` at once. */
  remove(addresses: readonly string[]): Promise<Errors> {
    const own = addresses.filter(address => this.vips.has(address))
    for (const address of own) this.vips.delete(address)
    return this.#change(false, own)
  }

  #change(add: boolean, addresses: readonly string[]): Promise<Errors> {
    return attemptChanges(addresses, () => this.#kernel.change(addresses.map(address => ({ add, address }))))
  }

  /**
   * Restarts the lifetime. Forgets and returns the routes that are missing.
   *
   * @param listsRoutes without it, only the loss of all routes is noticed
   */
  async renew(lifetimeSeconds: number | undefined, listsRoutes: boolean): Promise<readonly string[]> {
    if (this.vips.size === 0) {
      // The anchor is left to expire.
      if (this.#anchor === 'present') this.#anchor = 'unknown'
      return []
    }

    const isNew = await this.#kernel.anchor(lifetimeSeconds)
    this.#anchor = 'present'
    if (!isNew && !listsRoutes) return []

    const present = new Set(await this.#kernel.list())
    const missing = [...this.vips].filter(address => !present.has(address))
    for (const address of missing) this.vips.delete(address)
    return missing
  }

  /** Removes the anchor, unless it still has routes. */
  async close(): Promise<void> {
    if (this.vips.size === 0) await this.#kernel.remove()
  }
}
