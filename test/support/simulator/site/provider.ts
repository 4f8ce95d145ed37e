import type { AnnouncerFactory, Clock } from '@carillon/core'
import { sleep } from '@carillon/runtime/unstable'
import { defineAnnouncer } from '@carillon/speaker'
import type { ProviderSettings } from '../settings/settings.ts'

/** The time from a node's refused claim of an IP until the IP is routed to that node. */
interface Refusal {
  readonly node: string
  readonly address: string
  readonly from: number
  until?: number
}

/** The API of a hosting provider, which routes each floating IP to one host. Every process reaches it. */
export class Provider {
  /** The host of each IP. */
  readonly routes = new Map<string, string | undefined>()
  /** While this is positive, every request fails. */
  errors = 0
  /** When a request for each IP was last refused, because of an error or a claim in progress. */
  readonly refusedAt = new Map<string, number>()
  /** The target of the action that locks each IP. */
  readonly #actions = new Map<string, string | undefined>()
  readonly #refusals: Refusal[] = []
  readonly #clock: Clock
  readonly #settings: ProviderSettings
  readonly #trace: (line: string) => void

  constructor(clock: Clock, settings: ProviderSettings, trace: (line: string) => void) {
    this.#clock = clock
    this.#settings = settings
    this.#trace = trace
  }

  /** An announcer that follows the manual, for a process with this clock. */
  announcer(clock: Clock): AnnouncerFactory {
    const { actionMs, neverReleases, ...options } = this.#settings
    const assign = async (address: string, node: string | undefined): Promise<void> => {
      this.#begin(address, node)
      await sleep(clock, actionMs)
    }
    const pointsAt = (address: string, node: string): boolean => this.routes.get(address) === node
    return defineAnnouncer({
      ...options,
      name: 'provider',
      claim: (address, { node }) =>
        (pointsAt(address, node) && !this.#actions.has(address)) || assign(address, node),
      ...(!neverReleases && {
        release: (address, { node }) => pointsAt(address, node) && assign(address, undefined),
      }),
    })
  }

  /** The longest time for which a node has waited for an IP after a refused claim. Refusals before `since` do not count. */
  longestRefusalMs(node: string, address: string, since: number): number {
    const now = this.#clock.now()
    const own = this.#refusals.filter(each => each.node === node && each.address === address)
    const lengthsMs = own.filter(({ from }) => from >= since).map(({ from, until = now }) => until - from)
    return Math.max(0, ...lengthsMs)
  }

  /** An action runs to its end, even if its caller has been killed. */
  #begin(address: string, node: string | undefined): void {
    const isRefusedClaim = node !== undefined && (this.errors > 0 || this.#actions.get(address) !== undefined)
    if (isRefusedClaim) this.refusedAt.set(address, this.#clock.now())
    const isRefused = this.errors > 0 || this.#actions.has(address)
    if (node !== undefined && isRefused) this.#refusals.push({ node, address, from: this.#clock.now() })
    if (this.errors > 0) throw new Error('503 Service Unavailable')
    if (this.#actions.has(address)) throw new Error('423 Locked')

    this.#actions.set(address, node)
    this.#trace(`  provider: assigning ${address} to ${node ?? 'no node'}`)
    this.#clock.after(this.#settings.actionMs, () => {
      this.#actions.delete(address)
      this.routes.set(address, node)
      for (const refusal of this.#refusals)
        if (refusal.node === node && refusal.address === address) refusal.until ??= this.#clock.now()
      this.#trace(`  provider: ${address} is at ${node ?? 'no node'}`)
    })
  }
}
