import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { inspect } from 'node:util'
import { arp, ndp } from '@carillon/arp'
import type { Speaker } from '@carillon/core'
import { checkFactory } from '@carillon/core/unstable'
import type { Announcer, AnnouncerContext, AnnouncerFactory, Protocol } from '@carillon/model'
import { roleOf } from '@carillon/model/unstable'
import {
  type Clock,
  consoleLogger,
  type LoggerLike,
  type MetricsLike,
  type Network,
  noMetrics,
  systemClock,
} from '@carillon/runtime'
import { platformOf, redactUrlsIn, toLogger, toMetrics } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import type { Protocols } from './addresses/entry-reader.ts'
import { bgp, withOwnBgp } from './bgp.ts'
import { withOwnLayer2 } from './own-layer2.ts'
import type { Optional } from './virtual-address.ts'

/** Options that `createSpeaker` and `holdAddress` share. */
export type HostOptions = Optional<{
  /** The name of this node. @default the hostname */
  name: string
  /** The protocols that announce the addresses. @default [arp(), ndp()] */
  announcers: readonly AnnouncerFactory[]
  /**
   * Adds each announced address to `lo`, so that programs on this host receive its connections. Needs CAP_NET_ADMIN.
   * @default true, unless `source` is set, or a `network` that is not of a `MemoryProcess`
   */
  accept: boolean
  /** Time between two runs of a health check. @default 1000 */
  healthCheckIntervalMs: number
  /**
   * If the main thread is blocked for this many milliseconds, this node gives up its addresses until the thread runs again. At
   * least 100; `Infinity` turns that off. A finite value that you set also limits the BGP hold time, to no less than 3 s.
   * @default 30000 in `createSpeaker`; none in `holdAddress`, or with `clock`
   */
  stallTimeoutMs: number
  /** `console`, a pino logger, or a `Logger`. @default warnings and errors go to the console */
  log: LoggerLike
  /** A prom-client registry, or a `Metrics`. */
  metrics: MetricsLike
  /** For tests: see `MemoryProcess.options`. With a plain `MemoryHost`, everything runs in one thread. */
  network: Network
  /** For tests: a `FakeClock`. */
  clock: Clock
  /** For tests: a seeded source of numbers with 0 <= x < 1. */
  random: () => number
}>

export const hostOptionNames: readonly (keyof HostOptions)[] = [
  'name',
  'announcers',
  'accept',
  'healthCheckIntervalMs',
  'stallTimeoutMs',
  'log',
  'metrics',
  'network',
  'clock',
  'random',
]

/** `HostOptions` with their defaults. */
export interface Environment extends AnnouncerContext {
  readonly announcers: readonly AnnouncerFactory[]
  readonly version: string
  readonly healthCheckIntervalMs: number
  readonly stallTimeoutMs: number | undefined
}

/** Throws a `TypeError` unless an option is valid. */
export function expectOption(isValid: boolean, name: string, expected: string, value: unknown): void {
  if (!isValid) throw new TypeError(`${name} must be ${expected}, not ${redactUrlsIn(inspect(value))}`)
}

/** Throws a `TypeError` unless an option is absent, or a time that a timer can wait. */
export function expectDuration(name: string, ms: number | undefined, minMs: number): void {
  const isValid = ms === undefined || (typeof ms === 'number' && ms >= minMs && ms < 2 ** 31)
  expectOption(isValid, name, `a number of milliseconds from ${minMs} to 2^31 - 1`, ms)
}

/** Whether the network belongs to a real or simulated kernel, as `accept` requires. */
export const hasLoopback = ({ network }: HostOptions): boolean =>
  !network || platformOf(network) !== undefined

/** Whether the host exists only in a test, so that nothing may connect from the real host in its name. */
export const isSimulated = ({ network }: Environment): boolean => network.isSimulated === true

/** These return an announcer, and are easily passed in its place. */
const builders: readonly unknown[] = [arp, ndp, bgp]

function checkAnnouncers(announcers: readonly AnnouncerFactory[]): void {
  const isList = Array.isArray(announcers) && announcers.length > 0
  expectOption(isList, 'announcers', 'a list such as [arp(), ndp()]', announcers)
  for (const [index, factory] of announcers.entries()) {
    checkFactory(factory, index)
    if (builders.includes(factory))
      throw new TypeError(`announcers[${index}] was not called: pass a list such as [arp(), ndp()]`)
  }
}

/** Validates the options and applies their defaults. */
export function environmentOf(options: HostOptions): Environment {
  const {
    name = hostname(),
    announcers = [arp(), ndp()],
    healthCheckIntervalMs = 1000,
    accept = false,
    log,
    metrics,
  } = options
  const { network = systemNetwork(), clock = systemClock, random = Math.random } = options
  expectOption(typeof name === 'string' && name !== '', 'name', "a string such as 'node-a'", name)
  checkAnnouncers(announcers)
  expectOption(typeof accept === 'boolean', 'accept', 'true or false', accept)
  expectOption(healthCheckIntervalMs >= 10, 'healthCheckIntervalMs', 'at least 10', healthCheckIntervalMs)
  const stallTimeoutMs =
    options.stallTimeoutMs === Number.POSITIVE_INFINITY ? undefined : options.stallTimeoutMs
  expectDuration('stallTimeoutMs', stallTimeoutMs, 100)
  return {
    node: name,
    stallTimeoutMs,
    announcers: announcers.map(withOwnBgp).map(withOwnLayer2),
    healthCheckIntervalMs,
    network,
    clock,
    random,
    log: log ? toLogger(log) : consoleLogger('warn'),
    metrics: metrics ? toMetrics(metrics) : noMetrics,
    version: packageVersion(),
  }
}

function packageVersion(): string {
  try {
    return JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')).version
  } catch {
    // A bundler has left the manifest behind.
    return 'unknown'
  }
}

/** The program's announcers. They precede the announcers of local delivery. */
export const announcersOf = (speaker: Speaker, { announcers }: Environment): readonly Announcer[] =>
  speaker.announcers.slice(0, announcers.length)

export function protocolsOf(announcers: readonly Announcer[]): Protocols {
  const familiesOf = (protocol: Protocol): Protocols[Protocol] =>
    announcers.flatMap(announcer => (roleOf(announcer).advertises === protocol ? announcer.families : []))
  return { layer2: familiesOf('layer2'), bgp: familiesOf('bgp') }
}
