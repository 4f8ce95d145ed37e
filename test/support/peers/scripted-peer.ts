import type { Readable, Writable } from 'node:stream'
import {
  type Attributes,
  afis,
  type Capability,
  decodeMessage,
  encodeMessage,
  Framer,
  type Message,
  safis,
} from '@carillon/bgp/wire'
import { parseAddress } from '@carillon/runtime'

const dialect = { fourOctetAs: true, extendedMessage: false }
const ipv4 = { afi: afis.ipv4, safi: safis.unicast }

export interface PeerOptions {
  readonly as: number
  /** In seconds. The peer sends no periodic keepalives, so any other value expires. @default 0, which disables the hold timer */
  readonly holdTime?: number
  /** The graceful restart capability. */
  readonly restart?: {
    readonly restartTime: number
    readonly forwarding: boolean
    readonly notification: boolean
  }
}

/** A TCP connection to a router. */
export interface PeerConnection {
  readonly input: Readable
  readonly output: Writable
  close(): void
}

/** One BGP connection that sends only the messages that a test asks for. */
export class ScriptedPeer {
  /** `established` once the router has confirmed the OPEN. */
  state: 'opening' | 'established' | 'closed' = 'opening'
  readonly #address: string
  readonly #connection: PeerConnection

  constructor(address: string, connection: PeerConnection, { as, holdTime = 0, restart }: PeerOptions) {
    this.#address = address
    this.#connection = connection

    const framer = new Framer(true)
    connection.output.on('error', () => {})
    connection.input.on('close', () => {
      this.state = 'closed'
    })
    connection.input.on('data', (chunk: Uint8Array) => {
      framer.push(new Uint8Array(chunk))
      for (let bytes = framer.next(); bytes; bytes = framer.next()) {
        const { type } = decodeMessage(bytes, dialect).message
        if (type === 'open') this.send({ type: 'keepalive' })
        if (type === 'keepalive') this.state = 'established'
      }
    })

    const capabilities: Capability[] = [
      { name: 'multiprotocol', ...ipv4 },
      { name: 'fourOctetAs', as },
    ]
    if (restart) {
      const { forwarding, ...flags } = restart
      capabilities.push({
        name: 'gracefulRestart',
        restarting: true,
        ...flags,
        families: [{ ...ipv4, forwarding }],
      })
    }
    this.send({ type: 'open', version: 4, as, holdTime, routerId: address, capabilities })
  }

  send(message: Message): void {
    this.#connection.output.write(encodeMessage(message, dialect))
  }

  /** Announces a host route, with this peer as its next hop. */
  announce(address: string, path: readonly number[], more: Attributes = {}): void {
    const asPath = path.length > 0 ? [{ type: 'sequence', as: path } as const] : []
    const attributes = { origin: 'igp', asPath, nextHop: parseAddress(this.#address), ...more } as const
    this.send({
      type: 'update',
      withdrawn: [],
      attributes,
      announced: [{ address: parseAddress(address), length: 32 }],
    })
  }

  withdraw(address: string): void {
    this.send({
      type: 'update',
      withdrawn: [{ address: parseAddress(address), length: 32 }],
      attributes: {},
      announced: [],
    })
  }

  /** Closes the connection without a NOTIFICATION. */
  close(): void {
    this.#connection.close()
  }
}
