import type { Clock, Datagrams, Logger } from '@carillon/runtime'
import { noMetrics, silentLogger, systemClock } from '@carillon/runtime'
import { sourcePinningOf } from '@carillon/runtime/unstable'
import { failoverTimes } from './detector/failover-times.ts'
import { FastFailureDetector } from './detector/fast-failure-detector.ts'
import type { GossipEvents } from './gossip-events.ts'
import type { MemberOptions } from './gossip-member.ts'
import type { GuardedEmitter } from './guarded-emitter.ts'
import { Joiner } from './join/joiner.ts'
import { KeyNegotiator } from './keys/key-negotiator.ts'
import { LocalLag } from './local-lag.ts'
import { MessageCounters } from './message-counters.ts'
import { DuplicateNameHandler } from './names/duplicate-name-handler.ts'
import { Notifier } from './notifier.ts'
import { type Settings, settingsOf } from './profile.ts'
import { InboundPort } from './swim/inbound-port.ts'
import { IsolationDetector } from './swim/isolation-detector.ts'
import { endpointOf, type NodeAddress } from './swim/node-address.ts'
import { checkOwnLiveness, type LivenessCheck } from './swim/own-liveness.ts'
import { Prober } from './swim/prober.ts'
import { PushPull } from './swim/push-pull.ts'
import { SelfStatus } from './swim/self-status.ts'
import { Swim } from './swim/swim.ts'
import { checkPerMemberMs } from './timeouts.ts'
import { Acceptor } from './transport/acceptor.ts'
import { Dialer } from './transport/dialer.ts'
import { noSource } from './transport/non-member-options.ts'
import { PacketReceiver } from './transport/packet-receiver.ts'
import { NetworkTransport } from './transport/transport.ts'
import { UserMessages } from './user-messages.ts'
import { encodeLabel, type SecretKeys, type WireOptions } from './wire/index.ts'

/** Longest process pause that needs no liveness check, in milliseconds, for profiles without the fast failure detector. */
const toleratedMs = 1000
const protocolVsn = [1, 5, 2] as const

/** The components of a member. */
export interface Components {
  readonly settings: Settings
  readonly clock: Clock
  readonly lag: LocalLag
  readonly notifier: Notifier
  readonly counters: MessageCounters
  readonly transport: NetworkTransport
  readonly dialer: Dialer
  readonly userMessages: UserMessages
  readonly acceptor: Acceptor
  readonly receiver: PacketReceiver
  readonly swim: Swim
  readonly prober: Prober
  readonly pushPull: PushPull
  readonly joiner: Joiner
  readonly duplicateName: DuplicateNameHandler
  readonly selfStatus: SelfStatus
  /** Present only if the settings include `watch`. */
  readonly failureDetector: FastFailureDetector | undefined
  /** Present only without `failureDetector`, which detects an isolation itself. */
  readonly isolationDetector: IsolationDetector | undefined
}

/** Creates the components of a member and wires them together, without starting them. */
export function assemble(
  options: MemberOptions,
  address: NodeAddress,
  datagrams: Datagrams,
  emitter: GuardedEmitter<GossipEvents>,
): Components {
  const { name, network, random = Math.random, delegate = {} } = options
  const lag = new LocalLag(options.clock ?? systemClock, () => swim.members.size, options.runQueueDelayMs)
  const { clock } = lag
  const slowClock = lag.stretched(clock)
  const settings = settingsOf(options)
  const { watch, udpBufferSize, tcpTimeoutMs: timeoutMs } = settings
  const log: Logger = (options.log ?? silentLogger).child({ component: 'gossip' })
  const counters = new MessageCounters(options.metrics ?? noMetrics, log, clock, options.messageDropped)
  const notifier = new Notifier({ emitter, name, delegate, log })

  const keyNegotiator: KeyNegotiator = new KeyNegotiator({
    keyring: options.keyring ?? { keys: [] },
    clock,
    livePeers: () => swim.livePeers(),
    ping: (peer, keys) =>
      dialer.pingWithKeys(peer, { type: 'ping', seqNo: 0, node: peer.name, ...noSource }, timeoutMs, keys),
  })
  const wire = wireOf(options, settings, keyNegotiator)
  const pinning = sourcePinningOf(datagrams)
  pinning?.pinSource(() => endpointOf(swim.own.address).address)
  const dialer = new Dialer({
    network,
    wire,
    clock,
    stretch: ms => lag.stretch(ms),
    sourceFor: to => pinning?.pinnedSource(to),
    counters,
    log,
  })
  const transport = new NetworkTransport({ datagrams, dialer, counters, wire, udpBufferSize })
  const swim: Swim = new Swim({
    name,
    address,
    meta: options.meta ?? new Uint8Array(0),
    takePart: options.takePart ?? true,
    vsn: versionsOf(options, settings),
    settings,
    clock: slowClock,
    slowdown: () => lag.stretch(1),
    random,
    transport,
    delegate,
    emit: event => {
      if (event.type === 'conflict') counters.dropped('nameConflict', endpointOf(event.member))
      if (event.type === 'join' && event.member.name !== name) isolationDetector?.onContact()
      if (event.type === 'dead') isolationDetector?.onPeerDead()
      const isPeerChange = event.type !== 'conflict' && event.type !== 'suspect' && event.member.name !== name
      if (isPeerChange) keyNegotiator.memberChanged(event.member)
      notifier.memberChanged(event)
    },
  })

  const prober = new Prober(
    swim,
    {
      conflict: at => duplicateName.ackPayload(at),
      discovery: () => joiner.discoveryPayload(),
    },
    () => isolationDetector?.onContact(),
  )
  const { prepareState } = options
  const pushPull = new PushPull({
    swim,
    dialer,
    counters,
    clock,
    ...(prepareState && { prepareState }),
  })
  const duplicateName: DuplicateNameHandler = new DuplicateNameHandler({
    swim,
    prober,
    pushPull,
    clock,
    changed: () => notifier.nameChanged(duplicateName.at),
  })
  const failoverMs = (): number => failoverTimes(settings, swim.members.size).processMs
  const pauseMs = watch ? watch.intervalMs + watch.pauseMs : toleratedMs
  const port = new InboundPort(clock, settings)
  const check = async (): Promise<LivenessCheck> => {
    const isIsolated = selfStatus.state === 'isolated'
    // Reaping the last dead peer does not end an isolation.
    if (port.isClosed || (isIsolated && swim.members.size === 1)) return 'unanswered'
    const result = await checkOwnLiveness(
      swim,
      pushPull,
      slowClock,
      () => selfStatus.declaredDead(),
      isIsolated,
    )
    if (result !== 'unanswered' && !swim.isLastMember) port.onReply()
    return result
  }
  const selfStatus: SelfStatus = new SelfStatus({
    clock,
    slowClock,
    // An overloaded node checks only after pauses that can have caused a failover. It stays confirmed for longer
    // meanwhile, but a peer's failure report still ends that at once.
    toleratedMs: () => Math.max(pauseMs, Math.min(lag.stretch(pauseMs), failoverMs())),
    failoverMs: () => lag.stretch(failoverMs()),
    hasOnePeer: () => swim.members.liveCount <= 2,
    hasPeers: () => swim.members.size > 1 || joiner.unanswered().length > 0,
    check,
    overlapMs: () => lag.stretch(checkPerMemberMs * swim.members.size),
    isMute: () => failureDetector?.isMute ?? false,
    resumed: pausedMs => {
      // Peers that have reaped this node take its next message for a join, and cannot report its death.
      if (pausedMs > settings.gossipToTheDeadMs) swim.own.wasReaped()
    },
    changed: now => {
      if (now === 'isolated') port.onIsolated()
      notifier.stateChanged(now)
      if (now === 'confirmed') void pushPull.catchUp().then(() => pushPull.syncLater())
    },
  })
  // Push/pull can stand in for blocked UDP, but costs too much in a large cluster or an overload.
  const maySyncOften = (): boolean => swim.dissemination.isSmallCluster && lag.ms === 0
  const failureDetector =
    watch &&
    new FastFailureDetector({
      swim,
      prober,
      selfStatus,
      port,
      clock,
      lag,
      settings: watch,
      // The member's gossip is lost too, including changes of its metadata.
      onStreamOnly: peer => {
        const record = swim.members.get(peer)
        if (record && maySyncOften()) void pushPull.syncWith(record, false)
      },
      onPeerSilent: options.onPeerSilent,
    })
  const isolationDetector = watch ? undefined : new IsolationDetector({ swim, prober, selfStatus, check })
  swim.setListener({
    suspected: message => failureDetector?.suspected(message),
    changed: member => {
      failureDetector?.changed(member)
      options.recordChanged?.(member)
    },
    refuted: again => {
      if (failureDetector && !again) swim.own.announce()
      // The first refutation has not arrived, so a firewall may drop this node's UDP.
      if (again && selfStatus.state === 'confirmed' && maySyncOften()) pushPull.syncLater()
      isolationDetector?.onSuspected()
      notifier.refuted()
    },
    declaredDead: () => selfStatus.declaredDead(),
    rejoined: member => pushPull.syncRejoined(member),
    needsPushPull: () => pushPull.syncLater(),
    nameConflict: (at, incarnation) => duplicateName.seenAt(at, incarnation),
    allPeersSilent: () => failureDetector?.allPeersSilent ?? selfStatus.state === 'isolated',
    isIsolated: () => selfStatus.state === 'isolated',
    isHeard: name => failureDetector?.isHeard(name) ?? false,
  })

  const joiner: Joiner = new Joiner({
    swim,
    targets: options.join ?? [],
    defaultPort: address.port,
    pushPull: at => pushPull.syncWith(at, true),
    ping: (at, member, answered) =>
      keyNegotiator.sendToDeparted(member, () =>
        prober.sendPing(at, member, ({ payload }) => answered(payload)),
      ),
    log,
    ...(options.resolve ? { resolve: options.resolve } : {}),
  })
  const user = (payload: Uint8Array): void => notifier.userMessage(payload)
  const acceptor = new Acceptor({
    name,
    wire,
    keyNegotiator,
    clock,
    counters,
    timeoutMs,
    table: join => swim.table(join),
    ...(prepareState && { prepareState }),
    merge: (table, from) => {
      isolationDetector?.onContact()
      return pushPull.merge(table, from)
    },
    user,
    received: () => port.onRequest(),
    // This node can receive, but not send. Peers must declare it dead, even if a firewall passes its replies on their connections.
    ignoresPings: () => selfStatus.state === 'isolated' && port.receivesDatagrams,
  })
  const receiver = new PacketReceiver({
    swim,
    prober,
    wire,
    keyNegotiator,
    clock,
    counters,
    received: (member, sign, heartbeat) => {
      port.onDatagram()
      failureDetector?.received(member, sign, heartbeat)
    },
    silenceReported: name => failureDetector?.onSilenceReported(name),
    // A member that cannot connect to its seeds learns of the cluster only in this way.
    restarted: member => {
      if (member.liveness === 'alive' && maySyncOften()) pushPull.syncRejoined(member)
    },
    deathReceived: message => {
      if (watch) swim.dissemination.forwardDeath(message)
    },
    user,
  })
  return {
    settings,
    clock,
    lag,
    notifier,
    counters,
    transport,
    dialer,
    userMessages: new UserMessages({ swim, dialer, wire, clock, log, timeoutMs }),
    acceptor,
    receiver,
    swim,
    prober,
    pushPull,
    joiner,
    duplicateName,
    selfStatus,
    failureDetector,
    isolationDetector,
  }
}

function wireOf(
  options: MemberOptions,
  { enableCompression: compress }: Settings,
  keys: SecretKeys,
): WireOptions {
  const { label = '', verifyIncoming = true, verifyOutgoing = true } = options
  return { label: encodeLabel(label), keys, verifyIncoming, verifyOutgoing, compress }
}

/**
 * Builds memberlist's version vector. A member with the fast failure detector advertises it by raising its
 * maximum delegate version by one, which memberlist tolerates.
 */
function versionsOf({ delegateVersions = [0, 0, 0] }: MemberOptions, { watch }: Settings): Uint8Array {
  const [min, max, current] = delegateVersions
  return Uint8Array.of(...protocolVsn, min, watch ? max + 1 : max, current)
}
