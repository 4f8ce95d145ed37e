import type { Pool } from '@carillon/model'
import { LocalPrefixTracker, type Prefixes, type PrefixStates } from '@carillon/model/unstable'
import type { Clock, Icmp6, Link, Logger, Network } from '@carillon/runtime'
import { PrefixDiscovery } from './prefix-discovery.ts'
import { readAdvertisedPrefixes, routerAdvertisementType, routerSolicitation } from './router-messages.ts'

const allRouters = 'ff02::2'
/** fe80::/10, the only valid source of a router advertisement (RFC 4861, 6.1.2). */
const linkLocal = /^fe[89ab][0-9a-f]:/

interface HostPrefixesOptions {
  readonly network: Network
  readonly clock: Clock
  readonly log: Logger
  /** Called when the prefixes or their states have changed. */
  readonly changed: () => void
}

/** Receives the router advertisements of one interface. Empty while its socket opens, and if that has failed. */
interface Listener {
  socket?: Icmp6
  discovery?: PrefixDiscovery
}

/** Keeps the IPv6 prefixes of this host up to date, from its addresses and from router advertisements. */
export class HostPrefixes implements AsyncDisposable {
  readonly #options: HostPrefixesOptions
  readonly #own = new LocalPrefixTracker()
  /** By interface index. */
  readonly #listeners = new Map<number, Listener>()
  #links: readonly Link[] = []
  #pools: readonly Pool[] = []
  #prefixes: Prefixes = this.#own.update([])
  #closed = false

  constructor(options: HostPrefixesOptions) {
    this.#options = options
  }

  get prefixes(): Prefixes {
    return this.#prefixes
  }

  get states(): PrefixStates {
    return this.#own.states
  }

  setLinks(links: readonly Link[]): void {
    this.#links = links
    this.#reconcileListeners()
    this.#update()
  }

  /** Routers are solicited only on the interfaces that these pools name. */
  setPools(pools: readonly Pool[]): void {
    if (pools === this.#pools) return
    this.#pools = pools
    this.#reconcileListeners()
    this.#update()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true
    await Promise.all([...this.#listeners.keys()].map(index => this.#close(index)))
  }

  /** An interface that regains its carrier gets a new listener, and so a new probe: its router may have restarted. */
  #reconcileListeners(): void {
    if (this.#closed) return
    const named = new Set(this.#pools.map(({ prefixOf }) => prefixOf))
    const wanted = this.#links.filter(({ name, up, carrier }) => named.has(name) && up && carrier)
    for (const index of this.#listeners.keys())
      if (!wanted.some(link => link.index === index)) void this.#close(index)
    for (const link of wanted) if (!this.#listeners.has(link.index)) void this.#open(link)
  }

  async #open({ index, name, mac }: Link): Promise<void> {
    const { network, clock, log } = this.#options
    const listener: Listener = {}
    this.#listeners.set(index, listener)
    try {
      const socket = await network.icmp6(index, [routerAdvertisementType])
      if (this.#listeners.get(index) !== listener) return await socket[Symbol.asyncDispose]()
      listener.socket = socket
      socket.receive((from, message) => {
        if (linkLocal.test(from)) listener.discovery?.receive(readAdvertisedPrefixes(message))
      })
      listener.discovery = new PrefixDiscovery({
        clock,
        solicit: () => socket.send(allRouters, routerSolicitation(mac)),
        changed: () => this.#update(),
      })
    } catch (error) {
      log.warn(
        { err: error, interface: name },
        'cannot receive router advertisements: a replaced IPv6 prefix stays current until it is deprecated',
      )
    }
  }

  async #close(index: number): Promise<void> {
    const { socket, discovery } = this.#listeners.get(index) ?? {}
    this.#listeners.delete(index)
    discovery?.[Symbol.dispose]()
    await socket?.[Symbol.asyncDispose]()
  }

  #update(): void {
    const [prefixes, states] = [this.#prefixes, this.states]
    this.#prefixes = this.#own.update(this.#links, index => this.#listeners.get(index)?.discovery?.advertised)
    if (this.#prefixes !== prefixes || this.states !== states) this.#options.changed()
  }
}
