import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { inspect } from 'node:util'
import { arp, ndp } from '@carillon/arp'
import type { Speaker } from '@carillon/core'
import type { AnnouncerContext, AnnouncerFactory } from '@carillon/model'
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
import { platformOf, toLogger, toMetrics } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import type { Protocols } from './read-addresses.ts'
import type { Optional } from './virtual-address.ts'

/** Options that `createSpeaker` and `holdAddress` share. */
export type HostOptions = Optional<{
  /** The name of this node. @default the hostname */
  name: string
  /** @default [arp(), ndp()] */
  announcers: readonly AnnouncerFactory[]
  /**
   * Adds each announced address to `lo`, so that programs on this host receive its connections. Needs CAP_NET_ADMIN.
   * @default true, unless `source` is set, or a `network` that is not of a `MemoryProcess`
   */
  accept: boolean
  /** @default 1000 */
  healthCheckIntervalMs: number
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
}

/** Throws a `TypeError` unless an option is valid. */
export function expectOption(isValid: boolean, name: string, expected: string, value: unknown): void {
  if (!isValid) throw new TypeError(`${name} must be ${expected}, not ${inspect(value)}`)
}

/** Whether the network belongs to a real or simulated kernel, as `accept` requires. */
export const hasLoopback = ({ network }: HostOptions): boolean =>
  !network || platformOf(network) !== undefined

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
  const areFactories =
    Array.isArray(announcers) && announcers.length > 0 && announcers.every(item => typeof item === 'function')
  expectOption(areFactories, 'announcers', 'a list such as [arp(), ndp()]', announcers)
  expectOption(typeof accept === 'boolean', 'accept', 'true or false', accept)
  expectOption(healthCheckIntervalMs >= 10, 'healthCheckIntervalMs', 'at least 10', healthCheckIntervalMs)
  return {
    node: name,
    announcers,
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

/** The protocols of the program's announcers. They precede the announcers of local delivery. */
export function protocolsOf(speaker: Speaker, { announcers }: Environment): Protocols {
  const protocols = speaker.announcers
    .slice(0, announcers.length)
    .map(announcer => roleOf(announcer).advertises)
  return { layer2: protocols.includes('layer2'), bgp: protocols.includes('bgp') }
}
