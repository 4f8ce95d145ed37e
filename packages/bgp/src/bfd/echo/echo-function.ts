import { type Clock, type Family, type Frames, familyOf, type Network } from '@carillon/runtime'
import type { Devices } from '../devices.ts'
import { controlPorts } from '../ports.ts'
import { decodeUdpFrame, etherTypes } from '../wire/udp.ts'
import { EchoReflector } from './echo-reflector.ts'
import { type EchoListener, EchoSession } from './echo-session.ts'
import { bfdFilter } from './filter.ts'
import { findPeerLink, type PeerLink, sameBytes } from './peer-link.ts'

const RETRY_MS = 5000
const KEY_BYTES = 8

/** Dependencies and callbacks of the echo function. */
export interface EchoFunctionContext {
  readonly network: Network
  readonly clock: Clock
  readonly random: () => number
  readonly devices: Devices
  dropped(): void
}

/** A packet socket on one interface, shared by the sessions whose peers are on that interface. */
interface PacketSocket {
  /** Kept up to date, because the interface's MAC address may change. */
  peerLink: PeerLink
  readonly sessions: Set<EchoSession>
  frames: Frames | undefined
  problem: string | undefined
}

interface SessionBinding {
  peerLink: PeerLink | undefined
  socket: PacketSocket | undefined
  /** The problem last reported to the listener; null before the first report. */
  reported: string | undefined | null
}

/**
 * The echo function of single-hop sessions (RFC 5880 section 6.4, RFC 5881 section 4). Our echo packets are
 * addressed to our own IP address and the peer's MAC address, so that the peer forwards them back. The peer's
 * echo packets are looped back here, regardless of whether the kernel forwards packets.
 */
export class EchoFunction implements AsyncDisposable {
  readonly #context: EchoFunctionContext
  readonly #sessions = new Map<EchoSession, SessionBinding>()
  readonly #sockets = new Map<string, PacketSocket>()
  readonly #reflector: EchoReflector
  readonly #unwatch: () => void
  #cancelRetry: (() => void) | undefined

  constructor(context: EchoFunctionContext) {
    this.#context = context
    this.#reflector = new EchoReflector(context.network, context.dropped)
    this.#unwatch = context.devices.watch(() => this.#reconcile())
  }

  /** Starts the echo function of a session. The listener is notified of its availability. */
  open(listener: EchoListener): EchoSession {
    const { clock, devices, random } = this.#context
    const key = Uint8Array.from({ length: KEY_BYTES }, () => Math.floor(random() * 256))
    const session = new EchoSession(listener, clock, key)
    this.#sessions.set(session, { peerLink: undefined, socket: undefined, reported: null })
    devices.load().then(
      () => this.#reconcile(),
      error => this.#report(session, String(error)),
    )
    return session
  }

  close(session: EchoSession): void {
    this.#sessions.get(session)?.socket?.sessions.delete(session)
    this.#sessions.delete(session)
    this.#reconcile()
  }

  /** Sends the next echo packet of a session. False if that is not possible. */
  send(session: EchoSession): boolean {
    const at = this.#sessions.get(session)
    const frame = at?.peerLink && session.next(at.peerLink)
    if (!frame || !at.socket?.frames) return false
    at.socket.frames.send(frame)
    return true
  }

  /** Opens and closes sockets as sessions and interfaces need them. */
  #reconcile(): void {
    for (const [session, at] of this.#sessions) {
      const peerLink = findPeerLink(this.#context.devices.current, session.listener.key)
      const socket = peerLink && this.#socketAt(peerLink)
      if (at.socket !== socket) at.socket?.sessions.delete(session)
      socket?.sessions.add(session)
      at.peerLink = peerLink
      at.socket = socket
      if (socket === undefined)
        this.#report(session, `no Ethernet interface is in the network of ${session.listener.key.peer}`)
      else if (socket.problem !== undefined) this.#report(session, socket.problem)
      else if (socket.frames) this.#report(session, undefined)
    }
    for (const [socketKey, socket] of this.#sockets)
      if (socket.sessions.size === 0) this.#close(socketKey, socket)
    this.#reflector.serve([...this.#sessions.keys()].map(({ listener }) => listener.key))
  }

  #report(session: EchoSession, problem: string | undefined): void {
    const at = this.#sessions.get(session)
    if (at === undefined || at.reported === problem) return
    at.reported = problem
    session.listener.availabilityChanged(problem)
  }

  #socketAt(peerLink: PeerLink): PacketSocket {
    const family: Family = familyOf(peerLink.local)
    const socketKey = `${peerLink.link.index} ${family}`
    const known = this.#sockets.get(socketKey)
    if (known) {
      known.peerLink = peerLink
      return known
    }
    const socket: PacketSocket = { peerLink, sessions: new Set(), frames: undefined, problem: undefined }
    this.#sockets.set(socketKey, socket)
    void this.#open(socketKey, socket, family)
    return socket
  }

  async #open(socketKey: string, socket: PacketSocket, family: Family): Promise<void> {
    const etherType = family === 4 ? etherTypes.ipv4 : etherTypes.ipv6
    try {
      const frames = await this.#context.network.frames(
        socket.peerLink.link.index,
        etherType,
        bfdFilter(family),
      )
      if (this.#sockets.get(socketKey) !== socket) return void (await frames[Symbol.asyncDispose]())
      frames.receive(frame => this.#receive(socket, frames, frame))
      frames.closed(error => this.#fail(socket, error))
      socket.frames = frames
    } catch (error) {
      this.#fail(socket, error)
    }
    this.#reconcile()
  }

  #fail(socket: PacketSocket, error: unknown): void {
    socket.frames = undefined
    socket.problem = error instanceof Error ? error.message : String(error)
    this.#cancelRetry ??= this.#context.clock.after(RETRY_MS, () => {
      this.#cancelRetry = undefined
      for (const [socketKey, candidate] of this.#sockets)
        if (candidate.problem !== undefined) this.#close(socketKey, candidate)
      this.#reconcile()
    })
    this.#reconcile()
  }

  #close(socketKey: string, socket: PacketSocket): void {
    this.#sockets.delete(socketKey)
    void socket.frames?.[Symbol.asyncDispose]().then(undefined, () => {})
  }

  #receive(socket: PacketSocket, frames: Frames, bytes: Uint8Array): void {
    const frame = decodeUdpFrame(bytes)
    // A promiscuous interface also receives frames for other hosts.
    if (!frame || !sameBytes(frame.destinationMac, socket.peerLink.link.mac)) return
    if (frame.destinationPort === controlPorts.singleHop) {
      for (const session of socket.sessions) session.learnMac(frame)
      return
    }
    for (const session of socket.sessions) {
      if (session.receive(frame)) return
      const back = session.reflection(frame, socket.peerLink)
      if (back) {
        frames.send(back)
        return
      }
    }
    // Packets from a peer to our address are returned by the reflector.
    if (![...socket.sessions].some(session => session.isFromPeer(frame))) this.#context.dropped()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#unwatch()
    this.#cancelRetry?.()
    this.#sessions.clear()
    for (const [socketKey, socket] of this.#sockets) this.#close(socketKey, socket)
    await this.#reflector[Symbol.asyncDispose]()
  }
}
