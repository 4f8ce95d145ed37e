import { type Datagrams, type Endpoint, familyOf, parseAddress } from '@carillon/runtime'
import { decodeMonitorAck, type MonitorAck } from '../swim/monitor-ack.ts'
import { type NonMemberOptions, noSource, wireOf } from '../transport/non-member-options.ts'
import { decodePacket, encodeMessage, encodePacket, type WireOptions } from '../wire/index.ts'
import { successor } from '../wire/successor.ts'

/** Callbacks for the messages that members send to a non-member monitor. */
export interface HostPingerListener {
  /**
   * Called for each ack.
   * @param hasBroadcasts the ack carried piggybacked broadcasts, which uses up their limited retransmissions
   */
  readonly onAck: (seqNo: number, hasBroadcasts: boolean, ack: MonitorAck) => void
  /** Called when a member requests an indirect ping to `name`, because it gets no response from that peer. */
  readonly onSilenceReported: (name: string) => void
}

const wildcards = { 4: '0.0.0.0', 6: '::' } as const

/**
 * Pings members from outside the cluster. The pings name no source address, so acks go to the packet's source
 * and work through NAT.
 */
export class HostPinger implements AsyncDisposable {
  readonly #wire: WireOptions
  readonly #sockets: ReadonlyMap<4 | 6, Datagrams>
  #seqNo: number

  private constructor(wire: WireOptions, sockets: ReadonlyMap<4 | 6, Datagrams>, random: () => number) {
    this.#wire = wire
    this.#sockets = sockets
    this.#seqNo = Math.floor(random() * 2 ** 32)
  }

  /** Opens a socket for each address family that the host has. Rejects if it has none. */
  static async open(
    options: NonMemberOptions & { readonly random: () => number },
    { onAck, onSilenceReported }: HostPingerListener,
  ): Promise<HostPinger> {
    const { network, random } = options
    const wire = wireOf(options)
    const opened = await Promise.allSettled(
      ([4, 6] as const).map(
        async family => [family, await network.datagrams({ address: wildcards[family], port: 0 })] as const,
      ),
    )
    const sockets = new Map(opened.flatMap(result => (result.status === 'fulfilled' ? [result.value] : [])))
    const [first] = opened
    if (sockets.size === 0 && first?.status === 'rejected') throw first.reason
    for (const socket of sockets.values())
      socket.receive((_from, bytes) => {
        const { messages } = decodePacket(bytes, wire)
        for (const message of messages)
          if (message.type === 'ack')
            onAck(message.seqNo, messages.length > 1, decodeMonitorAck(message.payload))
          else if (message.type === 'indirectPing') onSilenceReported(message.node)
      })
    return new HostPinger(wire, sockets, random)
  }

  /** Sends a ping and returns its sequence number. */
  ping(to: Endpoint): number {
    this.#seqNo = successor(this.#seqNo)
    const seqNo = this.#seqNo
    this.#send(to, encodeMessage({ type: 'ping', seqNo, node: '', ...noSource }))
    return seqNo
  }

  /** Sends an indirect ping through `relay` and returns its sequence number. */
  pingThrough(relay: Endpoint, { address, port }: Endpoint): number {
    this.#seqNo = successor(this.#seqNo)
    const seqNo = this.#seqNo
    const target = parseAddress(address)
    this.#send(
      relay,
      encodeMessage({ type: 'indirectPing', seqNo, target, port, node: '', nack: false, ...noSource }),
    )
    return seqNo
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled([...this.#sockets.values()].map(socket => socket[Symbol.asyncDispose]()))
  }

  #send(to: Endpoint, message: Uint8Array): void {
    this.#sockets.get(familyOf(to.address))?.send(to, encodePacket([message], this.#wire))
  }
}
