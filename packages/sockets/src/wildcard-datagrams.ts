import type { Datagrams, Endpoint, Heartbeats, RunningHeartbeats } from '@carillon/runtime'
import type { SourcePinning } from '@carillon/runtime/unstable'
import { socketFamily } from './endpoints.ts'
import { watchRouteSources } from './route-sources.ts'

type Handler = Parameters<Datagrams['receive']>[0]

/** A socket that can offload heartbeats. */
export type OffloadingDatagrams = Datagrams & Required<Pick<Datagrams, 'heartbeats'>>

/** What `WildcardDatagrams` needs from the kernel. Both methods throw on failure. */
export interface SourceKernel {
  /** The source address that the kernel selects for packets to `to`. */
  sourceAddress(to: string): string
  /** Opens another socket on the port of the wildcard socket. */
  openOn(address: string): OffloadingDatagrams
}

/** Running heartbeats, and how to hand them back to their owner. */
interface Offload {
  readonly to: readonly Endpoint[]
  readonly end: () => void
}

/**
 * A UDP socket on a wildcard address. A peer recognizes a member by its source address, which the route of a VIP would replace.
 *
 * As soon as such a route applies to a destination, a second socket is bound to the host's own address, and sends to that
 * destination. The kernel then delivers all datagrams for that address to the second socket, so heartbeats are offloaded there.
 * The socket outlasts the route, because closing it would lose its queued datagrams.
 */
export class WildcardDatagrams implements Datagrams, SourcePinning {
  readonly local: Endpoint
  readonly #wildcard: OffloadingDatagrams
  readonly #kernel: SourceKernel
  #own: (() => string) | undefined
  #watch: Disposable | undefined
  #vips: ReadonlySet<string> = new Set()
  /** By destination, until the next notification about the routes. */
  readonly #hasVipSource = new Map<string, boolean>()
  #pinned: { readonly address: string; readonly socket: OffloadingDatagrams } | undefined
  #handle: Handler | undefined
  #offload: Offload | undefined

  constructor(wildcard: OffloadingDatagrams, kernel: SourceKernel) {
    this.local = wildcard.local
    this.#wildcard = wildcard
    this.#kernel = kernel
  }

  pinSource(own: () => string): void {
    this.#own = own
    this.#watch ??= watchRouteSources(vips => {
      this.#vips = vips
      this.#hasVipSource.clear()
      // Offloaded heartbeats bypass `send`.
      for (const { address } of this.#offload?.to ?? []) this.#socketFor(address)
    })
  }

  pinnedSource(to: string): string | undefined {
    return this.#socketFor(to) === this.#wildcard ? undefined : this.#pinned?.address
  }

  send(to: Endpoint, bytes: Uint8Array): void {
    this.#socketFor(to.address).send(to, bytes)
  }

  receive(handle: Handler): void {
    this.#handle = handle
    this.#wildcard.receive(handle)
    this.#pinned?.socket.receive(handle)
  }

  heartbeats(heartbeats: Heartbeats, ended: () => void): RunningHeartbeats | undefined {
    this.#offload = undefined
    for (const { address } of heartbeats.to) this.#socketFor(address)
    const pinned = this.#pinned
    // The pinned socket serves only one family, so the caller must send and count these heartbeats by itself.
    const peers = [...heartbeats.to, ...heartbeats.from.map(({ at }) => at)]
    if (pinned && peers.some(({ address }) => socketFamily(address) !== socketFamily(pinned.address)))
      return undefined
    const running = (pinned?.socket ?? this.#wildcard).heartbeats(heartbeats, ended)
    if (!running) return undefined

    const stop = (): void => {
      if (this.#offload === offload) this.#offload = undefined
      running.stop()
    }
    const end = (): void => {
      if (this.#offload !== offload) return
      stop()
      ended()
    }
    const offload: Offload = { to: heartbeats.to, end }
    this.#offload = offload
    return { seen: () => running.seen(), stop }
  }

  #socketFor(to: string): OffloadingDatagrams {
    if (this.#vips.size === 0 && !this.#pinned) return this.#wildcard
    const own = this.#own?.()
    if (this.#pinned && this.#pinned.address !== own) this.#replacePinned(undefined)
    if (own === undefined || socketFamily(own) !== socketFamily(to)) return this.#wildcard
    if (!this.#selectsVip(to)) return this.#wildcard
    if (!this.#pinned) this.#pin(own, to)
    return this.#pinned?.socket ?? this.#wildcard
  }

  #selectsVip(to: string): boolean {
    if (this.#vips.size === 0) return false
    const known = this.#hasVipSource.get(to)
    if (known !== undefined) return known
    this.#hasVipSource.set(to, false)
    try {
      this.#hasVipSource.set(to, this.#vips.has(this.#kernel.sourceAddress(to)))
    } catch {
      // The destination has no route.
    }
    return this.#hasVipSource.get(to) === true
  }

  #pin(address: string, to: string): void {
    try {
      this.#replacePinned(this.#kernel.openOn(address))
    } catch {
      // Behind NAT, the advertised address is not local. The next notification causes another attempt.
      this.#hasVipSource.set(to, false)
    }
  }

  #replacePinned(socket: OffloadingDatagrams | undefined): void {
    void this.#pinned?.socket[Symbol.asyncDispose]()
    this.#pinned = socket && { address: socket.local.address, socket }
    if (this.#handle) socket?.receive(this.#handle)
    // The owner restarts its heartbeats, on the right socket. It may be in the middle of a `send` now.
    if (this.#offload) queueMicrotask(this.#offload.end)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#watch?.[Symbol.dispose]()
    this.#own = undefined
    this.#offload = undefined
    await Promise.all([this.#wildcard[Symbol.asyncDispose](), this.#pinned?.socket[Symbol.asyncDispose]()])
  }
}
