import type { Gossip } from '@carillon/gossip'
import { CarillonError, type Clock, type Logger } from '@carillon/runtime'
import { isRecord, markUrgent } from '@carillon/runtime/unstable'

/** A JSON message between members. */
export interface Frame {
  readonly from: string
  readonly [field: string]: unknown
}

/** Returns whether the handler consumed the frame. */
type FrameHandler = (frame: Frame) => boolean

interface TransportOptions {
  readonly gossip: Gossip
  readonly name: string
  readonly clock: Clock
  readonly log: Logger
}

/** Largest frame for one datagram. With label and encryption, the packet stays below the usual MTU. */
const maxDatagramBytes = 1000

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/** Sends and receives frames through the gossip layer. Frames to this member are looped back. */
export class Transport {
  readonly #options: TransportOptions
  readonly #handlers: FrameHandler[] = []

  constructor(options: TransportOptions) {
    this.#options = options
    options.gossip.on('user:message', payload => this.#receive(payload))
  }

  /** The name of this member. */
  get name(): string {
    return this.#options.name
  }

  /** Registers a handler for the frames that no earlier handler consumes. */
  onFrame(handler: FrameHandler): void {
    this.#handlers.push(handler)
  }

  /** Sends an encoded frame over a new TCP connection. Rejects with `MESSAGE_TOO_LARGE` above 20 MB. */
  async send(to: string, frame: string): Promise<boolean> {
    const payload = encoder.encode(frame)
    if (to === this.#options.name) return this.#loopBack(payload)
    try {
      return await this.#options.gossip.tell(to, payload, { reliable: true })
    } catch (error) {
      if (error instanceof CarillonError && error.code === 'MESSAGE_TOO_LARGE') throw error
      // The gossip layer is closing.
      return false
    }
  }

  /** Sends a short frame in one UDP datagram, without retransmission. */
  sendDatagram(to: string, fields: Readonly<Record<string, unknown>>): void {
    this.#sendDatagram(to, encoder.encode(JSON.stringify({ from: this.name, ...fields })))
  }

  /** Sends an encoded frame in one UDP datagram. Returns false, and sends nothing, if the frame is too large. */
  trySendDatagram(to: string, frame: string): boolean {
    if (Buffer.byteLength(frame) > maxDatagramBytes) return false
    this.#sendDatagram(to, encoder.encode(frame))
    return true
  }

  #sendDatagram(to: string, payload: Uint8Array): void {
    const { gossip, name } = this.#options
    if (to === name) this.#loopBack(payload)
    // The send rejects while the gossip layer is closing.
    else void gossip.tell(to, markUrgent(payload)).catch(() => {})
  }

  #loopBack(payload: Uint8Array): true {
    const { gossip, clock } = this.#options
    clock.after(0, () => gossip.emit('user:message', payload))
    return true
  }

  #receive(payload: Uint8Array): void {
    let frame: unknown
    try {
      frame = JSON.parse(decoder.decode(payload))
    } catch {
      this.#options.log.debug({ bytes: payload.length }, 'dropping a user message that is not JSON')
      return
    }
    if (isRecord(frame) && typeof frame.from === 'string') {
      const read = frame as Frame
      this.#handlers.some(handler => handler(read))
    }
  }
}
