import type { Clock } from '@carillon/core'
import type { MemoryMachine } from '@carillon/core/testing'
import type { Datagrams, Stream } from '@carillon/runtime'
import { bestPaths, type ImportPolicy, type Path } from './router/best-paths.ts'
import { BfdSession, bfdPort } from './router/bfd.ts'
import { Neighbour } from './router/neighbour.ts'
import { Session, type SessionSettings } from './router/session.ts'

export const routerAs = 65000
export const defaultHoldTimeMs = 9000

/** The delay between the RIB and the forwarding table. It outlasts the 300 ms for which a released layer 2 VIP stays on `lo`. */
export const convergenceMs = 400

export interface RouterOptions extends ImportPolicy {
  /** @default the first address of the machine */
  readonly address?: string | undefined
  readonly hasBfd?: boolean | undefined
  /** The hold time that the router proposes. @default 9000 */
  readonly holdTimeMs?: number | undefined
  /** With graceful restart, routes also outlast a NOTIFICATION or the hold timer (RFC 8538), as on FRR. @default false, as on BIRD */
  readonly gracefulNotification?: boolean | undefined
}

/** A passive BGP router that accepts eBGP and iBGP sessions from any host, forwards by ECMP, and helps with graceful restarts. */
export class Router {
  readonly address: string
  /** Called after the best paths to an address have been selected, and before and after they reach the forwarding table. */
  onChange: (address: string) => void = () => {}
  readonly #clock: Clock
  readonly #settings: SessionSettings
  readonly #policy: ImportPolicy
  /** By peer address. */
  readonly #neighbours = new Map<string, Neighbour>()
  /** One entry for each active `shutDown`. */
  readonly #disabled: string[] = []
  readonly #bfdSessions = new Map<string, BfdSession>()
  #bfdSocket: Datagrams | undefined
  /** The Loc-RIB and the forwarding table, by destination. */
  readonly #best = new Map<string, readonly Path[]>()
  readonly #installed = new Map<string, readonly Path[]>()

  constructor({ host }: MemoryMachine, clock: Clock, options: RouterOptions = {}) {
    const { holdTimeMs = defaultHoldTimeMs, gracefulNotification = false } = options
    this.address = options.address ?? host.addresses[0] ?? ''
    this.#clock = clock
    this.#policy = options
    this.#settings = { as: routerAs, routerId: this.address, holdTimeMs, gracefulNotification }
    void host
      .listen({ address: this.address, port: 179 })
      .then(listener => listener.accept(stream => this.#accept(stream)))
    if (options.hasBfd)
      void host.datagrams({ address: this.address, port: bfdPort }, { ttl: 255 }).then(socket => {
        this.#bfdSocket = socket
        socket.receive((from, bytes) => this.#bfdSessions.get(from.address)?.receive(bytes))
      })
  }

  /** Ends the session of a peer and drops its routes, as an administrator does, until the returned function is called. */
  shutDown(peer: string): () => void {
    this.#disabled.push(peer)
    this.#neighbours.get(peer)?.reset()
    return () => void this.#disabled.splice(this.#disabled.indexOf(peer), 1)
  }

  isShutDown(peer: string): boolean {
    return this.#disabled.includes(peer)
  }

  /** The arrival of the peer's last message. Undefined without an established session. */
  receivedAt(peer: string): number | undefined {
    return this.#neighbours.get(peer)?.session?.receivedAt
  }

  /** When the peer's established session was opened. */
  connectedAt(peer: string): number | undefined {
    return this.#neighbours.get(peer)?.session?.connectedAt
  }

  /** Whether the router has a route to `address` through this peer, even if it is stale or not selected. */
  routes(address: string, peer: string): boolean {
    return this.#neighbours.get(peer)?.pathTo(address) !== undefined
  }

  /** The paths in the forwarding table. They share the traffic to `address`. */
  nextHops(address: string): readonly Path[] {
    return this.#installed.get(address) ?? []
  }

  /** `nextHops`, and the best paths that are about to be installed. A faster router would already send traffic to those. */
  possibleNextHops(address: string): readonly Path[] {
    return [...this.nextHops(address), ...(this.#best.get(address) ?? [])]
  }

  #accept(stream: Stream): void {
    const peer = stream.remote.address
    if (this.isShutDown(peer)) {
      stream.destroy()
      return
    }
    const neighbour =
      this.#neighbours.get(peer) ?? new Neighbour(peer, this.#clock, addresses => this.#select(addresses))
    this.#neighbours.set(peer, neighbour)
    new Session(stream, this.#clock, this.#settings, neighbour)
    if (this.#bfdSocket && !this.#bfdSessions.has(peer))
      this.#bfdSessions.set(peer, new BfdSession(this.#bfdSocket, peer, this.#clock, () => neighbour.reset()))
  }

  #select(addresses: readonly string[]): void {
    for (const address of addresses) {
      const paths = [...this.#neighbours.values()].flatMap(peer => peer.pathTo(address) ?? [])
      const best = bestPaths(paths, this.#policy)
      this.#best.set(address, best)
      this.onChange(address)
      this.#clock.after(convergenceMs, () => this.#install(address, best))
    }
  }

  #install(address: string, paths: readonly Path[]): void {
    this.onChange(address)
    this.#installed.set(address, paths)
    this.onChange(address)
  }
}
