import { hostname } from 'node:os'
import { inspect } from 'node:util'
import { type GossipOptions, profiles } from '@carillon/gossip'
import { canonicalAddress, type Endpoint, type LoggerLike } from '@carillon/runtime'
import { isRecord, redactUrl } from '@carillon/runtime/unstable'
import {
  checkElectionOptions,
  type ElectionOptions,
  electionOptionNames,
} from './elections/election-options.ts'
import type { DataOf, GroupSchema } from './group-schema.ts'
import { checkData } from './members/member-data.ts'
import type { ContextPropagation } from './messages/tracing.ts'

/** Options of `join`, including the gossip options. */
export interface JoinOptions<Schema extends GroupSchema = GroupSchema>
  extends ElectionOptions,
    Partial<
      Omit<GossipOptions, 'name' | 'bind' | 'join' | 'meta' | 'takePart' | 'delegate' | 'delegateVersions'>
    > {
  /** The name of this member. @default the hostname */
  readonly name?: string | undefined
  /**
   * Seed members: IPs, or a DNS name that resolves to all members, each with an optional `:port`. One
   * reachable seed is enough. The list may include this member.
   * @default none: this member waits for others to join it
   */
  readonly peers?: readonly string[]
  /** A JSON-serializable object, such as `{ http: 8080 }`, that all members see as `member.data`. */
  readonly data?: DataOf<Schema>
  /** With `false`, this member owns no keys and leads no tasks until `group.setReady(true)`. @default true */
  readonly ready?: boolean
  /**
   * The hash that assigns keys and tasks to members. `'sha256'` keeps the keys of an upgraded group in place, at the
   * cost of one SHA-256 per member and key. The whole group uses it while any member has this option, so keys move
   * only when the first such member joins and when the last one leaves.
   * @default 'fast'
   */
  readonly placement?: 'fast' | 'sha256'
  /** Carries the trace context of messages and requests to their listeners and handlers. @default none */
  readonly propagation?: ContextPropagation
  /** Where gossip listens, on UDP and TCP. @default 0.0.0.0:7947 */
  readonly bind?: Partial<Endpoint>
  /** Groups with different labels ignore each other. @default 'group' */
  readonly label?: string
  /** A file of encryption keys for all group traffic: one per line, 16, 24 or 32 bytes, in base64. */
  readonly keyFile?: string
  /**
   * If the main thread is blocked for this many milliseconds, this member leaves, so that peers take over its
   * tasks and keys. When the main thread resumes, the running tasks are aborted and the member rejoins. At
   * least 100. With `thread: false`, peers take over after about a second, whatever this value is.
   * @default none: a blocked member keeps its tasks and keys
   */
  readonly stallTimeoutMs?: number
  /** `console`, a pino logger or a `Logger`. @default warnings and errors go to the console */
  readonly log?: LoggerLike
}

/** The options of `join`, and the gossip options that it passes on although `JoinOptions` omits them. */
export const optionNames: readonly string[] = [
  ...Object.keys({
    name: true,
    network: true,
    bind: true,
    advertise: true,
    profile: true,
    settings: true,
    keyring: true,
    insecure: true,
    label: true,
    verifyIncoming: true,
    verifyOutgoing: true,
    thread: true,
    stallTimeoutMs: true,
    clock: true,
    random: true,
    log: true,
    metrics: true,
    resolve: true,
    peers: true,
    data: true,
    ready: true,
    placement: true,
    propagation: true,
    keyFile: true,
  } satisfies Record<Exclude<keyof JoinOptions, keyof ElectionOptions>, true>),
  ...electionOptionNames,
  'takePart',
  'delegate',
  'delegateVersions',
]

/** Names from other libraries, with the option that serves the same purpose. */
export const optionAliases: Readonly<Record<string, string>> = {
  seeds: 'peers',
  join: 'peers',
  members: 'peers',
  port: 'bind',
  meta: 'data',
  tags: 'data',
  logger: 'log',
  registry: 'metrics',
  key: 'keyFile',
  keys: 'keyring',
  secretKey: 'keyring',
}

/** Throws a `TypeError` for invalid options. */
export function checkOptions(options: JoinOptions): void {
  const { name = hostname(), peers = [], data = {}, bind, profile = 'fast' } = options
  if (typeof name !== 'string' || name === '')
    throw new TypeError(`name must be a string such as 'worker-1', not ${inspect(name)}`)
  checkElectionOptions(options)
  if (!Array.isArray(peers))
    throw new TypeError(`peers is a list such as ['10.0.0.2', '10.0.0.3'], not ${inspect(peers)}`)
  for (const peer of peers as readonly unknown[]) checkPeer(peer)
  checkData(data)
  const { ready = true, placement = 'fast', propagation } = options
  if (typeof ready !== 'boolean') throw new TypeError(`ready is true or false, not ${inspect(ready)}`)
  if (placement !== 'fast' && placement !== 'sha256')
    throw new TypeError(`placement is 'fast' or 'sha256', not ${inspect(placement)}`)
  if (
    propagation !== undefined &&
    (typeof propagation?.inject !== 'function' || typeof propagation.run !== 'function')
  )
    throw new TypeError(
      `propagation is an object with the functions inject and run, not ${inspect(propagation, { depth: 0 })}`,
    )
  if (!Object.hasOwn(profiles, profile))
    throw new TypeError(`profile is one of ${Object.keys(profiles).join(', ')}, not ${inspect(profile)}`)
  if (bind !== undefined && !isBindable(bind))
    throw new TypeError(
      `bind must be an endpoint such as { address: '0.0.0.0', port: 7947 }, not ${inspect(bind)}`,
    )
}

const isPort = (port: unknown): boolean =>
  Number.isInteger(port) && Number(port) >= 0 && Number(port) < 65_536

const isBindable = (bind: unknown): boolean =>
  isRecord(bind) &&
  (bind.address === undefined ||
    (typeof bind.address === 'string' && canonicalAddress(bind.address) !== undefined)) &&
  (bind.port === undefined || isPort(bind.port)) &&
  // A key such as `host` would otherwise silently bind to all addresses.
  (Object.keys(bind).every(key => key === 'address' || key === 'port') ||
    (bind.address !== undefined && bind.port !== undefined))

function checkPeer(peer: unknown): void {
  const example = `a peer is an address or a host's name, such as '10.0.0.2' or 'worker-2:7947'`
  if (typeof peer !== 'string') throw new TypeError(`${example}, not ${inspect(peer)}`)
  // memberlist also accepts `name/address`.
  const place = peer.slice(peer.indexOf('/') + 1)
  if (peer.includes('://')) throw new TypeError(`${example}, not the URL ${redactUrl(peer)}`)
  if (canonicalAddress(place) !== undefined) return
  const { host = '', port = '7947' } =
    /^(?<host>\[[^\]]+\]|[^:/\s]+)(:(?<port>\d+))?$/.exec(place)?.groups ?? {}
  if (host === '') throw new TypeError(`${example}, not ${inspect(peer)}`)
  if (port === '0' || !isPort(Number(port)))
    throw new TypeError(`${peer} has the port ${port}: ports are 1 to 65535`)
}
