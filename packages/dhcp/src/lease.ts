import type { Clock, Family, Links, Logger, Network } from '@carillon/runtime'
import { formatMac, silentLogger, systemClock } from '@carillon/runtime'
import { checkKnownOptions, checkSwitch } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { type ClientIdentifiers, clientIdentifiers } from './client-identifier.ts'
import { clientMac } from './client-mac.ts'
import { findConflict } from './conflict-detection.ts'
import { dhcp4 } from './dhcp4.ts'
import { dhcp6 } from './dhcp6.ts'
import { LeaseClient } from './lease-client.ts'
import type { ClientMessage, QueryPeers } from './lease-client-options.ts'
import type { LeasedAddress } from './leased-address.ts'
import { Segment } from './segment.ts'
import { isOnLink } from './subnets.ts'
import { leaseParameters } from './wire/message.ts'

/** Options of `Lease.open`. */
export interface LeaseOptions {
  /**
   * The name of the lease: `carillon/web`. All hosts with the same name (peers) share the address. A name of up to 127
   * bytes is the DHCPv4 client identifier; with a longer one, servers identify the client by `Lease.mac`.
   */
  readonly identifier: string
  /** @default 4 */
  readonly family?: Family
  /** The hostname that the server displays, and may register in DNS. */
  readonly hostName?: string
  /** @default the interface with the default route */
  readonly interface?: string
  /** Leases with the same `Network` object share one rate limit per interface. */
  readonly network: Network
  /** @default systemClock */
  readonly clock?: Clock
  /** @default Math.random */
  readonly random?: () => number
  /** @default silentLogger */
  readonly log?: Logger
  /** The previous `current`, from any host. Requested first, and used until it expires if no server replies. */
  readonly last?: LeasedAddress
  /** Whether the renewal of `last` is overdue. If no server replies, `lease:failing` then fires within seconds. */
  readonly isOverdue?: boolean
  /** The address to request if there is no `last` lease. */
  readonly wanted?: string
  /**
   * Whether to accept an offered address. After a rejection, the client retries in a few seconds.
   *
   * @default () => true
   */
  readonly accept?: (address: string) => boolean
  /**
   * Whether an address is known to be announced for this lease already, so that it is used without a probe. Needed if a
   * host that does not hold the lease announces the address.
   *
   * @default () => false
   */
  readonly isAnnounced?: (address: string) => boolean
  /**
   * Whether the device with this MAC address, which replies to the probe of `address`, is a peer. Peers that receive each
   * other's DHCP broadcasts recognise each other without this; switches with DHCP snooping may not forward those.
   *
   * @default () => false
   */
  readonly isPeer?: (mac: string, address: string) => boolean | Promise<boolean>
}

const optionNames: readonly string[] = Object.keys({
  identifier: true,
  network: true,
  family: true,
  interface: true,
  hostName: true,
  wanted: true,
  last: true,
  isOverdue: true,
  accept: true,
  isAnnounced: true,
  isPeer: true,
  clock: true,
  random: true,
  log: true,
} satisfies Record<keyof LeaseOptions, true>)

/** Events of `Lease`. */
export interface LeaseEvents {
  /** The lease was acquired, renewed or lost: see `current`. */
  'lease:changed': () => void
  /** No server replies, and the lease has reached T2 or there has been no lease for a few seconds. */
  'lease:failing': () => void
}

/**
 * A DHCP lease that belongs to a name instead of a host. Every host that uses the name gets the same address,
 * and can renew it for all.
 */
export class Lease implements AsyncDisposable {
  readonly events: EventEmitter<LeaseEvents> = new EventEmitter()
  /** The client's `chaddr`, such as `02:00:00:00:00:01`. Use it for reservations. */
  readonly mac: string
  readonly #client: LeaseClient
  readonly #segment: Segment
  readonly #options: LeaseOptions
  readonly #links: Links
  readonly #log: Logger
  readonly #identifiers: ClientIdentifiers
  readonly #mac: Uint8Array

  private constructor(options: LeaseOptions, links: Links) {
    const { network, clock = systemClock, random = Math.random, log = silentLogger } = options
    const { family = 4, interface: name, last, isOverdue = false, wanted, accept, isAnnounced } = options
    this.#options = options
    this.#links = links
    this.#log = log.child({ lease: options.hostName ?? options.identifier })
    this.#identifiers = clientIdentifiers(options.identifier)
    this.#mac = clientMac(options.identifier)
    this.mac = formatMac(this.#mac)
    const segment = new Segment({
      protocol: family === 4 ? dhcp4 : dhcp6,
      network,
      clock,
      links,
      log,
      mac: this.#mac,
      ...(name !== undefined && { interface: name }),
    })
    this.#segment = segment
    this.#client = new LeaseClient({
      clock,
      random,
      log: this.#log,
      ...(last && { last, isOverdue }),
      ...(wanted !== undefined && { wanted }),
      ...(accept && { accept }),
      ...(isAnnounced && { isAnnounced }),
      hasOversizedIdentifier: family === 4 && this.#identifiers.oversized !== undefined,
      isOnLink: address => segment.link !== undefined && isOnLink(address, segment.link),
      findConflict: (address, queryPeers, signal) => this.#findConflict(address, queryPeers, signal),
      schedule: (send, isUrgent) => segment.schedule(send, isUrgent),
      send: message => this.#send(message),
      changed: () => this.events.emit('lease:changed'),
      failing: () => this.events.emit('lease:failing'),
    })
  }

  /** Acquires and renews the lease until it is closed. Resolves before a server has replied. */
  static async open(options: LeaseOptions): Promise<Lease> {
    checkKnownOptions('Lease.open', options, optionNames)
    checkSwitch('Lease.open', 'isOverdue', options.isOverdue)
    const lease = new Lease(options, await options.network.links())
    const [client, segment] = [lease.#client, lease.#segment]
    await segment.start({
      receive: message => {
        client.receive(message)
        if (!client.awaitsReply) segment.idle()
      },
      changed: () => client.refresh(),
    })
    client.refresh()
    return lease
  }

  /** The address, while this host may use it. */
  get current(): LeasedAddress | undefined {
    return this.#client.current
  }

  /** Whether a server's reply is overdue; see `lease:failing`. */
  get isFailing(): boolean {
    return this.#client.isFailing
  }

  /** @internal Why the lease is missing or not renewed, unless the cause is a silent server. */
  get problem(): string | undefined {
    return this.#segment.problem ?? this.#client.problem
  }

  #send({ isOversized, ...message }: ClientMessage): void {
    const { hostName } = this.#options
    const identifier = isOversized ? this.#identifiers.oversized : this.#identifiers.standard
    this.#segment.send({
      ...message,
      clientMac: this.#mac,
      ...(identifier && { identifier }),
      // DECLINE and RELEASE must not have other options (RFC 2131 table 5).
      ...((message.type === 'discover' || message.type === 'request') && {
        parameters: leaseParameters,
        ...(hostName !== undefined && { hostName }),
      }),
    })
  }

  async #findConflict(
    address: string,
    queryPeers: QueryPeers,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { network, clock = systemClock, last, isPeer = () => false } = this.#options
    const { link } = this.#segment
    const links = this.#links.current()
    if (!link) return undefined
    // The kernel does not reply to probes of its own host. The caller may have configured the leased address itself,
    // on a loopback or dummy interface, or on any interface before a restart.
    const own = links.find(
      candidate =>
        !candidate.loopback && !candidate.noArp && candidate.addresses.some(a => a.address === address),
    )
    if (own && address !== last?.address) return formatMac(own.mac)
    try {
      return await findConflict({
        address,
        network,
        clock,
        link,
        links,
        queryPeers,
        isPeer: mac => isPeer(mac, address),
        signal,
      })
    } catch (error) {
      if (!signal.aborted)
        this.#log.warn({ err: error, address }, 'cannot probe a DHCP address; using it unchecked')
      return undefined
    }
  }

  /** Stops renewing. The server keeps the lease, so another host can continue it. */
  async close(): Promise<void> {
    this.#client.stop()
    await this.#segment.close()
  }

  /** Releases the address, which the server may then lease to any client. */
  async release(): Promise<void> {
    this.#client.release()
    await this.#segment.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
