import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import { afis, safis } from '../wire/index.ts'
import type { RouteFamily, RouteRefreshMessage } from '../wire/message.ts'

/**
 * Minimum interval between two refreshes of a family: each refresh walks all routes, and a peer could send
 * thousands of requests per second.
 */
const minIntervalMs = 1000

/**
 * Rate-limits ROUTE-REFRESH requests: the first is served immediately, and later requests are coalesced until
 * the interval ends.
 */
export class RefreshLimiter {
  readonly #clock: Clock
  readonly #refresh: (family: RouteFamily) => void
  readonly #byFamily = new Map<RouteFamily, Debounce>()

  constructor(clock: Clock, refresh: (family: RouteFamily) => void) {
    this.#clock = clock
    this.#refresh = refresh
  }

  request(message: RouteRefreshMessage): void {
    const family = requestedFamily(message)
    if (!family) return
    const refreshes = this.#byFamily.get(family) ?? new Debounce(this.#clock, () => this.#refresh(family))
    this.#byFamily.set(family, refreshes)
    refreshes.throttle(minIntervalMs)
  }

  clear(): void {
    for (const refreshes of this.#byFamily.values()) refreshes.cancel()
    this.#byFamily.clear()
  }
}

/** The requested family; undefined for unsupported families and for the markers of RFC 7313. */
function requestedFamily({ afi, safi, subtype }: RouteRefreshMessage): RouteFamily | undefined {
  if (subtype !== 'request' || safi !== safis.unicast) return undefined
  return afi === afis.ipv4 ? 'ipv4' : afi === afis.ipv6 ? 'ipv6' : undefined
}
