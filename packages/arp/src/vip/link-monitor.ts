import {
  type Clock,
  type Frames,
  familyOf,
  formatAddress,
  type Network,
  parseAddress,
} from '@carillon/runtime'
import type { InterfaceResponder } from '../interface-responder.ts'
import type { Protocol } from '../protocol.ts'
import { isMac } from '../responder.ts'
import { etherTypes } from '../wire/ethernet.ts'
import { timeouts } from './timeouts.ts'

/**
 * - `connected`: a neighbour replies to this node's requests, so the link works in both directions.
 * - `receiving`: a frame from another host has arrived.
 * - `failed`: no frame has arrived, although at least `minNeighbours` neighbours are known.
 * - `unknown`: no frame has arrived, but the segment may just be quiet.
 */
export type Reception = 'connected' | 'receiving' | 'failed' | 'unknown'

/** Fewer silent neighbours prove nothing, because they may be the failed peers of a small cluster. */
const minNeighbours = 3
/** The most requests in one round. */
const maxRequests = 8

const ipv4EtherType = 0x0800
/** Offset of the source MAC address. */
const SOURCE = 6

export interface LinkMonitorContext {
  readonly network: Network
  readonly clock: Clock
  readonly protocol: Protocol
  readonly isOwnMac: (frame: Uint8Array, at: number) => boolean
}

/**
 * Checks whether the link of an isolated node works. Each round sends one request to the neighbour that replied last. Without
 * such a neighbour, it tries the hosts in the kernel's neighbour table, and the last client that requested a VIP.
 */
export class LinkMonitor {
  readonly #context: LinkMonitorContext
  readonly #responder: InterfaceResponder
  readonly #changed: () => void
  readonly #sockets = new Set<Frames>()
  /** IP addresses in the order in which they are tried. They are kept, because the kernel forgets them during an outage. */
  readonly #neighbours = new Set<string>()
  #client: string | undefined
  #replies: Frames | undefined
  /** The neighbour that has replied in this round. */
  #replier: string | undefined
  #reception: Reception = 'unknown'
  #cancel: (() => void) | undefined
  #isClosed = false

  constructor(context: LinkMonitorContext, responder: InterfaceResponder, changed: () => void) {
    this.#context = context
    this.#responder = responder
    this.#changed = changed
    // Without sockets, the result stays `unknown`.
    this.#start().catch(() => {})
  }

  get reception(): Reception {
    return this.#reception
  }

  /** Records a request for a VIP. */
  onRequest(client: string | undefined): void {
    this.#client = client ?? this.#client
    this.#onFrame()
  }

  async #start(): Promise<void> {
    const { protocol } = this.#context
    await this.#awaitFrame()
    this.#replies = await this.#open(protocol.etherType, protocol.filter([]))
    this.#replies.receive(frame => {
      const { link } = this.#responder
      const reply = isMac(frame, 0, link.mac) && protocol.readReply(frame, link)
      if (!reply) return
      this.#replier ??= formatAddress(reply.address)
      this.#set('connected')
    })
    await this.#round()
  }

  async #open(etherType: number, filter?: ReturnType<Protocol['filter']>): Promise<Frames> {
    const socket = await this.#context.network.frames(this.#responder.link.index, etherType, filter)
    this.#sockets.add(socket)
    if (this.#isClosed) this.close()
    return socket
  }

  /** Receives all traffic, but only until the first frame from another host. */
  async #awaitFrame(): Promise<void> {
    const { protocol, isOwnMac } = this.#context
    for (const etherType of protocol.family === 4 ? [etherTypes.arp, ipv4EtherType] : [etherTypes.ipv6])
      (await this.#open(etherType)).receive(frame => isOwnMac(frame, SOURCE) || this.#onFrame())
  }

  #onFrame(): void {
    this.#closeSockets(this.#replies)
    if (this.#reception !== 'connected') this.#set('receiving')
  }

  async #round(): Promise<void> {
    const { clock, protocol } = this.#context
    if (this.#isClosed) return
    this.#cancel = clock.after(timeouts.linkCheckMs, () => void this.#round().catch(() => {}))
    const targets = (this.#replier === undefined ? await this.#search() : [this.#replier]).map(parseAddress)
    if (this.#isClosed) return
    this.#replier = undefined
    this.#replies?.setFilter(protocol.filter(targets))
    for (const target of targets) this.#responder.requestNeighbour(target)
  }

  /** No neighbour has replied. Returns the next neighbours to try. */
  async #search(): Promise<readonly string[]> {
    const { network, protocol } = this.#context
    if (this.#reception === 'connected') {
      this.#set('unknown')
      await this.#awaitFrame()
    }
    const macs = new Set<string>()
    for (const { link, address, mac, state } of (await network.neighbours?.()) ?? [])
      if (
        link === this.#responder.link.index &&
        familyOf(address) === protocol.family &&
        mac &&
        state !== 'noarp'
      ) {
        macs.add(mac)
        this.#neighbours.add(address)
      }
    if (macs.size >= minNeighbours && this.#reception === 'unknown') this.#reception = 'failed'
    const next = [...this.#neighbours].slice(0, maxRequests)
    for (const address of next) if (this.#neighbours.delete(address)) this.#neighbours.add(address)
    return [...new Set([this.#client ?? [], next].flat())]
  }

  #set(reception: Reception): void {
    if (reception === this.#reception || this.#isClosed) return
    this.#reception = reception
    this.#changed()
  }

  #closeSockets(except?: Frames): void {
    for (const socket of this.#sockets)
      if (socket !== except && this.#sockets.delete(socket))
        socket[Symbol.asyncDispose]().then(undefined, () => {})
  }

  close(): void {
    this.#isClosed = true
    this.#cancel?.()
    this.#closeSockets()
  }
}
