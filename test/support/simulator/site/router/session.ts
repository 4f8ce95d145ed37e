import {
  afis,
  type Capability,
  decodeMessage,
  encodeMessage,
  endOfRib,
  Framer,
  hardResetReason,
  type Message,
  type NotificationMessage,
  notification,
  type OpenMessage,
  type RouteFamily,
  safis,
  type UpdateMessage,
} from '@carillon/bgp/wire'
import type { Clock } from '@carillon/core'
import type { Stream } from '@carillon/runtime'

export const families: readonly RouteFamily[] = ['ipv4', 'ipv6']
const dialect = { fourOctetAs: true, extendedMessage: false }

/** The router's side of every session. */
export interface SessionSettings {
  readonly as: number
  readonly routerId: string
  readonly holdTimeMs: number
  /** The router offers graceful restart after a NOTIFICATION (RFC 8538). */
  readonly gracefulNotification: boolean
}

export interface SessionListener {
  /** The peer's OPEN has arrived. Returns false to refuse the connection. */
  admit(session: Session): boolean
  established(session: Session): void
  update(session: Session, message: UpdateMessage): void
  /** @param isGraceful the peer's routes are to be retained */
  ended(session: Session, isGraceful: boolean): void
}

type Named<Name> = Extract<Capability, { readonly name: Name }>

/** The passive side of one BGP connection, with its hold timer and keepalives. */
export class Session {
  readonly connectedAt: number
  /** The arrival of the peer's last message. */
  receivedAt: number
  readonly #stream: Stream
  readonly #clock: Clock
  readonly #settings: SessionSettings
  readonly #listener: SessionListener
  #state: 'connected' | 'openConfirm' | 'established' | 'ended' = 'connected'
  #open: OpenMessage | undefined
  #holdTimeMs: number
  #cancelHoldTimer = (): void => {}

  constructor(stream: Stream, clock: Clock, settings: SessionSettings, listener: SessionListener) {
    this.connectedAt = clock.now()
    this.receivedAt = clock.now()
    this.#stream = stream
    this.#clock = clock
    this.#settings = settings
    this.#listener = listener
    this.#holdTimeMs = settings.holdTimeMs
    this.#restartHoldTimer()

    const framer = new Framer(true)
    for (const event of ['end', 'close', 'error']) stream.on(event, () => this.end())
    stream.on('data', (chunk: Uint8Array) => {
      framer.push(new Uint8Array(chunk))
      for (let bytes = framer.next(); bytes && this.#state !== 'ended'; bytes = framer.next())
        this.#receive(decodeMessage(bytes, dialect).message)
    })
  }

  get isInternal(): boolean {
    return (this.#offered('fourOctetAs')[0]?.as ?? this.#open?.as) === this.#settings.as
  }

  /** The peer's graceful restart capability. */
  get restart(): Named<'gracefulRestart'> | undefined {
    return this.#offered('gracefulRestart')[0]
  }

  #offered<Name extends Capability['name']>(name: Name): readonly Named<Name>[] {
    return this.#open?.capabilities.filter((each): each is Named<Name> => each.name === name) ?? []
  }

  cease(): void {
    const last = notification('cease', 'administrativeShutdown')
    this.#send(last)
    this.end(last)
  }

  /** @param last the NOTIFICATION, from either side, that ends the connection */
  end(last?: NotificationMessage): void {
    if (this.#state === 'ended') return
    const wasEstablished = this.#state === 'established'
    this.#state = 'ended'
    this.#cancelHoldTimer()
    this.#stream.destroy()
    if (wasEstablished) this.#listener.ended(this, this.#isGraceful(last))
  }

  /** RFC 4724 section 4.2 covers only a lost connection. RFC 8538 section 4 adds every NOTIFICATION except Hard Reset. */
  #isGraceful(last: NotificationMessage | undefined): boolean {
    if (!this.restart) return false
    if (!last) return true
    return this.restart.notification && this.#settings.gracefulNotification && !hardResetReason(last)
  }

  #receive(message: Message): void {
    this.receivedAt = this.#clock.now()
    if (message.type === 'notification') this.end(message)
    else if (message.type === 'open') this.#answer(message)
    else if (message.type === 'update') this.#listener.update(this, message)
    else if (message.type === 'keepalive' && this.#state === 'openConfirm') this.#establish()
    this.#restartHoldTimer()
  }

  #answer(open: OpenMessage): void {
    this.#open = open
    if (!this.#listener.admit(this)) {
      this.end()
      return
    }

    const { as, routerId, holdTimeMs, gracefulNotification } = this.#settings
    const capabilities: readonly Capability[] = [
      ...families.map(family => ({ name: 'multiprotocol', afi: afis[family], safi: safis.unicast }) as const),
      { name: 'fourOctetAs', as },
      // Without families, the router is only a helper for restarting peers.
      {
        name: 'gracefulRestart',
        restarting: false,
        notification: gracefulNotification,
        restartTime: 0,
        families: [],
      },
    ]
    this.#state = 'openConfirm'
    this.#holdTimeMs = Math.min(holdTimeMs, 1000 * open.holdTime)
    this.#send({ type: 'open', version: 4, as, holdTime: holdTimeMs / 1000, routerId, capabilities })
    this.#keepAlive()
  }

  #establish(): void {
    this.#state = 'established'
    this.#listener.established(this)
    // The router originates no routes.
    for (const family of families)
      if (this.#offered('multiprotocol').some(({ afi }) => afi === afis[family])) this.#send(endOfRib(family))
  }

  #keepAlive(): void {
    if (this.#state === 'ended') return
    this.#send({ type: 'keepalive' })
    if (this.#holdTimeMs > 0) this.#clock.after(this.#holdTimeMs / 3, () => this.#keepAlive())
  }

  #restartHoldTimer(): void {
    this.#cancelHoldTimer()
    if (this.#state === 'ended' || this.#holdTimeMs === 0) return
    this.#cancelHoldTimer = this.#clock.after(this.#holdTimeMs, () => {
      const expired = notification('holdTimer', 'unspecific')
      this.#send(expired)
      this.end(expired)
    })
  }

  #send(message: Message): void {
    this.#stream.write(encodeMessage(message, dialect))
  }
}
