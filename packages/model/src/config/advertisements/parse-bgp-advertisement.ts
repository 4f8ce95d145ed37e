import type { Family } from '@carillon/runtime'
import type { AnnotationName } from '../../resources/annotations.ts'
import { type FieldPath, reportDuplicates } from '../../resources/field-path.ts'
import type { BGPAdvertisement } from '../../resources/types.generated.ts'
import { invalidValue } from '../../resources/value-kinds.ts'
import type { BgpAd, Cidr } from '../config.ts'
import { missing } from '../missing.ts'
import type { PlainPool } from '../pools/parse-pools.ts'
import { type CompiledSelector, compileSelectors } from '../selector.ts'
import { canonicalCommunity, compareCommunities, wellKnownCommunities } from './community.ts'

/** More do not fit into an UPDATE of 4096 bytes with the other attributes; MetalLB has the same limit. */
const maxCommunities = 63

const prependAnnotation = 'carillon.io/bgp-as-path-prepend' satisfies AnnotationName<'BGPAdvertisement'>

/** The limit of FRR's `set as-path prepend last-as`. Many networks filter much longer paths. */
const maxPrepend = 10

/** The objects that an advertisement may refer to. */
export interface BgpAdvertisementReferences {
  /** Values of Community objects by name; undefined for an invalid value. */
  readonly aliases: ReadonlyMap<string, string | undefined>
  /** True when a Community object could not be read, which may define an unknown name. */
  readonly aliasesIncomplete: boolean
  readonly peerNames: ReadonlySet<string>
  /** Whether an object of this kind could not be read. Dangling references to that kind are then not reported. */
  mayExist(kind: string): boolean
}

/** An advertisement with comparable node selectors. */
export type ComparableBgpAd = BgpAd & { readonly nodeSelectors: readonly CompiledSelector[] }

function parseCommunities(
  texts: readonly string[],
  { aliases, aliasesIncomplete }: BgpAdvertisementReferences,
  path: FieldPath,
): readonly string[] {
  reportDuplicates(texts, path)
  const communities = new Set<string>()
  for (const [i, text] of texts.entries()) {
    const value = aliases.get(text) ?? canonicalCommunity(text) ?? wellKnownCommunities.get(text)
    if (value !== undefined) communities.add(value)
    // Announcing the route without this community might leak it. The Community object has the error.
    else if (aliases.has(text))
      path.at(i).dependencyError(`"${text}" has no valid value: correct the Community object that defines it`)
    else if (text.includes(':')) path.at(i).error(invalidValue('community', text))
    else if (aliasesIncomplete) {
      path
        .at(i)
        .dependencyError(`"${text}" is defined in no Community object that can be read: correct the others`)
    } else {
      path
        .at(i)
        .error(
          `${missing('community', text, [...aliases.keys(), ...wellKnownCommunities.keys()])}: define it in a Community object, or write the value, such as 65000:1`,
          'whole',
          'missingObject',
        )
    }
  }
  if (communities.size > maxCommunities) {
    path.error(`has ${communities.size} communities: a route can carry ${maxCommunities}`)
  }
  return [...communities].sort(compareCommunities)
}

function parsePrepend(text: string | undefined, path: FieldPath): number {
  if (text === undefined) return 0
  if (/^\d+$/.test(text) && Number(text) <= maxPrepend) return Number(text)
  path.error(`"${text}" is invalid: it must be how often to repeat the local AS, from 0 to ${maxPrepend}`)
  return 0
}

/** Parses a BGP advertisement, except for its selection of pools (`selectPools`). */
export function parseBgpAdvertisement(
  { metadata, spec }: BGPAdvertisement,
  references: BgpAdvertisementReferences,
  whole: FieldPath,
): ComparableBgpAd {
  const path = whole.at('spec')
  const annotatedPrepend = parsePrepend(
    metadata.annotations[prependAnnotation],
    whole.at('metadata').at('annotations').at(prependAnnotation),
  )
  // The highest count applies, as it does among several advertisements.
  const asPathPrepend = Math.max(spec.asPathPrepend ?? 0, annotatedPrepend)
  const { aggregationLength, aggregationLengthV6, localPref = 0, peers = [] } = spec
  const checkLength = (
    field: 'aggregationLength' | 'aggregationLengthV6',
    min: number,
    max: number,
  ): void => {
    const length = spec[field]
    if (!(Number.isInteger(length) && length >= min && length <= max)) {
      path.at(field).error(`${length} is not a valid prefix length: it must be from ${min} to ${max}`)
    }
  }
  checkLength('aggregationLength', 1, 32)
  checkLength('aggregationLengthV6', 0, 128)
  if (spec.serviceSelectors?.length && (aggregationLength !== 32 || aggregationLengthV6 !== 128)) {
    path
      .at('serviceSelectors')
      .error(
        'needs aggregationLength 32 and aggregationLengthV6 128, because a wider prefix carries other Services too: remove the lengths, or the selectors',
      )
  }
  if (!(Number.isInteger(localPref) && localPref >= 0 && localPref <= 0xffffffff)) {
    path
      .at('localPref')
      .error(`${localPref} is not a valid local preference: it must be from 0 to 4294967295`)
  }
  reportDuplicates(peers, path.at('peers'))
  for (const [i, peer] of peers.entries()) {
    if (!references.peerNames.has(peer) && !references.mayExist('BGPPeer')) {
      path
        .at('peers')
        .at(i)
        .warning(
          `${missing('BGPPeer', peer, references.peerNames)}: create it, or name one that exists`,
          'missingObject',
        )
    }
  }
  return {
    name: metadata.name,
    nodeSelectors: compileSelectors(spec.nodeSelectors, path.at('nodeSelectors')),
    serviceSelectors: compileSelectors(spec.serviceSelectors, path.at('serviceSelectors')),
    aggregationLength,
    aggregationLengthV6,
    localPref,
    ...(asPathPrepend > 0 && { asPathPrepend }),
    communities: parseCommunities(spec.communities ?? [], references, path.at('communities')),
    peers: [...peers],
  }
}

/** The address blocks of a pool in one family, and the entry that limits aggregation most. */
interface Blocks {
  readonly text: string
  readonly narrowest: number
  /** Prefix length of the widest block, for each entry. */
  readonly widest: readonly number[]
}

/** The limits for aggregates of a pool, by address family. */
export type PoolBlocks = ReadonlyMap<Family, Blocks>

/** The limits for aggregates of a pool. */
export function blocksOf(pool: PlainPool): PoolBlocks {
  const found = new Map<Family, { text: string; narrowest: number; widest: number[] }>()
  for (const { text, cidrs } of pool.entries) {
    const { family } = cidrs[0] as Cidr
    const width = Math.min(...cidrs.map(cidr => cidr.prefixLength))
    const blocks = found.get(family)
    if (!blocks) found.set(family, { text, narrowest: width, widest: [width] })
    else {
      blocks.widest.push(width)
      if (width > blocks.narrowest) Object.assign(blocks, { text, narrowest: width })
    }
  }
  return found
}

/**
 * Reports an aggregate that is wider than the widest block of an address entry, as it would announce
 * addresses outside the pool. The message names the narrowest of several such entries. Returns whether the
 * pool can be announced.
 */
export function refuseWideAggregates(
  ad: BgpAd,
  pool: string,
  blocks: PoolBlocks,
  path: FieldPath | undefined,
): boolean {
  let fits = true
  for (const [family, { text, narrowest, widest }] of blocks) {
    const field = family === 4 ? 'aggregationLength' : 'aggregationLengthV6'
    const length = ad[field]
    if (length >= narrowest) continue
    fits = false
    const others = widest.filter(width => length < width).length - 1
    const more = others > 0 ? ` (and than ${others} more of its entries)` : ''
    path
      ?.at(field)
      .error(
        `/${length} is wider than ${text} in IPAddressPool "${pool}", whose widest block is a /${narrowest}${more}: use ${narrowest} or more`,
        'part',
      )
  }
  return fits
}
