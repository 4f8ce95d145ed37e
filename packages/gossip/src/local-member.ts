import type { Datagrams, Endpoint, MembershipState, Streams } from '@carillon/runtime'
import { familyOf, formatEndpoint, parseAddress, silentLogger, systemClock, unmap } from '@carillon/runtime'
import { compareText, msUntilAligned, StallWatchdog, sleep } from '@carillon/runtime/unstable'
import { assemble, type Components } from './assemble.ts'
import type { GossipEvents } from './gossip-events.ts'
import type { GossipMember, GossipStats, MemberOptions } from './gossip-member.ts'
import type { GuardedEmitter } from './guarded-emitter.ts'
import { AddressWatch } from './join/address-watch.ts'
import { advertisedAddress } from './join/advertised-address.ts'
import { info, type MemberInfo } from './swim/member-info.ts'
import { endpointOf, sameBytes } from './swim/node-address.ts'
import { openPort } from './transport/open-port.ts'
import type { TellOptions } from './user-messages.ts'

/** A member that runs in the calling thread. */
export class LocalMember implements GossipMember {
  readonly #datagrams: Datagrams
  readonly #streams: Streams
  readonly #components: Components
  #addressWatch: AddressWatch | undefined
  #stallWatchdog: StallWatchdog | undefined
  /** The application's choice, which applies unless the main thread is stalled. */
  #takesPart = true
  #isStalled = false
  #cancelGossip: (() => void) | undefined
  #closed = false

  private constructor(components: Components, datagrams: Datagrams, streams: Streams) {
    this.#components = components
    this.#datagrams = datagrams
    this.#streams = streams
  }

  /** Opens the sockets and returns a function that starts the member. Rejects if a socket cannot be opened. */
  static async open(options: MemberOptions): Promise<(emitter: GuardedEmitter<GossipEvents>) => LocalMember> {
    const { network, advertise = {}, bind = { address: '0.0.0.0', port: 7946 } } = options
    const address = advertise.address ?? (await advertisedAddress(options, bind.address))
    // A socket on 0.0.0.0 receives no IPv6, and one on :: receives both.
    const needsIPv6 = bind.address === '0.0.0.0' && familyOf(address) === 6
    const { datagrams, streams } = await openPort(network, needsIPv6 ? { ...bind, address: '::' } : bind)
    try {
      const at = datagrams.local
      const node = { addr: unmap(parseAddress(address)), port: advertise.port ?? at.port }
      return emitter => {
        const member = new LocalMember(assemble(options, node, datagrams, emitter), datagrams, streams)
        member.#takesPart = options.takePart ?? true
        member.#start()
        member.#watchMainThread(options)
        // With an explicit bind or advertise address, the advertised address cannot change.
        if (advertise.address === undefined && at.address !== address) member.#watchAddress(options, address)
        return member
      }
    } catch (error) {
      await Promise.allSettled([datagrams[Symbol.asyncDispose](), streams[Symbol.asyncDispose]()])
      throw error
    }
  }

  #start(): void {
    const { receiver, acceptor, swim, prober, failureDetector, pushPull, joiner } = this.#components
    this.#datagrams.receive((from, bytes) => receiver.receive(from, bytes))
    this.#streams.accept(stream => acceptor.accept(stream))
    swim.start()
    prober.start()
    failureDetector?.start()
    swim.dissemination.broadcasts.queued = () => this.#scheduleGossip()
    this.#scheduleGossip()
    pushPull.start()
    joiner.start()
  }

  #watchMainThread({
    stallTimeoutMs: timeoutMs,
    pingMainThread: ping = async () => {},
  }: MemberOptions): void {
    if (timeoutMs === undefined) return
    const { clock, selfStatus, notifier } = this.#components
    this.#stallWatchdog = new StallWatchdog({
      clock,
      timeoutMs,
      ping,
      stalled: () => {
        this.#isStalled = true
        this.#updateParticipation()
        // The main thread will read a backlog of membership changes, and must not act on outdated states.
        selfStatus.setState('paused')
        notifier.stalled(timeoutMs)
      },
      resumed: () => {
        this.#isStalled = false
        this.#updateParticipation()
        selfStatus.reconfirm()
      },
    })
    this.#stallWatchdog.start()
  }

  #watchAddress(options: MemberOptions, address: string): void {
    const { bind, clock = systemClock, log = silentLogger } = options
    const { duplicateName, swim } = this.#components
    const watch = new AddressWatch(address, {
      ...options,
      clock,
      log,
      bound: bind?.address ?? '0.0.0.0',
      moved: found => duplicateName.move({ addr: unmap(parseAddress(found)), port: swim.own.address.port }),
    })
    this.#addressWatch = watch
    void watch.start()
  }

  members(): readonly MemberInfo[] {
    return [...this.#components.swim.members.all()].map(info).sort((a, b) => compareText(a.name, b.name))
  }

  get size(): number {
    return this.#components.swim.members.size
  }

  member(name: string): MemberInfo | undefined {
    const record = this.#components.swim.members.get(name)
    return record && { ...info(record), meta: record.meta.slice() }
  }

  alive(): ReadonlySet<string> {
    return this.#components.swim.members.liveNames()
  }

  standing(): MembershipState {
    return this.#components.selfStatus.state
  }

  /** Whether this node's VIPs may have failed over to a peer. Correct even before a process pause has been detected. */
  get mayBeReplaced(): boolean {
    const { selfStatus, failureDetector } = this.#components
    // Every frame reads this value. A sync can only turn true into false, so false needs no sync.
    if (selfStatus.mayBeReplaced) failureDetector?.syncOffload()
    return selfStatus.mayBeReplaced
  }

  get local(): Endpoint {
    return endpointOf(this.#components.swim.own.address)
  }

  stats(): GossipStats {
    this.#components.failureDetector?.syncOffload()
    const { counters, swim, receiver } = this.#components
    return {
      ...counters.snapshot(),
      healthScore: swim.awareness.score,
      queuedBroadcasts: swim.dissemination.broadcasts.size,
      waiting: receiver.waiting,
    }
  }

  unanswered(): readonly string[] {
    return this.#components.joiner.unanswered()
  }

  joinListResolved(): Promise<void> {
    return this.#components.joiner.resolved
  }

  get nameConflictWinner(): string | undefined {
    const { at } = this.#components.duplicateName
    return at && formatEndpoint(endpointOf(at))
  }

  nameSettled(): Promise<void> {
    return this.#components.duplicateName.settled()
  }

  join(...targets: readonly string[]): Promise<number> {
    return this.#components.joiner.join(targets)
  }

  publish(meta: Uint8Array): void {
    const { swim } = this.#components
    if (sameBytes(meta, swim.own.record.meta)) return
    swim.updateMeta(Uint8Array.from(meta))
    if (swim.own.isParticipating) swim.own.announce()
  }

  takePart(yes: boolean): void {
    this.#takesPart = yes
    this.#updateParticipation()
  }

  #updateParticipation(): void {
    const { swim, pushPull } = this.#components
    if (!swim.own.setParticipating(this.#takesPart && !this.#isStalled)) return
    swim.own.announce()
    pushPull.pollWhileObserving()
  }

  /** Exchanges the delegate's state with a peer now, and with two more soon. */
  syncState(): void {
    void this.#components.pushPull.syncWithRandom()
    this.#components.pushPull.syncLater()
  }

  broadcast(payload: Uint8Array): void {
    this.#components.userMessages.broadcast(payload)
  }

  tell(member: string, payload: Uint8Array, options: TellOptions): Promise<boolean> {
    return this.#components.userMessages.tell(member, payload, options)
  }

  async leave(timeoutMs: number): Promise<void> {
    const { duplicateName, clock, swim, userMessages } = this.#components
    if (duplicateName.at) await duplicateName.yielded()
    const sent = sleep(clock, timeoutMs)
    swim.leave(() => userMessages.queue.whenDrained(sent.wake))
    swim.own.announce()
    await sent
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#cancelGossip?.()
    this.#stallWatchdog?.stop()
    const components = this.#components
    components.transport.close()
    components.userMessages.queue.close()
    components.dialer.close()
    components.notifier.close()
    components.joiner.stop()
    components.duplicateName.stop()
    components.prober.stop()
    components.failureDetector?.stop()
    components.isolationDetector?.stop()
    components.selfStatus.stop()
    components.pushPull.stop()
    components.receiver.close()
    components.acceptor.close()
    components.swim.stop()
    components.counters.stop()
    await Promise.allSettled([
      this.#addressWatch?.[Symbol.asyncDispose](),
      this.#datagrams[Symbol.asyncDispose](),
      this.#streams[Symbol.asyncDispose](),
    ])
  }

  #scheduleGossip(): void {
    const { settings, clock, lag, swim, failureDetector, selfStatus } = this.#components
    const { gossipIntervalMs } = settings
    const isIdle = failureDetector !== undefined && swim.dissemination.broadcasts.size === 0
    if (gossipIntervalMs <= 0 || isIdle || this.#cancelGossip || this.#closed) return
    // Without the fast failure detector, this timer also measures pauses, so it must keep its interval.
    const intervalMs = failureDetector ? lag.stretch(gossipIntervalMs) : gossipIntervalMs
    this.#cancelGossip = clock.after(
      intervalMs - gossipIntervalMs + msUntilAligned(gossipIntervalMs, clock.now()),
      () => {
        this.#cancelGossip = undefined
        swim.dissemination.gossip()
        // The fast failure detector does this whenever its timer expires.
        if (!failureDetector) selfStatus.noteRunning()
        this.#scheduleGossip()
      },
    )
  }
}
