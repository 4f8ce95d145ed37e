import { CarillonError, type Logger, type Stream } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import { connectionToClose } from '../fsm/collision.ts'
import type { Negotiated } from '../fsm/negotiated.ts'
import type { FsmSettings } from '../fsm/settings.ts'
import { minKeepaliveMs } from '../fsm/transitions.ts'
import type { AdjRibIn } from '../import/adj-rib-in.ts'
import { describeConflict, type KeyConflict } from '../speaker/listener-keys.ts'
import type { PeerSettings } from '../speaker/peer.ts'
import { type Decoded, notification } from '../wire/index.ts'
import { Channel, type ChannelContext, type ChannelOutput } from './channel.ts'
import { type CloseReason, notificationFor, sessionStopped } from './close-reason.ts'
import type { Connection } from './connection.ts'
import { dialPeer, failureHint, peerUnreachable } from './dial.ts'
import { fsmSettings } from './fsm-settings.ts'
import { LocalSide } from './local-side.ts'
import { MessageCounters } from './message-counters.ts'
import { OtherSpeaker } from './other-speaker.ts'
import { PeerBfd } from './peer-bfd.ts'
import { RefreshLimiter } from './refresh-limiter.ts'
import { RouteRetention } from './route-retention.ts'
import type { Routes } from './routes.ts'
import type { SessionContext } from './session-context.ts'
import { SessionTracker } from './session-tracker.ts'
import { type SessionCounters, type SessionStatus, sessionStatus } from './status.ts'

type Failed = Extract<ChannelOutput, { readonly type: 'failed' }>

/** Milliseconds for a peer to read the withdrawals before the session ends. */
const drainMs = 400

/** After this many retransmissions, the kernel waits for more than a second before the next, and twice as long each time. */
const stuckRetransmissions = 3

/** A TCP stack may delay an acknowledgement for up to 500 ms (RFC 9293 section 3.8.6.3). */
const probeTiming = { timeoutMs: 500, pollMs: 10 } as const

/** A probe within this time of the previous one repeats it. An isolated node probes about every two seconds. */
const repeatedProbeMs = 5000

/** Listener of a session; called after the session has updated its own state. */
export interface SessionListener {
  up(session: Session): void
  down(session: Session, reason: CarillonError): void
  /** The status changed. */
  changed(session: Session): void
  /** All pending routes were written. */
  routesSent(session: Session): void
  /** The next hops changed, and with them maybe the state of routes. */
  nextHopsChanged(session: Session): void
  /** A counter changed. */
  countersChanged(session: Session): void
}

/** The session with one peer: its connections, negotiated parameters, routes and status. */
export class Session {
  #peer: PeerSettings
  readonly #context: SessionContext
  readonly #listener: SessionListener
  readonly #log: Logger
  readonly #counters: MessageCounters
  readonly #tracker: SessionTracker
  readonly #refreshes: RefreshLimiter
  readonly #retention: RouteRetention
  readonly #bfd: PeerBfd
  readonly #local: LocalSide
  readonly #otherSpeaker: OtherSpeaker
  readonly #channelContext: ChannelContext
  readonly routes: Routes
  #main: Channel
  /** The second connection of a collision (RFC 4271 section 6.8), or that of `#redialIfStuck`. */
  #second: Channel | undefined
  #address: string | undefined
  #discoveryError: string | undefined
  #md5KeyConflict: KeyConflict | undefined
  #onRoutesSent: (() => void) | undefined
  #probedAt = Number.NEGATIVE_INFINITY
  #started = false
  #ended = false

  constructor(peer: PeerSettings, context: SessionContext, listener: SessionListener, routes: Routes) {
    this.#peer = peer
    this.routes = routes
    this.#context = context
    this.#listener = listener
    this.#log = context.log.child({ peer: peer.name })
    this.#counters = new MessageCounters(() => listener.countersChanged(this))
    this.#address = peer.address
    this.#tracker = new SessionTracker(context.clock, this.#log, peer.passive)
    this.#refreshes = new RefreshLimiter(context.clock, family => {
      routes.refresh(family)
      this.sendPending()
    })
    this.#retention = new RouteRetention(context.clock, peer)
    this.#otherSpeaker = new OtherSpeaker(context)
    this.#local = new LocalSide(peer, context)
    const { bfd: watch, links } = context
    this.#bfd = new PeerBfd(
      peer,
      { log: this.#log, links, watch },
      {
        // As FRR: the session may come up before BFD does.
        down: why => {
          const reason = new CarillonError('BFD_DOWN', `the BFD session went down: ${why}`)
          this.#main.handle({ type: 'abort', reason, notification: notification('cease', 'bfdDown') })
        },
        changed: () => listener.changed(this),
      },
    )
    this.#channelContext = this.#makeChannelContext(
      fsmSettings(peer, context.node, context.clock, () => this.#local.hasBeenUp),
    )
    this.#main = new Channel(this.#channelContext)
  }

  /** Routes of a VRF belong to its own table. */
  get #imports(): AdjRibIn | undefined {
    return this.peer.vrf === undefined ? this.#context.imports : undefined
  }

  get peer(): PeerSettings {
    return this.#peer
  }

  get name(): string {
    return this.peer.name
  }

  /** Address of the peer, without a zone; undefined while an unnumbered peer is not found. */
  get address(): string | undefined {
    return this.#address
  }

  get counters(): SessionCounters {
    return this.#counters.read()
  }

  get established(): boolean {
    return this.#main.state.name === 'Established'
  }

  /** Whether the session is established, but the peer has acknowledged nothing for a while. */
  get #isStuck(): boolean {
    return this.#retransmissions >= stuckRetransmissions
  }

  /** How often TCP has repeated the oldest unacknowledged message of the established session. */
  get #retransmissions(): number {
    return this.established ? (this.#main.connection?.stream.retransmissions?.() ?? 0) : 0
  }

  /**
   * A router that returns without its connections resets ours only at the next retransmission, which can be a minute away. A second
   * connection finds that out sooner. A router that still has the session refuses it, so the first connection stays meanwhile.
   */
  #redialIfStuck(): void {
    if (!this.#isStuck) this.#cancelRedial()
    else if (!this.#second && !this.#ended && !this.peer.passive) {
      this.#second = new Channel(this.#channelContext)
      this.#second.start()
    }
  }

  #cancelRedial(): void {
    // A channel that has a connection is left to the collision rules.
    if (this.#second?.connection) return
    this.#second?.discard()
    this.#second = undefined
  }

  /**
   * Sends a KEEPALIVE, and resolves to whether the peer acknowledges it. A new connection would be no safe
   * probe: routers filter their other ports, and may take one to the BGP port for a restart.
   */
  async probe(): Promise<boolean> {
    const { connection, state } = this.#main
    if (!connection || state.name !== 'Established') return false
    // RFC 4271 section 4.4 forbids KEEPALIVEs then, so the established session is the only evidence.
    if (state.negotiated.holdTimeMs === 0) return true

    await this.#sendProbe(connection)
    for (let ms = 0; ms < probeTiming.timeoutMs; ms += probeTiming.pollMs) {
      await sleep(this.#context.clock, probeTiming.pollMs)
      if (this.#main.connection !== connection) return false
      // Without TCP_INFO, the established session is the only evidence.
      if (connection.stream.isAcknowledged?.() ?? true) return true
    }
    return false
  }

  /** A failover waits for the first probe, so only repeated probes keep the interval of RFC 4271 section 4.4. */
  async #sendProbe(connection: Connection): Promise<void> {
    const { clock } = this.#context
    const isRepeated = clock.now() - this.#probedAt < repeatedProbeMs
    this.#probedAt = clock.now()

    const previousAt = connection.keepaliveSentAt
    const waitMs = previousAt + minKeepaliveMs - clock.now()
    if (isRepeated && waitMs > 0) {
      this.#main.handle({ type: 'probePending' })
      await sleep(clock, waitMs)
    }
    if (this.#main.connection !== connection) return
    // Probes that have waited together share one KEEPALIVE, which is newer than each of them.
    if (connection.keepaliveSentAt === previousAt) this.#main.handle({ type: 'probe' })
  }

  /** Connects, or waits for a passive peer. */
  start(): void {
    if (this.#ended || this.#started || this.#address === undefined) return
    this.#started = true
    this.#bfd.open(this.#address, this.peer.bfd)
    this.#main.start()
  }

  /** Applies settings that differ only in the BFD profile, without resetting the BGP session. */
  changeBfd(peer: PeerSettings): void {
    this.#peer = peer
    if (!this.#started || this.#address === undefined) return
    this.#bfd.open(this.#address, peer.bfd)
    this.#listener.changed(this)
  }

  /** The unnumbered peer has this link-local address. */
  discovered(address: string): void {
    if (this.#ended || this.#address === address) return
    this.#address = address
    if (this.#started) {
      void this.#reconnect(
        new CarillonError('PEER_MOVED', `the peer on ${this.peer.interface} is ${address} now`),
      )
    } else this.start()
  }

  /** Sets the reason why the unnumbered peer cannot be discovered, or clears it. */
  setDiscoveryError(why: string | undefined): void {
    if (this.#ended || why === this.#discoveryError) return
    this.#discoveryError = why
    this.#listener.changed(this)
  }

  /** The TCP-MD5 key of another peer is used for this peer's address; undefined when there is no conflict. */
  setMd5KeyConflict(conflict: KeyConflict | undefined): void {
    if (this.#ended || conflict?.preferred === this.#md5KeyConflict?.preferred) return
    this.#md5KeyConflict = conflict
    if (conflict) {
      const { address, preferred } = conflict
      this.#log.warn(
        { address, rival: preferred },
        `the peer cannot connect to us: ${describeConflict(conflict)}`,
      )
    }
    this.#listener.changed(this)
  }

  /** Accepts an incoming connection. Returns false if it is rejected; the caller then destroys it. */
  accept(stream: Stream): boolean {
    const { name } = this.#main.state
    const free = name === 'Active' && !this.#main.connection
    if (this.#ended || !this.#started || name === 'Idle') return false
    try {
      const { ttl, minimumTtl } = this.peer
      stream.limitTtl?.({ ttl, ...(minimumTtl !== undefined && { minimumTtl }) })
    } catch (error) {
      // The connection may have closed already.
      this.#log.debug({ err: error }, 'a connection of the peer cannot be used')
      return false
    }
    this.#context.own.add(stream)
    if (free) this.#main.attach(stream, 'peer')
    else {
      // Any earlier second connection never received an OPEN, so the peer has abandoned it.
      this.#second?.discard()
      this.#second = new Channel(this.#channelContext, this.#main.state.failures)
      this.#second.attach(stream, 'peer')
    }
    return true
  }

  /** Writes pending routes while the connection has room. To be called after each change of routes. */
  sendPending(): void {
    const { connection } = this.#main
    if (!connection || !this.established) return
    while (connection.hasRoom) {
      const bytes = this.routes.next()
      if (bytes === undefined) break
      connection.write(bytes)
      this.#counters.routesSent(bytes)
    }
    if (!this.routes.idle) return
    this.#onRoutesSent?.()
    this.#listener.routesSent(this)
  }

  /** The interfaces or addresses of this host changed. */
  linksChanged(): void {
    const { state, connection } = this.#main
    if (state.name !== 'Established' || !connection) return
    const nextHops = this.#local.changedNextHops(state.negotiated, connection)
    if (!nextHops) return
    this.routes.setNextHops(nextHops)
    this.sendPending()
    this.#listener.nextHopsChanged(this)
  }

  /**
   * Ends the session. Normally all routes are withdrawn first. For a graceful restart, the connection instead
   * closes without a NOTIFICATION, which would make routers drop the routes (RFC 4724 section 4).
   */
  async end(reason: CloseReason, options: { readonly keepRoutes: boolean }): Promise<void> {
    if (this.#ended) return
    this.#ended = true
    const state = this.#main.state
    const keep =
      options.keepRoutes && state.name === 'Established' && state.negotiated.gracefulRestart !== undefined
    if (!keep && reason !== 'changed') await this.#withdraw()
    this.#second?.discard()
    this.#second = undefined
    await this.#main.stop(sessionStopped(reason), keep ? undefined : notificationFor(reason))
    if (!options.keepRoutes) this.#imports?.lost(this.name)
    // Close BFD last: a router that sees BFD go down first ends the session for that reason and drops the
    // routes.
    this.#bfd.close()
  }

  async #withdraw(): Promise<void> {
    if (!this.established) return
    this.routes.withdrawAll()
    const sent = sleep(this.#context.clock, drainMs)
    this.#onRoutesSent = sent.wake
    this.sendPending()
    await sent
    this.#onRoutesSent = undefined
  }

  async #reconnect(reason: CarillonError): Promise<void> {
    const old = this.#main
    this.#second?.discard()
    this.#second = undefined
    void old.stop(reason, notification('cease', 'otherConfigurationChange'))
    this.#main = new Channel(this.#channelContext)
    if (this.#address !== undefined) this.#bfd.open(this.#address, this.peer.bfd)
    this.#main.start()
  }

  status(): SessionStatus {
    const { state: machine, connection } = this.#main
    const bfd = this.#bfd.status()
    return sessionStatus({
      peer: this.peer,
      address: this.#address,
      tracker: this.#tracker,
      negotiated: 'negotiated' in machine ? machine.negotiated : undefined,
      local: connection?.stream.local,
      routerId: this.#local.routerId,
      discoveryError: this.#discoveryError,
      md5KeyConflict: this.#md5KeyConflict,
      routes: this.routes.counts,
      counters: this.counters,
      routeRetentionMs: this.#retention.remainingMs(bfd),
      isRetransmitting: this.#retransmissions > 0,
      bfd,
    })
  }

  #makeChannelContext(settings: FsmSettings): ChannelContext {
    const { clock, random } = this.#context
    return {
      settings,
      decoding: { dropsRoutes: this.#imports === undefined },
      clock,
      random,
      dial: () => this.#dial(settings.connectTimeoutMs),
      openParameters: stream => this.#local.openParameters(stream),
      connectError: cause => peerUnreachable(this.peer, this.#address as string, cause),
      received: (channel, decoded) => this.#received(channel, decoded),
      confirmed: channel => this.#confirmed(channel),
      writable: channel => {
        if (channel === this.#main) this.sendPending()
      },
      output: (channel, output) => this.#onOutput(channel, output),
    }
  }

  #dial(timeoutMs: number): Promise<Stream> {
    const { network } = this.#context
    const address = this.#address as string
    return this.#otherSpeaker.dialUnlessTaken(this.peer, address, () =>
      dialPeer(network, this.peer, address, timeoutMs),
    )
  }

  #onOutput(channel: Channel, output: ChannelOutput): void {
    const isMain = channel === this.#main
    switch (output.type) {
      case 'send':
        this.#counters.sent(output.message.type)
        if (isMain && output.message.type === 'keepalive') this.#redialIfStuck()
        return
      case 'established':
        this.#up(channel, output.negotiated)
        return
      case 'failed':
        this.#failed(channel, output)
        return
      case 'waiting':
        if (isMain) this.#tracker.retryIn(output.ms)
        return
      case 'entered':
        if (isMain) this.#updateState()
    }
  }

  #received(channel: Channel, decoded: Decoded): void {
    this.#counters.received(decoded)
    const { message, faults } = decoded
    for (const fault of faults) this.#tracker.logUpdateError(fault)
    if (message.type === 'open') this.#local.offer.opened(message)
    else if (message.type === 'notification' && channel.state.name !== 'Established')
      this.#local.offer.refused(message)
    if (channel !== this.#main || channel.state.name !== 'Established') return
    if (message.type === 'routeRefresh') this.#refreshes.request(message)
    const { negotiated } = channel.state
    const local = channel.connection?.stream.local.address
    if (local === undefined) return
    const { name: peer, localAs } = this.peer
    this.#imports?.received({ peer, local, localAs, internal: negotiated.internal }, decoded)
  }

  /** The peer's OPEN is accepted on `channel`. If there are two, one is closed (RFC 4271 section 6.8). */
  #confirmed(channel: Channel): void {
    const rival = channel === this.#main ? this.#second : this.#main
    const { state } = channel
    if (!rival || state.name !== 'OpenConfirm') return
    // Only the peer knows whether it still has the established connection, and shows that by completing the new one.
    if (rival === this.#main && this.#isStuck) return
    const us = { routerId: this.#local.routerId as string, as: this.peer.localAs }
    const newer = { state, by: channel.connection?.by }
    const closing = connectionToClose(newer, { state: rival.state, by: rival.connection?.by }, us)
    if (closing === 'newer') this.#keep(rival, channel)
    else this.#keep(channel, rival)
    this.#updateState()
  }

  /** Continues with one of two connections. */
  #keep(stays: Channel, lost: Channel): void {
    if (lost.state.name === 'Established')
      lost.handle({ type: 'closed', reason: new CarillonError('PEER_RESTARTED', 'the peer has restarted') })
    this.#second = undefined
    this.#main = stays
    lost.handle({ type: 'collision' })
    lost.discard()
  }

  #up(channel: Channel, negotiated: Negotiated): void {
    const { connection } = channel
    if (channel === this.#second) this.#keep(channel, this.#main)
    if (channel !== this.#main || !connection) return
    const { holdTimeMs, families } = negotiated
    this.routes.open(this.#local.established(negotiated, connection))
    this.#retention.established(negotiated)
    this.#imports?.established(this.name, negotiated)
    this.routes.isDeferred = this.#waitForImport(negotiated)
    this.#log.info({ address: this.#address, holdTimeMs, families }, 'BGP session established')
    this.#otherSpeaker.watch(this.peer, this.#address as string, connection.stream.local.address, reason =>
      this.#main.handle({
        type: 'abort',
        reason,
        notification: notification('cease', 'administrativeReset'),
      }),
    )
    this.#updateState()
    this.#listener.up(this)
    this.sendPending()
  }

  /** Returns whether the routes must wait; see `ImportWait`. */
  #waitForImport({ families }: Negotiated): boolean {
    const wait = this.#imports && this.#context.importWait
    const release = (): void => {
      this.routes.isDeferred = false
      this.sendPending()
    }
    return wait?.begin(this.name, families, release) ?? false
  }

  #failed(channel: Channel, { reason, established, restart }: Failed): void {
    if (channel !== this.#main && channel !== this.#second) return
    // A redial retries by itself, and its failure says nothing new about the session.
    if (channel === this.#second && this.#isStuck) return
    if (channel === this.#second) {
      // Otherwise only the main channel retries.
      this.#second = undefined
      channel.discard()
    }
    if (reason.code === 'CONNECTION_LOST' && !established && channel === this.#main)
      this.#local.offer.closed()
    const why = established ? reason : this.#local.explain(reason)
    this.#tracker.failed(why, established, this.#address, failureHint(this.peer, reason))
    if (established) {
      this.#cancelRedial()
      this.#otherSpeaker.unwatch()
      this.#context.importWait?.cancel(this.name)
      this.#retention.lost(reason, this.#bfd.status())
      this.routes.close()
      if (restart && this.#ended) this.#imports?.left(this.name)
      else this.#imports?.lost(this.name, restart)
      this.#refreshes.clear()
      this.#onRoutesSent?.()
    }
    this.#updateState()
    if (established) this.#listener.down(this, reason)
  }

  /** Copies the state of the main channel to the status. */
  #updateState(): void {
    if (this.#tracker.setState(this.#main.state.name)) this.#listener.changed(this)
  }
}
