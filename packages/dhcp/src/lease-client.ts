import { Divergence } from './divergence.ts'
import type { ClientMessage, LeaseClientOptions, QueryPeers } from './lease-client-options.ts'
import type { LeasedAddress } from './leased-address.ts'
import { selectAddress } from './select-address.ts'
import type { DhcpMessage } from './wire/message.ts'

/** A lease, with its deadlines in milliseconds of the clock. */
interface Held {
  readonly leased: LeasedAddress
  readonly rebindAt: number
  readonly endsAt: number
}

/** An acknowledged lease whose address is being probed. */
interface Tentative {
  readonly held: Held
  readonly renewAt: number
  readonly probing: AbortController
}

type Offer = Required<Pick<DhcpMessage, 'address' | 'server'>>

/** Retransmission timeouts in milliseconds; the last one repeats (RFC 2131 section 4.1). */
const timeouts = [1000, 4000, 8000, 16_000, 32_000, 64_000] as const
/** Number of unanswered messages after which a client without a lease is failing. */
const failingAttempts = 2
/** Time for peers to claim their address before an offer of another one is accepted. */
const peerWaitMs = 1000
/** Time to get a new address after a NAK: dnsmasq pings it for three seconds. */
const refusedMs = 5000
/** Pause after a DECLINE (RFC 2131 section 3.1, step 5). */
const declinedMs = 10_000
/** Minimum interval between claims to a peer that holds another address. */
const leaseClaimIntervalMs = 10_000
/** Jitter of the responses to a peer. */
const jitterMs = 100
/** Longest renewal interval, so that a server that has lost its database relearns long leases. */
const longestMs = 43_200_000

/**
 * The DHCP state machine of one lease. All hosts that use the same name (peers) are one client to the server, and
 * receive each other's broadcasts.
 *
 * - **Renewal uses INIT-REBOOT.** The reply to a RENEWING request would go to the leased address, which another host may
 *   announce.
 * - **Lease claims.** A REQUEST without a server identifier means that its sender has an unexpired lease. A holder responds with
 *   such a claim to the DISCOVER of a peer, and a host without a lease adopts the claimed address. Two holders that
 *   disagree use `Divergence`.
 * - **A silent server** may have lost its database. REQUEST and DISCOVER alternate, and an offer of another address is
 *   answered with a request for the one in use.
 * - **A new address is tentative** until a probe finds it free or a peer claims it. Otherwise it is declined.
 * - **Only the server of a lease can revoke it.** Any server can renew it. Another server can replace it if the interface
 *   has moved from the subnet of the lease to the subnet of the offer.
 */
export class LeaseClient {
  readonly #options: LeaseClientOptions
  readonly #divergence = new Divergence()
  readonly #declined = new Set<string>()
  #held: Held | undefined
  #tentative: Tentative | undefined
  /** The address that this host or a peer used last. */
  #wanted: string | undefined
  /** The address that this host used last. */
  #previous: string | undefined
  /** The leased address, if the interface has never been in its subnet. That is no sign of a new router. */
  #offLink: string | undefined
  /** A peer's address that this host is trying to switch to. */
  #yieldTo: string | undefined
  /** A server has sent a NAK for the wanted address. */
  #isRefused = false
  /** An offer of another address than the wanted one, accepted if nothing better arrives. */
  #offer: Offer | undefined
  /** The wanted address has been requested in place of the offered one. */
  #hasInsisted = false
  /** A peer has claimed the wanted address since the last such request went unanswered. */
  #isClaimed = false
  /** The latest DISCOVER or REQUEST. */
  #request: ClientMessage | undefined
  /** Whether the server has acknowledged the lease only with the over-long client identifier. */
  #needsOversized = false
  #hasTriedOversized = false
  /** Messages in this transaction; 0: no transaction is open. */
  #attempt = 0
  #transaction = 0
  /** Time of the first message since the last ACK. */
  #startedAt: number | undefined
  #sentAt = Number.NEGATIVE_INFINITY
  /** Infinite while a message waits for the rate limit, or an address is tentative. */
  #sendAt = 0
  #isFailing = false
  #isStopped = false
  #cancelTimer: () => void = () => {}
  #cancelSend: () => void = () => {}

  constructor(options: LeaseClientOptions) {
    this.#options = options
    this.#wanted = this.#previous = options.last?.address
  }

  get current(): LeasedAddress | undefined {
    return this.#held?.leased
  }

  get isFailing(): boolean {
    return this.#isFailing
  }

  /** Whether a transaction with a server is open. */
  get awaitsReply(): boolean {
    return this.#attempt > 0
  }

  /** The unexpired lease: the current one, or the one from before a restart. */
  get #leased(): LeasedAddress | undefined {
    const { clock, last } = this.#options
    if (this.#held) return this.#held.leased
    return last && last.until > clock.date() && !this.#declined.has(last.address) ? last : undefined
  }

  /** The address to name in a DISCOVER. */
  get #hint(): string | undefined {
    const address = this.#yieldTo ?? this.#wanted ?? this.#options.wanted
    return address !== undefined && this.#declined.has(address) ? undefined : address
  }

  get #elapsedMs(): number {
    return this.#startedAt === undefined ? 0 : this.#options.clock.now() - this.#startedAt
  }

  /** Starts a transaction at once, because the network may have changed. */
  refresh(): void {
    this.#restart(this.#options.clock.now())
    this.#wake()
  }

  /** Stops, and releases the address. The single message bypasses the rate limit. */
  release(): void {
    const { leased } = this.#held ?? {}
    this.stop()
    if (!leased) return
    const { address: clientAddress, server } = leased
    this.#transmit({ type: 'release', transaction: this.#newTransaction(), clientAddress, server })
  }

  stop(): void {
    this.#isStopped = true
    this.#restart(Number.POSITIVE_INFINITY)
    this.#cancelTimer()
  }

  receive(message: DhcpMessage): void {
    const { type } = message
    if (this.#isStopped) return
    if (type === 'discover' || type === 'request') this.#onPeerRequest(message)
    else if (type === 'decline') this.#onPeerDecline(message)
    else this.#onReply(selectAddress(message, this.#request?.requestedAddress))
    this.#setTimer()
  }

  // Timers

  /** Abandons the transaction and any tentative address; the next transaction begins at `at`. */
  #restart(at: number): void {
    this.#tentative?.probing.abort()
    this.#tentative = this.#offer = this.#yieldTo = this.#request = undefined
    this.#attempt = 0
    this.#hasInsisted = this.#isRefused = this.#hasTriedOversized = false
    this.#sendNextAt(at)
  }

  #sendNextAt(at: number): void {
    this.#cancelSend()
    this.#sendAt = at
  }

  readonly #wake = (): void => {
    const now = this.#options.clock.now()
    const held = this.#held
    // A stalled process can pass both deadlines at once, and still reports an unanswered renewal before the expiry.
    if (held && now >= held.rebindAt && (now < held.endsAt || (this.awaitsReply && !this.#isRefused)))
      this.#fail()
    if (held && now >= held.endsAt) this.#expire(held)
    if (now >= this.#sendAt && !this.#isStopped) this.#sendNext()
    this.#setTimer()
  }

  #setTimer(): void {
    const { clock } = this.#options
    this.#cancelTimer()
    if (this.#isStopped) return
    const { rebindAt, endsAt } = this.#held ?? { rebindAt: this.#sendAt, endsAt: this.#sendAt }
    const next = Math.min(this.#sendAt, this.#isFailing ? endsAt : rebindAt)
    this.#cancelTimer = clock.after(Math.min(next - clock.now(), longestMs), this.#wake)
  }

  // Messages to servers

  #newTransaction(): number {
    // DHCPv6 has 24 bits.
    return Math.floor(this.#options.random() * 2 ** 24)
  }

  #sendNext(): void {
    if (this.#offer && this.#answerOffer(this.#offer)) return
    // A switch to a peer's address gets one attempt.
    if (this.#yieldTo !== undefined && this.#attempt > 0) this.#restart(this.#sendAt)
    if (this.#attempt === 0) this.#transaction = this.#newTransaction()
    const hint = this.#hint
    // Only with an unexpired lease: for IPv6, dnsmasq renews any address, even one that is leased to another client.
    const isRenewal =
      hint !== undefined && hint === this.#leased?.address && !this.#isRefused && this.#attempt % 2 === 0
    const step = this.#yieldTo === undefined ? Math.min(this.#attempt, timeouts.length - 1) : 1
    // Retries speed up before the expiry (RFC 2131 section 4.4.5), so that a server that recovers late gets both messages.
    const leftMs = (this.#held?.endsAt ?? Number.POSITIVE_INFINITY) - this.#options.clock.now()
    const timeoutMs = Math.min(timeouts[step] as number, Math.max(timeouts[1], leftMs / 2))
    this.#send(isRenewal ? 'request' : 'discover', timeoutMs, hint)
    if (this.#attempt++ === failingAttempts && !this.#held) this.#resume()
  }

  /** Queues a message. Its timeout starts when the rate limit lets it pass. */
  #send(
    type: 'request' | 'discover',
    timeoutMs: number,
    address: string | undefined,
    more: Pick<ClientMessage, 'server' | 'isOversized'> = {},
  ): void {
    const { clock, random, schedule } = this.#options
    // A REQUEST for an offer repeats the `secs` of the DISCOVER (RFC 2131 section 3.1, step 3).
    const repeated = more.server === undefined ? undefined : this.#request?.elapsed
    this.#sendNextAt(Number.POSITIVE_INFINITY)
    const request: ClientMessage = {
      type,
      transaction: this.#transaction,
      elapsed: repeated ?? this.#elapsedMs / 1000,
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
      this.#setTimer()
    }, type === 'request')
  }

  #transmit(message: ClientMessage): void {
    this.#options.send({ isOversized: this.#needsOversized, ...message })
  }

  /**
   * Servers do not offer an address that responds to ping, but acknowledge a request for it. So the wanted address is
   * requested first, and the offer is accepted if that fails. Returns false if the request for an unexpired lease of this
   * host or a peer gets no reply: it may have been lost, and accepting the offer would replace the lease for all peers.
   */
  #answerOffer(offer: Offer): boolean {
    const isLeased = this.#wanted !== undefined && this.#wanted === this.#leased?.address
    if (this.#hasInsisted && (isLeased || this.#isClaimed)) {
      this.#offer = undefined
      this.#hasInsisted = this.#isClaimed = false
      return false
    }
    if (this.#wanted !== undefined && !this.#hasInsisted && (isLeased || !this.#isRefused)) {
      this.#hasInsisted = true
      this.#send('request', peerWaitMs, this.#wanted, { server: offer.server })
    } else this.#acceptOffer(offer)
    return true
  }

  #acceptOffer({ address, server }: Offer): void {
    this.#offer = undefined
    this.#hasInsisted = false
    this.#send('request', timeouts[1], address, { server })
  }

  // Replies of servers

  #onReply(message: DhcpMessage): void {
    const { type, transaction, address, server } = message
    if (this.#attempt === 0 || transaction !== this.#transaction || server === undefined) return
    const held = this.#held?.leased
    const selected = this.#request?.server
    const isTrusted = !held || server === held.server || address === held.address
    if (type === 'offer') {
      const hasAccepted = selected !== undefined && !this.#offer
      if (address !== undefined && !hasAccepted) this.#onOffer({ address, server }, isTrusted)
      return
    }
    // An authoritative dnsmasq sends a NAK for a request that selects another server.
    if (selected === undefined ? !isTrusted : server !== selected) return
    if (type === 'ack' && address !== undefined) this.#onAck(message, { address, server })
    else if (type === 'nak' && (!held || server === held.server)) this.#onNak(server)
  }

  #onOffer(offer: Offer, isTrusted: boolean): void {
    const { clock, random, isOnLink, accept = () => true } = this.#options
    const leased = this.#leased
    const hasLeft = leased !== undefined && leased.address !== this.#offLink && !isOnLink(leased.address)
    const hasMoved = hasLeft && isOnLink(offer.address)
    const isBest = offer.address === this.#hint || hasMoved
    if (!isBest && (!isTrusted || this.#offer || this.#yieldTo !== undefined)) return
    if (!accept(offer.address)) {
      // No DECLINE: Kea would block the address for a day, also for the lease that uses it.
      this.#sendAt = Math.max(this.#sendAt, clock.now() + refusedMs)
    } else if (isBest) this.#acceptOffer(offer)
    else {
      this.#offer = offer
      // A holder acts before a host without a lease.
      this.#sendNextAt(clock.now() + (this.#held ? peerWaitMs / 2 : peerWaitMs) * (1 + random()))
    }
  }

  /** A server that has lost its database also sends a NAK, and may then offer the same address. */
  #onNak(server: string): void {
    const { clock, hasOversizedIdentifier } = this.#options
    const leased = this.#leased
    const isRevoked = server === leased?.server && this.#request?.requestedAddress === leased.address
    // Servers that accept an over-long identifier may have bound the lease, or a reservation, to it.
    if (isRevoked && hasOversizedIdentifier && !this.#needsOversized && !this.#hasTriedOversized) {
      this.#hasTriedOversized = true
      this.#send('request', timeouts[0], leased.address, { isOversized: true })
      return
    }
    const isFirst = !this.#isRefused
    this.#isRefused = true
    const held = this.#held
    if (held) {
      const endsAt = Math.min(held.endsAt, clock.now() + refusedMs)
      this.#held = { ...held, endsAt, rebindAt: endsAt }
    }
    if (this.#offer) this.#acceptOffer(this.#offer)
    else if (isFirst) this.#sendNext()
  }

  #onAck(message: DhcpMessage, { address, server }: Offer): void {
    const { clock, random, isAnnounced } = this.#options
    const { prefixLength = 32, router, leaseTime } = message
    if (leaseTime === undefined) return
    const { renewalTime = leaseTime / 2, rebindingTime = (leaseTime * 7) / 8 } = message
    const endsAt = this.#sentAt + 1000 * leaseTime
    const until = new Date(clock.date().getTime() + endsAt - clock.now())
    const leased = { address, prefixLength, ...(router !== undefined && { router }), until, server }
    const held = { leased, rebindAt: this.#sentAt + 1000 * rebindingTime, endsAt }
    // Without jitter, peers would renew at the same time.
    const renewMs = 1000 * (renewalTime + (random() * Math.max(0, rebindingTime - renewalTime)) / 4)
    const renewAt = this.#sentAt + Math.min(renewMs, longestMs)
    this.#needsOversized = this.#request?.isOversized ?? this.#needsOversized
    this.#startedAt = undefined
    if (address === this.#held?.leased.address || isAnnounced?.(address)) this.#bind(held, renewAt)
    else void this.#probe({ held, renewAt, probing: new AbortController() })
  }

  // Conflict detection

  async #probe(tentative: Tentative): Promise<void> {
    const { held, renewAt, probing } = tentative
    const isRestart = this.#request?.server === undefined
    this.#restart(Number.POSITIVE_INFINITY)
    this.#tentative = tentative
    // No DISCOVER has been sent yet, and peers may have moved to another server's address while this host was down.
    if (isRestart)
      probing.signal.addEventListener(
        'abort',
        this.#queryPeers(() => {}),
      )
    const mac = await this.#options.findConflict(held.leased.address, this.#queryPeers, probing.signal)
    if (probing.signal.aborted) return
    if (mac === undefined) this.#bind(held, renewAt)
    else this.#decline(held.leased, mac)
    this.#setTimer()
  }

  /** A DISCOVER that names no address makes every holder send a claim. Offers for it are ignored. */
  readonly #queryPeers: QueryPeers = sent =>
    this.#options.schedule(() => {
      this.#transmit({ type: 'discover', transaction: this.#newTransaction() })
      sent()
    }, true)

  #decline({ address, server }: LeasedAddress, mac: string): void {
    const { log, schedule } = this.#options
    log.warn({ address, mac, dhcpServer: server }, 'declining a DHCP address that another device uses')
    const transaction = this.#newTransaction()
    schedule(() => this.#transmit({ type: 'decline', transaction, requestedAddress: address, server }), true)
    this.#abandon(address)
  }

  #abandon(address: string): void {
    // The pause prevents a loop with a server that repeats an offer. The previous address was this host's own choice.
    const pauseMs = address === this.#previous ? peerWaitMs : declinedMs
    this.#declined.add(address)
    if (this.#previous === address) this.#previous = undefined
    if (this.#wanted === address) this.#wanted = this.#held?.leased.address
    this.#restart(this.#options.clock.now() + pauseMs)
  }

  // Messages of peers

  #onPeerRequest({ type, requestedAddress: address, server }: DhcpMessage): void {
    const { clock, random } = this.#options
    const soon = clock.now() + jitterMs * random()
    const isLeaseClaim = type === 'request' && server === undefined
    const isOther = address !== this.#wanted
    const tentative = this.#tentative
    if (tentative && (this.#held || address === tentative.held.leased.address)) {
      if (isLeaseClaim && address === tentative.held.leased.address)
        this.#bind(tentative.held, tentative.renewAt)
    } else if (this.#held && !this.#isRefused) {
      // Without a server, all holders send DISCOVER, and would trigger each other forever.
      if (!isOther && (type === 'request' || this.#attempt > 0)) return
      if (this.#yieldTo !== undefined || this.#sendAt === Number.POSITIVE_INFINITY) return
      const ours = this.#held.leased.address
      const theirs = isLeaseClaim ? address : undefined
      if (theirs !== undefined && this.#divergence.shouldYield(ours, theirs, clock.now(), this.#elapsedMs)) {
        this.#restart(soon)
        this.#declined.delete(theirs)
        this.#yieldTo = theirs
        return
      }
      // The claim shows the peer this address, and its reply shows this host whether the address is still valid.
      const at = type === 'discover' ? soon : Math.max(soon, this.#sentAt + leaseClaimIntervalMs)
      if (at < this.#sendAt) this.#restart(at)
    } else if (
      type === 'request' &&
      address !== undefined &&
      (isLeaseClaim || !this.#declined.has(address))
    ) {
      this.#declined.delete(address)
      this.#wanted = address
      this.#isClaimed = isLeaseClaim || (this.#isClaimed && !isOther)
      if (isOther || (this.#offer && server !== undefined)) this.#restart(soon)
    }
  }

  #onPeerDecline({ requestedAddress: address }: DhcpMessage): void {
    const { clock, random } = this.#options
    if (address === undefined) return
    // The server decides whether a held lease is still valid.
    if (address === this.#held?.leased.address) this.#restart(clock.now() + jitterMs * random())
    else if (address === this.#wanted || address === this.#tentative?.held.leased.address)
      this.#abandon(address)
  }

  // Changes of the lease

  #bind(held: Held, renewAt: number): void {
    const { log, changed, isOnLink } = this.#options
    const { address, until, server } = held.leased
    const before = this.#held?.leased.address
    if (isOnLink(address)) this.#offLink = undefined
    else if (before !== address) this.#offLink = address
    this.#held = held
    this.#wanted = this.#previous = address
    this.#declined.delete(address)
    this.#restart(renewAt)
    if (before !== address)
      log.info({ address, before, until, dhcpServer: server }, 'a DHCP server has leased an address')
    else if (this.#isFailing) log.info({ address, until, dhcpServer: server }, 'the lease is renewed again')
    this.#isFailing = this.#isClaimed = false
    changed()
  }

  /** If no server responds after a restart, the stored lease is used until it expires (RFC 2131 section 3.2). */
  #resume(): void {
    const { clock, log, changed, isOverdue } = this.#options
    const leased = this.#leased
    if (!leased || this.#isRefused) {
      this.#fail()
      return
    }
    const { address, until } = leased
    const leftMs = until.getTime() - clock.date().getTime()
    const rebindMs = isOverdue ? 0 : (leftMs * 7) / 8
    this.#held = { leased, rebindAt: clock.now() + rebindMs, endsAt: clock.now() + leftMs }
    this.#wanted = address
    log.info({ address, until }, 'no DHCP server replies; using the stored lease')
    changed()
  }

  #expire({ leased: { address } }: Held): void {
    this.#options.log.warn(
      { address },
      'the DHCP lease has expired; withdrawing the address and requesting it again',
    )
    this.#held = undefined
    this.#isFailing = true
    if (!this.#tentative) {
      this.#needsOversized = false
      this.#restart(this.#options.clock.now())
    }
    this.#options.changed()
  }

  #fail(): void {
    if (this.#isFailing) return
    this.#isFailing = true
    const { log, failing } = this.#options
    const { address, until } = this.#held?.leased ?? {}
    if (address === undefined) log.warn({}, 'no DHCP server offers an address; retrying')
    else
      log.warn(
        { address, until },
        'no DHCP server renews the lease; the address is withdrawn when it expires',
      )
    failing()
  }
}
