import {
  type BpfInstruction,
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
const headerBytes = 14

/** A packet filter that passes this many bytes of every frame. */
const returning = (bytes: number): readonly BpfInstruction[] => [{ code: 0x06, jt: 0, jf: 0, k: bytes }]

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
  /** The first socket receives the replies. The others receive all traffic, until the first frame of each round. */
  readonly #sockets: Frames[] = []
  /** IP addresses in the order in which they are tried. They are kept, because the kernel forgets them during an outage. */
  readonly #neighbours = new Set<string>()
  #client: string | undefined
  /** The neighbour that has replied in this round. */
  #replier: string | undefined
  #hasFrame = false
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
    const { protocol, isOwnMac } = this.#context
    await this.#open(protocol.etherType, frame => {
      const { link } = this.#responder
      const reply = isMac(frame, 0, link.mac) && protocol.readReply(frame, link)
      if (!reply) return
      this.#replier ??= formatAddress(reply.address)
      this.#set('connected')
    })
    for (const etherType of protocol.family === 4 ? [etherTypes.arp, ipv4EtherType] : [etherTypes.ipv6])
      await this.#open(etherType, frame => isOwnMac(frame, SOURCE) || this.#onFrame())
    await this.#round()
  }

  async #open(etherType: number, handle: (frame: Uint8Array) => void): Promise<void> {
    const socket = await this.#context.network.frames(this.#responder.link.index, etherType, returning(0))
    this.#sockets.push(socket)
    socket.receive(handle)
    if (this.#isClosed) this.close()
  }

  #listen(bytes: number): void {
    for (const socket of this.#sockets.slice(1)) socket.setFilter(returning(bytes))
  }

  #onFrame(): void {
    if (!this.#hasFrame) this.#listen(0)
    this.#hasFrame = true
    if (this.#reception !== 'connected') this.#set('receiving')
  }

  async #round(): Promise<void> {
    const { clock, protocol } = this.#context
    if (this.#isClosed) return
    this.#cancel = clock.after(timeouts.linkCheckMs, () => void this.#round().catch(() => {}))
    const targets = (this.#replier === undefined ? await this.#search() : [this.#replier]).map(parseAddress)
    if (this.#isClosed) return
    this.#replier = undefined
    this.#sockets[0]?.setFilter(protocol.filter(targets))
    for (const target of targets) this.#responder.requestNeighbour(target)
  }

  /** No neighbour has replied. Returns the next neighbours to try. */
  async #search(): Promise<readonly string[]> {
    const { network, protocol } = this.#context
    this.#set(
      this.#hasFrame && this.#reception !== 'connected'
        ? 'receiving'
        : this.#reception === 'failed'
          ? 'failed'
          : 'unknown',
    )
    this.#hasFrame = false
    this.#listen(headerBytes)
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

  close(): void {
    this.#isClosed = true
    this.#cancel?.()
    for (const socket of this.#sockets.splice(0)) socket[Symbol.asyncDispose]().then(undefined, () => {})
  }
}
