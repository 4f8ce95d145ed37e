import { type Clock, type Endpoint, type Logger, silentLogger } from '@carillon/runtime'
import { checkKnownOptions, signalOfHost, toLogger } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { checkKeyring } from '../keys/keyring.ts'
import { checkProfile, type ProfileName, profiles } from '../profile.ts'
import { type MonitorAck, toleratedSilenceMs } from '../swim/monitor-ack.ts'
import type { NonMemberOptions } from '../transport/non-member-options.ts'
import { HostPinger } from './host-pinger.ts'
import { type HostProbe, MonitoredHost } from './monitored-host.ts'

/** Options of a `HostMonitor`. */
export interface HostMonitorOptions extends NonMemberOptions {
  readonly clock: Clock
  /** Returns a random number in [0, 1). */
  readonly random: () => number
  readonly log?: Logger
  /**
   * TCP ports to probe in addition to the gossip port, in case a firewall drops traffic to that port.
   * @default 10250, the kubelet's
   */
  readonly otherPorts?: readonly number[]
  /**
   * Tie-breaker for when exactly half of the hosts are silent, such as one of two. Resolves to whether a
   * third party, such as the API server, is reachable. If it is not, the monitor assumes that it is cut off
   * itself and declares no host dead. Without this option, half of the hosts are a quorum.
   */
  readonly isConnected?: () => Promise<boolean>
  /**
   * The gossip profile to assume for speakers whose acks do not state their timeout, such as memberlist's.
   * @default 'fast'
   */
  readonly fallbackProfile?: ProfileName
}

const optionNames: readonly (keyof HostMonitorOptions)[] = [
  'network',
  'keyring',
  'label',
  'clock',
  'random',
  'log',
  'otherPorts',
  'isConnected',
  'fallbackProfile',
]

/** A host with a speaker. */
export interface HostAddress {
  /** The member name of the host's speaker. */
  readonly name: string
  /** Where its speaker listens for gossip. */
  readonly at: Endpoint
}

/** Events of a `HostMonitor`. */
export interface HostMonitorEvents {
  /** The result of `dead()` or `speaking()` has changed. */
  'hosts:changed': () => void
}

/**
 * Length of one tick, in milliseconds. Queued packets are read before each tick, so a stalled process does
 * not declare a host dead whose ack is waiting in the socket.
 */
const tickMs = 30
/** Normal ping interval per host, in milliseconds. Grows by `pingMsPerHost` in large clusters. */
const pingMs = 3 * tickMs
const pingMsPerHost = 2.5
/** Interval of pings to hosts with `isPingedSlowly`, and of connection attempts to silent hosts, in milliseconds. */
const slowPingMs = 1000
/** Ping interval while all hosts are stable and every speaker reports silent peers to the monitor, in milliseconds. */
const idlePingMs = 10_000
/** How long a silent host is probed on every tick, in milliseconds. Also the minimum timeout. */
const probeWindowMs = 4 * tickMs
/** After this many milliseconds, a host's silence or recovery no longer keeps the monitor on short ticks. */
const recentSilenceMs = 10_000
/** Number of relays for indirect pings to a silent host. */
const relays = 3
/** Time after which an unacknowledged ping is discarded, in milliseconds. */
const pingExpiryMs = 2000
/** The kernel's retransmit interval for ARP and NDP requests, in milliseconds. */
const neighbourRetransmitMs = 1000

/** Whether the silence began less than `recentSilenceMs` ago, or has yet to reach its timeout. */
const isRecent = ({ since, timeoutMs }: HostProbe, now: number): boolean =>
  now - since < Math.max(recentSilenceMs, timeoutMs + slowPingMs)

/** Fraction of the known hosts that are silent, from 0 to 1. */
function silentShare(hosts: readonly MonitoredHost[]): number {
  const known = hosts.filter(({ isKnown }) => isKnown)
  return known.length === 0 ? 0 : known.filter(({ probe }) => probe).length / known.length
}

/**
 * Detects host failures from outside the gossip cluster. A host is declared dead if all of these hold:
 *
 * - Its speaker acknowledges neither direct nor indirect pings, for as long as its gossip profile tolerates.
 * - The host neither accepts nor refuses TCP connections. A crashed speaker alone is therefore no host
 *   failure.
 * - A quorum of at least half of the hosts has responded since the silence began. A monitor that is cut off
 *   therefore declares no host dead. At exactly half, `isConnected` breaks the tie.
 *
 * Hosts that have never responded are never declared dead and do not count towards the quorum.
 */
export class HostMonitor implements AsyncDisposable {
  readonly events: EventEmitter<HostMonitorEvents> = new EventEmitter()
  readonly #options: HostMonitorOptions
  readonly #log: Logger
  /** Virtual time in milliseconds: the sum of the scheduled delays, which excludes process stalls. */
  #now = 0
  #hosts: ReadonlyMap<string, MonitoredHost> = new Map()
  /** Unacknowledged pings by sequence number, oldest first. */
  readonly #pings = new Map<
    number,
    { readonly host: MonitoredHost; readonly at: number; readonly direct: boolean }
  >()
  #pinger: HostPinger | undefined
  /** Time since which too many hosts are silent to rule out that this host is cut off. */
  #mayBeCutOffSince: number | undefined
  /** The `isConnected` tie-breaker has succeeded. Reset once fewer than half of the hosts are silent. */
  #isConnected = false
  #nextTieBreakAt = Number.NEGATIVE_INFINITY
  #cancel = (): void => {}
  #isClosed = false

  private constructor(options: HostMonitorOptions) {
    this.#options = options
    this.#log = toLogger(options.log ?? silentLogger).child({ component: 'hosts' })
  }

  /** Opens the sockets. Rejects when that fails. */
  static async open(options: HostMonitorOptions): Promise<HostMonitor> {
    checkKnownOptions('HostMonitor.open', options, optionNames, {
      key: 'keyring',
      keyFile: 'keyring',
      profile: 'fallbackProfile',
    })
    checkProfile('fallbackProfile', options.fallbackProfile)
    if (options.keyring) checkKeyring(options.keyring)
    const monitor = new HostMonitor(options)
    monitor.#pinger = await HostPinger.open(options, {
      onAck: (...answer) => monitor.#onAck(...answer),
      onSilenceReported: name => monitor.#onSilenceReported(name),
    })
    return monitor
  }

  /** Replaces the list of monitored hosts. A host that is removed, or whose address changes, loses its state. */
  follow(hosts: readonly HostAddress[]): void {
    if (this.#isClosed) return
    const next = hosts.map(({ name, at }): [string, MonitoredHost] => {
      const known = this.#hosts.get(name)
      const same = known?.at.address === at.address && known.at.port === at.port
      return [name, known && same ? known : new MonitoredHost(name, at)]
    })
    const before = this.dead()
    if (next.some(([name, host]) => this.#hosts.get(name) !== host)) this.#wakeAfter(tickMs)
    this.#hosts = new Map(next)
    const dead = this.dead()
    if (dead.size !== before.size || [...dead].some(name => !before.has(name)))
      this.events.emit('hosts:changed')
  }

  /** Names of the hosts that are dead. */
  dead(): ReadonlySet<string> {
    return this.#names(({ isDead }) => isDead)
  }

  /** Names of the hosts that currently do not respond, including dead hosts. */
  silent(): ReadonlySet<string> {
    return this.#names(({ probe }) => probe !== undefined)
  }

  /** Names of the hosts whose speaker has acknowledged a ping since the host was last declared dead. */
  speaking(): ReadonlySet<string> {
    return this.#names(({ hasSpeaker }) => hasSpeaker)
  }

  /** Names of the hosts that have responded at least once. */
  known(): ReadonlySet<string> {
    return this.#names(({ isKnown }) => isKnown)
  }

  /** Stops monitoring and closes the sockets, like `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#cancel()
    this.#hosts = new Map()
    this.events.removeAllListeners()
    await this.#pinger?.[Symbol.asyncDispose]()
  }

  #names(matches: (host: MonitoredHost) => boolean): ReadonlySet<string> {
    return new Set([...this.#hosts.values()].filter(matches).map(({ name }) => name))
  }

  #wakeAfter(ms: number): void {
    const { clock } = this.#options
    this.#cancel()
    if (this.#isClosed) return
    const wake = (): void => {
      this.#now += ms
      try {
        this.#tick(this.#now)
      } finally {
        this.#wakeAfter(this.#stepMs())
      }
    }
    this.#cancel = clock.after(ms, () => {
      // If pings are pending, yield once so that queued acks are read before the tick.
      if (this.#pings.size === 0) wake()
      else this.#cancel = clock.after(0, wake)
    })
  }

  /** Delay until the next tick, in milliseconds. */
  #stepMs(): number {
    const now = this.#now
    const hosts = [...this.#hosts.values()]
    const isBusy = hosts.some(
      host => host.isKnown && (host.probe ? isRecent(host.probe, now) : host.isAckPending),
    )
    if (isBusy) return tickMs
    const intervalMs = this.#pingInterval(hosts)
    return Math.max(
      tickMs,
      Math.min(idlePingMs, ...hosts.map(host => host.pingedAt + intervalMs(host) - now)),
    )
  }

  /** Returns a function that gives the current ping interval of a host, in milliseconds. */
  #pingInterval(hosts: readonly MonitoredHost[]): (host: MonitoredHost) => number {
    const isStable = ({ probe, recoveredAt, hasSpeaker, reportsSilentPeers }: MonitoredHost): boolean => {
      if (probe) return !isRecent(probe, this.#now)
      // Speakers watch a recovered host only once it has rejoined, so they would not report a flap.
      return this.#now - recoveredAt >= recentSilenceMs && (!hasSpeaker || reportsSilentPeers)
    }
    const ms = hosts.every(isStable) ? idlePingMs : Math.max(pingMs, pingMsPerHost * hosts.length)
    return ({ isPingedSlowly }) => (isPingedSlowly ? slowPingMs : ms)
  }

  #tick(now: number): void {
    for (const [seqNo, { at }] of this.#pings) {
      if (now - at < pingExpiryMs) break
      this.#pings.delete(seqNo)
    }
    const hosts = [...this.#hosts.values()]
    const intervalMs = this.#pingInterval(hosts)
    for (const host of hosts) if (now - host.pingedAt >= intervalMs(host)) this.#ping(host, now)
    this.#updateCutOff(hosts, now)
    const silent = hosts.filter(host => host.isKnown && !host.probe && host.isSilent(now))
    for (const host of silent) host.probe = this.#newProbe(host, now)
    // Ping all other hosts too, to tell a host failure from a loss of this host's connectivity.
    if (silent.length > 0)
      for (const host of hosts) if (host.isKnown && host.pingedAt < now) this.#ping(host, now)
    const needsQuorumCheck = silent.length > 0 || this.#mayBeCutOffSince !== undefined
    if (needsQuorumCheck && silentShare(hosts) === 0.5) void this.#breakTie(now)
    for (const host of hosts) if (host.probe) this.#continueProbe(host, host.probe, now)
  }

  /**
   * Tracks whether this host may be cut off. When the quorum returns, restarts the probes of the hosts that
   * are still silent, because the earlier pings may never have reached them.
   */
  #updateCutOff(hosts: readonly MonitoredHost[], now: number): void {
    const share = silentShare(hosts)
    if (share < 0.5) this.#isConnected = false
    const since = this.#mayBeCutOffSince
    const mayBeCutOff = share > 0.5 || (share === 0.5 && !this.#halfIsQuorum)
    this.#mayBeCutOffSince = mayBeCutOff ? (since ?? now) : undefined
    if (since === undefined || mayBeCutOff) return
    // With half of the hosts silent there may be no relay, and ARP or NDP may resolve them later than the
    // tie-breaker.
    const laterMs = share === 0.5 ? Math.min(now - since, neighbourRetransmitMs) : 0
    for (const host of hosts)
      if (host.isKnown && host.probe && !host.isDead) host.probe = this.#newProbe(host, now + laterMs)
  }

  /** Whether exactly half of the hosts are enough to declare the other half dead. */
  get #halfIsQuorum(): boolean {
    return this.#isConnected || !this.#options.isConnected
  }

  async #breakTie(now: number): Promise<void> {
    if (this.#halfIsQuorum || now < this.#nextTieBreakAt) return
    this.#nextTieBreakAt = now + slowPingMs
    const isConnected = await this.#options.isConnected?.().catch(() => false)
    if (isConnected) this.#isConnected = true
  }

  #ping(host: MonitoredHost, now: number): void {
    const seqNo = this.#pinger?.ping(host.at)
    if (seqNo === undefined) return
    host.onPingSent(now)
    this.#pings.set(seqNo, { host, at: now, direct: true })
  }

  #newProbe(host: MonitoredHost, since: number): HostProbe {
    // A host without a speaker gets the longest timeout of the other hosts.
    const toleratedMs =
      host.toleratedSilenceMs ??
      Math.max(...[...this.#hosts.values()].map(other => other.toleratedSilenceMs ?? 0))
    const timeoutMs = Math.max(probeWindowMs, toleratedMs)
    return { since, timeoutMs, rounds: 0, connectedAt: Number.NEGATIVE_INFINITY }
  }

  #continueProbe(host: MonitoredHost, probe: HostProbe, now: number): void {
    const { otherPorts = [10250] } = this.#options
    const round = probe.rounds++
    const remainingMs = probe.since + probe.timeoutMs - now
    // A long timeout ends with a second window, so that the failure report rests on recent probes.
    const isLastWindow = remainingMs > 0 && remainingMs <= probeWindowMs
    if (now - probe.since < probeWindowMs || isLastWindow) {
      this.#ping(host, now)
      this.#pingIndirectly(host, now)
      // TCP comes last, because servers log connections that send no data.
      if (round === 1) void this.#connect(host, host.at.port)
      if (round === 2) for (const port of otherPorts) void this.#connect(host, port)
      probe.connectedAt = now
    } else if (now - probe.connectedAt >= slowPingMs) {
      probe.connectedAt = now
      for (const port of [host.at.port, ...otherPorts]) void this.#connect(host, port)
    }
    if (
      !host.isDead &&
      now - probe.since >= probe.timeoutMs + host.slackMs &&
      this.#hasQuorumSince(probe.since)
    ) {
      host.isDead = true
      host.hasSpeaker = false
      this.#log.info({ host: host.name, address: host.at.address }, 'host is down')
      this.events.emit('hosts:changed')
    }
  }

  /** Whether a quorum of the known hosts has responded to probes sent at or after `time`. */
  #hasQuorumSince(time: number): boolean {
    const known = [...this.#hosts.values()].filter(({ isKnown }) => isKnown)
    const excess = 2 * known.filter(host => host.hasRespondedSince(time)).length - known.length
    return excess > 0 || (excess === 0 && this.#halfIsQuorum)
  }

  #pingIndirectly(host: MonitoredHost, now: number): void {
    const candidates = [...this.#hosts.values()].filter(candidate => candidate.isKnown && !candidate.probe)
    for (let i = 0; i < relays && candidates.length > 0; i++) {
      const [relay] = candidates.splice(Math.floor(this.#options.random() * candidates.length), 1)
      const seqNo = relay && this.#pinger?.pingThrough(relay.at, host.at)
      if (seqNo !== undefined) this.#pings.set(seqNo, { host, at: now, direct: false })
    }
  }

  /** Probes a host over TCP. */
  async #connect(host: MonitoredHost, port: number): Promise<void> {
    const sentAt = this.#now
    const signal = await signalOfHost(this.#options.network, { ...host.at, port }, slowPingMs)
    // A host is declared dead only with a quorum, which shows that the network of this monitor works.
    if (signal === 'silent' || signal === 'failed') return

    // The host is up, but its speaker may stay down for a long time.
    if (host.probe) host.isPingedSlowly = true
    host.onResponse(sentAt)
    this.#markUp(host)
  }

  /** A speaker gets no response from the host `name`. Treats that like a timeout of the monitor's own ping. */
  #onSilenceReported(name: string): void {
    const host = this.#hosts.get(name)
    if (!host?.isKnown || host.probe || host.isReportedSilent) return
    host.isReportedSilent = true
    this.#wakeAfter(1)
  }

  #onAck(seqNo: number, hasBroadcasts: boolean, ack: MonitorAck): void {
    const ping = this.#pings.get(seqNo)
    if (!ping) return
    this.#pings.delete(seqNo)
    const { host, at, direct } = ping
    if (direct) {
      host.isPingedSlowly = hasBroadcasts
      host.reportsSilentPeers = ack.reportsSilentPeers
      const fallback = profiles[this.#options.fallbackProfile ?? 'fast']
      host.toleratedSilenceMs = ack.toleratedSilenceMs ?? toleratedSilenceMs(fallback, this.#hosts.size)
    } else if (host.probe) host.isPingedSlowly = true
    const speakerStarted = host.isKnown && !host.hasSpeaker
    host.onAck(at, this.#now)
    const wasDead = this.#markUp(host)
    if (speakerStarted && !wasDead && this.#hosts.get(host.name) === host) this.events.emit('hosts:changed')
    if (this.#pings.size === 0) this.#wakeAfter(this.#stepMs())
  }

  /** Ends the probing of a host that has responded. Returns whether the host had been declared dead. */
  #markUp(host: MonitoredHost): boolean {
    host.probe = undefined
    if (!host.isDead) return false
    host.isDead = false
    host.recoveredAt = this.#now
    this.#log.info({ host: host.name }, 'host is up again')
    if (this.#hosts.get(host.name) === host) this.events.emit('hosts:changed')
    return true
  }
}
