import { compareText, sameList } from '@carillon/runtime/unstable'
import type { Advertisement, PeerRoute } from '../../announcer.ts'
import { advertisementOf, hasEntry } from '../advertisement.ts'
import type { NodeFacts } from '../cluster.ts'
import type { VipEntry } from '../vip-spec.ts'
import { type BgpIntent, bgpIneligibleReason, canServeFrom, type Route } from './intent.ts'
import { type BgpPolicy, mergePeerRoutes } from './policy.ts'

/** An advertisement for BGP announcers; `address` is a prefix, such as `192.168.1.240/32`. */
export interface BgpAdvertisement extends Advertisement {
  readonly options: { readonly peers: readonly PeerRoute[] }
}

/** A Service that a prefix is announced for. */
export interface RouteSource {
  readonly key: string
  readonly bgp: BgpIntent | undefined
  readonly entry?: VipEntry | undefined
}

interface CachedResult {
  readonly advertisement: BgpAdvertisement | undefined
}

/** A prefix with the Services that it is announced for on any node. Immutable. */
export class RoutePlan {
  readonly #route: Route
  /** Sorted by key. */
  readonly #sources: readonly RouteSource[]
  /** Results by node. Only used for a prefix with several Services, which is expensive to evaluate. */
  #resultsByNode: WeakMap<NodeFacts, CachedResult> | undefined
  /** The result for the most recently evaluated node. */
  #lastResult: (CachedResult & { readonly facts: NodeFacts }) | undefined

  constructor(route: Route, sources: readonly RouteSource[]) {
    this.#route = route
    this.#sources = sources
  }

  /** The plan without the Services that have `changed`, and with those that are `added`. Undefined if no Service is left. */
  with(changed: Pick<ReadonlySet<string>, 'has'>, added: readonly RouteSource[]): RoutePlan | undefined {
    const sources = [...this.#sources.filter(({ key }) => !changed.has(key)), ...added]
    if (sources.length === 0) return undefined
    return new RoutePlan(
      this.#route,
      sources.sort((a, b) => compareText(a.key, b.key)),
    )
  }

  get prefix(): string {
    return this.#route.prefix
  }

  /** The advertisement for a node, if any. Returns `before` if that is equal. */
  on(facts: NodeFacts, before?: BgpAdvertisement): BgpAdvertisement | undefined {
    if (this.#lastResult?.facts !== facts) {
      const { advertisement } = this.#resultsByNode?.get(facts) ?? { advertisement: this.#evaluate(facts) }
      this.#lastResult = { facts, advertisement: reuseIfEqual(before, advertisement) }
      if (this.#sources.length > 1) {
        this.#resultsByNode ??= new WeakMap()
        this.#resultsByNode.set(facts, this.#lastResult)
      }
    }
    return this.#lastResult.advertisement
  }

  #evaluate(facts: NodeFacts): BgpAdvertisement | undefined {
    // An aggregate has many Services and few policies, so each policy is evaluated once.
    const offers = new Map<BgpPolicy, readonly PeerRoute[] | undefined>()
    const services: string[] = []
    let firstEntry: VipEntry | undefined
    let isLastResort = true
    const announced = new Set<readonly PeerRoute[]>()
    for (const { key, bgp, entry } of this.#sources) {
      if (!bgp) continue
      const { policy } = bgp
      if (!offers.has(policy)) offers.set(policy, this.#offer(policy, facts))
      const offer = offers.get(policy)
      if (!offer || !canServeFrom(bgp, facts, this.prefix)) continue
      services.push(key)
      firstEntry ??= entry
      announced.add(offer)
      isLastResort &&= bgp.failing?.get(this.prefix)?.has(facts.name) === true
    }
    const [first] = announced
    if (!first) return undefined
    const merged = announced.size === 1 ? first : mergePeerRoutes(announced)
    const peers = isLastResort ? merged.map(route => ({ ...route, lastResort: true })) : merged
    return advertisementOf(this.prefix, services, { peers }, firstEntry)
  }

  /** The attributes by peer for Services of this policy with ready endpoints; undefined: no announcement. */
  #offer(policy: BgpPolicy, facts: NodeFacts): readonly PeerRoute[] | undefined {
    const { family, length } = this.#route
    const served: BgpIntent = {
      policy,
      serving: true,
      locals: undefined,
      routes: [this.#route],
      withheld: [],
    }
    return bgpIneligibleReason(served, facts) ? undefined : policy.offer(facts.labels, family, length)
  }
}

function samePeers(a: readonly PeerRoute[], b: readonly PeerRoute[]): boolean {
  if (a === b) return true
  return (
    a.length === b.length &&
    a.every((route, i) => {
      const other = b[i] as PeerRoute
      return (
        route.peer === other.peer &&
        route.localPref === other.localPref &&
        route.asPathPrepend === other.asPathPrepend &&
        route.lastResort === other.lastResort &&
        sameList(route.communities, other.communities)
      )
    })
  )
}

function reuseIfEqual(
  before: BgpAdvertisement | undefined,
  after: BgpAdvertisement | undefined,
): BgpAdvertisement | undefined {
  if (!before || !after) return after
  const same =
    samePeers(before.options.peers, after.options.peers) &&
    sameList(before.services, after.services) &&
    hasEntry(before, after)
  return same ? before : after
}
