import type { Advertisement, Plan, SessionStatus } from '@carillon/model'
import { factsOf, medOf } from '@carillon/model/unstable'
import { compareText, sameList } from '@carillon/runtime/unstable'
import type { RankPolicy, RoutesView } from '../feedback.ts'
import type { SpeakerOptions } from '../options.ts'
import { withoutHostPrefix } from './announcement.ts'
import type { AnnouncerRunner } from './announcer-runner.ts'
import type { Handovers, PeerReports } from './handovers.ts'
import type { HeldVips } from './held-vips.ts'
import type { LastResortGate } from './last-resort-gate.ts'
import { RouteMeds } from './route-meds.ts'

interface RankedRoutesContext {
  readonly routers: readonly AnnouncerRunner[]
  readonly vips: HeldVips
  readonly lastResorts: LastResortGate
  readonly handovers: Handovers
  readonly reports: () => PeerReports
  /** Schedules a plan. */
  readonly changed: () => void
}

/** The route of a VIP with a single owner. */
interface OwnedRoute {
  route: Advertisement
  /** 0 until this process has acquired the VIP. */
  epoch: number
  /** False while this node only keeps the route. It gets a new epoch when this node holds the VIP again. */
  isAcquired: boolean
}

const vipOf = ({ address }: Advertisement): string => withoutHostPrefix(address)

/**
 * Selects and ranks the BGP routes of a node with `rankRoutes`. Anycast routes share one epoch.
 *
 * A VIP with a single owner gets its route when this node acquires it, with an epoch above all earlier ones.
 * So a move needs no UPDATE from the previous owner, which keeps its route until the move is reported.
 */
export class RankedRoutes implements RoutesView {
  eligible: readonly Advertisement[] = []
  anycastRoute: Advertisement | undefined
  canOwn = false
  readonly #options: SpeakerOptions
  readonly #context: RankedRoutesContext
  readonly #meds = new RouteMeds()
  readonly #owned = new Map<string, OwnedRoute>()
  #selected: readonly Advertisement[] = []
  #isStarting = true
  #plan: Plan | undefined

  constructor(options: SpeakerOptions, context: RankedRoutesContext) {
    this.#options = options
    this.#context = context
    context.handovers.events.on('updated', this.onReports)
  }

  hasSingleOwner(address: string, plan: Plan | undefined = this.#plan): boolean {
    if (!plan || !this.#options.rankRoutes) return false
    return factsOf(plan, address).singleOwner === true
  }

  singleOwnerVips(): readonly string[] {
    return [...(this.#plan?.addresses.keys() ?? [])].filter(address => this.hasSingleOwner(address))
  }

  get isOwner(): boolean {
    return this.#context.vips.held.some(({ address }) => this.hasSingleOwner(address))
  }

  /** Whether this node keeps a route that its successor has not reported yet. */
  awaitsSuccessor(route: Advertisement): boolean {
    return this.#owned.has(vipOf(route)) && this.#context.handovers.has(vipOf(route))
  }

  sessions(): readonly SessionStatus[] {
    return this.#context.routers.flatMap(runner => runner.sessions())
  }

  async probeSessions(): Promise<boolean> {
    // A custom announcer has no probe, so its sessions are the only evidence.
    const probes = this.#context.routers.map(
      runner =>
        runner.announcer.probeSessions?.() ?? runner.sessions().some(({ state }) => state === 'Established'),
    )
    return (await Promise.all(probes)).includes(true)
  }

  reacquire(addresses?: ReadonlySet<string>): void {
    for (const [address, owned] of this.#owned) if (addresses?.has(address) ?? true) owned.isAcquired = false
    if (this.#owned.size > 0) this.#context.changed()
  }

  /** Call when the report of some node on these VIPs may have changed. */
  readonly onReports = (addresses: readonly string[]): void => {
    if (addresses.some(address => this.#owned.get(address)?.isAcquired === false)) this.#context.changed()
  }

  /** The VIPs that an isolated node must not hold; see `HeldVips`. A VIP with clients on the segment follows layer 2 alone. */
  restrictions(
    plan: Plan,
    { mayAcquire, hasFilteredPeer }: RankPolicy,
  ): Record<'awaited' | 'barred', readonly string[]> {
    const { reports, lastResorts } = this.#context
    const eligible = plan.advertisementsFor(this.#options.node, 'each')
    const vipsOf = (routes: readonly Advertisement[]): readonly string[] =>
      routes
        .map(vipOf)
        .filter(address => this.hasSingleOwner(address, plan) && reports().isRoutedOnly(address))

    const unjustified = mayAcquire ? [] : vipsOf(eligible).filter(address => !this.#owned.has(address))
    // An owner without a route must not answer ARP or NDP, or a healthy peer would defer to it.
    const unrouted = hasFilteredPeer ? vipsOf(lastResorts.withheldOf(eligible)) : []
    // Until the probes of the hosts have a result, those of ARP and NDP run alongside them.
    if (mayAcquire === undefined) return { awaited: unjustified, barred: unrouted }
    return { awaited: [], barred: [...unjustified, ...unrouted] }
  }

  /** The routes that this node announces and accepts. Call it once the held VIPs and the handovers have the plan. */
  select(plan: Plan, policy: RankPolicy): readonly Advertisement[] {
    const { node } = this.#options
    this.#plan = plan
    this.eligible = plan.advertisementsFor(node, 'each')
    const single = new Map(
      this.eligible.filter(route => this.hasSingleOwner(vipOf(route))).map(route => [vipOf(route), route]),
    )
    this.canOwn = single.size > 0 && !plan.nodes.get(node)?.inability?.stopping
    if (single.size + this.#owned.size === 0) return this.eligible

    if (this.#isStarting) this.#inherit(single, plan)
    let epoch: number | undefined
    for (const [address, route] of single) {
      const owned = this.#owned.get(address)
      if (owned) owned.route = route
      if (!this.#holds(address, plan) || owned?.isAcquired || !policy.mayAcquire) continue
      epoch ??= policy.nextOwnerEpoch()
      this.#owned.set(address, { route, epoch, isAcquired: true })
    }
    for (const [address, owned] of this.#owned) {
      owned.isAcquired &&= this.#holds(address, plan)
      const isHandedOver = this.hasSingleOwner(address) && this.#context.handovers.has(address)
      if (isHandedOver) continue
      if (!single.has(address) || !this.#keeps(address, owned, plan, policy)) this.#owned.delete(address)
    }

    const anycast = this.eligible.filter(route => !single.has(vipOf(route)))
    const selected = [...anycast, ...Array.from(this.#owned.values(), ({ route }) => route)]
    selected.sort((a, b) => compareText(a.address, b.address))
    if (!sameList(selected, this.#selected)) this.#selected = selected
    return this.#selected
  }

  /**
   * A node that starts as the elected one may have been the owner, so it announces the worst rank without evidence.
   * After a graceful restart, a router drops each route that the first UPDATEs lack.
   */
  #inherit(single: ReadonlyMap<string, Advertisement>, plan: Plan): void {
    this.#isStarting = false
    for (const [address, route] of single)
      if (plan.addresses.get(address)?.node === this.#options.node)
        this.#owned.set(address, { route, epoch: 0, isAcquired: false })
  }

  #holds(address: string, plan: Plan): boolean {
    return plan.addresses.get(address)?.node === this.#options.node && !this.#context.vips.withholds(address)
  }

  /** Whether this node keeps a route for which it is eligible. */
  #keeps(address: string, { epoch }: OwnedRoute, plan: Plan, policy: RankPolicy): boolean {
    const { node } = this.#options
    const owner = plan.addresses.get(address)?.node
    if (owner === undefined) return false
    // An inherited route rests on no evidence, so it ends once this node is refused the VIP.
    if (owner === node && this.#context.vips.refuses(address) && epoch === 0) return false
    // The drain of a stop decides when the routes end.
    if (owner === node || plan.nodes.get(node)?.inability?.stopping) return true

    const reports = this.#context.reports()
    if (!reports.hasReported(owner)) return (policy.ownerEpochOf(owner) ?? Number.POSITIVE_INFINITY) <= epoch
    return reports.of(owner, address)?.state !== 'announced'
  }

  /** Adds the MEDs to the routes that go to the routers. */
  rank(routes: readonly Advertisement[], { isActive, anycastEpoch }: RankPolicy): readonly Advertisement[] {
    this.anycastRoute = routes.find(route => !this.hasSingleOwner(vipOf(route)))
    if (!isActive) return routes
    return this.#meds.rank(routes, route => {
      if (!this.hasSingleOwner(vipOf(route))) return medOf(anycastEpoch)
      // A drain outlasts the handover, and its route then has the worst rank.
      return medOf(this.#owned.get(vipOf(route))?.epoch ?? 0)
    })
  }
}
