import { AddressHistory } from './address-history.ts'
import { Divergence } from './divergence.ts'
import type { LeaseClientOptions } from './lease-client-options.ts'
import { type Granted, grantedBy, LeaseState, longestMs, type Offer } from './lease-state.ts'
import type { LeasedAddress } from './leased-address.ts'
import { RefusalBackoff } from './refusal-backoff.ts'
import { selectAddress } from './select-address.ts'
import { ServerExchange } from './server-exchange.ts'
import type { DhcpMessage } from './wire/message.ts'

/** An acknowledged lease whose address is being probed. */
interface Tentative extends Granted {
  readonly probing: AbortController
}

/** What the client has learnt and tried in one transaction. */
interface Negotiation {
  /** An offer of another address than the wanted one, accepted if nothing better arrives. */
  offer?: Offer | undefined
  /** The wanted address has been requested in place of the offered one. */
  hasInsisted?: boolean
  /** The address that this host has insisted on at any time in the transaction. */
  insistedOn?: string
  /** The transaction renews a lease that the server has just granted on insistence. */
  isVerifying?: boolean
  /** A server has sent a NAK for the wanted address. */
  isRefused?: boolean
  hasTriedOversized?: boolean
  /** A peer's address that this host is trying to switch to. */
  yieldTo?: string
  tentative?: Tentative
}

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
/** A reply that is older than two retransmissions no longer explains a missing lease. */
const problemMs = 150_000
/** Jitter of the responses to a peer. */
const jitterMs = 100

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
 * - **An address that was insisted on is renewed at once.** A server that had lost its database renews it. A server with
 *   a reservation for another address refuses: the address is then revoked, and the offer is accepted.
 * - **Repeated refusals back off** retries and the claims that peers trigger, but never an exchange that keeps a refused
 *   lease alive.
 * - **A new address is tentative** until a probe finds it free or a peer claims it. Otherwise it is declined.
 * - **Only the server of a lease can revoke it.** Any server can renew it. Another server can replace it if the interface
 *   has moved from the subnet of the lease to the subnet of the offer.
 */
export class LeaseClient {
  readonly #options: LeaseClientOptions
  readonly #lease: LeaseState
  readonly #history: AddressHistory
  readonly #exchange: ServerExchange
  readonly #divergence = new Divergence()
  readonly #backoff = new RefusalBackoff()
  #negotiation: Negotiation = {}
  #problem: { readonly text: string; readonly at: number } | undefined
  #isStopped = false
  #cancelTimer: () => void = () => {}

  constructor(options: LeaseClientOptions) {
    this.#options = options
    this.#lease = new LeaseState(options)
    this.#history = new AddressHistory(options.last?.address)
    this.#exchange = new ServerExchange(options, () => this.#setTimer())
  }

  get current(): LeasedAddress | undefined {
    return this.#lease.held?.leased
  }

  get isFailing(): boolean {
    return this.#lease.isFailing
  }

  /** Why the recent replies of servers have not led to a lease. */
  get problem(): string | undefined {
    const problem = this.#problem
    return problem && this.#options.clock.now() - problem.at < problemMs ? problem.text : undefined
  }

  #setProblem(text: string): void {
    this.#problem = { text, at: this.#options.clock.now() }
  }

  /** Whether a transaction with a server is open. */
  get awaitsReply(): boolean {
    return this.#exchange.attempts > 0
  }

  /** The unexpired lease: the current one, or the one from before a restart. */
  get #leased(): LeasedAddress | undefined {
    const { clock, last } = this.#options
    if (this.current) return this.current
    if (last?.address === this.#history.revoked) return undefined
    return last && last.until > clock.date() && !this.#history.declined.has(last.address) ? last : undefined
  }

  /** The address to name in a DISCOVER. */
  get #hint(): string | undefined {
    const address = this.#negotiation.yieldTo ?? this.#history.wanted ?? this.#options.wanted
    return address !== undefined && this.#history.declined.has(address) ? undefined : address
  }

  /** Starts a transaction at once, because the network may have changed. */
  refresh(): void {
    this.#restart(this.#options.clock.now())
    this.#wake()
  }

  /** Stops, and releases the address. */
  release(): void {
    this.stop()
    if (this.current) this.#exchange.release(this.current)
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
    else this.#onReply(selectAddress(message, this.#exchange.request?.requestedAddress))
    this.#setTimer()
  }

  // Timers

  /** Abandons the transaction and any tentative address; the next transaction begins at `at`. */
  #restart(at: number): void {
    this.#negotiation.tentative?.probing.abort()
    this.#negotiation = {}
    this.#exchange.restart(at)
  }

  readonly #wake = (): void => {
    const now = this.#options.clock.now()
    const { held } = this.#lease
    // A stalled process can pass both deadlines at once, and still reports an unanswered renewal before the expiry.
    const isUnanswered = this.awaitsReply && !this.#negotiation.isRefused
    if (held && now >= held.rebindAt && (now < held.endsAt || isUnanswered)) this.#lease.fail()
    if (held && now >= held.endsAt) this.#expire()
    if (now >= this.#exchange.sendAt && !this.#isStopped) this.#sendNext()
    this.#setTimer()
  }

  #setTimer(): void {
    const { clock } = this.#options
    this.#cancelTimer()
    if (this.#isStopped) return
    const { sendAt } = this.#exchange
    const { rebindAt, endsAt } = this.#lease.held ?? { rebindAt: sendAt, endsAt: sendAt }
    const next = Math.min(sendAt, this.isFailing ? endsAt : rebindAt)
    this.#cancelTimer = clock.after(Math.min(next - clock.now(), longestMs), this.#wake)
  }

  // Messages to servers

  #sendNext(): void {
    const { offer } = this.#negotiation
    if (offer && this.#answerOffer(offer)) return
    // A switch to a peer's address gets one attempt.
    if (this.#negotiation.yieldTo !== undefined && this.awaitsReply) this.#restart(this.#exchange.sendAt)

    const { isRefused, yieldTo } = this.#negotiation
    const { attempts } = this.#exchange
    const hint = this.#hint
    // Only with an unexpired lease: for IPv6, dnsmasq renews any address, even one that is leased to another client.
    const isRenewal = hint !== undefined && hint === this.#leased?.address && !isRefused && attempts % 2 === 0
    const step = yieldTo === undefined ? Math.min(attempts, timeouts.length - 1) : 1
    // Retries speed up before the expiry (RFC 2131 section 4.4.5), so that a server that recovers late gets both messages.
    const leftMs = (this.#lease.held?.endsAt ?? Number.POSITIVE_INFINITY) - this.#options.clock.now()
    const timeoutMs = Math.min(timeouts[step] as number, Math.max(timeouts[1], leftMs / 2))
    this.#exchange.attempt(isRenewal ? 'request' : 'discover', timeoutMs, hint)
    if (attempts === failingAttempts && !this.current) this.#resume()
  }

  /**
   * Servers do not offer an address that responds to ping, but acknowledge a request for it. So the wanted address is
   * requested first, and the offer is accepted if that fails. Returns false if the request for an unexpired lease of this
   * host or a peer gets no reply: it may have been lost, and accepting the offer would replace the lease for all peers.
   */
  #answerOffer(offer: Offer): boolean {
    const negotiation = this.#negotiation
    const { wanted, isClaimed, revoked } = this.#history
    if (wanted === revoked) {
      this.#acceptOffer(offer)
      return true
    }
    const isLeased = wanted !== undefined && wanted === this.#leased?.address
    if (negotiation.hasInsisted && (isLeased || isClaimed)) {
      this.#forgetOffer()
      this.#history.isClaimed = false
      return false
    }
    if (wanted !== undefined && !negotiation.hasInsisted && (isLeased || !negotiation.isRefused)) {
      negotiation.hasInsisted = true
      negotiation.insistedOn = wanted
      this.#exchange.send('request', peerWaitMs, wanted, { server: offer.server })
    } else this.#acceptOffer(offer)
    return true
  }

  #acceptOffer({ address, server }: Offer): void {
    this.#forgetOffer()
    this.#exchange.send('request', timeouts[1], address, { server })
  }

  #forgetOffer(): void {
    this.#negotiation.offer = undefined
    this.#negotiation.hasInsisted = false
  }

  // Replies of servers

  #onReply(message: DhcpMessage): void {
    const { type, transaction, address, server } = message
    if (!this.#exchange.expects(transaction) || server === undefined) return
    const held = this.current
    const selected = this.#exchange.request?.server
    const isTrusted = !held || server === held.server || address === held.address
    if (type === 'offer') {
      const hasAccepted = selected !== undefined && !this.#negotiation.offer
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
    const negotiation = this.#negotiation
    const leased = this.#leased
    const hasMoved =
      leased !== undefined && this.#lease.hasLeftSubnetOf(leased.address) && isOnLink(offer.address)
    const isBest = offer.address === this.#hint || hasMoved
    if (!isBest && (!isTrusted || negotiation.offer || negotiation.yieldTo !== undefined)) return
    if (!accept(offer.address)) {
      this.#setProblem(`the DHCP server ${offer.server} offers ${offer.address}, which cannot be used`)
      // No DECLINE: Kea would block the address for a day, also for the lease that uses it.
      this.#exchange.postpone(clock.now() + refusedMs)
    } else if (isBest) this.#acceptOffer(offer)
    else {
      negotiation.offer = offer
      // A holder acts before a host without a lease.
      this.#exchange.sendNextAt(clock.now() + (this.current ? peerWaitMs / 2 : peerWaitMs) * (1 + random()))
    }
  }

  /** A server that has lost its database also sends a NAK, and may then offer the same address. */
  #onNak(server: string): void {
    const { clock, hasOversizedIdentifier } = this.#options
    const negotiation = this.#negotiation
    const exchange = this.#exchange
    const leased = this.#leased
    const isRevoked = server === leased?.server && exchange.request?.requestedAddress === leased.address
    // Servers that accept an over-long identifier may have bound the lease, or a reservation, to it.
    if (isRevoked && hasOversizedIdentifier && !exchange.needsOversized && !negotiation.hasTriedOversized) {
      negotiation.hasTriedOversized = true
      exchange.send('request', timeouts[0], leased.address, { isOversized: true })
      return
    }
    const refused = exchange.request?.requestedAddress ?? 'the request'
    this.#setProblem(`the DHCP server ${server} refuses ${refused}; check its range and reservations`)
    const isFirst = !negotiation.isRefused
    negotiation.isRefused = true
    this.#backoff.onRefused(clock.now())
    if (isRevoked) this.#history.refused = leased.address
    // The third attempt repeats the renewal. By then, the server may have restarted without its database again.
    if (negotiation.isVerifying && exchange.attempts < 3) this.#history.revoked = this.#lease.address
    this.#lease.shorten(clock.now() + refusedMs)
    if (negotiation.offer) this.#acceptOffer(negotiation.offer)
    else if (isFirst) this.#sendNext()
    else if (!this.current) exchange.postpone(this.#backoff.endsAt)
  }

  #onAck(message: DhcpMessage, offer: Offer): void {
    const { clock, isAnnounced } = this.#options
    const { request, sentAt } = this.#exchange
    const granted = grantedBy(message, offer, sentAt, this.#options)
    if (!granted) return
    this.#exchange.onAck()
    this.#history.onAcknowledged(offer.address)
    if (request && isLeaseClaim(request)) this.#backoff.reset()

    const isHeld = offer.address === this.#lease.address
    const wasInsistedOn = offer.address === this.#negotiation.insistedOn
    // The renewal of a replacement is a lease claim, which alerts peers that still hold the revoked address.
    const isReplacement = this.current !== undefined && this.current.address === this.#history.revoked
    const renewAt = wasInsistedOn || isReplacement ? clock.now() : granted.renewAt
    if (isHeld || isAnnounced?.(offer.address)) {
      this.#bind({ ...granted, renewAt })
      this.#negotiation.isVerifying = wasInsistedOn
    } else void this.#probe({ ...granted, renewAt, probing: new AbortController() })
  }

  // Conflict detection

  async #probe(tentative: Tentative): Promise<void> {
    const { leased } = tentative.held
    const { signal } = tentative.probing
    const { request, queryPeers } = this.#exchange
    this.#restart(Number.POSITIVE_INFINITY)
    this.#negotiation.tentative = tentative
    // No DISCOVER has been sent yet, and peers may have moved to another server's address while this host was down.
    if (request?.server === undefined) {
      const cancelQuery = queryPeers(() => {})
      signal.addEventListener('abort', cancelQuery)
    }
    const mac = await this.#options.findConflict(leased.address, queryPeers, signal)
    if (signal.aborted) return
    if (mac === undefined) this.#bind(tentative)
    else this.#decline(leased, mac)
    this.#setTimer()
  }

  #decline(leased: LeasedAddress, mac: string): void {
    const { address, server } = leased
    this.#options.log.warn(
      { address, mac, dhcpServer: server },
      'declining a DHCP address that another device uses',
    )
    this.#exchange.decline(leased)
    this.#abandon(address)
  }

  #abandon(address: string): void {
    this.#setProblem(`another device uses the offered address ${address}`)
    // The pause prevents a loop with a server that repeats an offer. The previous address was this host's own choice.
    const pauseMs = this.#history.wasUsedHere(address) ? peerWaitMs : declinedMs
    this.#history.onDeclined(address, this.#lease.address)
    this.#restart(this.#options.clock.now() + pauseMs)
  }

  // Messages of peers

  #onPeerRequest(message: DhcpMessage): void {
    const { clock, random } = this.#options
    const { tentative, isRefused } = this.#negotiation
    const soon = clock.now() + jitterMs * random()
    const isForTentative = tentative && message.requestedAddress === tentative.held.leased.address
    // A peer's lease shows that no foreign device has the address.
    if (isForTentative && isLeaseClaim(message)) this.#bind(tentative)
    if (isForTentative || (tentative && this.current)) return

    if (this.current && !isRefused) this.#answerPeer(message, this.current.address, soon)
    else this.#followPeer(message, soon)
  }

  /** A holder shows a peer its own address, or switches to the peer's. */
  #answerPeer(message: DhcpMessage, ours: string, soon: number): void {
    const { type, requestedAddress } = message
    const { sendAt, sentAt, elapsedMs } = this.#exchange
    // Without a server, all holders send DISCOVER, and would trigger each other forever.
    if (requestedAddress === this.#history.wanted && (type === 'request' || this.awaitsReply)) return
    if (this.#negotiation.yieldTo !== undefined || sendAt === Number.POSITIVE_INFINITY) return

    const theirs = isLeaseClaim(message) ? requestedAddress : undefined
    if (
      theirs !== undefined &&
      this.#divergence.shouldYield(ours, theirs, this.#options.clock.now(), elapsedMs)
    ) {
      this.#restart(soon)
      this.#history.declined.delete(theirs)
      this.#negotiation.yieldTo = theirs
      return
    }
    // The claim shows the peer this address, and its reply shows this host whether the address is still valid.
    let at = soon
    if (type !== 'discover') at = Math.max(at, sentAt + leaseClaimIntervalMs)
    // The peer already knows this address, and each refused claim would trigger the peer's next claim.
    if (requestedAddress === ours) at = Math.max(at, this.#backoff.endsAt)
    if (at < sendAt) this.#restart(at)
  }

  /** A host without a valid lease requests the address that a peer requests. */
  #followPeer(message: DhcpMessage, soon: number): void {
    const { type, requestedAddress: address, server } = message
    if (type !== 'request' || address === undefined) return
    if (address === this.#history.revoked) return
    if (this.#history.declined.has(address) && !isLeaseClaim(message)) return

    const isOther = address !== this.#history.wanted
    this.#history.onPeerRequest(address, isLeaseClaim(message))
    if (isOther) this.#restart(soon)
    else if (this.#negotiation.offer && server !== undefined)
      this.#restart(this.current ? soon : Math.max(soon, this.#backoff.endsAt))
  }

  #onPeerDecline({ requestedAddress: address }: DhcpMessage): void {
    const { clock, random } = this.#options
    if (address === undefined) return
    // The server decides whether a held lease is still valid.
    if (address === this.#lease.address) this.#restart(clock.now() + jitterMs * random())
    else if (address === this.#history.wanted || address === this.#negotiation.tentative?.held.leased.address)
      this.#abandon(address)
  }

  // Changes of the lease

  #bind({ held, renewAt }: Granted): void {
    this.#problem = undefined
    this.#lease.bind(held)
    this.#history.onBound(held.leased.address)
    this.#restart(renewAt)
    this.#options.changed()
  }

  /** If no server responds after a restart, the stored lease is used until it expires (RFC 2131 section 3.2). */
  #resume(): void {
    const leased = this.#leased
    if (!leased || this.#negotiation.isRefused) {
      this.#lease.fail()
      return
    }
    this.#lease.resume(leased)
    this.#history.wanted = leased.address
    this.#options.changed()
  }

  #expire(): void {
    this.#history.onExpired(this.#lease.address)
    this.#lease.expire()
    if (!this.#negotiation.tentative) {
      this.#exchange.needsOversized = false
      this.#restart(this.#options.clock.now())
    }
    this.#options.changed()
  }
}

const isLeaseClaim = ({ type, server }: Pick<DhcpMessage, 'type' | 'server'>): boolean =>
  type === 'request' && server === undefined
