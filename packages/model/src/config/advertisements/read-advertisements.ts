import type { Problem } from '../../problem.ts'
import { FieldPath } from '../../resources/field-path.ts'
import type { L2Ad, Pool } from '../config.ts'
import { excludeLocalPrefConflicts, reportedFirst } from '../exclude.ts'
import type { ParseContext } from '../parse-context.ts'
import { type ParsedObject, parseObjects, type Versions } from '../parsed-object.ts'
import type { PlainPool } from '../pools/parse-pools.ts'
import {
  blocksOf,
  type ComparableBgpAd,
  parseBgpAdvertisement,
  refuseWideAggregates,
} from './parse-bgp-advertisement.ts'
import { parseCommunityAliases } from './parse-communities.ts'
import { parseL2Advertisement } from './parse-l2-advertisement.ts'
import { PoolIndex } from './pool-index.ts'
import { type Selection, selectPools } from './pool-selection.ts'

/** An advertisement with its pool selection. */
interface Selecting<Ad> {
  readonly ad: Ad
  readonly spec: Selection
}

/** The last valid version of each advertisement. */
export interface LastValidAdvertisements {
  readonly l2: Versions<Selecting<L2Ad>>
  readonly bgp: Versions<Selecting<ComparableBgpAd>>
}

/** An advertisement with the pools that it selects. */
export type WithPools<Ad> = ParsedObject<Ad> & { readonly pools: readonly PlainPool[] }

/** The result of parsing all advertisements. */
export interface ParsedAdvertisements {
  readonly pools: readonly Pool[]
  readonly bgp: readonly WithPools<ComparableBgpAd>[]
  readonly past: LastValidAdvertisements
}

function withPools<Ad>(
  { value: { ad, spec }, ...object }: ParsedObject<Selecting<Ad>>,
  pools: PoolIndex,
): WithPools<Ad> {
  // Problems of the selection were already reported, so discard them.
  return { ...object, value: ad, pools: selectPools(spec, pools, () => true, new FieldPath([], '', '')) }
}

function byPool<Ad>(ads: readonly WithPools<Ad>[]): ReadonlyMap<PlainPool, readonly ParsedObject<Ad>[]> {
  const found = new Map<PlainPool, ParsedObject<Ad>[]>()
  for (const ad of ads) {
    for (const pool of ad.pools) {
      const list = found.get(pool)
      if (list) list.push(ad)
      else found.set(pool, [ad])
    }
  }
  return found
}

const refuseLocalPref = (
  loser: ParsedObject<ComparableBgpAd>,
  winner: ParsedObject<ComparableBgpAd>,
  pool: PlainPool,
): Problem | undefined => {
  const [{ path, value }, { value: other }] = reportedFirst(loser, winner)
  return path
    ?.at('spec')
    .at('localPref')
    .error(
      `${value.localPref} contradicts ${other.localPref} of BGPAdvertisement "${other.name}" for the same routes of IPAddressPool "${pool.name}": use the same value, or separate them by peers, nodeSelectors or aggregation length`,
      'whole',
      'conflict',
    )
}

/** Parses the advertisements of both protocols, and adds them to their pools. */
export function readAdvertisements(
  reading: ParseContext,
  pools: readonly PlainPool[],
  past: LastValidAdvertisements,
): ParsedAdvertisements {
  const { snapshot, pathOf: path, nodes } = reading
  const index = new PoolIndex(pools)
  const poolNames = new Set(snapshot.pools.map(({ metadata }) => metadata.name))
  // If a pool failed to parse, a dangling reference may be a follow-up error, and is not reported.
  const isKnownPool = (name: string): boolean => poolNames.has(name) || reading.mayExist('IPAddressPool')
  const l2 = parseObjects(
    reading.byName(snapshot.l2Advertisements),
    reading.known('L2Advertisement', past.l2),
    path,
    (resource, whole) => {
      const at = whole.at('spec')
      selectPools(resource.spec, index, isKnownPool, at)
      return { ad: parseL2Advertisement(resource, at), spec: resource.spec }
    },
  )
  const references = {
    aliases: parseCommunityAliases(reading.byName(snapshot.communities), path),
    aliasesIncomplete: reading.someUnreadable('Community'),
    peerNames: new Set(snapshot.bgpPeers.map(({ metadata }) => metadata.name)),
    mayExist: reading.mayExist,
  }
  const bgp = parseObjects(
    reading.byName(snapshot.bgpAdvertisements),
    reading.known('BGPAdvertisement', past.bgp),
    path,
    (resource, whole) => {
      const at = whole.at('spec')
      selectPools(resource.spec, index, isKnownPool, at)
      return { ad: parseBgpAdvertisement(resource, references, whole), spec: resource.spec }
    },
  )
  const l2Ads = l2.objects.filter(({ isActive: counts }) => counts).map(object => withPools(object, index))
  const bgpAds = bgp.objects.map(object => withPools(object, index))
  const [l2ByPool, bgpByPool] = [byPool(l2Ads), byPool(bgpAds)]
  const reported = new Set<string>()
  const announced = pools.map((pool): Pool => {
    const l2Advertisements = (l2ByPool.get(pool) ?? []).map(({ value }) => value)
    const selecting = bgpByPool.get(pool)
    if (!selecting) return { ...pool, l2Advertisements, bgpAdvertisements: [] }
    const blocks = blocksOf(pool)
    const fitting = selecting.map(object => {
      const fits = refuseWideAggregates(object.value, pool.name, blocks, object.path?.at('spec'))
      return fits ? object : { ...object, isActive: false }
    })
    const bgpAdvertisements = excludeLocalPrefConflicts(fitting, pool, nodes, (loser, winner, where) => {
      const pair = `${loser.value.name} ${winner.value.name}`
      if (!reported.has(pair)) reading.report(refuseLocalPref(loser, winner, pool), where)
      reported.add(pair)
    })
    return { ...pool, l2Advertisements, bgpAdvertisements }
  })
  return { pools: announced, bgp: bgpAds, past: { l2: l2.versions, bgp: bgp.versions } }
}
