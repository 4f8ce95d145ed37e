import { elect, type RankedCandidate, type Winner } from '@carillon/runtime'
import { type ChangeTracking, changedKeys } from '@carillon/runtime/unstable'
import type { Allocation, Assignment } from '../allocation/assignment.ts'
import { type Advertisement, type AnnouncerRole, roleOf } from '../announcer.ts'
import type { LabelMap } from '../config/config.ts'
import { noFacts, type VipFacts } from '../vip-facts.ts'
import { advertisementOf } from './advertisement.ts'
import type { AdvertisementLists } from './advertisement-lists.ts'
import { bgpChecks, bgpIneligibleReason, canServeFrom, prefixesWith } from './bgp/intent.ts'
import type { BgpAdvertisement, RoutePlan } from './bgp/route-plan.ts'
import type { Cluster, NodeFacts } from './cluster.ts'
import type { AddressPlan, Layer2Advertisement } from './layer2/address-plan.ts'
import { type ElectionOverrides, electionFor, electSuccessor } from './layer2/elect-owner.ts'
import { type Interfaces, layer2Checks, layer2IneligibleReason, layer2Interfaces } from './layer2/intent.ts'
import type { PreferredOwners } from './layer2/preferred-owner.ts'
import { isInSubnet } from './layer2/subnet-index.ts'
import {
  type CheckResult,
  nodeVerdictOf,
  reasons,
  runChecks,
  type SilenceReason,
  type Verdict,
} from './node-verdict.ts'
import { type Placement, placementsOf } from './placement.ts'
import type { Protocol } from './protocol.ts'
import { heldBy, isSynced, ownerOf, type ServiceRecord } from './record.ts'

/** One address of a Service and its announcement on the local segment. */
export interface Layer2Announcement {
  readonly protocol: 'layer2'
  readonly address: string
  readonly node: string
  readonly interfaces: Interfaces
}

/** A prefix with addresses of a Service, as a node announces it to one peer. */
export interface BgpAnnouncement {
  readonly protocol: 'bgp'
  /** `192.168.1.240/32` */
  readonly prefix: string
  readonly node: string
  /** Name of the BGPPeer. */
  readonly peer: string
  /** 0: unset. */
  readonly localPref: number
  /** `65000:1` or `large:1:2:3`, in numeric order. */
  readonly communities: readonly string[]
  /** Extra copies of the local AS in the AS path. Absent: 0. */
  readonly asPathPrepend?: number
  /** The health check fails on every node that could announce the prefix. See `PeerRoute.lastResort`. */
  readonly lastResort?: boolean
}

/** A planned announcement for a Service. */
export type PlannedAnnouncement = BgpAnnouncement | Layer2Announcement

/** The immutable content of a plan. */
export interface PlanState {
  readonly cluster: Cluster
  readonly records: ReadonlyMap<string, ServiceRecord>
  readonly addresses: ReadonlyMap<string, AddressPlan>
  readonly routes: ReadonlyMap<string, RoutePlan>
  readonly addressLists: AdvertisementLists<Layer2Advertisement>
  readonly routeLists: AdvertisementLists<BgpAdvertisement>
  readonly pools: Allocation['pools']
  /** See `ElectionOverrides`. */
  readonly claimants: PreferredOwners | undefined
  readonly rivals?: ElectionOverrides['rivals']
}

const noPeers: ReadonlyMap<string, ReadonlySet<string>> = new Map()

/** Why a Service without addresses is not announced. Uses the assignment's reason code if `reasons` contains it. */
function withoutAddress({ state, reason }: Assignment): SilenceReason {
  const code: string | undefined = reason?.code
  if (code !== undefined && Object.hasOwn(reasons, code)) return code as SilenceReason
  return state === 'ignored' ? 'notLoadBalancer' : 'noIPAllocated'
}

// The public members of both plan classes are stable API, so unstable functions use these accessors instead.
let recordOf: (service: ServicePlan) => ServiceRecord
let stateOf: (plan: Plan) => PlanState

/** Whether the Service stands for a VIP from `--address` or the configuration file. */
export const isHostVip = (service: ServicePlan | undefined): boolean =>
  service !== undefined && recordOf(service).origin === 'host'

/** The interfaces on which a node would announce a layer 2 VIP, whether or not the VIP has an owner. */
export function interfacesOn(plan: Plan, address: string, node: string): Interfaces {
  const { addresses, records, cluster } = stateOf(plan)
  const services = addresses.get(address)?.services ?? []
  const intents = services.flatMap(key => records.get(key)?.layer2 ?? [])
  const facts = cluster.get(node)
  return facts ? layer2Interfaces(intents, facts) : []
}

/** The plan for one Service. Per-node results are computed on demand. */
export class ServicePlan {
  readonly #state: PlanState
  readonly #record: ServiceRecord

  static {
    recordOf = service => service.#record
  }

  /** @internal */
  constructor(state: PlanState, record: ServiceRecord) {
    this.#state = state
    this.#record = record
  }

  /** `namespace/name` */
  get key(): string {
    return this.#record.key
  }

  get namespace(): string {
    return this.#record.service?.metadata.namespace ?? this.key.slice(0, this.key.indexOf('/'))
  }

  get name(): string {
    return this.#record.service?.metadata.name ?? this.key.slice(this.key.indexOf('/') + 1)
  }

  /** With `setAddresses`: the key of the entry. */
  get entryKey(): string | undefined {
    return this.#record.entry?.key
  }

  /** What the user calls the Service: the key of a list's entry, the IP of an `--address`, or else `key`. */
  get displayName(): string {
    const { key, entry, origin, assignment } = this.#record
    if (entry) return entry.key
    return (origin === 'host' && assignment.addresses[0]) || this.refusedVip || key
  }

  /** @internal The IP of a host's VIP that could not be assigned. */
  get refusedVip(): string | undefined {
    const { service, origin, assignment } = this.#record
    if (origin !== 'host' || assignment.pool !== undefined) return undefined
    return service?.metadata.annotations['metallb.io/loadBalancerIPs']
  }

  /** The prefixes in which nodes announce an address of the Service by BGP. */
  prefixesWith(address: string): readonly string[] {
    const { bgp } = this.#record
    return bgp ? prefixesWith(bgp, address) : []
  }

  get state(): Assignment['state'] {
    return this.#record.assignment.state
  }

  get addresses(): readonly string[] {
    return this.#record.assignment.addresses
  }

  /** See `Assignment`. */
  get poolAddresses(): readonly string[] | undefined {
    return this.#record.assignment.poolAddresses
  }

  get pool(): string | undefined {
    return this.#record.assignment.pool
  }

  get reason(): Assignment['reason'] {
    return this.#record.assignment.reason
  }

  /**
   * The node elected for the Service on layer 2. It announces all addresses of the Service, except a shared
   * address for which another Service's election takes precedence: see `announcements`.
   */
  get owner(): string | undefined {
    return ownerOf(this.#record)
  }

  /** `namespace/name` of the sync group with which the Service is elected, if any. */
  get syncGroup(): string | undefined {
    return isSynced(this.#record) ? this.#record.elections[0]?.address : undefined
  }

  /** The Service's addresses, grouped by election. Most Services have a single placement. */
  get placements(): readonly [Placement, ...Placement[]] {
    return placementsOf(this.#record, this.#state)
  }

  /** The placement of `owner`. */
  get placement(): Placement {
    const { placements } = this
    return placements.find(({ owner }) => owner === this.owner) ?? placements[0]
  }

  /** The protocols whose advertisements select the pool of the Service, in alphabetical order. */
  get protocols(): readonly Protocol[] {
    const { bgp, layer2 } = this.#record
    return [...(bgp ? (['bgp'] as const) : []), ...(layer2 ? (['layer2'] as const) : [])]
  }

  /** With `externalTrafficPolicy: Local`, the nodes that have an endpoint that can serve. Otherwise empty. */
  get endpointNodes(): readonly string[] {
    const { layer2, bgp } = this.#record
    return [...(layer2?.locals ?? bgp?.locals ?? [])].sort()
  }

  /** @internal Whether an advertisement of the Service selects a node with these labels. */
  selects(labels: LabelMap | undefined, protocol: Protocol): boolean {
    const { layer2, bgp } = this.#record
    if (protocol === 'bgp') return bgp !== undefined && bgp.policy.obstacle(labels) === undefined
    return layer2?.ads.some(({ matcher }) => matcher.score(labels) !== undefined) ?? false
  }

  /** The assigned addresses that no node announces by any protocol. */
  get unannounced(): readonly string[] {
    return this.unannouncedWithout(noPeers)
  }

  /** Like `unannounced`, but ignores the BGP peers in `lost`: the peers whose session is down, by node. */
  unannouncedWithout(lost: ReadonlyMap<string, ReadonlySet<string>>): readonly string[] {
    const { bgp } = this.#record
    const { addresses, cluster, routes } = this.#state
    const left = heldBy(this.#record).filter(address => addresses.get(address)?.node === undefined)
    if (!bgp || left.length === 0) return left
    return left.filter(address => {
      const plans = prefixesWith(bgp, address).flatMap(prefix => routes.get(prefix) ?? [])
      for (const facts of cluster.values()) {
        const without = lost.get(facts.name)
        for (const plan of plans)
          if (plan.on(facts)?.options.peers.some(({ peer }) => !without?.has(peer))) return false
      }
      return true
    })
  }

  /** The Service's announcements, sorted by protocol, address or prefix, node and peer. */
  get announcements(): readonly PlannedAnnouncement[] {
    return this.announcementsBy([...this.#state.cluster.keys()].sort())
  }

  /** Like `announcements`, but limits the BGP announcements to these nodes, because a large cluster has many. */
  announcementsBy(nodes: readonly string[]): readonly PlannedAnnouncement[] {
    return [...this.#bgpAnnouncements(nodes), ...this.#layer2Announcements()]
  }

  #bgpAnnouncements(nodes: readonly string[]): readonly BgpAnnouncement[] {
    const { bgp } = this.#record
    if (!bgp) return []
    const { singleOwner, owners } = this.#record
    const announcing = nodes
      .filter(node => !singleOwner || owners.includes(node))
      .flatMap(node => this.#state.cluster.get(node) ?? [])
      .filter(facts => bgpIneligibleReason(bgp, facts) === undefined)
    if (announcing.length === 0) return []
    const routes = bgp.routes.toSorted((a, b) => (a.prefix < b.prefix ? -1 : 1))
    return routes.flatMap(({ prefix, family, length }) => {
      const route = this.#state.routes.get(prefix)
      if (!route) return []
      return announcing.flatMap(facts => {
        if (!canServeFrom(bgp, facts, prefix)) return []
        // Another Service of the same prefix may announce it to other peers, or with more communities.
        const current = new Set(bgp.policy.offer(facts.labels, family, length)?.map(({ peer }) => peer))
        const peers = current.size === 0 ? [] : (route.on(facts)?.options.peers ?? [])
        return peers
          .filter(({ peer }) => current.has(peer))
          .map((attributes): BgpAnnouncement => {
            return { protocol: 'bgp', prefix, node: facts.name, ...attributes }
          })
      })
    })
  }

  #layer2Announcements(): readonly Layer2Announcement[] {
    if (this.owner === undefined) return []
    return heldBy(this.#record)
      .toSorted()
      .flatMap(address => {
        const { node, advertisement } = this.#state.addresses.get(address) ?? {}
        if (node === undefined || !advertisement) return []
        return { protocol: 'layer2', address, node, interfaces: advertisement.options.interfaces }
      })
  }

  /**
   * Whether `node` announces the Service, and why not.
   *
   * @param protocol @default 'layer2'
   */
  verdict(node: string, protocol: Protocol = 'layer2'): Verdict {
    return nodeVerdictOf(this.#ineligibleReason(node, protocol))
  }

  #ineligibleReason(node: string, protocol: Protocol): SilenceReason | undefined {
    const { assignment, pooled } = this.#record
    if (assignment.state !== 'assigned') return withoutAddress(assignment)
    if (!pooled) return 'ipNotAllowed'
    const facts = this.#state.cluster.get(node)
    if (!facts) return 'notAlive'
    if (!this.#record[protocol]) return facts.alive ? 'noMatchingAdvertisement' : 'notAlive'
    return protocol === 'bgp' ? this.#bgpReason(facts) : this.#layer2Reason(facts)
  }

  #bgpReason(facts: NodeFacts): SilenceReason | undefined {
    const { bgp } = this.#record
    return bgp && bgpIneligibleReason(bgp, facts)
  }

  #layer2Reason(facts: NodeFacts): SilenceReason | undefined {
    const { assignment, layer2 } = this.#record
    const ineligible = layer2 && layer2IneligibleReason(layer2, facts)
    const { owner } = this
    if (owner === undefined) return ineligible ?? (isSynced(this.#record) ? 'syncGroup' : 'notOwner')
    // The election of another Service may decide the owner of a shared address, so the addresses come first.
    for (const address of assignment.addresses)
      if (this.#state.addresses.get(address)?.node === facts.name) return undefined
    const reaches = (conditions: NodeFacts['inability']): boolean =>
      layer2 !== undefined && isInSubnet(conditions, layer2.surroundings)
    const isElsewhere = !reaches(facts.inability) && reaches(this.#state.cluster.get(owner)?.inability)
    if (ineligible) return ineligible
    const isTerminating = (node: string): boolean => layer2?.terminating?.has(node) === true
    if (isTerminating(facts.name) && !isTerminating(owner)) return 'terminatingEndpoints'
    return facts.held ? 'heldDown' : isElsewhere ? 'otherSubnet' : 'notOwner'
  }

  /** The ranked candidates of `placement`. */
  standings(): readonly RankedCandidate[] {
    return this.placement.standings()
  }

  /** Why the owner won the election of `placement`. */
  get decision(): Placement['decision'] {
    return this.placement.decision
  }

  /** The failover order of `placement`. */
  succession(): readonly string[] {
    return this.placement.succession()
  }

  /**
   * The eligibility checks of a node in order, up to the first failure; empty when there are none.
   *
   * @param protocol @default 'layer2'
   */
  gates(node: string, protocol: Protocol = 'layer2'): readonly CheckResult[] {
    const facts = this.#state.cluster.get(node)
    const { bgp, layer2 } = this.#record
    if (!facts) return []
    if (protocol === 'bgp') return bgp ? runChecks(bgpChecks, bgp, facts) : []
    if (!layer2) return []
    const outcomes = runChecks(layer2Checks, layer2, facts)
    if (outcomes.some(({ passed }) => !passed)) return outcomes
    const nodeVerdict = this.verdict(node)
    return [
      ...outcomes,
      { gate: nodeVerdict.speak ? 'notOwner' : nodeVerdict.because, passed: nodeVerdict.speak },
    ]
  }

  /** The interfaces on which `node` would announce the Service; empty without a matching advertisement. */
  interfaces(node: string): Interfaces {
    const facts = this.#state.cluster.get(node)
    const { layer2 } = this.#record
    return facts && layer2 ? layer2Interfaces([layer2], facts) : []
  }
}

/** The Services of a state, each wrapped on first access. */
class ServicePlans implements ReadonlyMap<string, ServicePlan>, ChangeTracking {
  readonly #state: PlanState

  constructor(state: PlanState) {
    this.#state = state
  }

  get size(): number {
    return this.#state.records.size
  }

  keysChangedSince(earlier: ReadonlyMap<string, unknown>): ReadonlySet<string> | undefined {
    return earlier instanceof ServicePlans
      ? changedKeys(earlier.#state.records, this.#state.records)
      : undefined
  }

  has(key: string): boolean {
    return this.#state.records.has(key)
  }

  get(key: string): ServicePlan | undefined {
    const record = this.#state.records.get(key)
    return record && new ServicePlan(this.#state, record)
  }

  forEach(visit: (value: ServicePlan, key: string, map: ReadonlyMap<string, ServicePlan>) => void): void {
    for (const [key, value] of this) visit(value, key, this)
  }

  *entries(): MapIterator<[string, ServicePlan]> {
    for (const [key, record] of this.#state.records) yield [key, new ServicePlan(this.#state, record)]
  }

  keys(): MapIterator<string> {
    return this.#state.records.keys()
  }

  *values(): MapIterator<ServicePlan> {
    for (const record of this.#state.records.values()) yield new ServicePlan(this.#state, record)
  }

  [Symbol.iterator](): MapIterator<[string, ServicePlan]> {
    return this.entries()
  }
}

/** The facts of an assigned address. Only a user's Services can share an address, and those have no facts. */
export function factsOf(plan: Plan, address: string): VipFacts {
  const id = plan.addresses.get(address)?.services[0] ?? ''
  return stateOf(plan).records.get(id) ?? noFacts
}

/** `Plan.standbyFor` as a winner, which costs no hashes until its name is read. */
export function successorOf(plan: Plan, address: string): Winner | undefined {
  const state = stateOf(plan)
  const { node: owner = '', decidedBy = '' } = plan.addresses.get(address) ?? {}
  const record = state.records.get(decidedBy)
  const election = record && electionFor(address, record.elections, record.assignment)
  return election && electSuccessor(address, election, owner, state)
}

/** An immutable snapshot of all owners and announcements. */
export class Plan {
  /** By `namespace/name`, in no particular order. */
  readonly services: ReadonlyMap<string, ServicePlan>
  /** Every assigned address. */
  readonly addresses: ReadonlyMap<string, AddressPlan>
  /**
   * Services whose state, addresses, pool, reason, owner, interfaces or BGP routes differ from the planner's
   * previous plan, and removed ones. Sorted. Other nodes' eligibility for BGP does not count: it affects
   * those nodes alone.
   */
  readonly changed: readonly string[]
  readonly #state: PlanState
  /** By node. The lists in `#state` follow whichever plan was read last, so each plan keeps those that it has returned. */
  readonly #addressesByNode = new Map<string, readonly Layer2Advertisement[]>()
  readonly #prefixesByNode = new Map<string, readonly BgpAdvertisement[]>()

  static {
    stateOf = plan => plan.#state
  }

  /** @internal */
  constructor(state: PlanState, changed: readonly string[]) {
    this.services = new ServicePlans(state)
    this.addresses = state.addresses
    this.changed = changed
    this.#state = state
  }

  /** Every known node: Node objects and members. */
  get nodes(): Cluster {
    return this.#state.cluster
  }

  get pools(): Allocation['pools'] {
    return this.#state.pools
  }

  /**
   * The advertisements of a node for announcers with this role, sorted: addresses for `layer2`, prefixes for
   * `bgp`. For the two default roles, unchanged lists and entries keep their identity across plans.
   *
   * @param role `one` is short for layer 2 on the elected node, `each` for BGP on every eligible node
   */
  advertisementsFor(node: string, role: 'one'): readonly Layer2Advertisement[]
  advertisementsFor(node: string, role: 'each'): readonly BgpAdvertisement[]
  advertisementsFor(node: string, role: AnnouncerRole | 'one' | 'each'): readonly Advertisement[]
  advertisementsFor(node: string, role: AnnouncerRole | 'one' | 'each'): readonly Advertisement[] {
    const { speakers, advertises } = roleOf(typeof role === 'string' ? { speakers: role } : role)
    if (advertises === 'layer2')
      return speakers === 'one' ? this.#ownedAddresses(node) : this.#eligibleAddresses(node)
    const prefixes = this.#prefixes(node)
    return speakers === 'each' ? prefixes : prefixes.filter(({ address }) => this.#ownerOf(address) === node)
  }

  /** The node that takes over an address if its owner fails. Undefined if no other node could. */
  standbyFor(address: string): string | undefined {
    return successorOf(this, address)?.node
  }

  #ownedAddresses(node: string): readonly Layer2Advertisement[] {
    const { addresses, addressLists } = this.#state
    const list =
      this.#addressesByNode.get(node) ??
      addressLists.of(node, addresses, undefined, planned =>
        planned.node === node ? planned.advertisement : undefined,
      )
    this.#addressesByNode.set(node, list)
    return list
  }

  /** The prefixes that the node announces. Equal advertisements keep their identity. */
  #prefixes(node: string): readonly BgpAdvertisement[] {
    const { routes, routeLists, cluster } = this.#state
    const facts = cluster.get(node)
    const list =
      this.#prefixesByNode.get(node) ??
      routeLists.of(node, routes, facts, (route, before) => facts && route.on(facts, before))
    this.#prefixesByNode.set(node, list)
    return list
  }

  /** The addresses that the node is eligible for. */
  #eligibleAddresses(node: string): readonly Layer2Advertisement[] {
    const { records, addresses, cluster } = this.#state
    const facts = cluster.get(node)
    if (!facts) return []
    return [...addresses.values()]
      .filter(({ node: owner }) => owner !== undefined)
      .flatMap(({ address, services, node: owner }): Layer2Advertisement[] => {
        const eligible = services.flatMap(key => {
          const intent = records.get(key)?.layer2
          return intent && !layer2IneligibleReason(intent, facts) ? [{ key, intent }] : []
        })
        if (eligible.length === 0) return []
        const intents = eligible.map(({ intent }) => intent)
        const keys = eligible.map(({ key }) => key)
        const interfaces = layer2Interfaces(intents, facts)
        const options = { interfaces, elected: owner === node }
        return [advertisementOf(address, keys, options, records.get(keys[0] ?? '')?.entry)]
      })
      .sort((a, b) => (a.address < b.address ? -1 : 1))
  }

  /** Elects one of the nodes that can announce a prefix. */
  #ownerOf(prefix: string): string | undefined {
    const { routes, cluster } = this.#state
    const route = routes.get(prefix)
    const nodes = [...cluster.values()].filter(facts => route?.on(facts))
    return elect(
      prefix,
      nodes.map(({ name }) => ({ node: name })),
    )
  }

  /** @internal Whether the plan has exactly this state. */
  shows(state: PlanState): boolean {
    const own = this.#state
    return (
      own.cluster === state.cluster &&
      own.records === state.records &&
      own.addresses === state.addresses &&
      own.routes === state.routes &&
      own.pools === state.pools &&
      own.claimants === state.claimants &&
      own.rivals === state.rivals
    )
  }
}
