import type { Clock, Frames, Link, Links, Logger, Network } from '@carillon/runtime'
import { CarillonError, formatMac } from '@carillon/runtime'
import type { Protocol } from './protocol.ts'
import { sharedLimiter } from './rate-limiter.ts'
import { linkLocalOf, subnetsOf } from './subnets.ts'
import { UnicastReceiver } from './unicast-receiver.ts'
import type { DhcpMessage } from './wire/message.ts'

/** Seconds without a reply after which the server is suspected of replying by unicast. */
const unicastAfter = 0.5

interface SegmentOptions {
  readonly protocol: Protocol
  readonly network: Network
  readonly clock: Clock
  readonly links: Links
  readonly log: Logger
  /** Only messages with this `chaddr` are received. */
  readonly mac: Uint8Array
  /** Absent: the interface with the default route. */
  readonly interface?: string
}

interface SegmentHandlers {
  readonly receive: (message: DhcpMessage) => void
  /** The interface is usable again, has been replaced, or is in other subnets. */
  readonly changed: () => void
}

/**
 * Sends and receives DHCP messages on one interface. A packet socket leaves port 68 to the host's DHCP
 * client, and needs no IP address.
 */
export class Segment {
  readonly #options: SegmentOptions
  readonly #unicast: UnicastReceiver
  #handlers: SegmentHandlers | undefined
  /** The last known state of the socket's interface. */
  #link: Link | undefined
  #frames: Frames | undefined
  /** Increases with each opening and closing, so that an outdated opening is recognised. */
  #generation = 0
  #isClosed = false
  /** Why the socket could not be opened. */
  #openError: string | undefined

  constructor(options: SegmentOptions) {
    this.#options = options
    this.#unicast = new UnicastReceiver({ ...options, receive: frame => this.#receive(frame) })
  }

  /** The interface, while it is usable. */
  get link(): Link | undefined {
    return this.#link
  }

  /** Why no message can be sent. */
  get problem(): string | undefined {
    const link = this.#link
    if (!link) return this.#openError
    if (this.#options.protocol.family === 6 && !linkLocalOf(link))
      return `${link.name} has no usable IPv6 link-local address, which DHCPv6 needs`
    return undefined
  }

  /** Resolves after the first attempt to open the socket, successful or not. */
  async start(handlers: SegmentHandlers): Promise<void> {
    const { links } = this.#options
    await this.#open(this.#usableLink())
    this.#handlers = handlers
    links.changed(() => void this.#onLinksChanged())
  }

  /** Calls `send` when the rate limit of the interface allows. Returns a function that cancels the call. */
  schedule(send: () => void, isUrgent: boolean): () => void {
    const { network, clock } = this.#options
    return sharedLimiter(network, clock, this.#link?.name ?? '', 'dhcp').schedule(send, isUrgent)
  }

  /** Broadcasts a message. Without a usable interface, the message is lost. */
  send(message: DhcpMessage): void {
    const { protocol } = this.#options
    const link = this.#link
    if (!link || !this.#frames) {
      void this.#onLinksChanged()
      return
    }
    const frame = protocol.encode(message, link)
    if (!frame) return
    // DHCPv6 replies go to the link-local address of the interface.
    const { elapsed } = message
    const mayBeUnicast =
      protocol.family === 4 && elapsed !== undefined && (elapsed >= unicastAfter || this.#unicast.hasReceived)
    if (mayBeUnicast) void this.#unicast.open(link).then(() => this.#frames?.send(frame))
    else this.#frames.send(frame)
  }

  /** No reply is due: restores the receive filter of the interface. */
  idle(): void {
    void this.#unicast.close()
  }

  /** The configured interface, if it is up and has a carrier. */
  #usableLink(): Link | undefined {
    const { links, protocol, interface: wanted = links.defaultLink?.(protocol.family) } = this.#options
    return links
      .current()
      .find(({ name, up, carrier, mac }) => name === wanted && up && carrier && mac.length === 6)
  }

  async #onLinksChanged(): Promise<void> {
    if (this.#isClosed) return
    const link = this.#usableLink()
    const before = this.#link
    if (link && this.#frames && link.index === before?.index) {
      const { family } = this.#options.protocol
      this.#link = link
      if (subnetsOf(link, family) !== subnetsOf(before, family)) this.#handlers?.changed()
    } else if (link || before) {
      // A missing interface is logged only once.
      await this.#open(link)
      if (this.#frames) this.#handlers?.changed()
    }
  }

  async #open(link: Link | undefined): Promise<void> {
    const { network, protocol, mac, log, interface: name } = this.#options
    const generation = ++this.#generation
    const old = this.#frames
    this.#frames = undefined
    this.#link = link
    await Promise.all([old?.[Symbol.asyncDispose](), this.#unicast.close()])
    try {
      if (!link) {
        const why =
          name === undefined
            ? 'there is no default route: specify an interface'
            : `${name} is missing or down`
        throw new CarillonError('NO_INTERFACE', `no interface for DHCP: ${why}`)
      }
      const frames = await network.frames(link.index, protocol.etherType, protocol.filter(mac))
      if (generation !== this.#generation) return await frames[Symbol.asyncDispose]()
      this.#frames = frames
      this.#openError = undefined
      if (protocol.group) frames.joinGroup?.(protocol.group)
      frames.receive(frame => this.#receive(frame))
      frames.closed(() => {
        if (this.#frames === frames) this.#frames = this.#link = undefined
      })
    } catch (error) {
      if (generation !== this.#generation) return
      this.#link = undefined
      this.#openError = error instanceof Error ? error.message : String(error)
      log.warn({ err: error }, 'cannot open the DHCP socket; retrying')
    }
  }

  #receive(frame: Uint8Array): void {
    const { protocol, mac } = this.#options
    let message: DhcpMessage | undefined
    try {
      message = protocol.decode(frame)
    } catch (error) {
      this.#options.log.debug({ err: error }, 'dropping a malformed DHCP message')
    }
    if (message && formatMac(message.clientMac) === formatMac(mac)) this.#handlers?.receive(message)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#generation++
    const frames = this.#frames
    this.#frames = this.#link = undefined
    await Promise.all([
      frames?.[Symbol.asyncDispose](),
      this.#unicast.close(),
      this.#options.links[Symbol.asyncDispose](),
    ])
  }
}
