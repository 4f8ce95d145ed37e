import { type AddressBytes, type Clock, parseAddress } from '@carillon/runtime'
import type { SessionKey } from '../options.ts'
import { ECHO_PORT, FULL_TTL } from '../ports.ts'
import { decodeEcho, encodeEcho } from '../wire/echo.ts'
import { encodeUdpFrame, type UdpFrame } from '../wire/udp.ts'
import { type PeerLink, sameBytes } from './peer-link.ts'

/** Number of echo packets whose sending time is kept. */
const MAX_TRACKED = 64

/** The session that an `EchoSession` belongs to, and its callbacks. */
export interface EchoListener {
  readonly key: SessionKey
  readonly discriminator: number
  /** `problem`: why echo packets cannot be exchanged; undefined when they can. */
  availabilityChanged(problem: string | undefined): void
  /** An echo packet came back. */
  returned(roundTripMs: number): void
}

/** Echo packets of one session: ours, which the peer returns, and the peer's, which we return. */
export class EchoSession {
  readonly listener: EchoListener
  readonly peer: AddressBytes
  readonly #clock: Clock
  readonly #key: Uint8Array
  readonly #sentAt = new Map<number, number>()
  #sequence = 0
  #peerMac: Uint8Array | undefined

  /** `key`: 8 secret bytes. */
  constructor(listener: EchoListener, clock: Clock, key: Uint8Array) {
    this.listener = listener
    this.peer = parseAddress(listener.key.peer)
    this.#clock = clock
    this.#key = key
  }

  /** The next echo packet, addressed to this host for the peer to forward; undefined until the peer's MAC address is known. */
  next({ link, local }: PeerLink): Uint8Array | undefined {
    if (this.#peerMac === undefined) return undefined
    this.#sequence = (this.#sequence + 1) >>> 0
    this.#sentAt.set(this.#sequence, this.#clock.now())
    this.#sentAt.delete(this.#sequence - MAX_TRACKED)
    return encodeUdpFrame({
      destinationMac: this.#peerMac,
      sourceMac: link.mac,
      source: local,
      destination: local,
      sourcePort: ECHO_PORT,
      destinationPort: ECHO_PORT,
      ttl: FULL_TTL,
      payload: encodeEcho({
        discriminator: this.listener.discriminator,
        sequence: this.#sequence,
        key: this.#key,
      }),
    })
  }

  /** Learns the peer's MAC address from a control packet. TTL 255 proves that the frame was not routed. */
  learnMac({ source, sourceMac, ttl }: UdpFrame): void {
    if (ttl !== FULL_TTL || !sameBytes(source, this.peer)) return
    if (this.#peerMac === undefined || !sameBytes(this.#peerMac, sourceMac)) this.#peerMac = sourceMac.slice()
  }

  /** Whether the frame is from the peer and is not addressed to the peer itself. */
  isFromPeer({ destination, source }: UdpFrame): boolean {
    return sameBytes(source, this.peer) && !sameBytes(destination, this.peer)
  }

  /** Handles an echo packet of this session; false for any other frame. */
  receive({ payload }: UdpFrame): boolean {
    const echo = decodeEcho(payload)
    if (echo?.discriminator !== this.listener.discriminator || !sameBytes(echo.key, this.#key)) return false
    const sentAt = this.#sentAt.get(echo.sequence)
    // A duplicate is ignored.
    if (sentAt !== undefined && this.#sentAt.delete(echo.sequence))
      this.listener.returned(this.#clock.now() - sentAt)
    return true
  }

  /** The frame as the peer expects it back: forwarded once. Undefined if it is not an echo packet of the peer. */
  reflection(frame: UdpFrame, { link }: PeerLink): Uint8Array | undefined {
    if (frame.ttl !== FULL_TTL || !sameBytes(frame.destination, this.peer)) return undefined
    if (this.#peerMac === undefined || !sameBytes(frame.sourceMac, this.#peerMac)) return undefined
    return encodeUdpFrame({
      ...frame,
      destinationMac: frame.sourceMac,
      sourceMac: link.mac,
      ttl: frame.ttl - 1,
    })
  }
}
