/** Settings of the heartbeat-based failure detector in the `fast` and `fastest` profiles. Times are in milliseconds. */
export interface WatchSettings {
  /**
   * Number of peers that monitor each member. More watchers are more reliable, but can be slower if several
   * members fail at once.
   */
  readonly watchers: number
  /**
   * Interval of heartbeats, which go to the watchers round-robin, and of pings to members that send no
   * heartbeats. A shorter interval detects failures sooner and costs more packets.
   */
  readonly intervalMs: number
  /**
   * Silence after which a watcher starts probing: directly, through other members and over TCP. Must exceed
   * `intervalMs` plus the round-trip time.
   */
  readonly alarmMs: number
  /** Ping interval during such a silence: five pings should fit between `alarmMs` and `accuseMs`. */
  readonly retryMs: number
  /**
   * Suspicion timeout: silence after which a watcher suspects the member. Grows up to fourfold for a member
   * that recently recovered from a silence of nearly this length.
   */
  readonly accuseMs: number
  /**
   * Suspicion timeout for a member whose host still accepts connections, which means that only the process is
   * stalled.
   * @default accuseMs
   */
  readonly stalledMs?: number
  /** Additional silence before a member is declared dead if no second watcher exists to confirm the suspicion. */
  readonly aloneMs: number
  /** Length of a process pause after which this node checks with its peers that they still consider it alive. */
  readonly pauseMs: number
  /** Cluster size up to which urgent messages are sent to all members directly. In larger clusters, members forward them. */
  readonly tellAllUpTo: number
}

/** Protocol settings, named as in memberlist. Times are in milliseconds. */
export interface Settings {
  /** Timeout of a whole exchange over TCP. */
  readonly tcpTimeoutMs: number
  /** Number of relays for an indirect probe. More relays tolerate more packet loss and cost more packets. */
  readonly indirectChecks: number
  /**
   * Multiplied by the logarithm of the cluster size to give the transmissions per broadcast. A higher value
   * is more reliable and costs more bandwidth.
   */
  readonly retransmitMult: number
  /**
   * Multiplied by the probe interval and the logarithm of the cluster size to give the minimum suspicion
   * timeout. A higher value gives a suspect more time to refute.
   */
  readonly suspicionMult: number
  /** Timeout of an unconfirmed suspicion, as a multiple of the minimum suspicion timeout. */
  readonly suspicionMaxTimeoutMult: number
  /** Interval of the push/pull state sync; 0 disables it. A shorter interval converges sooner and costs more bandwidth. */
  readonly pushPullIntervalMs: number
  /**
   * Timeout of a direct ping, after which the probe continues indirectly. Too short a timeout causes indirect
   * probes on a slow network.
   */
  readonly probeTimeoutMs: number
  /** Probe interval. A shorter interval detects failures sooner and costs more packets. */
  readonly probeIntervalMs: number
  /** Disables the TCP fallback of probes, so that a member whose UDP is blocked is declared dead. */
  readonly disableTcpPings: boolean
  /** Maximum multiplier for the probe interval of a node with a bad local health score (Lifeguard). */
  readonly awarenessMaxMultiplier: number
  /** Number of receivers per gossip interval. More receivers spread updates faster and cost more packets. */
  readonly gossipNodes: number
  /** Gossip interval; 0 disables gossip. A shorter interval spreads updates faster and costs more packets. */
  readonly gossipIntervalMs: number
  /** How long dead members still receive gossip, which lets them refute. They are reaped afterwards. */
  readonly gossipToTheDeadMs: number
  /**
   * Capacity of the queue of received messages. Excess messages are dropped and arrive again by gossip. A
   * longer queue absorbs larger bursts and takes more memory.
   */
  readonly handoffQueueDepth: number
  /** Maximum packet size in bytes. Must not exceed the MTU minus the headers. */
  readonly udpBufferSize: number
  /** Compresses messages, which saves bandwidth and costs CPU. */
  readonly enableCompression: boolean
  /** Time after which a dead member's name may move to another address. With 0, only after the member is reaped. */
  readonly deadNodeReclaimMs: number
  /** Mean interval of attempts to reach the join targets and dead members. A node without peers uses a quarter of it. */
  readonly rejoinIntervalMs: number
  /** Enables the fast failure detector. Without it, only SWIM's probes run. */
  readonly watch?: WatchSettings
}

const lan: Settings = {
  tcpTimeoutMs: 10_000,
  indirectChecks: 3,
  retransmitMult: 4,
  suspicionMult: 4,
  suspicionMaxTimeoutMult: 6,
  pushPullIntervalMs: 30_000,
  probeTimeoutMs: 500,
  probeIntervalMs: 1000,
  disableTcpPings: false,
  awarenessMaxMultiplier: 8,
  gossipNodes: 3,
  gossipIntervalMs: 200,
  gossipToTheDeadMs: 30_000,
  handoffQueueDepth: 1024,
  udpBufferSize: 1400,
  enableCompression: true,
  deadNodeReclaimMs: 0,
  rejoinIntervalMs: 5000,
}

const watch: WatchSettings = {
  watchers: 3,
  intervalMs: 100,
  alarmMs: 130,
  retryMs: 10,
  accuseMs: 165,
  stalledMs: 1000,
  aloneMs: 120,
  pauseMs: 150,
  tellAllUpTo: 64,
}

const fast: Settings = { ...lan, rejoinIntervalMs: 2000, handoffQueueDepth: 8192, watch }

/**
 * Presets. `lan`, `wan` and `local` are memberlist's. `fast` is `lan` plus a failure detector that detects a
 * failure in 0.15 s, at 13 small packets per second and member in a cluster of any size. `fastest` takes 0.02
 * s and 110 packets.
 */
export const profiles: {
  readonly fast: Settings
  readonly fastest: Settings
  readonly lan: Settings
  readonly wan: Settings
  readonly local: Settings
} = {
  fast,
  fastest: {
    ...fast,
    watch: { ...watch, intervalMs: 10, alarmMs: 13, retryMs: 2, accuseMs: 24, aloneMs: 12 },
  },
  lan,
  wan: {
    ...lan,
    tcpTimeoutMs: 30_000,
    suspicionMult: 6,
    pushPullIntervalMs: 60_000,
    probeTimeoutMs: 3000,
    probeIntervalMs: 5000,
    gossipNodes: 4,
    gossipIntervalMs: 500,
    gossipToTheDeadMs: 60_000,
  },
  local: {
    ...lan,
    tcpTimeoutMs: 1000,
    indirectChecks: 1,
    retransmitMult: 2,
    suspicionMult: 3,
    pushPullIntervalMs: 15_000,
    probeTimeoutMs: 200,
    gossipIntervalMs: 100,
    gossipToTheDeadMs: 15_000,
  },
}

/** A preset in `profiles`. */
export type ProfileName = keyof typeof profiles

/** Throws a `TypeError` that names `option` unless `name` is a preset. */
export function checkProfile(option: string, name: string | undefined): void {
  if (name === undefined || Object.hasOwn(profiles, name)) return
  throw new TypeError(`${option} is one of ${Object.keys(profiles).join(', ')}, not ${JSON.stringify(name)}`)
}

/** Merges a member's setting overrides into its profile. */
export const settingsOf = ({
  profile = 'fast',
  settings,
}: {
  readonly profile?: ProfileName
  readonly settings?: Partial<Settings>
}): Settings => ({ ...profiles[profile], ...settings })
