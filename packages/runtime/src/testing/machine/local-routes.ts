import type { Clock } from '../../clock.ts'
import { CarillonError } from '../../errors.ts'
import type { LocalRoutes } from '../../loopback.ts'

/** The local routes of one speaker in a simulated kernel. */
export class MemoryLocalRoutes implements LocalRoutes {
  readonly #clock: Clock
  readonly #routes = new Set<string>()
  #expiresAt = Number.NEGATIVE_INFINITY

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get #isAnchored(): boolean {
    return this.#expiresAt > this.#clock.now()
  }

  has(address: string): boolean {
    return this.#isAnchored && this.#routes.has(address)
  }

  async anchor(lifetimeSeconds = Number.POSITIVE_INFINITY): Promise<boolean> {
    const isNew = !this.#isAnchored
    if (isNew) this.#routes.clear()
    this.#expiresAt = this.#clock.now() + 1000 * lifetimeSeconds
    return isNew
  }

  async list(): Promise<readonly string[]> {
    return this.#isAnchored ? [...this.#routes] : []
  }

  readonly change: LocalRoutes['change'] = async changes =>
    changes.map(({ add, address }) => {
      if (add && !this.#isAnchored) return new CarillonError('ENODEV', 'the routes have no anchor')
      if (add) this.#routes.add(address)
      else this.#routes.delete(address)
      return undefined
    })

  async remove(): Promise<void> {
    this.#expiresAt = Number.NEGATIVE_INFINITY
  }
}
