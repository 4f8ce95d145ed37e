import type { Datagrams, Heartbeats, HeartbeatsSeen, RunningHeartbeats } from '@carillon/runtime'
import type { MessageCounters } from '../message-counters.ts'
import { endpointOf, type NodeAddress } from '../swim/node-address.ts'
import { broadcastRoom } from '../wire/budget.ts'
import { encodePacket, type PacketOptions, type Ping, type WireOptions } from '../wire/index.ts'
import { outgoingKey } from '../wire/options.ts'
import type { Dialer } from './dialer.ts'

/** Sends messages. No method throws or rejects: a failure counts as no response. */
export interface Transport {
  /** Sends one datagram of encoded messages. */
  packet(to: NodeAddress, parts: readonly Uint8Array[], checksum: boolean): void
  /** Sends a constant message, such as the heartbeat, from a cached packet. */
  repeat(to: NodeAddress, message: Uint8Array): void
  /**
   * Offloads sending and counting heartbeats to the socket, which calls `ended` when it hands control back.
   * Returns undefined if the socket does not support that.
   */
  heartbeats?(options: HeartbeatOptions, ended: () => void): MemberHeartbeats | undefined
  /** Bytes available for broadcasts, either piggybacked on a message of `carrier` bytes or in a packet of their own. */
  room(carrier?: number): number
  /** Pings over TCP. Resolves to false if no ack arrives in time. Calls `accepted` once the connection is established. */
  streamPing(to: NodeAddress, ping: Ping, timeoutMs: number, accepted?: () => void): Promise<boolean>
}

/** `Heartbeats` with member addresses instead of endpoints. */
export interface HeartbeatOptions extends Omit<Heartbeats, 'bytes' | 'to' | 'from'> {
  readonly message: Uint8Array
  readonly to: readonly NodeAddress[]
  /** The members to monitor. `packet` is the member's raw heartbeat packet. */
  readonly from: readonly {
    readonly at: NodeAddress
    readonly packet: Uint8Array
    readonly heardMs: number
  }[]
}

/** A running heartbeat offload. */
export interface MemberHeartbeats extends RunningHeartbeats {
  /** Whether the primary key has changed since the offload started. */
  isOutdated(): boolean
}

interface NetworkTransportOptions {
  readonly datagrams: Datagrams
  readonly dialer: Dialer
  readonly counters: MessageCounters
  readonly wire: WireOptions
  readonly udpBufferSize: number
}

/** Sends on the sockets of a member. */
export class NetworkTransport implements Transport {
  readonly #options: NetworkTransportOptions
  readonly #withChecksum: PacketOptions
  #last:
    | { readonly message: Uint8Array; readonly key: Uint8Array | undefined; readonly bytes: Uint8Array }
    | undefined
  #closed = false

  constructor(options: NetworkTransportOptions) {
    this.#options = options
    this.#withChecksum = { ...options.wire, checksum: true }
  }

  packet(to: NodeAddress, parts: readonly Uint8Array[], checksum: boolean): void {
    if (this.#closed) return
    this.#send(to, encodePacket(parts, checksum ? this.#withChecksum : this.#options.wire))
  }

  repeat(to: NodeAddress, message: Uint8Array): void {
    if (!this.#closed) this.#send(to, this.#repeated(message))
  }

  /**
   * Encodes a constant message once per key. Receivers can then recognise the packet without decrypting it,
   * and the repetition tells an eavesdropper nothing beyond the packet timing.
   */
  #repeated(message: Uint8Array): Uint8Array {
    const { wire } = this.#options
    const key = outgoingKey(wire)
    if (this.#last?.message !== message || this.#last.key !== key)
      this.#last = { message, key, bytes: encodePacket([message], wire) }
    return this.#last.bytes
  }

  #send(to: NodeAddress, bytes: Uint8Array): void {
    const { datagrams, counters } = this.#options
    counters.sent(bytes.length)
    datagrams.send(endpointOf(to), bytes)
  }

  heartbeats(
    { message, to, from, ...times }: HeartbeatOptions,
    ended: () => void,
  ): MemberHeartbeats | undefined {
    if (this.#closed) return undefined
    const { datagrams, counters } = this.#options
    const bytes = this.#repeated(message)
    const running = datagrams.heartbeats?.(
      {
        ...times,
        bytes,
        to: to.map(endpointOf),
        from: from.map(({ at, packet, heardMs }) => ({ at: endpointOf(at), bytes: packet, heardMs })),
      },
      ended,
    )
    if (!running) return undefined
    let counted: HeartbeatsSeen | undefined
    const seen = (): HeartbeatsSeen => {
      const now = running.seen()
      counters.sent(bytes.length, now.sent - (counted?.sent ?? 0))
      now.heard.forEach(({ count }, i) => {
        counters.received(from[i]?.packet.length ?? 0, count - (counted?.heard[i]?.count ?? 0))
      })
      counted = now
      return now
    }
    return { seen, stop: () => running.stop(), isOutdated: () => this.#repeated(message) !== bytes }
  }

  room(carrier?: number): number {
    return broadcastRoom(this.#options.udpBufferSize, this.#options.wire, carrier)
  }

  streamPing(to: NodeAddress, ping: Ping, timeoutMs: number, accepted?: () => void): Promise<boolean> {
    return this.#options.dialer.ping(to, ping, timeoutMs, accepted)
  }

  close(): void {
    this.#closed = true
  }
}
