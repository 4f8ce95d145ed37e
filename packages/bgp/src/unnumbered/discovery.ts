import type { Clock, Icmp6, Link, Logger, Network } from '@carillon/runtime'
import { backOffMs, retryBackOff } from '@carillon/runtime/unstable'
import { jittered } from '../fsm/back-off.ts'
import { type Neighbour, updateNeighbour } from './neighbour.ts'
import {
  groups,
  icmp6Types,
  routerAdvertisement,
  routerMessage,
  routerSolicitation,
} from './router-advertisement.ts'

/** Dependencies and callbacks of `Discovery`. */
export interface DiscoveryContext {
  readonly network: Network
  readonly clock: Clock
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log: Logger
  /** The neighbour has this link-local address. Called again when it changes. */
  found(address: string): void
  /** Why no neighbour can be found; undefined when the search runs. */
  failed(why: string | undefined): void
}

/** Interval between router advertisements, as in FRR for unnumbered neighbours. */
const intervalMs = 10_000

/** The first intervals are shorter, in case an advertisement is lost (RFC 4861 section 6.2.4). */
const initialMs: readonly number[] = [1000, 2000, 4000]

/** Minimum interval between two advertisements (RFC 4861 section 10, MIN_DELAY_BETWEEN_RAS). */
const minIntervalMs = 3000

const isLinkLocal = (address: string): boolean => /^fe[89ab]/.test(address)

/** Finds the router on the other end of an interface by router advertisements, and sends our own. */
export class Discovery {
  readonly #context: DiscoveryContext
  readonly #interface: string
  #link: Link | undefined
  #socket: Icmp6 | undefined
  #neighbour: Neighbour | undefined
  #error: string | undefined
  #sent = 0
  #sentAt = Number.NEGATIVE_INFINITY
  #failures = 0
  #cancelNext: (() => void) | undefined
  #cancelRetry: (() => void) | undefined
  /** Incremented on each open and close, so that a superseded `#open` call can discard its socket. */
  #generation = 0

  constructor(context: DiscoveryContext, name: string) {
    this.#context = context
    this.#interface = name
  }

  /** Adapts to the current interfaces. */
  linksChanged(links: readonly Link[]): void {
    const link = links.find(candidate => candidate.name === this.#interface)
    const why = unusable(this.#interface, link)
    if (why !== undefined || !link) {
      this.#closeSocket()
      this.#setError(why)
      return
    }
    const before = this.#link
    this.#link = link
    if (before && before.index === link.index) {
      // The neighbour may have lost the link as well, and need not wait for the next interval.
      if (!before.carrier && link.carrier) this.#advertise()
      return
    }
    this.#closeSocket()
    this.#link = link
    void this.#open(link)
  }

  close(): void {
    this.#closeSocket()
  }

  async #open(link: Link): Promise<void> {
    const { network } = this.#context
    const generation = ++this.#generation
    this.#cancelRetry?.()
    let socket: Icmp6 | undefined
    try {
      socket = await network.icmp6(link.index, [
        icmp6Types.routerSolicitation,
        icmp6Types.routerAdvertisement,
      ])
      if (generation !== this.#generation) return await socket[Symbol.asyncDispose]()
      socket.join(groups.allRouters)
      socket.receive((from, message) => this.#receive(from, message))
    } catch (error) {
      void socket?.[Symbol.asyncDispose]().then(undefined, () => {})
      if (generation === this.#generation) this.#fail(error, link)
      return
    }
    this.#socket = socket
    this.#failures = 0
    this.#sent = 0
    this.#setError(undefined)
    socket.send(groups.allRouters, routerSolicitation(link.mac))
    this.#advertise()
  }

  #fail(error: unknown, link: Link): void {
    const { clock, log } = this.#context
    const why = error instanceof Error ? error.message : String(error)
    const retryMs = backOffMs(retryBackOff, ++this.#failures)
    log[this.#failures === 1 ? 'warn' : 'debug'](
      { interface: link.name, error: why, retryMs },
      'router discovery failed; retrying',
    )
    this.#setError(why)
    this.#cancelRetry = clock.after(retryMs, () => void this.#open(this.#link ?? link))
  }

  #receive(from: string, message: Uint8Array): void {
    const kind = routerMessage(message)
    if (kind === 'solicitation') this.#answer()
    if (kind !== 'advertisement' || !isLinkLocal(from)) return
    const before = this.#neighbour?.address
    this.#neighbour = updateNeighbour(this.#neighbour, from, this.#context.clock.now())
    if (this.#neighbour.address !== before) this.#context.found(this.#neighbour.address)
  }

  /** Answers a solicitation with an advertisement, as soon as `minIntervalMs` allows. */
  #answer(): void {
    const wait = this.#sentAt + minIntervalMs - this.#context.clock.now()
    if (wait <= 0) this.#advertise()
    else this.#schedule(wait)
  }

  #advertise(): void {
    const socket = this.#socket
    const link = this.#link
    if (!socket || !link) return
    socket.send(groups.allNodes, routerAdvertisement(link.mac))
    this.#sentAt = this.#context.clock.now()
    const initial = initialMs[this.#sent++]
    this.#schedule(initial ?? jittered(intervalMs, this.#context.random))
  }

  #schedule(ms: number): void {
    this.#cancelNext?.()
    this.#cancelNext = this.#context.clock.after(ms, () => this.#advertise())
  }

  #setError(why: string | undefined): void {
    if (why === this.#error) return
    this.#error = why
    this.#context.failed(why)
  }

  #closeSocket(): void {
    this.#generation++
    this.#cancelNext?.()
    this.#cancelRetry?.()
    const socket = this.#socket
    this.#socket = undefined
    this.#link = undefined
    void socket?.[Symbol.asyncDispose]().then(undefined, () => {})
  }
}

function unusable(name: string, link: Link | undefined): string | undefined {
  if (!link) return `${name} does not exist`
  if (!link.up) return `${name} is down`
  const own = link.addresses.some(({ address, usable }) => usable && isLinkLocal(address))
  return own ? undefined : `${name} has no IPv6 link-local address`
}
