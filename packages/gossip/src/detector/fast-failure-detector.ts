import type { Clock } from '@carillon/runtime'
import type { LocalLag } from '../local-lag.ts'
import type { WatchSettings } from '../profile.ts'
import type { Dissemination } from '../swim/dissemination.ts'
import type { InboundPort } from '../swim/inbound-port.ts'
import { isLive, type MemberRecord } from '../swim/member-record.ts'
import type { Prober } from '../swim/prober.ts'
import type { SelfStatus } from '../swim/self-status.ts'
import type { Swim } from '../swim/swim.ts'
import { oneWayMs, resendSuspectMs, secondVoteMs, startupMs } from '../timeouts.ts'
import type { Dead, Suspect } from '../wire/index.ts'
import { DeadMemberNotifier } from './dead-member-notifier.ts'
import { HeartbeatExchange, stallThresholdMs } from './heartbeat-exchange.ts'
import { SuspicionReports } from './suspicion-reports.ts'
import { SuspicionTimeouts } from './suspicion-timeouts.ts'
import { WatchList } from './watch-list.ts'
import { WatchPings } from './watch-pings.ts'
import type { LifeSign, WatchedMember } from './watched-member.ts'

interface FastFailureDetectorOptions {
  readonly swim: Swim
  readonly prober: Prober
  readonly selfStatus: SelfStatus
  readonly port: InboundPort
  /** The real clock. The timers of SWIM's clock are stretched during an overload. */
  readonly clock: Clock
  readonly lag: LocalLag
  readonly settings: WatchSettings
  /** Called about once a second for a watched member that responds only over TCP. */
  readonly onStreamOnly?: (name: string) => void
  /** See `MemberOptions`. */
  readonly onPeerSilent?: ((peer: string) => void) | undefined
}

/** `onPeerSilent` precedes the failure report by this time, which the announcers of a pair need for their probes. */
const earlyNoticeMs = 25

/**
 * Heartbeat-based failure detector. It runs alongside SWIM's probes and uses only memberlist's message types.
 *
 * Each member is monitored by a few watchers (see `Ring`) and sends them heartbeats round-robin. Members that
 * send no heartbeats, such as memberlist's, are pinged instead. A watcher escalates as the silence of a
 * member grows:
 *
 * 1. After `alarmMs`, it pings the member every `retryMs`.
 * 2. After one unanswered ping, it also pings over TCP and through the other watchers, which then start their
 * own checks.
 * 3. After the suspicion timeout (`accuseMs` or more, see `SuspicionTimeouts`), it suspects the member.
 * 4. Once two watchers suspect the member, it declares the member dead and broadcasts that immediately. A
 * sole watcher waits another `aloneMs` instead, and a watcher without a second vote `secondVoteMs`.
 *
 * Any packet from the member ends the escalation, if heartbeats or acks arrive too. An isolated node sends no heartbeats. So a member
 * that cannot receive is declared dead, and a node that cannot send becomes isolated. Silence is not
 * held against a member while this process was stalled or this node appears to be cut off from the network.
 *
 * While all watched members are healthy, `HeartbeatExchange` offloads the work. The only timer is then for a ping every
 * few seconds, which exposes replayed heartbeats. The timestamps in this class are stale
 * during an offload until `syncOffload` is called.
 */
export class FastFailureDetector {
  readonly #swim: Swim
  readonly #dissemination: Dissemination
  readonly #selfStatus: SelfStatus
  readonly #clock: Clock
  readonly #settings: WatchSettings
  readonly #reports = new SuspicionReports()
  readonly #lag: LocalLag
  readonly #timeouts: SuspicionTimeouts
  readonly #list: WatchList
  readonly #pings: WatchPings
  readonly #deadMembers: DeadMemberNotifier
  readonly #heartbeats: HeartbeatExchange
  readonly #onPeerSilent: FastFailureDetectorOptions['onPeerSilent']
  #lastReceivedAt = 0
  #lastSignAt = 0
  /** When a member last responded to this node, which shows that this node can send. */
  #lastAckAt = 0
  /** A member that responds only over TCP is not expected to send anything before this time. */
  #streamOnlyUntil = Number.NEGATIVE_INFINITY
  #wokeAt = 0
  /** All watched members went silent at once, which suggests that this node has lost its connectivity. */
  #cutOff = false
  /** The last wake-up was late, and its checks were deferred until the queued packets have been read. */
  #wasLate = false
  /** Time of the next wake-up. Negative infinity while stopped, which makes `#wakeBy` a no-op. */
  #wakeAt = Number.NEGATIVE_INFINITY
  #cancel: (() => void) | undefined

  constructor({
    swim,
    prober,
    selfStatus,
    port,
    clock,
    lag,
    settings,
    onStreamOnly,
    onPeerSilent,
  }: FastFailureDetectorOptions) {
    this.#onPeerSilent = onPeerSilent
    this.#swim = swim
    this.#dissemination = swim.dissemination
    this.#selfStatus = selfStatus
    this.#clock = clock
    this.#lag = lag
    this.#settings = settings
    this.#timeouts = new SuspicionTimeouts(settings, lag)
    this.#list = new WatchList({
      swim,
      settings,
      lag,
      reports: this.#reports,
      timeouts: this.#timeouts,
      isIsolated: () => this.#isIsolated,
    })
    this.#heartbeats = new HeartbeatExchange({
      swim,
      list: this.#list,
      settings,
      clock,
      isIsolated: () => this.#isIsolated || port.dropsDatagrams,
      synced: (ranAt, heardAt) => {
        // The socket has counted heartbeats that the receiver has not seen.
        if (heardAt > this.#lastReceivedAt) port.onDatagram()
        this.#wokeAt = ranAt
        selfStatus.ranUntil(ranAt)
        this.#lastReceivedAt = Math.max(this.#lastReceivedAt, heardAt)
        this.#lastSignAt = Math.max(this.#lastSignAt, heardAt)
      },
      outdated: () => this.#wakeBy(this.#now()),
      ended: lateMs => {
        this.#cancel?.()
        this.#wakeAt = this.#now() - lateMs
        this.#wake()
      },
    })
    this.#deadMembers = new DeadMemberNotifier({ swim, prober, list: this.#list })
    const onLifeSign = (target: WatchedMember, sign: LifeSign): void => {
      if (sign === 'stream') port.onReply()
      if (sign === 'stream' && port.isClosed) {
        // Without this, a stalled process would be assumed, and get no further TCP pings.
        target.hostResponds = false
        return
      }
      this.#lastSignAt = this.#now()
      this.#lastAckAt = this.#now()
      target.onProof(this.#now())
      this.#onLifeSign(target, sign)
      if (target.streamOnlyUntil === 0) return
      this.#streamOnlyUntil = target.streamOnlyUntil
      onStreamOnly?.(target.name)
    }
    this.#pings = new WatchPings({ swim, prober, settings, onLifeSign })
  }

  start(): void {
    const now = this.#now()
    this.#lastReceivedAt = now
    this.#wokeAt = now
    this.#wakeAt = Number.POSITIVE_INFINITY
    this.#wakeBy(now + this.#settings.retryMs)
  }

  stop(): void {
    this.#deadMembers.stop()
    this.#heartbeats.stopOffload()
    this.#cancel?.()
    this.#wakeAt = Number.NEGATIVE_INFINITY
  }

  #now(): number {
    return this.#clock.now()
  }

  /** Schedules a wake-up no later than `at`. One timer serves all members, to minimize wake-ups of an idle process. */
  #wakeBy(at: number): void {
    if (at >= this.#wakeAt) return
    this.#cancel?.()
    this.#wakeAt = at
    this.#cancel = this.#clock.after(Math.max(1, Math.ceil(at - this.#now())), () => this.#wake())
  }

  /** Whether no member has sent this node a packet for `accuseMs`. */
  get allPeersSilent(): boolean {
    this.syncOffload()
    return this.#now() - this.#lastReceivedAt >= this.#settings.accuseMs
  }

  /**
   * Whether this node receives the member's heartbeats, and the member has recently answered a ping.
   */
  isHeard(name: string): boolean {
    this.syncOffload()
    return this.#list.get(name)?.isHeard(this.#now(), this.#settings) ?? false
  }

  /** Called when the record of a member has changed. */
  changed(name: string): void {
    // A change of this node's record can start its heartbeats.
    if (!this.#list.changed(name) && name !== this.#swim.name) return
    // The delay batches changes, which often come in bursts.
    this.#wakeBy(this.#now() + this.#settings.retryMs)
  }

  /**
   * Called for each packet from a member.
   * @param heartbeat the raw packet, if it contains only a heartbeat
   */
  received({ name, liveness }: MemberRecord, sign: LifeSign, heartbeat?: Uint8Array): void {
    this.syncOffload()
    const target = this.#list.get(name)
    if (heartbeat) target?.onHeartbeat(heartbeat)
    const isTrusted = target?.isTrusted(this.#now(), sign) ?? liveness !== 'dead'
    if (sign === 'ack') this.#lastAckAt = this.#now()
    // Replayed heartbeats must not hide an isolation.
    if (sign === 'ack' || (sign === 'heartbeat' && isTrusted)) this.#lastSignAt = this.#now()
    if (target && isTrusted) this.#onLifeSign(target, sign, heartbeat && this.#list.quietMs)
    else this.#onPacket(this.#now())
  }

  /** Whether no heartbeat or response arrives. Peers that do not hear this node send it only pings and gossip. */
  get isMute(): boolean {
    return this.#now() - Math.max(this.#lastSignAt, this.#selfStatus.resumedAt) >= this.#lag.stretch(oneWayMs)
  }

  /** Called when a peer requests an indirect ping to `name`, which means that the peer gets no response from that member. */
  onSilenceReported(name: string): void {
    const target = this.#list.get(name)
    if (!target) return
    // During an overload, most reports are about late responses, and each would cause three more checks.
    this.syncOffload()
    if (this.#reliefMs > this.#settings.alarmMs && target.silence(this.#now()) < 0) return
    // Stop the offload first, or the last heartbeat that the socket counted would reset the silence.
    this.#heartbeats.stopOffload()
    const now = this.#now()
    target.onSilenceReported(now, this.#maxReportedSilenceMs)
    this.#wakeBy(now)
  }

  /**
   * Maximum silence that a peer's report can attribute to a member. The cap leaves time for this node's own
   * pings before `accuseMs`.
   */
  get #maxReportedSilenceMs(): number {
    return this.#settings.alarmMs + 2 * this.#settings.retryMs
  }

  /** While this node is isolated, the silence of a member is no evidence against that member. */
  get #isIsolated(): boolean {
    return this.#selfStatus.state === 'isolated'
  }

  /**
   * Extra time until the next ping to a member that has responded. While views differ, many members send their
   * heartbeats to other watchers and must be pinged, and that load must not grow when responses are late.
   */
  get #reliefMs(): number {
    const { alarmMs } = this.#settings
    return this.#lag.stretch(alarmMs) - alarmMs
  }

  #onLifeSign(target: WatchedMember, sign: LifeSign, quietMs = this.#reliefMs): void {
    const now = this.#now()
    if (target.suspected) this.#reports.withdraw(target.name, this.#swim.name)
    // A peer's report backdates the silence. If the member then answers promptly, its timeout must not grow.
    const normalMs = target.isReportedSilent
      ? this.#maxReportedSilenceMs + this.#settings.retryMs
      : this.#settings.alarmMs
    if (!this.#cutOff && !this.#isIsolated && target.silence(now) > normalMs)
      this.#timeouts.silenceEnded(target, now)
    target.onLifeSign(sign, now, quietMs)
    if (sign === 'heartbeat') this.#heartbeats.align(now)
    this.#onPacket(now)
  }

  /**
   * Records contact with the cluster. If this node is isolated, withdraws the failure reports that it made
   * meanwhile. The isolation itself ends only after a push/pull has confirmed this node.
   */
  #onPacket(now: number): void {
    this.#lastReceivedAt = now
    if (this.#selfStatus.state !== 'isolated') return
    this.#swim.withdrawFailureReports()
    // The paths to the other members may need longer, for example to resolve their MAC addresses.
    for (const target of this.#list.all()) target.reset(now, this.#lag.stretch(startupMs))
    this.#selfStatus.onPeerHeard()
  }

  /** Called for each suspect message. Counts the message as a vote if its sender is a watcher of the suspect. */
  suspected({ node, from, incarnation }: Suspect): void {
    this.syncOffload()
    const now = this.#now()
    const record = this.#swim.members.get(node)
    // Only watchers count, which bounds the memory.
    if (!record || !isLive(record) || !this.#list.watchersOf(node).includes(from)) return
    this.#reports.add(node, from, { at: now, incarnation })
    this.#declareIfDead(node, now)
  }

  /** Updates timestamps and counters with the heartbeats that the socket has sent and received during the offload. */
  syncOffload(): void {
    this.#heartbeats.sync()
  }

  #wake(): void {
    const now = this.#now()
    const late = now - this.#wakeAt
    this.syncOffload()
    this.#wakeAt = Number.POSITIVE_INFINITY
    this.#cancel = undefined
    this.#heartbeats.sendIfDue(now)
    const stalled = late > stallThresholdMs
    if (stalled) this.#onStall(late, now)
    this.#selfStatus.noteRunning()
    this.#wokeAt = now
    this.#wasLate = stalled && !this.#wasLate
    // After a stall, let the event loop read the queued packets before judging any member.
    if (this.#wasLate) this.#wakeBy(now + 1)
    const checks = this.#wasLate ? [] : this.#checkAll(now)
    const isStable = this.#selfStatus.state === 'confirmed' && !this.#selfStatus.isVerifying && !this.#cutOff
    this.#heartbeats.update(now, isStable)
    this.#wakeBy(this.#heartbeats.dueAt)
    for (const { target, dueAt } of checks)
      this.#wakeBy(this.#heartbeats.isOffloaded(target) ? target.challengeDueAt : dueAt)
  }

  /**
   * Discounts the `ms` by which a timer fired late, so that no escalation step is skipped. The stall may have
   * begun before the timer was due, but discounting that time too would stop the clock on a busy host, where most
   * timers are late.
   */
  #onStall(ms: number, now: number): void {
    this.#lag.record(ms)
    for (const target of this.#list.all()) {
      target.discount(ms, now)
      // The whole host may have been paused, including other members that run on it.
      if (Math.min(ms, now - this.#wokeAt) >= this.#settings.alarmMs) target.reset(now)
    }
    this.#lastReceivedAt = Math.min(now, this.#lastReceivedAt + ms)
  }

  #membersOf(names: readonly string[]): readonly MemberRecord[] {
    return names.flatMap(name => this.#swim.members.get(name) ?? [])
  }

  /** Checks all watched members and returns the time of the next check for each. */
  #checkAll(now: number): readonly { readonly target: WatchedMember; readonly dueAt: number }[] {
    if (this.#list.refresh(now)) this.#deadMembers.update()
    const { alarmMs, retryMs } = this.#settings
    const watched = [...this.#list.all()]
    const silent = watched.filter(target => target.silence(now) >= alarmMs + retryMs)
    // If all watched members are silent and no other watcher is heard to suspect them, this node is probably
    // cut off.
    const unheard = now - this.#lastReceivedAt >= alarmMs
    const all =
      watched.length > 1 &&
      silent.length > 0 &&
      watched.every(target => target.unheardMs(now) >= alarmMs + retryMs)
    const cutOff =
      all &&
      (unheard || !silent.some(({ name }) => this.#reports.hasOtherReporter(name, this.#swim.name, now)))
    // Silence during the cut-off is not held against the members. If other watchers miss them too, one round of pings suffices.
    if (this.#cutOff && !cutOff) for (const target of watched) target.reset(all ? now - alarmMs : now)
    this.#cutOff = cutOff
    const checks = watched.map(target => ({ target, dueAt: this.#check(target, now) }))
    this.#checkIsolation(now)
    return checks
  }

  /**
   * Marks this node as isolated if it once had peers, receives nothing, and is either cut off or its last peer failed.
   *
   * After a pause, the liveness check gets `startupMs` to reach a live peer. It takes seconds to time out, and the
   * last survivor would announce no VIP meanwhile.
   */
  #checkIsolation(now: number): void {
    const { isVerifying, resumedAt } = this.#selfStatus
    const { alarmMs, retryMs } = this.#settings
    // If only UDP is blocked, the first TCP ping will get a response.
    const awaitsStreamPing = [...this.#list.all()].every(
      target => target.silence(now) < alarmMs + 2 * retryMs,
    )
    const isUndecided =
      awaitsStreamPing ||
      (isVerifying && now - resumedAt < this.#lag.stretch(startupMs)) ||
      now < this.#streamOnlyUntil + this.#settings.accuseMs
    const [peer] = this.#list.all()
    const limitMs = peer && !peer.hostResponds ? this.#timeouts.of(peer, now) : this.#settings.accuseMs
    const isIsolated =
      this.#list.hadPeers &&
      !this.#swim.isLastMember &&
      (now - Math.max(this.#lastReceivedAt, resumedAt) >= limitMs || this.isMute) &&
      ((this.#cutOff && !isUndecided) || this.#swim.livePeers().length === 0)
    if (isIsolated) this.#selfStatus.setState('isolated')
  }

  /** Runs the escalation steps that are due for a watched member. Returns the time of the next step. */
  #check(target: WatchedMember, now: number): number {
    const { intervalMs, alarmMs, retryMs } = this.#settings
    const record = this.#swim.members.get(target.name)
    if (!record) return Number.POSITIVE_INFINITY
    const silence = target.silence(now)
    const alarmed = silence >= alarmMs
    const limit = this.#timeouts.of(target, now)
    // Frequent pings make up for packet loss until the failure report. They would only burden a stalled process, which
    // has a TCP ping to answer.
    const isPair = this.#swim.members.liveCount <= 2
    const failAfterMs = limit + (isPair ? this.#settings.aloneMs : 0)
    const repeatMs = silence < failAfterMs && !target.hostResponds ? retryMs : this.#lag.stretch(intervalMs)
    // A lost heartbeat is normal, so the other paths are tried only after a ping went unanswered too.
    const unanswered = silence >= alarmMs + retryMs
    if (isPair && alarmed && silence >= failAfterMs - earlyNoticeMs) this.#onPeerSilent?.(target.name)
    const pingDueAt = (): number => (alarmed ? target.pingedAt + repeatMs : target.pingDueAt(this.#settings))
    if (now >= pingDueAt()) {
      if (unanswered) this.#pings.pingOverStream(target, record)
      target.onPing(now)
      this.#pings.ping(
        target,
        record,
        record.liveness === 'suspect' ? this.#suspectMessage(record) : undefined,
      )
    }
    if (!alarmed) return Math.min(pingDueAt(), target.silentSince + alarmMs)
    if (unanswered && !this.#isIsolated && now - target.pingedIndirectlyAt >= 3 * repeatMs) {
      target.pingedIndirectlyAt = now
      const isConnected = this.#connectedSince(target)
      const watchers = this.#list.watchersOf(target.name).filter(name => name !== this.#swim.name)
      this.#pings.pingIndirectly(target, record, this.#membersOf(watchers), !isConnected)
      if (!isConnected) this.#pingStreamOnlyMembers(now)
    }
    if (silence < limit) return Math.min(pingDueAt(), target.silentSince + limit)
    if (!this.#cutOff && this.#connectedSince(target)) this.#sendSuspicion(target, record, now)
    return pingDueAt()
  }

  /** These members cannot reply by UDP, and their next routine ping would show only a second later that this node is connected. */
  #pingStreamOnlyMembers(now: number): void {
    for (const member of this.#list.all()) {
      const record = this.#swim.members.get(member.name)
      if (record && now < member.streamOnlyUntil) this.#pings.pingOverStream(member, record)
    }
  }

  /**
   * Whether any member was heard after the target's heartbeat became overdue. If not, this node may be cut
   * off. Always true with two members, where the two cases cannot be told apart.
   */
  #connectedSince(target: WatchedMember): boolean {
    if (this.#swim.members.liveCount <= 2) return true
    // A member that ignores this node's challenges may never have received them.
    const contactAt = target.isTrusted(this.#now()) ? this.#lastReceivedAt : this.#lastAckAt
    return contactAt >= target.silentSince + this.#settings.intervalMs
  }

  /** Suspects a member and repeats the suspect message, so that two votes reach at least one watcher despite packet loss. */
  #sendSuspicion(target: WatchedMember, record: MemberRecord, now: number): void {
    const first = !target.suspected
    const due = first || now - target.suspectedAt >= resendSuspectMs
    const suspicion = due ? this.#suspect(target, record, now) : undefined
    this.#declareIfDead(target.name, now)
    // In a large cluster, the failure report may not reach the other watchers at once, so each makes its own.
    const isSettled =
      this.#dissemination.isSmallCluster && this.#swim.members.get(target.name)?.liveness === 'dead'
    if (!suspicion || isSettled) return
    const watchers = this.#list.successorsOf(record.name)
    this.#dissemination.sendTo(suspicion, first ? [record.name, ...watchers] : watchers)
  }

  /** Records this node's vote against a member, and starts or confirms the SWIM suspicion. */
  #suspect(target: WatchedMember, record: MemberRecord, now: number): Suspect {
    const message = this.#suspectMessage(record)
    target.suspected = true
    target.suspectedAt = now
    this.#reports.add(target.name, this.#swim.name, { at: now, incarnation: message.incarnation })
    this.#swim.startSuspicion(message)
    return message
  }

  #suspectMessage({ name: node, incarnation }: MemberRecord): Suspect {
    // Another watcher may have seen a refutation that this node missed.
    const highest = this.#reports.highestIncarnation(node, incarnation)
    return { type: 'suspect', incarnation: highest, node, from: this.#swim.name }
  }

  /** Declares a member dead if enough of its watchers suspect it. */
  #declareIfDead(name: string, now: number): void {
    const target = this.#list.get(name)
    const record = this.#swim.members.get(name)
    if (!target?.suspected || !record || !isLive(record)) return
    const watchers = this.#list.watchersOf(name)
    // Votes from before the member's last refutation do not count.
    const agreed = watchers.filter(by => this.#reports.hasReport(name, by, record.incarnation, now))
    const waitMs = watchers.length < 2 ? this.#settings.aloneMs : this.#lag.stretch(secondVoteMs)
    const isOverdue = target.silence(now) >= this.#timeouts.of(target, now) + waitMs
    if (agreed.length < 2 && !(isOverdue && agreed.includes(this.#swim.name))) return
    const incarnation = this.#reports.highestIncarnation(name, record.incarnation)
    const message: Dead = { type: 'dead', incarnation, node: name, from: this.#swim.name }
    if (!this.#swim.dead(message)) return
    this.#dissemination.broadcastDeath(message)
    // Report an isolation now, before this node takes over the VIPs of the dead member.
    this.#checkIsolation(now)
  }
}
