import { CarillonError } from '@carillon/runtime'
import { assertNoFieldsLeft } from '@carillon/runtime/unstable'
import type { Problem } from '../../problem.ts'
import { type FieldPath, reportDuplicates } from '../../resources/field-path.ts'
import { explainHostBits, parseAddressEntry } from '../../resources/ranges.ts'
import type { IPAddressPool } from '../../resources/types.generated.ts'
import { appliedAfter, byAge } from '../age.ts'
import type { AddressEntry, Pool, ServiceAllocation } from '../config.ts'
import type { KnownObjects, Version, Versions } from '../parsed-object.ts'
import { compileSelectors } from '../selector.ts'
import { parseAddressSource } from './address-source.ts'
import type { HeldAddress } from './held-addresses.ts'
import { parseIpamSettings } from './ipam-settings.ts'
import { checkPrefix, parsePrefixOf } from './prefix-of.ts'
import {
  addressesOf,
  assignRanges,
  type RangeRequest,
  rangeRequest,
  reportOverlap,
  requestsForHeld,
} from './range-requests.ts'
import { parseReserved } from './reserved-addresses.ts'

/** A pool without its advertisements. */
export type PlainPool = Omit<Pool, 'l2Advertisements' | 'bgpAdvertisements'>

/** A pool as declared, before overlaps with other pools are resolved. */
export type PoolDraft = Omit<PlainPool, 'ranges'>

function parseAllocation(
  {
    priority,
    namespaces,
    namespaceSelectors,
    serviceSelectors,
  }: NonNullable<IPAddressPool['spec']['serviceAllocation']>,
  path: FieldPath,
): ServiceAllocation {
  reportDuplicates(namespaces ?? [], path.at('namespaces'))
  return {
    priority: priority ?? 0,
    anyNamespace: !namespaces?.length && !namespaceSelectors?.length,
    namespaces: new Set(namespaces),
    namespaceSelectors: compileSelectors(namespaceSelectors, path.at('namespaceSelectors')),
    serviceSelectors: compileSelectors(serviceSelectors, path.at('serviceSelectors')),
  }
}

function parseEntry(text: string, path: FieldPath): AddressEntry | undefined {
  try {
    const entry = parseAddressEntry(text)
    const note = explainHostBits(entry)
    if (note !== undefined) path.warning(note)
    return entry
  } catch (error) {
    if (!(error instanceof CarillonError)) throw error
    path.error(error.message, 'part')
    return undefined
  }
}

/** Replaces an invalid pool that has no last valid version. It only holds the addresses that Services already have. */
const placeholder = (name: string, labels: PoolDraft['labels']): PoolDraft => ({
  name,
  labels,
  entries: [],
  autoAssign: false,
  avoidBuggyIPs: false,
})

interface Draft {
  readonly metadata: IPAddressPool['metadata']
  readonly pool: PoolDraft
  /** In the order of allocation. */
  readonly requests: readonly RangeRequest[]
  /** The entries of the object, valid or not. */
  readonly declared: readonly RangeRequest[]
}

/**
 * Merges the entries of a partly invalid pool with its last valid version, whose order they keep, as it
 * determines allocation.
 */
function mergeEntries(now: readonly RangeRequest[], before: PoolDraft | undefined): readonly RangeRequest[] {
  if (!before) return now
  const left = [...now]
  const kept = before.entries.map(entry => {
    const at = left.findIndex(one => one.entry.text === entry.text)
    return at < 0 ? rangeRequest(before.name, entry) : (left.splice(at, 1)[0] as RangeRequest)
  })
  return [...kept, ...left]
}

function draftOf(resource: IPAddressPool, whole: FieldPath, last: PoolDraft | undefined): Draft {
  const { metadata } = resource
  const { name, labels } = metadata
  const { addresses, autoAssign, avoidBuggyIPs, serviceAllocation, ...rest } = resource.spec
  assertNoFieldsLeft(rest)
  const spec = whole.at('spec')
  if (addresses.length === 0)
    spec.at('addresses').error('is empty: give the pool at least one CIDR or range', 'part')
  const annotationsPath = whole.at('metadata').at('annotations')
  const prefix = parsePrefixOf(metadata.annotations, annotationsPath)
  const declared = addresses.flatMap((text, index) => {
    const path = spec.at('addresses').at(index)
    const entry = parseEntry(text, path)
    const request = entry && rangeRequest(name, entry, path)
    return request && checkPrefix({ text, range: request.range }, prefix, path) ? request : []
  })
  const pool: PoolDraft = {
    name,
    labels: { ...labels },
    entries: declared.map(({ entry }) => entry),
    autoAssign,
    avoidBuggyIPs,
    ...parseReserved(
      metadata.annotations,
      declared.map(({ range }) => range),
      resource.spec,
      annotationsPath,
    ),
    ...parseAddressSource(metadata.annotations, annotationsPath),
    ...parseIpamSettings(metadata.annotations, annotationsPath),
    ...prefix,
    ...(serviceAllocation && {
      serviceAllocation: parseAllocation(serviceAllocation, spec.at('serviceAllocation')),
    }),
  }
  if (whole.errorScope !== 'whole')
    return {
      metadata,
      pool,
      declared,
      requests: whole.errorScope === 'none' ? declared : mergeEntries(declared, last),
    }
  const fallback = last ?? placeholder(name, pool.labels)
  return { metadata, pool: fallback, declared, requests: mergeEntries([], fallback) }
}

/** The result of parsing all pools. */
export interface ParsedPools {
  /** By name. */
  readonly pools: readonly PlainPool[]
  readonly versions: Versions<PoolDraft>
  /** Whether errors removed addresses from pools. The result then depends on the addresses of Services. */
  readonly lacking: boolean
}

/**
 * Parses pools, given in name order, and resolves their overlaps. Invalid entries are skipped, and the older
 * pool wins an overlap, but no Service loses an address in its status.
 */
export function parsePools(
  resources: readonly IPAddressPool[],
  { versions, isUnreadable }: KnownObjects<PoolDraft>,
  given: readonly Problem[],
  pathOf: (pool: IPAddressPool) => FieldPath,
  held: () => readonly HeldAddress[],
): ParsedPools {
  const valid = new Map<string, Version<PoolDraft>>()
  const lacking = new Set<string>()
  const drafts = resources.map(resource => {
    const { name } = resource.metadata
    const path = pathOf(resource)
    const last = versions.get(name)
    const draft = draftOf(resource, path, last?.value)
    if (path.errorScope !== 'none') lacking.add(name)
    const version = path.errorScope === 'none' ? { metadata: draft.metadata, value: draft.pool } : last
    if (version) valid.set(name, version)
    return draft
  })
  const present = new Set(resources.map(({ metadata }) => metadata.name))
  const unreadable = given.filter(({ kind, name }) => kind === 'IPAddressPool' && isUnreadable(name))
  for (const name of new Set(unreadable.map(problem => problem.name))) {
    if (present.has(name)) continue
    const last = versions.get(name)
    if (last) valid.set(name, last)
    else lacking.add(name)
    const pool = last?.value ?? placeholder(name, {})
    const metadata = last?.metadata ?? { name, labels: {}, annotations: {} }
    drafts.push({ metadata, pool, declared: [], requests: mergeEntries([], pool) })
  }
  const byRank = [...drafts].sort((a, b) => byAge(a.metadata, b.metadata))
  const all = byRank.flatMap(({ requests }) => requests)
  // Last valid versions yield to present objects, as a node that has just started does not have them.
  const requests = [...all.filter(({ path }) => path), ...all.filter(({ path }) => !path)]
  let assigned = assignRanges(requests)
  for (const { pool } of assigned.rivals.keys()) lacking.add(pool)
  const uncounted = byRank.flatMap(({ declared, requests: own }) =>
    declared === own ? [] : declared.filter(one => !own.includes(one)),
  )
  const checked =
    uncounted.length > 0 ? assignRanges([...requests.filter(({ path }) => path), ...uncounted]) : assigned
  const metadata = new Map(drafts.map(({ metadata }) => [metadata.name, metadata]))
  for (const [loser, rival] of checked.rivals) {
    const [losing, winning] = [metadata.get(loser.pool), metadata.get(rival.pool)]
    const isRival = loser.path && rival.path && losing && winning && appliedAfter(winning, losing)
    if (isRival) reportOverlap(rival, loser)
    else reportOverlap(loser, rival)
  }
  const order = byRank.map(({ metadata }) => metadata.name).filter(name => lacking.has(name))
  const kept = order.length > 0 ? requestsForHeld(held(), order, assigned) : []
  if (kept.length > 0) assigned = assignRanges([...kept, ...requests])
  const pools = drafts.map(({ pool, requests: own }): PlainPool => {
    const all = kept.length === 0 ? own : [...own, ...kept.filter(one => one.pool === pool.name)]
    return { ...pool, ...addressesOf(all, assigned) }
  })
  return {
    pools: pools.filter(({ entries }) => entries.length > 0).sort((a, b) => (a.name < b.name ? -1 : 1)),
    versions: valid,
    lacking: lacking.size > 0,
  }
}
