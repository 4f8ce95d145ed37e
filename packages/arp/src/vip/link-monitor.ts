import type { AddressQuery } from '@carillon/model'
import { type BpfInstruction, type Clock, type Frames, familyOf, type Network } from '@carillon/runtime'
import { type Sleep, sleep } from '@carillon/runtime/unstable'
import type { InterfaceResponder } from '../interface-responder.ts'
import type { Protocol } from '../protocol.ts'
import { etherTypes } from '../wire/ethernet.ts'
import { timeouts } from './timeouts.ts'

/**
 * - `connected`: a neighbour replies to this node's requests, so the link works in both directions.
 * - `receiving`: frames from other hosts arrive.
 * - `failed`: no frame arrives, although at least `minNeighbours` neighbours are known.
 * - `unknown`: no frame arrives, but the segment may just be quiet.
 */
export type Reception = 'connected' | 'receiving' | 'failed' | 'unknown'

/** Fewer silent neighbours prove nothing, because they may be the failed peers of a small cluster. */
const minNeighbours = 3
/** The most requests in one round. */
const maxRequests = 8

const ipv4EtherType = 0x0800

/** A packet filter that passes all frames, or none. */
const passing = (isAll: boolean): readonly BpfInstruction[] => [
  { code: 0x06, jt: 0, jf: 0, k: isAll ? 64 : 0 },
]

/** The IP and MAC address of a neighbour. */
type Target = readonly [address: string, mac: string]

export interface LinkMonitorContext {
  readonly network: Network
  readonly clock: Clock
  readonly protocol: Protocol
  readonly isOwnMac: (frame: Uint8Array, at: number) => boolean
  readonly resolve: (query: AddressQuery) => Promise<readonly unknown[] | undefined>
}

/**
 * Checks whether the link of an isolated node works. Each round sends a unicast request to the neighbour that replied last. Without
 * such a neighbour, it tries the hosts in the kernel's neighbour table, and the last client that requested a VIP.
 */
export class LinkMonitor {
  reception: Reception = 'unknown'
  /** The IP address of the neighbour that replied last. */
  neighbour: string | undefined
  /** Called when `reception` has changed. */
  changed: () => void
  readonly #context: LinkMonitorContext
  readonly #responder: InterfaceResponder
  /** These receive all traffic, until the first frame of a round. */
  readonly #sockets: Frames[] = []
  /** In the order in which they are tried. They are kept, because the kernel forgets them during an outage. */
  readonly #neighbours = new Map<string, string>()
  #client: Target | undefined
  #hasFrame = false
  #round: Sleep | undefined
  #isClosed = false

  constructor(context: LinkMonitorContext, responder: InterfaceResponder, changed: () => void) {
    this.#context = context
    this.#responder = responder
    this.changed = changed
    // Without sockets, the result stays `unknown`.
    this.#run().catch(() => {})
  }

  /** Whether a neighbour besides the lost peer should have replied. This node's own link may then be congested. */
  get isReplyOverdue(): boolean {
    return this.reception !== 'connected' && new Set(this.#neighbours.values()).size > 1
  }

  /** Records a frame from another host, which may be a client's request for a VIP. */
  onFrame(client?: Target): void {
    this.#client = client ?? this.#client
    if (!this.#hasFrame) for (const socket of this.#sockets) socket.setFilter(passing(false))
    this.#hasFrame = true
    if (this.reception !== 'connected') this.#set('receiving')
  }

  async #run(): Promise<void> {
    const { network, clock, protocol, isOwnMac, resolve } = this.#context
    const { index, name } = this.#responder.link
    for (const etherType of protocol.family === 4 ? [etherTypes.arp, ipv4EtherType] : [etherTypes.ipv6]) {
      const socket = await network.frames(index, etherType, passing(false))
      socket.receive(frame => isOwnMac(frame, 6) || this.onFrame())
      this.#sockets.push(socket)
    }
    const request = async ([address, to]: Target): Promise<Target> =>
      (await resolve({ address, to, interfaces: [name], waitMs: timeouts.linkCheckMs }))?.length
        ? [address, to]
        : Promise.reject()
    for (let replier: Target | undefined; !this.#isClosed;) {
      this.#round = sleep(clock, timeouts.linkCheckMs)
      replier = await Promise.any((replier ? [replier] : await this.#search()).map(request)).catch(
        () => undefined,
      )
      this.neighbour = replier?.[0] ?? this.neighbour
      if (replier) this.#set('connected')
      await this.#round
    }
    this.close()
  }

  /** No neighbour has replied. Returns the next neighbours to try. */
  async #search(): Promise<readonly Target[]> {
    const { network, protocol } = this.#context
    const isSilent = this.reception !== 'receiving' || !this.#hasFrame
    // A lost reply alone does not make a link fail.
    const mayFail = this.reception !== 'connected'
    this.#hasFrame = false
    for (const socket of this.#sockets) socket.setFilter(passing(true))
    for (const { link, address, mac, state } of (await network.neighbours?.()) ?? [])
      if (
        link === this.#responder.link.index &&
        familyOf(address) === protocol.family &&
        mac &&
        state !== 'noarp'
      )
        this.#neighbours.set(address, mac)
    const isKnown = mayFail && new Set(this.#neighbours.values()).size >= minNeighbours
    if (isSilent && !this.#hasFrame) this.#set(isKnown ? 'failed' : 'unknown')
    const next = [...this.#neighbours].slice(0, maxRequests)
    for (const [address, mac] of next)
      if (this.#neighbours.delete(address)) this.#neighbours.set(address, mac)
    return this.#client ? [this.#client, ...next] : next
  }

  #set(reception: Reception): void {
    if (reception === this.reception || this.#isClosed) return
    this.reception = reception
    this.changed()
  }

  close(): void {
    this.#isClosed = true
    this.#round?.wake()
    for (const socket of this.#sockets.splice(0)) socket[Symbol.asyncDispose]().then(undefined, () => {})
  }
}
