import type { Family } from '@carillon/runtime'
import { compareText } from '@carillon/runtime/unstable'
import type { PeerRoute } from '../../announcer.ts'
import { compareCommunities } from '../../config/advertisements/community.ts'
import type { BgpAd, LabelMap, Pool } from '../../config/config.ts'
import { localPrefConflict } from '../../config/conflict.ts'
import { matchesAny } from '../../config/selector.ts'
import type { SilenceReason } from '../node-verdict.ts'
import type { PeerSet } from './peer-set.ts'

const byPeer = (a: PeerRoute, b: PeerRoute): number => compareText(a.peer, b.peer)

function mergeTwo(a: PeerRoute, b: PeerRoute): PeerRoute {
  const asPathPrepend = Math.max(a.asPathPrepend ?? 0, b.asPathPrepend ?? 0)
  return {
    peer: a.peer,
    localPref: Math.max(a.localPref, b.localPref),
    communities: [...new Set([...a.communities, ...b.communities])].sort(compareCommunities),
    ...(asPathPrepend > 0 && { asPathPrepend }),
  }
}

/**
 * The merged attributes of a prefix by peer: the union of the communities, the longest AS path and the highest local
 * preference. Local preferences never differ between advertisements of one Service (`conflictingAdvertisements`), but may
 * between Services that share a prefix.
 */
export function mergePeerRoutes(lists: Iterable<readonly PeerRoute[]>): readonly PeerRoute[] {
  const merged = new Map<string, PeerRoute>()
  for (const list of lists) {
    for (const route of list) {
      const known = merged.get(route.peer)
      merged.set(route.peer, known ? mergeTwo(known, route) : route)
    }
  }
  return [...merged.values()].sort(byPeer)
}

/** The effect of a policy on a node. */
interface Outcome {
  /** Why the advertisements exclude the node, or undefined if they include it. */
  readonly because: SilenceReason | undefined
  /** The attributes by peer, by family and prefix length; absent without peers. */
  readonly offers: ReadonlyMap<number, readonly PeerRoute[]>
}

const noOffers: Outcome['offers'] = new Map()
const offerKey = (family: Family, length: number): number => family * 1000 + length

const lengthOf = (ad: BgpAd, family: Family): number =>
  family === 4 ? ad.aggregationLength : ad.aggregationLengthV6

/** The BGP advertisements of a pool that match a Service. Caches results by the identity of node labels. */
export class BgpPolicy {
  readonly #ads: readonly BgpAd[]
  readonly #matching: readonly BgpAd[]
  readonly #pool: Pick<Pool, 'ranges'>
  readonly #peers: PeerSet
  readonly #outcomes = new WeakMap<LabelMap, Outcome>()

  /**
   * @param ads all advertisements of the pool
   * @param matching the advertisements whose `serviceSelectors` match the Service
   */
  constructor(ads: readonly BgpAd[], matching: readonly BgpAd[], pool: Pick<Pool, 'ranges'>, peers: PeerSet) {
    this.#ads = ads
    this.#matching = matching
    this.#pool = pool
    this.#peers = peers
  }

  /** The prefix lengths with which addresses of a family are announced, each once. */
  lengths(family: Family): readonly number[] {
    return [...new Set(this.#matching.map(ad => lengthOf(ad, family)))]
  }

  /** Why the advertisements exclude a node with these labels, or undefined if they include it. */
  obstacle(labels: LabelMap | undefined): SilenceReason | undefined {
    return labels ? this.#outcomeFor(labels).because : 'notOwner'
  }

  /** The attributes of a prefix of this length on a node with these labels, by peer; undefined without peers. */
  offer(labels: LabelMap | undefined, family: Family, length: number): readonly PeerRoute[] | undefined {
    return labels && this.#outcomeFor(labels).offers.get(offerKey(family, length))
  }

  #outcomeFor(labels: LabelMap): Outcome {
    let outcome = this.#outcomes.get(labels)
    if (!outcome) {
      outcome = this.#evaluate(labels)
      this.#outcomes.set(labels, outcome)
    }
    return outcome
  }

  #evaluate(labels: LabelMap): Outcome {
    const includes = ({ nodeSelectors }: BgpAd): boolean => matchesAny(nodeSelectors, labels)
    if (!this.#ads.some(includes)) return { because: 'notOwner', offers: noOffers }
    const ads = this.#matching.filter(includes)
    if (ads.length === 0) return { because: 'noMatchingAdvertisement', offers: noOffers }
    const conflict = ads.some((ad, i) =>
      ads.slice(0, i).some(other => localPrefConflict(ad, other, this.#pool, false)),
    )
    if (conflict) return { because: 'conflictingAdvertisements', offers: noOffers }
    return { because: undefined, offers: this.#offers(ads, labels) }
  }

  #offers(ads: readonly BgpAd[], labels: LabelMap): Outcome['offers'] {
    const routesByKey = new Map<number, (readonly PeerRoute[])[]>()
    for (const ad of ads) {
      const { localPref, communities, asPathPrepend } = ad
      for (const family of [4, 6] as const) {
        const routes = this.#peers
          .on(labels)
          .filter(({ name, families }) => families.includes(family) && selectsPeer(ad, name))
          .map(({ name }) => ({
            peer: name,
            localPref,
            communities,
            ...(asPathPrepend && { asPathPrepend }),
          }))
        if (routes.length === 0) continue
        const key = offerKey(family, lengthOf(ad, family))
        const others = routesByKey.get(key)
        if (others) others.push(routes)
        else routesByKey.set(key, [routes])
      }
    }
    return new Map([...routesByKey].map(([key, lists]) => [key, mergePeerRoutes(lists)]))
  }
}

const selectsPeer = ({ peers }: BgpAd, peer: string): boolean => peers.length === 0 || peers.includes(peer)
