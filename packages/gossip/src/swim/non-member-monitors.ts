import { type Clock, type Endpoint, formatEndpoint } from '@carillon/runtime'
import { addressOf, type NodeAddress } from './node-address.ts'

/** How long a monitor is remembered after its last ping, in milliseconds. */
const lifetimeMs = 20_000
const maxMonitors = 16

/** Tracks processes that ping this node without being members, such as the controller's `HostMonitor`. */
export class NonMemberMonitors {
  readonly #clock: Clock
  /** Keyed by endpoint, least recently seen first. */
  readonly #seen = new Map<string, { readonly at: NodeAddress; readonly until: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Records a ping from a monitor. */
  onPing(from: Endpoint): void {
    const key = formatEndpoint(from)
    this.#seen.delete(key)
    this.#seen.set(key, { at: addressOf(from), until: this.#clock.now() + lifetimeMs })
    const [oldest] = this.#seen.keys()
    if (this.#seen.size > maxMonitors && oldest !== undefined) this.#seen.delete(oldest)
  }

  all(): readonly NodeAddress[] {
    const now = this.#clock.now()
    return [...this.#seen.values()].flatMap(({ at, until }) => (until >= now ? at : []))
  }
}
