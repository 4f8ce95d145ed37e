import type { AddressAnswer, AddressQuery } from '@carillon/model'
import type { AddressBytes, Clock, Frames, Link, Network } from '@carillon/runtime'
import { familyOf, formatMac, tryParseAddress, tryParseMac } from '@carillon/runtime'
import { within } from '@carillon/runtime/unstable'
import type { InterfaceResponder } from '../interface-responder.ts'
import { readInterfaces } from '../options.ts'
import type { Protocol } from '../protocol.ts'

interface AddressResolverOptions {
  readonly protocol: Protocol
  readonly network: Network
  readonly clock: Clock
  /** Keyed by interface index. */
  readonly responders: ReadonlyMap<number, InterfaceResponder>
}

/** A query that is waiting for replies. */
interface PendingQuery {
  readonly address: AddressBytes
  readonly key: string
  readonly answers: AddressAnswer[]
  readonly answered: () => void
}

/**
 * The socket that receives replies on one interface. The responder's socket cannot be used: its filter passes
 * only owned addresses.
 */
interface ReplySocket {
  readonly frames: Frames
  readonly pending: Set<PendingQuery>
}

/** Extra wait after the timeout. After a thread pause, timers fire before the frames that arrived in the meantime are read. */
const drainMs = 5

/** Resolves the addresses of other nodes as a client would, bypassing the kernel's neighbour cache. */
export class AddressResolver implements Disposable {
  /** The time until the first reply of recent queries. It rises at once, and falls slowly. */
  roundTripMs: number | undefined
  readonly #options: AddressResolverOptions
  readonly #sockets = new Map<InterfaceResponder, Promise<ReplySocket | undefined>>()
  #closed = false

  constructor(options: AddressResolverOptions) {
    this.#options = options
  }

  /** See `Announcer.resolve`. */
  async resolve(query: AddressQuery): Promise<readonly AddressAnswer[] | undefined> {
    const { protocol, responders, clock } = this.#options
    const address = tryParseAddress(query.address)
    const interfaces = readInterfaces(query.interfaces)
    const to = query.to === undefined ? undefined : tryParseMac(query.to)
    if (!address || familyOf(address) !== protocol.family || !interfaces) return undefined
    const selected = [...responders.values()].filter(
      ({ ready, link }) => ready && (interfaces === 'all' || interfaces.has(link.name)),
    )
    const requests = selected.flatMap(responder => {
      const frame = protocol.neighbourRequest(responder.link, address, to)
      return frame ? [{ responder, frame }] : []
    })
    const answers: AddressAnswer[] = []
    let sentAt = Number.NaN
    let answered = (): void => {}
    // Several hosts may reply to a broadcast.
    const isComplete = new Promise<void>(resolve => {
      answered = () => {
        const ms = clock.now() - sentAt
        if (ms <= query.waitMs) this.roundTripMs = Math.max(ms, 0.75 * (this.roundTripMs ?? 0))
        sentAt = Number.NaN
        if (to) resolve()
      }
    })
    const pending: PendingQuery = { address, key: String(address), answers, answered }
    const sent = await Promise.all(
      requests.map(async ({ responder, frame }) => {
        const socket = await this.#socketOn(responder)
        if (!socket || this.#closed) return undefined
        socket.pending.add(pending)
        this.#updateFilter(socket)
        await new Promise<void>(resolve =>
          responder.request(frame, () => {
            sentAt = clock.now()
            resolve()
            return true
          }),
        )
        return socket
      }),
    )
    const sockets = sent.filter(socket => socket !== undefined)
    if (sockets.length === 0) return undefined
    for (const ms of [query.waitMs, drainMs]) await within(clock, ms, isComplete)
    for (const socket of sockets) {
      socket.pending.delete(pending)
      this.#updateFilter(socket)
    }
    return answers
  }

  /** Sets the packet filter to the addresses of the pending queries. Without queries, the filter drops every frame. */
  #updateFilter({ frames, pending }: ReplySocket): void {
    if (!this.#closed)
      frames.setFilter(this.#options.protocol.filter([...pending].map(query => query.address)))
  }

  #socketOn(responder: InterfaceResponder): Promise<ReplySocket | undefined> {
    let opening = this.#sockets.get(responder)
    if (!opening) {
      opening = this.#open(responder)
      this.#sockets.set(responder, opening)
    }
    return opening
  }

  async #open(responder: InterfaceResponder): Promise<ReplySocket | undefined> {
    const { network, protocol } = this.#options
    try {
      const frames = await network.frames(responder.link.index, protocol.etherType, protocol.filter([]))
      const socket: ReplySocket = { frames, pending: new Set() }
      frames.closed(() => this.#sockets.delete(responder))
      frames.receive(frame => this.#receive(frame, responder.link, socket))
      return socket
    } catch {
      // The responder hits the same error and reports it.
      this.#sockets.delete(responder)
      return undefined
    }
  }

  #receive(frame: Uint8Array, link: Link, { pending }: ReplySocket): void {
    const answer = this.#options.protocol.readReply(frame, link)
    if (!answer) return
    const key = String(answer.address)
    const mac = formatMac(answer.mac)
    for (const query of pending) {
      if (query.key !== key) continue
      if (!query.answers.some(known => known.mac === mac && known.interface === link.name))
        query.answers.push({ mac, interface: link.name })
      query.answered()
    }
  }

  /** Closes the socket of a removed interface. */
  release(responder: InterfaceResponder): void {
    const opening = this.#sockets.get(responder)
    this.#sockets.delete(responder)
    void opening?.then(socket => socket?.frames[Symbol.asyncDispose]()).catch(() => {})
  }

  [Symbol.dispose](): void {
    this.#closed = true
    for (const responder of this.#sockets.keys()) this.release(responder)
  }
}
