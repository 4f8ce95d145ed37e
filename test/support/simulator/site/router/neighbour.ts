import { afis, endOfRibFamily, type RouteFamily, type UpdateMessage } from '@carillon/bgp/wire'
import { type Clock, formatAddress } from '@carillon/core'
import type { Path } from './best-paths.ts'
import { families, type Session, type SessionListener } from './session.ts'

const familyOf = (address: string): RouteFamily => (address.includes(':') ? 'ipv6' : 'ipv4')

/**
 * The routes from one peer (its Adj-RIB-In), across its sessions.
 *
 * After a graceful end of the session, its routes are stale, and are selected like any other route (RFC 4724 section 4.2). A stale
 * route ends with the peer's restart time, with a new session that has not preserved its forwarding state, with that session's
 * End-of-RIB, or with the end of that session.
 */
export class Neighbour implements SessionListener {
  readonly #address: string
  readonly #clock: Clock
  readonly #changed: (addresses: readonly string[]) => void
  /** By the address of the prefix. The simulator announces only host routes. */
  readonly #paths = new Map<string, Path>()
  readonly #stale = new Set<string>()
  #session: Session | undefined
  #cancelRestartTimer = (): void => {}

  constructor(address: string, clock: Clock, changed: (addresses: readonly string[]) => void) {
    this.#address = address
    this.#clock = clock
    this.#changed = changed
  }

  /** The established session. */
  get session(): Session | undefined {
    return this.#session
  }

  pathTo(address: string): Path | undefined {
    return this.#paths.get(address)
  }

  /** A second connection is refused (RFC 4271 section 6.8), unless it can mean that the peer has restarted (RFC 4724 section 4.2). */
  admit(): boolean {
    if (this.#session?.restart) this.#session.end()
    return this.#session === undefined
  }

  /** Ends the session, and keeps no stale routes. */
  reset(): void {
    this.#session?.cease()
    this.#remove([...this.#paths.keys()])
  }

  established(session: Session): void {
    this.#session?.end()
    this.#session = session
    this.#cancelRestartTimer()
    const preserved = session.restart?.families.filter(({ forwarding }) => forwarding) ?? []
    for (const family of families)
      if (!preserved.some(({ afi }) => afi === afis[family])) this.#removeStale(family)
  }

  update({ isInternal, connectedAt }: Session, message: UpdateMessage): void {
    const completed = endOfRibFamily(message)
    if (completed) this.#removeStale(completed)

    const { attributes } = message
    const withdrawn = [...message.withdrawn, ...(attributes.mpUnreach?.prefixes ?? [])]
    this.#remove(withdrawn.map(({ address }) => formatAddress(address)))

    const announced = [...message.announced, ...(attributes.mpReach?.prefixes ?? [])]
    const addresses = announced.map(({ address }) => formatAddress(address))
    for (const address of addresses) {
      this.#paths.set(address, { peer: this.#address, isInternal, attributes, connectedAt })
      this.#stale.delete(address)
    }
    this.#changed(addresses)
  }

  ended({ restart }: Session, isGraceful: boolean): void {
    this.#session = undefined
    const retainedAfis = isGraceful ? (restart?.families.map(({ afi }) => afi) ?? []) : []
    const isRetained = (address: string): boolean =>
      !this.#stale.has(address) && retainedAfis.includes(afis[familyOf(address)])
    this.#remove([...this.#paths.keys()].filter(address => !isRetained(address)))
    if (!restart || this.#paths.size === 0) return

    for (const address of this.#paths.keys()) this.#stale.add(address)
    this.#cancelRestartTimer = this.#clock.after(1000 * restart.restartTime, () =>
      this.#remove([...this.#stale]),
    )
  }

  #removeStale(family: RouteFamily): void {
    this.#remove([...this.#stale].filter(address => familyOf(address) === family))
  }

  #remove(addresses: readonly string[]): void {
    for (const address of addresses) {
      this.#paths.delete(address)
      this.#stale.delete(address)
    }
    this.#changed(addresses)
  }
}
