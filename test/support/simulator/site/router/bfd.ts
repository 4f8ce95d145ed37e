import type { Clock } from '@carillon/core'
import type { Datagrams } from '@carillon/runtime'

export const bfdPort = 3784

const states = { adminDown: 0, down: 1, init: 2, up: 3 } as const
const flags = { poll: 0x20, final: 0x10 } as const
const intervalMs = 300
const multiplier = 3

/** The router's side of a single-hop BFD session (RFC 5880), without echo packets. */
export class BfdSession {
  readonly #socket: Datagrams
  readonly #peer: string
  readonly #clock: Clock
  readonly #failed: () => void
  #state: number = states.down
  #peerDiscriminator = 0
  #cancelDetection = (): void => {}

  constructor(socket: Datagrams, peer: string, clock: Clock, failed: () => void) {
    this.#socket = socket
    this.#peer = peer
    this.#clock = clock
    this.#failed = failed
    this.#transmit()
  }

  /** Section 6.8.6. */
  receive(bytes: Uint8Array): void {
    const packet = Buffer.from(bytes)
    const remote = packet.readUInt8(1) >> 6
    this.#peerDiscriminator = packet.readUInt32BE(4)

    // An administrative stop is no failure of the path (RFC 5882 section 3.2).
    if (remote === states.adminDown) this.#state = states.down
    else if (remote === states.down && this.#state === states.up) this.#fail()
    else if (remote === states.down) this.#state = states.init
    else if (remote === states.init || this.#state === states.init) this.#state = states.up

    if (packet.readUInt8(1) & flags.poll) this.#send(flags.final)
    const detectionMs = packet.readUInt8(2) * Math.max(intervalMs, packet.readUInt32BE(12) / 1000)
    this.#cancelDetection()
    this.#cancelDetection = this.#clock.after(detectionMs, () => this.#fail())
  }

  #fail(): void {
    if (this.#state === states.up) this.#failed()
    this.#state = states.down
    this.#peerDiscriminator = 0
  }

  #transmit(): void {
    this.#send(0)
    this.#clock.after(intervalMs, () => this.#transmit())
  }

  /** Section 4.1. */
  #send(flag: number): void {
    const packet = Buffer.alloc(24)
    packet.set([1 << 5, (this.#state << 6) | flag, multiplier, packet.length])
    const words = [1, this.#peerDiscriminator, 1000 * intervalMs, 1000 * intervalMs]
    for (const [i, word] of words.entries()) packet.writeUInt32BE(word, 4 + 4 * i)
    this.#socket.send({ address: this.#peer, port: bfdPort }, packet)
  }
}
