import { inspect } from 'node:util'
import {
  type Clock,
  consoleLogger,
  type Endpoint,
  type Logger,
  type LoggerLike,
  type Metrics,
  type MetricsLike,
  type Network,
} from '@carillon/runtime'
import { checkMisspelledOptions, toLogger, toMetrics } from '@carillon/runtime/unstable'
import type { Delegate } from './delegate.ts'
import type { Resolve } from './join/resolve.ts'
import type { Keyring } from './keys/keyring.ts'
import type { ProfileName, Settings } from './profile.ts'

/** Options of `Gossip.create`. */
export interface GossipOptions {
  /** The member's name, unique in the cluster. In Kubernetes, use the node name. */
  readonly name: string
  /** `systemNetwork()` of `carillon/sockets`, or a host of a `MemoryNetwork`. */
  readonly network: Network
  /**
   * Listen address for UDP and TCP. If the peers are reachable only over IPv6, 0.0.0.0 is replaced by the
   * dual-stack `::`.
   * @default 0.0.0.0:7946
   */
  readonly bind?: Endpoint
  /**
   * The address at which peers reach this node.
   * @default the bind address; for 0.0.0.0 or ::, the source address towards the `join` targets, or else the
   * host's main address
   */
  readonly advertise?: Partial<Endpoint>
  /** Members to join, as IP addresses or host names with an optional `:port`. Retried until they are members. */
  readonly join?: readonly string[]
  /**
   * The preset of the settings, see `profiles`.
   * @default 'fast'
   */
  readonly profile?: ProfileName
  /** Overrides for individual settings of the profile. */
  readonly settings?: Partial<Settings>
  /** Encryption keys; absent or empty: no encryption. Keys may be added and removed while the member runs. */
  readonly keyring?: Keyring
  /** memberlist's label: clusters with different labels ignore each other. */
  readonly label?: string
  /**
   * If there are keys, reject unencrypted messages.
   * @default true
   */
  readonly verifyIncoming?: boolean
  /**
   * If there are keys, encrypt outgoing messages.
   * @default true
   */
  readonly verifyOutgoing?: boolean
  /** Metadata that every member sees, up to 512 bytes. */
  readonly meta?: Uint8Array
  /**
   * Whether this node starts as a participant. If false, it starts as an observer; see `Gossip.takePart`.
   * @default true
   */
  readonly takePart?: boolean
  /** Hooks for the application's messages and state. */
  readonly delegate?: Delegate
  /**
   * Minimum, maximum and current version of the delegate protocol. Serf requires 2, 5, 5.
   * @default 0, 0, 0
   */
  readonly delegateVersions?: readonly [min: number, max: number, current: number]
  /**
   * Allows the member to run in a worker thread, where a busy main thread cannot delay it. Takes effect only
   * with the network of `carillon/sockets`, and without a custom `clock` or `random`; or in a `MemoryProcess`.
   * @default true
   */
  readonly thread?: boolean
  /**
   * If the main thread is blocked for this many milliseconds, the network worker leaves the cluster, so that
   * peers take over. The member rejoins when the main thread resumes. At least 100. Without the worker, peers
   * declare a blocked member dead after about a second, whatever this value is.
   * @default none: the worker keeps the member alive
   */
  readonly stallTimeoutMs?: number
  /** For tests: a `FakeClock`. */
  readonly clock?: Clock
  /** Returns a random number in [0, 1). */
  readonly random?: () => number
  /** `console`, pino, winston or a `Logger`. */
  readonly log?: LoggerLike
  /** A prom-client registry or a `Metrics`. */
  readonly metrics?: MetricsLike
  /** Resolves host names in the join list. */
  readonly resolve?: Resolve
}

/** `GossipOptions` with `log` and `metrics` adapted to Carillon's interfaces. */
export interface AdaptedOptions extends GossipOptions {
  readonly log?: Logger
  readonly metrics?: Metrics
}

const optionNames = Object.keys({
  name: true,
  network: true,
  bind: true,
  advertise: true,
  profile: true,
  settings: true,
  keyring: true,
  label: true,
  verifyIncoming: true,
  verifyOutgoing: true,
  takePart: true,
  delegate: true,
  delegateVersions: true,
  thread: true,
  stallTimeoutMs: true,
  clock: true,
  random: true,
  log: true,
  metrics: true,
  resolve: true,
  join: true,
  meta: true,
} satisfies Record<keyof GossipOptions, true>)

const aliases = {
  seeds: 'join',
  peers: 'join',
  members: 'join',
  port: 'bind',
  logger: 'log',
  registry: 'metrics',
  keys: 'keyring',
  keyFile: 'keyring',
  secretKey: 'keyring',
}

/** The upper limit is that of Node's timers. */
function checkStallTimeout(ms: unknown): void {
  if (ms === undefined || (typeof ms === 'number' && ms >= 100 && ms < 2 ** 31)) return
  throw new TypeError(
    `stallTimeoutMs must be between 100 and ${2 ** 31 - 1} milliseconds, such as 60000, not ${inspect(ms)}`,
  )
}

/** Adapts `log` and `metrics`. Throws a `TypeError` for an invalid option, and warns of unknown options. */
export function adaptOptions(options: GossipOptions): AdaptedOptions {
  const warn = checkMisspelledOptions('Gossip.create', options, optionNames, aliases)
  checkStallTimeout(options.stallTimeoutMs)
  const { log, metrics, ...rest } = options
  const adapted = {
    ...rest,
    ...(log && { log: toLogger(log) }),
    ...(metrics && { metrics: toMetrics(metrics) }),
  }
  warn(adapted.log ?? consoleLogger('warn'))
  return adapted
}
