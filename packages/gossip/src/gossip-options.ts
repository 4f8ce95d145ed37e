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
import { checkKnownOptions, checkSwitch, toLogger, toMetrics } from '@carillon/runtime/unstable'
import type { Delegate } from './delegate.ts'
import { guardDelegate } from './guarded-delegate.ts'
import type { Resolve } from './join/resolve.ts'
import { checkKeyOptions, type KeyOptions } from './keys/key-options.ts'
import type { Keyring } from './keys/keyring.ts'
import { checkProfile, type ProfileName, profiles, type Settings } from './profile.ts'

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
  /** Encryption keys. Keys may be added and removed while the member runs. */
  readonly keyring?: Keyring
  /**
   * Allows gossip without a key, or with a key file that has no secret. Any host that reaches the port can then join. A key that
   * is given is used all the same.
   * @default false, unless the environment has `CARILLON_GOSSIP_INSECURE=1`
   */
  readonly insecure?: boolean | undefined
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
  /**
   * `console`, pino, winston or a `Logger`.
   * @default warnings and errors on the console
   */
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
  key: true,
  keyFile: true,
  insecure: true,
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
} satisfies Record<keyof GossipOptions | keyof KeyOptions, true>)

const aliases = {
  seeds: 'join',
  peers: 'join',
  members: 'join',
  port: 'bind',
  logger: 'log',
  registry: 'metrics',
  keys: 'keyring',
  secretKey: 'keyring',
}

/** The upper limit is that of Node's timers. */
function checkStallTimeout(ms: unknown): void {
  if (ms === undefined || (typeof ms === 'number' && ms >= 100 && ms < 2 ** 31)) return
  throw new TypeError(
    `stallTimeoutMs must be between 100 and ${2 ** 31 - 1} milliseconds, such as 60000, not ${inspect(ms)}`,
  )
}

/** Reads a number, which may be text from an environment variable. Throws a `TypeError` that names `argument` for other text. */
export function toNumber<Value>(argument: string, value: Value): Value | number {
  if (typeof value !== 'string') return value
  if (value.trim() !== '' && !Number.isNaN(Number(value))) return Number(value)
  throw new TypeError(`${argument} must be a number, not ${inspect(value)}`)
}

/**
 * Adapts an option that has the fields of `example`, and converts numeric text. Throws a `TypeError` for an unknown field,
 * and for a switch that is no boolean.
 */
function adaptFields<Fields extends object>(option: string, given: Fields, example: object): Fields {
  const names = Object.keys(example)
  if (typeof given !== 'object') throw new TypeError(`${option} must be an object with ${names.join(', ')}`)
  checkKnownOptions(option, given, names, 'address' in example ? { host: 'address' } : {})
  const entries = Object.entries(given).map(([name, value]): readonly [string, unknown] => {
    const expected: unknown = Reflect.get(example, name)
    const path = `${option}.${name}`
    if (value && expected instanceof Object) return [name, adaptFields(path, value, expected)]
    if (typeof expected === 'boolean') checkSwitch(option, name, value)
    return [name, typeof expected === 'number' ? toNumber(path, value) : value]
  })
  return Object.fromEntries(entries) as Fields
}

const defaultBind: Endpoint = { address: '0.0.0.0', port: 7946 }

function adaptBind(given: Endpoint): Endpoint {
  const bind = adaptFields('bind', given, defaultBind)
  if (bind.address !== undefined) return bind
  return { ...defaultBind, ...bind, address: defaultBind.address }
}

const switches = ['verifyIncoming', 'verifyOutgoing', 'takePart', 'thread', 'insecure'] as const

/** Adapts the options to the types of a member, and omits `key` and `keyFile`. Throws a `TypeError` for an invalid or unknown option. */
export function adaptOptions(options: GossipOptions & KeyOptions): AdaptedOptions & { readonly log: Logger } {
  // The result of `parseMemberlistConfig` is a valid argument, and has `warnings` too.
  checkKnownOptions('Gossip.create', { ...options, warnings: undefined }, optionNames, aliases)
  for (const name of switches) checkSwitch('Gossip.create', name, options[name])
  const { log: givenLog, metrics, key, keyFile, ...rest } = options
  const { bind, advertise, settings, join, delegate } = options
  checkKeyOptions(options)
  checkStallTimeout(options.stallTimeoutMs)
  const needsProfile = Object.keys(profiles.lan).some(name => !Object.hasOwn(settings ?? {}, name))
  if (needsProfile) checkProfile('profile', options.profile)
  const log = toLogger(givenLog || consoleLogger('warn'))
  return {
    ...rest,
    log,
    ...(metrics && { metrics: toMetrics(metrics) }),
    ...(bind && { bind: adaptBind(bind) }),
    ...(advertise && { advertise: adaptFields('advertise', advertise, defaultBind) }),
    ...(settings && { settings: adaptFields('settings', settings, profiles.fast) }),
    ...(typeof join === 'string' && { join: [join] }),
    ...(delegate && { delegate: guardDelegate(delegate, log.child({ component: 'gossip' })) }),
  }
}
