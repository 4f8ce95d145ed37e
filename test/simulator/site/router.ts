import { decodeMessage, encodeMessage, Framer, type Message } from '@carillon/bgp/wire'
import { type Clock, formatAddress, type Stream } from '@carillon/core'
import type { MemoryMachine } from '@carillon/core/testing'

export const routerAs = 65000
export const holdTimeMs = 9000
const dialect = { fourOctetAs: true, extendedMessage: false }

/** A passive BGP router with a hold timer, and without graceful restart. */
export class Router {
  readonly address: string
  readonly #clock: Clock
  /** By peer address. */
  readonly #sessions = new Map<string, { readonly routes: Set<string>; readonly end: () => void }>()

  constructor({ host }: MemoryMachine, clock: Clock) {
    this.address = host.addresses[0] ?? ''
    this.#clock = clock
    void host
      .listen({ address: this.address, port: 179 })
      .then(listener => listener.accept(stream => this.#accept(stream)))
  }

  /** Whether the router has a route to `address` through this peer. */
  routes(address: string, peer: string): boolean {
    return this.#sessions.get(peer)?.routes.has(address) ?? false
  }

  #accept(stream: Stream): void {
    const peer = stream.remote.address
    const [framer, routes] = [new Framer(true), new Set<string>()]
    const send = (message: Message): boolean => stream.write(encodeMessage(message, dialect))
    const end = (): void => {
      routes.clear()
      stream.destroy()
    }
    let negotiatedMs = holdTimeMs
    let cancelHoldTimer = this.#clock.after(holdTimeMs, end)
    const keepAlive = (): void => {
      if (stream.destroyed) return
      send({ type: 'keepalive' })
      this.#clock.after(negotiatedMs / 3, keepAlive)
    }
    const receive = (message: Message): void => {
      cancelHoldTimer()
      if (message.type === 'open') negotiatedMs = Math.min(holdTimeMs, 1000 * message.holdTime)
      cancelHoldTimer = this.#clock.after(negotiatedMs, end)
      if (message.type === 'open') {
        this.#sessions.get(peer)?.end()
        this.#sessions.set(peer, { routes, end })
        const capabilities = [{ name: 'fourOctetAs', as: routerAs }] as const
        send({
          type: 'open',
          version: 4,
          as: routerAs,
          holdTime: holdTimeMs / 1000,
          routerId: this.address,
          capabilities,
        })
        keepAlive()
      } else if (message.type === 'update') {
        for (const { address } of message.withdrawn) routes.delete(formatAddress(address))
        for (const { address } of message.announced) routes.add(formatAddress(address))
      } else if (message.type === 'notification') end()
    }
    for (const event of ['end', 'close', 'error']) stream.on(event, end)
    stream.on('data', (chunk: Uint8Array) => {
      framer.push(new Uint8Array(chunk))
      for (let bytes = framer.next(); bytes; bytes = framer.next())
        receive(decodeMessage(bytes, dialect).message)
    })
  }
}
