import type { ClientMessage, LeaseClientOptions, QueryPeers } from './lease-client-options.ts'
import type { LeasedAddress } from './leased-address.ts'

/** Sends the messages of one lease through the rate limit, and tracks their transaction and its timeout. */
export class ServerExchange {
  /** Whether the server has acknowledged the lease only with the over-long client identifier. */
  needsOversized = false
  readonly #options: LeaseClientOptions
  readonly #onSent: () => void
  #request: ClientMessage | undefined
  #attempts = 0
  #transaction = 0
  /** Time of the first message since the last ACK. */
  #startedAt: number | undefined
  #sentAt = Number.NEGATIVE_INFINITY
  #sendAt = 0
  #cancelSend: () => void = () => {}

  /** @param onSent called when a queued message has been sent, which sets `sendAt` */
  constructor(options: LeaseClientOptions, onSent: () => void) {
    this.#options = options
    this.#onSent = onSent
  }

  /** The latest DISCOVER or REQUEST. */
  get request(): ClientMessage | undefined {
    return this.#request
  }

  /** The attempts of this transaction; 0: no transaction is open. */
  get attempts(): number {
    return this.#attempts
  }

  get sentAt(): number {
    return this.#sentAt
  }

  /** When the next message is due. Infinite while a message waits for the rate limit, or an address is tentative. */
  get sendAt(): number {
    return this.#sendAt
  }

  get elapsedMs(): number {
    return this.#startedAt === undefined ? 0 : this.#options.clock.now() - this.#startedAt
  }

  /** Whether a reply belongs to the open transaction. */
  expects(transaction: number): boolean {
    return this.#attempts > 0 && transaction === this.#transaction
  }

  /** Abandons the transaction. The next one begins at `at`. */
  restart(at: number): void {
    this.#request = undefined
    this.#attempts = 0
    this.sendNextAt(at)
  }

  /** Drops a message that waits for the rate limit, and makes the next one due at `at`. */
  sendNextAt(at: number): void {
    this.#cancelSend()
    this.#sendAt = at
  }

  /** Makes the next message due at `at`, unless it is due later. */
  postpone(at: number): void {
    this.#sendAt = Math.max(this.#sendAt, at)
  }

  /** Sends the first message of a transaction, or retransmits. */
  attempt(type: 'request' | 'discover', timeoutMs: number, address: string | undefined): void {
    if (this.#attempts === 0) this.#transaction = this.#newTransaction()
    this.send(type, timeoutMs, address)
    this.#attempts++
  }

  /** Queues a message of the open transaction. Its timeout starts when the rate limit lets it pass. */
  send(
    type: 'request' | 'discover',
    timeoutMs: number,
    address: string | undefined,
    more: Pick<ClientMessage, 'server' | 'isOversized'> = {},
  ): void {
    const { clock, random, schedule } = this.#options
    // A REQUEST for an offer repeats the `secs` of the DISCOVER (RFC 2131 section 3.1, step 3).
    const repeated = more.server === undefined ? undefined : this.#request?.elapsed
    this.sendNextAt(Number.POSITIVE_INFINITY)
    const request: ClientMessage = {
      type,
      transaction: this.#transaction,
      elapsed: repeated ?? this.elapsedMs / 1000,
      ...(address !== undefined && { requestedAddress: address }),
      ...more,
    }
    this.#request = request
    // Renewals and open transactions go ahead of the search for new addresses.
    this.#cancelSend = schedule(() => {
      this.#sentAt = clock.now()
      this.#startedAt ??= this.#sentAt
      // Without jitter, hosts that started together would stay synchronised.
      this.#sendAt = this.#sentAt + timeoutMs * (0.9 + 0.2 * random())
      this.#transmit(request)
      this.#onSent()
    }, type === 'request')
  }

  /** The server has acknowledged `request`. */
  onAck(): void {
    this.needsOversized = this.#request?.isOversized ?? this.needsOversized
    this.#startedAt = undefined
  }

  /** A DISCOVER that names no address makes every holder send a claim. Offers for it are ignored. */
  readonly queryPeers: QueryPeers = sent =>
    this.#options.schedule(() => {
      this.#transmit({ type: 'discover', transaction: this.#newTransaction() })
      sent()
    }, true)

  decline({ address, server }: LeasedAddress): void {
    const message = {
      type: 'decline',
      transaction: this.#newTransaction(),
      requestedAddress: address,
      server,
    } as const
    this.#options.schedule(() => this.#transmit(message), true)
  }

  /** This single message bypasses the rate limit. */
  release({ address, server }: LeasedAddress): void {
    this.#transmit({ type: 'release', transaction: this.#newTransaction(), clientAddress: address, server })
  }

  #newTransaction(): number {
    // DHCPv6 has 24 bits.
    return Math.floor(this.#options.random() * 2 ** 24)
  }

  #transmit(message: ClientMessage): void {
    this.#options.send({ isOversized: this.needsOversized, ...message })
  }
}
