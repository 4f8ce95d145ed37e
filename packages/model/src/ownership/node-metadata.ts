import type { Family } from '@carillon/runtime'
import { isRecord, parseRecord, sameMap, sameSet, type UnknownRecord } from '@carillon/runtime/unstable'
import { decodeRouteRank, encodeRouteRank, type RouteRank } from './bgp/route-rank.ts'
import { latestProtocolVersion, protocolVersions } from './protocol-version.ts'
import { joinSegments } from './segments.ts'

/** A role of a speaker: layer 2 announcements for one address family (ARP or NDP), or BGP. */
export type SpeakerRole = 'ipv4' | 'ipv6' | 'bgp'

/** The layer 2 role for an address family. */
export const dutyOf = (family: Family): SpeakerRole => (family === 4 ? 'ipv4' : 'ipv6')

/**
 * The entries of `lost` that mark a cordoned node. Speakers of every version then give the node the lowest priority.
 * `last` and `held` would not do, because peers also read them as the state of a rejoin.
 */
export const everyAddress: readonly string[] = ['0.0.0.0/0', '::/0']

/** The conditions that currently limit what a node can announce. */
export interface NodeConditions {
  /** The unavailable roles, each with a human-readable reason. */
  readonly unable: Readonly<Partial<Record<SpeakerRole, string>>>
  /** The unavailable interfaces, by role: named by an advertisement but unusable, or with their link down. */
  readonly without: Readonly<Partial<Record<SpeakerRole, ReadonlySet<string>>>>
  /** The roles in `without` for which no link is down: the node only lacks interfaces that an advertisement names. */
  readonly linksUp?: ReadonlySet<SpeakerRole>
  /**
   * Addresses for which the node has the lowest priority. Combines subnets whose link is down with ranges
   * (`a-b`) for which clients cannot reach the node or its health checks fail, and `everyAddress` if it is cordoned.
   */
  readonly lost?: ReadonlySet<string>
  /**
   * The subnets (`192.0.2.0/24`) of the node's usable interfaces that contain pool addresses. Undefined if
   * any speaker is too old to publish subnets; elections then ignore them.
   */
  readonly subnets?: ReadonlySet<string>
  /** The interfaces of those `subnets` that also contain addresses which are announced only on other interfaces. */
  readonly subnetLinks?: ReadonlyMap<string, ReadonlySet<string>>
  /**
   * The ranges (`a-b`) whose health checks fail, each with a reason, which may be empty. With BGP, the node announces these
   * ranges only if no healthy node can. They are in `lost` too, unless the node is their last healthy owner.
   */
  readonly unserved?: ReadonlyMap<string, string>
  /** The ranges in `unserved` whose check is strict. The node is ineligible for them. */
  readonly strict?: ReadonlySet<string>
  /** The host is drained. `unable` then lists every role. */
  readonly drained?: true
  /** The node is still rejoining after isolation, and has the lowest priority in every layer 2 election. */
  readonly last?: true
  /** The node is `held` because it is starting or rejoining, and not only for the preemption delay that follows. */
  readonly rejoining?: true
  /** The speaker drains its BGP routes before it stops, and may get no further edits. It hands its layer 2 addresses over meanwhile. */
  readonly stopping?: true
}

/** The election data that a speaker publishes in its gossip member metadata. */
export interface NodeMetadata extends NodeConditions {
  /** Hash of the speaker's election config. Speakers with equal hashes elect the same owners. */
  readonly knows: string
  /** The revision of the address list behind `knows`, as a decimal number. Only an embedded speaker has one. */
  readonly revision?: string | undefined
  /** The encoded revision of each informer, if the address list comes from several. `revision` is then the highest. */
  readonly informers?: string | undefined
  /**
   * Identifies the speaker's memory of the VIPs that it has claimed, and changes when a restart has lost that memory. Older versions
   * have none, and do not report their claims.
   */
  readonly run?: string | undefined
  /** The highest election protocol version that the speaker supports. Encoding always writes `latestProtocolVersion`. */
  readonly rules?: number
  /** The speaker is configured to spread addresses evenly. Takes effect only if all speakers set it. */
  readonly spread?: true
  /** The speaker is configured for sticky owners (no preemption). Takes effect only if all speakers set it. */
  readonly sticky?: true
  /** The speaker can act as a VRRP backup router. Takes effect only if all speakers set it. */
  readonly standsBy?: true
  /** Unstable. Set if the speaker has `rankRoutes`, which takes effect only if all speakers set it. */
  readonly rank?: RouteRank | undefined
  /** The node accepts connections that other nodes forward to its Pods for direct server return (DSR). */
  readonly direct?: true
  /** Hash of the complete conditions if they exceed the metadata limit. The speaker sends them on request. */
  readonly details?: string
  /** The exact `unserved` and `strict` in a packed form, without reasons, if those fields have only a summary. */
  readonly packed?: string
  /** Subnets or interfaces had no room, and are complete only in `details`. */
  readonly truncated?: true
  /** The node rejoined recently and is in hold-down. See `ClusterInputs.held`. */
  readonly held?: true
}

/**
 * Version of the spreading algorithm (`rendezvous`). Speakers spread addresses together only if their
 * versions match. The first version published `true`, and negotiated addresses with messages.
 */
const spreadVersion = 2

/** The metadata limit of a member, in bytes. */
const maxBytes = 512

/** The maximum length of a reason, and the length to which reasons are cut before subnets are dropped. */
const maxReasonLength = 120
const shortReasonLength = 30

const roles: readonly SpeakerRole[] = ['ipv4', 'ipv6', 'bgp']

/** Whether a value is a valid `NodeMetadata.revision`. */
export const isRevision = (value: unknown): value is string =>
  typeof value === 'string' && /^\d{1,20}$/.test(value)

const encoder = new TextEncoder()

/** Maps the values of a record that is keyed by role. */
function mapByRole<From, To>(
  record: Readonly<Partial<Record<SpeakerRole, From>>>,
  map: (value: From) => To | undefined,
): Partial<Record<SpeakerRole, To>> {
  const out: Partial<Record<SpeakerRole, To>> = {}
  for (const role of roles) {
    const value = record[role]
    const mapped = value === undefined ? undefined : map(value)
    if (mapped !== undefined) out[role] = mapped
  }
  return out
}

const hasEntries = (record: object): boolean => Object.keys(record).length > 0

/** Encodes `unserved`: maps the index of each unhealthy range in `ranges` to its reason, truncated to `length`. */
const encodeUnserved = (
  ranges: readonly string[],
  reasons: ReadonlyMap<string, string> | undefined,
  length: number,
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    ranges.flatMap((range, i) => {
      const why = reasons?.get(range)
      return why === undefined ? [] : [[i, why.slice(0, length)]]
    }),
  )

/** Shrinks the list by merging adjacent subnets or, if none are adjacent, by dropping `excess` bytes from its end. */
function shrinkSubnets(subnets: readonly string[], excess: number): readonly string[] {
  const joined = joinSegments(subnets)
  if (joined.length < subnets.length) return joined
  let [size, left] = [0, subnets.length]
  while (size < excess && left > 0) size += `"${subnets[--left]}",`.length
  return subnets.slice(0, left)
}

/**
 * Encodes node metadata as JSON within the gossip limit of 512 bytes.
 *
 * Oversized metadata is reduced in this order: reasons are shortened, health check reasons are dropped,
 * adjacent subnets are merged, subnets are dropped, the remaining reasons are dropped, and finally `packed`, interface
 * names and ranges are dropped. A speaker offers what is missing as `details`.
 */
export function encodeNodeMetadata(metadata: NodeMetadata): Uint8Array {
  const {
    knows,
    revision,
    informers,
    run,
    spread,
    sticky,
    standsBy,
    direct,
    details,
    held,
    unable,
    without,
    lost,
    unserved,
    strict,
    drained,
    last,
    rejoining,
    stopping,
    linksUp,
    truncated,
  } = metadata
  let { packed } = metadata
  let subnets: readonly string[] = [...(metadata.subnets ?? [])].sort()
  const kept = [...(unserved ?? [])].filter(([range]) => !lost?.has(range))
  let maxNames = Math.max(kept.length, lost?.size ?? 0, ...roles.map(role => without[role]?.size ?? 0))
  for (let length = maxReasonLength; ; ) {
    const why = mapByRole(unable, text => text.slice(0, length))
    const names = mapByRole(without, set => (set.size === 0 ? undefined : [...set].sort().slice(0, maxNames)))
    const ranges = [...(lost ?? [])].sort().slice(0, maxNames)
    const reasonLength = length > shortReasonLength ? length : 0
    const unservedRanges = encodeUnserved(ranges, unserved, reasonLength)
    const keptRanges = kept.slice(0, maxNames).map(([range, why]) => [range, why.slice(0, reasonLength)])
    const strictIndexes = [...ranges.keys()].filter(i => strict?.has(ranges[i] as string))
    const subnetLinks = [...(metadata.subnetLinks ?? [])]
      .filter(([subnet]) => subnets.includes(subnet))
      .map(([subnet, links]) => [subnet, [...links]])
    const document = {
      carillon: latestProtocolVersion,
      knows,
      revision,
      informers,
      run,
      ...(spread && { spread: spreadVersion }),
      ...(sticky && { sticky }),
      ...(standsBy && { standsBy }),
      ...(direct && { direct }),
      rank: metadata.rank && encodeRouteRank(metadata.rank),
      ...(details !== undefined && { details }),
      packed,
      truncated,
      ...(held && { held }),
      rejoining,
      stopping,
      ...(hasEntries(why) && { unable: why }),
      ...(hasEntries(names) && { without: names }),
      ...(linksUp && { linksUp: [...linksUp] }),
      ...(ranges.length > 0 && { lost: ranges }),
      ...(hasEntries(unservedRanges) && { unserved: unservedRanges }),
      ...(keptRanges.length > 0 && { kept: Object.fromEntries(keptRanges) }),
      ...(strictIndexes.length > 0 && { strict: strictIndexes }),
      ...(drained && { drained }),
      ...(last && { last }),
      ...(subnets.length > 0 && { subnets }),
      ...(subnetLinks.length > 0 && { subnetLinks: Object.fromEntries(subnetLinks) }),
    }
    const bytes = encoder.encode(JSON.stringify(document))
    if (bytes.length <= maxBytes) return bytes
    if (length > shortReasonLength) length = Math.floor(length / 2)
    else if (subnets.length > 0) subnets = shrinkSubnets(subnets, bytes.length - maxBytes)
    else if (length > 0) length = Math.floor(length / 2)
    else if (packed !== undefined) packed = undefined
    else maxNames--
  }
}

const stringSetOf = (list: readonly unknown[]): ReadonlySet<string> =>
  new Set(list.filter(item => typeof item === 'string'))

/** On the wire, `unserved` and `strict` have indexes into `lost`, and `kept` has the unhealthy ranges that are not in `lost`. */
function decodeHealth({
  lost,
  unserved,
  kept,
  strict,
}: UnknownRecord): Pick<NodeConditions, 'unserved' | 'strict'> {
  const ranges: readonly unknown[] = Array.isArray(lost) ? lost : []
  const entries = [
    ...(isRecord(unserved) ? ranges.map((range, i) => [range, unserved[i]]) : []),
    ...(isRecord(kept) ? Object.entries(kept) : []),
  ].filter((entry): entry is [string, string] => entry.every(text => typeof text === 'string'))
  return {
    ...(entries.length > 0 && { unserved: new Map(entries) }),
    ...(Array.isArray(strict) && { strict: stringSetOf(ranges.filter((_, i) => strict.includes(i))) }),
  }
}

function decodeSubnetLinks(record: UnknownRecord): ReadonlyMap<string, ReadonlySet<string>> {
  const bySubnet = new Map<string, ReadonlySet<string>>()
  for (const [subnet, links] of Object.entries(record))
    if (Array.isArray(links)) bySubnet.set(subnet, stringSetOf(links))
  return bySubnet
}

/** Decodes node metadata. Returns undefined for metadata in any other format. Never throws. */
export function decodeNodeMetadata(meta: Uint8Array | undefined): NodeMetadata | undefined {
  if (meta?.[0] !== 0x7b) return undefined
  const document = parseRecord(meta)
  if (!document) return undefined
  const {
    carillon,
    knows,
    revision,
    informers,
    run,
    spread,
    sticky,
    standsBy,
    direct,
    details,
    held,
    unable = {},
    without = {},
    lost,
    drained,
    last,
    subnets,
    packed,
    truncated,
    rejoining,
    stopping,
    linksUp,
    subnetLinks,
  } = document
  if (typeof carillon !== 'number' || carillon < 1 || typeof knows !== 'string') return undefined
  if (!isRecord(unable) || !isRecord(without)) return undefined
  const rank = decodeRouteRank(document.rank)
  return {
    knows,
    ...(isRevision(revision) && { revision }),
    ...(typeof informers === 'string' && { informers }),
    ...(typeof run === 'string' && { run }),
    rules: carillon,
    ...(spread === spreadVersion && { spread: true as const }),
    ...(sticky === true && { sticky }),
    ...(standsBy === true && { standsBy }),
    ...(direct === true && { direct }),
    ...(rank && { rank }),
    ...(typeof details === 'string' && { details }),
    ...(typeof packed === 'string' && { packed }),
    ...(truncated === true && { truncated }),
    ...(held === true && { held }),
    ...(rejoining === true && { rejoining }),
    ...(stopping === true && { stopping }),
    ...(Array.isArray(linksUp) && { linksUp: new Set(roles.filter(role => linksUp.includes(role))) }),
    ...(isRecord(subnetLinks) && { subnetLinks: decodeSubnetLinks(subnetLinks) }),
    unable: mapByRole(unable, text => (typeof text === 'string' ? text : undefined)),
    without: mapByRole(without, names => (Array.isArray(names) ? stringSetOf(names) : undefined)),
    ...(Array.isArray(lost) && lost.length > 0 && { lost: stringSetOf(lost) }),
    ...decodeHealth(document),
    ...(drained === true && { drained }),
    ...(last === true && { last }),
    ...(carillon >= protocolVersions.subnetAffinity && {
      subnets: stringSetOf(Array.isArray(subnets) ? subnets : []),
    }),
  }
}

/** Removes the conditions that the given election protocol version does not support. */
export function conditionsForVersion(
  rules: number,
  conditions: NodeConditions | undefined,
): NodeConditions | undefined {
  if (rules >= protocolVersions.subnetAffinity || !conditions?.subnets) return conditions
  const { subnets: _, ...rest } = conditions
  return rest
}

/** Whether two sets of node conditions are equal. */
export function sameInability(a: NodeConditions | undefined, b: NodeConditions | undefined): boolean {
  if (a === b) return true
  if (
    !a ||
    !b ||
    a.last !== b.last ||
    a.rejoining !== b.rejoining ||
    !sameSet(a.linksUp, b.linksUp) ||
    !sameSubnetLinks(a, b) ||
    a.stopping !== b.stopping ||
    a.drained !== b.drained ||
    !sameSet(a.lost, b.lost) ||
    !sameMap(a.unserved, b.unserved) ||
    !sameSet(a.strict, b.strict) ||
    !sameSet(a.subnets, b.subnets)
  )
    return false
  return roles.every(role => a.unable[role] === b.unable[role] && sameSet(a.without[role], b.without[role]))
}

function sameSubnetLinks({ subnetLinks: a }: NodeConditions, { subnetLinks: b }: NodeConditions): boolean {
  if (!a || !b) return a === b
  return a.size === b.size && [...a].every(([subnet, links]) => sameSet(links, b.get(subnet)))
}
