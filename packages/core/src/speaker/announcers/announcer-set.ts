import type {
  Advertisement,
  Announcer,
  AnnouncerContext,
  AnnouncerFactory,
  AnnouncerSettings,
  NodeFacts,
  Plan,
  SessionStatus,
  Shutdown,
} from '@carillon/model'
import { answersLocally, isForThisNode, isStandingBy, roleOf } from '@carillon/model/unstable'
import { diffLists, within } from '@carillon/runtime/unstable'
import type { FailoverProgress, RankPolicy } from '../feedback.ts'
import type { AnnouncePolicy } from '../inputs/rejoin/policy.ts'
import type { SpeakerOptions } from '../options.ts'
import type { SpeakerEvent } from '../speaker-event.ts'
import { AcceptanceGate } from './acceptance-gate.ts'
import { addressesBehind, withoutHostPrefix } from './announcement.ts'
import { AnnouncerRunner } from './announcer-runner.ts'
import { createAnnouncer } from './create-announcer.ts'
import { Handovers, type PeerReports } from './handovers.ts'
import { HeldVips } from './held-vips.ts'
import { LastResortGate } from './last-resort-gate.ts'
import { Layer2Acceptance, runsInThread } from './layer2-acceptance.ts'
import { RankedRoutes } from './ranked-routes.ts'
import { hasStaleRoutes, RetentionTracker } from './retention-tracker.ts'
import { hasRoutes, RouteDrain } from './route-drain.ts'

/** Dependencies of `AnnouncerSet` besides the speaker's options. */
interface AnnouncerSetContext {
  readonly failoverLog: FailoverProgress
  readonly report: (event: Omit<SpeakerEvent, 'at'>) => void
  /** Called with the VIPs whose desired advertisements or states have changed. */
  readonly changed: (addresses: readonly string[]) => void
  readonly reports: () => PeerReports
  /** Applies a new plan now. */
  readonly replan: () => void
  /** Schedules a new plan. */
  readonly schedule: () => void
}

/** Restrictions on how a plan is announced. */
export interface ApplyOptions extends Pick<AnnouncePolicy, 'isPaused' | 'probesFirst' | 'isIsolated'> {
  /** Whether this node may act as a VRRP backup; see `options.standsBy` of an `Advertisement`. */
  readonly standsBy: boolean
  /** Set with `rankRoutes`. */
  readonly ranks?: RankPolicy | undefined
}

/** Timeout for the announcers' `prepare`. */
const prepareMs = 2000

const noAdvertisements: readonly Advertisement[] = []
const noAddresses: ReadonlySet<string> = new Set()

const withoutStandby = (advertisement: Advertisement): Advertisement => ({
  ...advertisement,
  options: { ...advertisement.options, standsBy: false },
})

/** Whether an announcer sends the routes of this node to BGP peers. */
function sendsRoutes(announcer: Announcer): boolean {
  const { speakers, advertises } = roleOf(announcer)
  return speakers === 'each' && advertises === 'bgp' && announcer.sessions !== undefined
}

/** Whether a node was taken out of load balancing on purpose. */
const isExcluded = (facts: NodeFacts | undefined): boolean =>
  facts !== undefined && (facts.excluded || facts.leaving || facts.inability?.drained === true)

/** If a factory throws, the earlier announcers are closed, because they may hold a share of a BGP session. */
function createAll(factories: readonly AnnouncerFactory[], context: AnnouncerContext): readonly Announcer[] {
  const created: Announcer[] = []
  try {
    for (const [index, factory] of factories.entries()) created.push(createAnnouncer(factory, index, context))
    return created
  } catch (error) {
    void Promise.allSettled(created.map(async announcer => announcer[Symbol.asyncDispose]()))
    throw error
  }
}

/** Runs all announcers of a speaker and passes each its part of the plan. A failing announcer does not affect the rest. */
export class AnnouncerSet implements AsyncDisposable {
  readonly runners: readonly AnnouncerRunner[]
  readonly vips: HeldVips
  readonly handovers: Handovers
  readonly ranked: RankedRoutes
  /** Undefined if this host accepts every VIP, or another program sees to that. */
  readonly acceptance: Layer2Acceptance | undefined
  readonly #delivering: readonly AnnouncerRunner[]
  #probesFirst = false
  readonly #options: SpeakerOptions
  readonly #context: AnnouncerSetContext
  /** `runners` with the delivery first: the host must accept an address before clients are directed to it. */
  readonly #applyOrder: readonly AnnouncerRunner[]
  readonly #routers: readonly AnnouncerRunner[]
  readonly #gate: AcceptanceGate | undefined
  readonly #lastResorts = new LastResortGate()
  readonly #drain: RouteDrain
  readonly #retention: RetentionTracker | undefined
  #plan: Plan | undefined
  #prepared: Promise<void> | undefined

  constructor(options: SpeakerOptions, context: AnnouncerSetContext) {
    const { node, clock, network, log, metrics, random, delivery } = options
    const { failoverLog, report, changed } = context
    this.#options = options
    this.#context = context
    this.runners = createAll(options.announcers, { node, clock, network, log, metrics, random }).map(
      announcer => {
        announcer.events.on('announcement:changed', ({ address }) =>
          changed(this.#addressesIn(address, runner)),
        )
        const runner: AnnouncerRunner = new AnnouncerRunner(announcer, {
          clock,
          log: log.child({ announcer: announcer.name }),
          report,
          announced: (address, succeeded) => failoverLog.announced(announcer.name, address, succeeded),
        })
        return runner
      },
    )
    const delivering = options.announcers.flatMap((factory, i) =>
      delivery?.announcers.includes(factory) ? (this.runners[i] ?? []) : [],
    )
    this.#delivering = delivering
    this.vips = new HeldVips(this.runners)
    for (const { announcer } of this.vips.probers)
      announcer.events.on('announcement:changed', () => this.#probesFirst && context.schedule())
    this.#applyOrder = [...new Set([...delivering, ...this.runners])]
    this.#routers = this.runners.filter(({ announcer }) => sendsRoutes(announcer))
    this.#gate = delivery && new AcceptanceGate(delivery, context.schedule)
    const layer2 = this.runners.filter(
      runner => answersLocally(runner.announcer) && !delivering.includes(runner),
    )
    const custom = layer2
      .filter(runner => !this.vips.probers.includes(runner))
      .map(({ announcer }) => announcer)
    this.handovers = new Handovers({
      node,
      clock,
      custom,
      reports: context.reports,
      changed: context.schedule,
    })
    this.ranked = new RankedRoutes(options, {
      routers: this.#routers,
      vips: this.vips,
      lastResorts: this.#lastResorts,
      handovers: this.handovers,
      reports: context.reports,
      changed: context.schedule,
    })
    this.acceptance =
      delivery?.acceptsOnStandby === false
        ? new Layer2Acceptance(delivery, layer2, context.schedule)
        : undefined
    const sessions = (): readonly SessionStatus[] => this.ranked.sessions()
    this.#retention =
      delivery &&
      new RetentionTracker({ clock, sessions, changed: retention => delivery.setRetention?.(retention) })
    for (const { announcer } of this.#routers)
      announcer.events.on('peer:changed', () => this.#retention?.update())
    this.#drain = new RouteDrain({
      clock,
      log,
      delivery,
      drainTimeMs: options.bgpDrainTimeMs,
      sessions,
      awaitsSuccessor: route => this.ranked.awaitsSuccessor(route),
      changed: context.replan,
    })
  }

  /** Whether an announcer only makes this host accept traffic. */
  isDelivery(name: string): boolean {
    return this.#delivering.some(({ announcer }) => announcer.name === name)
  }

  /** Whether an announcer runs in the network thread. */
  isThreaded(name: string): boolean {
    return this.runners.some(({ announcer }) => announcer.name === name && runsInThread(announcer))
  }

  /** Resolves when every announcer has started or failed to start. */
  async start(): Promise<void> {
    await Promise.all(this.runners.map(runner => runner.start()))
  }

  /**
   * Resolves when every announcer is ready to forward traffic and has re-announced its addresses, or after
   * `prepareMs`. Concurrent calls share one run.
   */
  prepare(): Promise<void> {
    this.#prepared ??= within(
      this.#options.clock,
      prepareMs,
      Promise.allSettled(this.runners.map(async ({ announcer }) => announcer.prepare?.())),
    ).then(() => {
      this.#prepared = undefined
    })
    return this.#prepared
  }

  apply(plan: Plan, settings: AnnouncerSettings, options: ApplyOptions): void {
    const { isPaused, probesFirst, isIsolated, standsBy, ranks } = options
    const { failoverLog, changed } = this.#context
    const stopsProbing = this.#probesFirst && !probesFirst
    this.#probesFirst = probesFirst
    const previous = this.#plan
    this.#plan = plan
    this.#options.delivery?.setPlan?.(plan)
    const restricted = ranks && this.ranked.restrictions(plan, ranks)
    const awaited = new Set(restricted?.awaited)
    let barred = this.#options.barred?.() ?? noAddresses
    if (restricted?.barred.length) barred = new Set([...barred, ...restricted.barred])
    const affected = new Set(
      this.vips.update(plan.advertisementsFor(this.#options.node, 'one'), {
        isPaused,
        probesFirst,
        barred,
        awaited,
      }),
    )
    this.handovers.update(plan, this.vips.held)
    let isChanged = affected.size > 0
    // Order matters: enable conflict detection before adding addresses, and disable it only after withdrawing
    // the addresses that peers own.
    if (probesFirst) for (const runner of this.runners) runner.setProbesFirst(true)
    const selected = ranks && this.ranked.select(plan, ranks)
    const unranked = this.#routesOf(plan, selected, isIsolated)
    const routes = ranks ? this.ranked.rank(unranked, ranks) : unranked
    for (const runner of this.#applyOrder) {
      const role = roleOf(runner.announcer)
      // Only single-owner protocols are paused. With BGP, several nodes announce an address by design.
      const isMuted = isPaused && role.speakers === 'one'
      const before = runner.desired
      const planned = isMuted ? noAdvertisements : this.#plannedFor(runner, plan, selected, barred)
      const accepted = this.acceptance?.filter(runner, planned) ?? planned
      const own = this.#routers.includes(runner) ? routes : accepted
      const advertisements = isStandingBy(role) && !standsBy ? own.map(withoutStandby) : own
      if (stopsProbing && this.vips.probers.includes(runner)) {
        // New addresses need no probes, so they follow the switch.
        const known = new Set(before.map(({ address }) => address))
        runner.apply(
          advertisements.filter(({ address }) => known.has(address)),
          settings,
        )
        runner.setProbesFirst(false)
      }
      runner.apply(advertisements, settings)
      if (runner.desired === before) continue
      isChanged = true
      const { removed, added } = diffLists(before, runner.desired)
      failoverLog.applied(runner.announcer.name, removed.filter(isForThisNode), added.filter(isForThisNode))
      this.#probeNewVips(runner, added, previous)
      for (const advertisement of [...removed, ...added])
        for (const address of addressesBehind(advertisement, plan)) affected.add(address)
    }
    if (!probesFirst) for (const runner of this.runners) runner.setProbesFirst(false)
    this.handovers.releaseDue()
    // The configuration may have added or removed peers.
    this.#retention?.update()
    if (isChanged) changed([...affected])
  }

  /** In Kubernetes, a controller picks the IP, so no person has checked that it is free. A failover needs no probe. */
  #probeNewVips(runner: AnnouncerRunner, added: readonly Advertisement[], previous: Plan | undefined): void {
    if (!previous || this.#options.assignments !== 'adopt') return
    const addresses = added.map(({ address }) => address)
    runner.probeForConflicts(addresses.filter(address => previous.addresses.get(address)?.node === undefined))
  }

  /** The VIPs behind an address or prefix that an announcer reports on. */
  #addressesIn(address: string, runner: AnnouncerRunner): readonly string[] {
    const route = address.includes('/') ? runner.desired[runner.indexOf(address)] : undefined
    return route ? addressesBehind(route, this.#plan) : [withoutHostPrefix(address)]
  }

  #plannedFor(
    runner: AnnouncerRunner,
    plan: Plan,
    selected: readonly Advertisement[] | undefined,
    barred: ReadonlySet<string>,
  ): readonly Advertisement[] {
    const { vips } = this
    if (answersLocally(runner.announcer) && !vips.probers.includes(runner))
      return this.#delivering.includes(runner) ? this.handovers.withPending(vips.accepted) : vips.held
    const role = roleOf(runner.announcer)
    if (selected && role.speakers === 'each' && role.advertises === 'bgp') return selected
    const planned = plan.advertisementsFor(this.#options.node, role)
    return barred.size > 0 ? planned.filter(({ address }) => !barred.has(address)) : planned
  }

  /** The routes for BGP peers: the planned routes whose traffic this host accepts, or the routes that it is draining. */
  #routesOf(
    plan: Plan,
    selected: readonly Advertisement[] | undefined,
    isIsolated: boolean,
  ): readonly Advertisement[] {
    if (this.#routers.length === 0) return noAdvertisements
    const { node } = this.#options
    const eligible = plan.advertisementsFor(node, 'each')
    const planned = this.#lastResorts.filter(selected ?? eligible, eligible, isIsolated)
    return this.#drain.routes(this.#gate?.filter(planned) ?? planned, isExcluded(plan.nodes.get(node)))
  }

  /** See `Speaker.drainRoutes`. */
  drainRoutes(shutdown: Shutdown): Promise<void> {
    return this.#drain.stop(shutdown)
  }

  /** See `Announcer.reannounce`. */
  reannounce(): void {
    for (const runner of this.runners) runner.reannounce()
  }

  /** See `Speaker.prepareShutdown`. */
  prepareShutdown(shutdown?: Shutdown): void {
    for (const { announcer } of this.runners) announcer.prepareShutdown?.(shutdown)
  }

  /** Withdraws everything, except what peers keep for a graceful restart. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { delivery } = this.#options
    this.handovers[Symbol.dispose]()
    this.#drain[Symbol.dispose]()
    this.#retention?.[Symbol.dispose]()
    const hasUnreachedRouter = this.#routers.some(runner => runner.sessions().some(hasStaleRoutes))
    if (this.#drain.isRetained || hasUnreachedRouter) delivery?.keepRouted?.()
    if (delivery && !this.#drain.isRetained) {
      // The delivery ends with this speaker, so no peer may keep routes.
      for (const runner of this.#routers)
        if (runner.sessions().some(hasRoutes)) runner.announcer.prepareShutdown?.({ hostStops: true })
    }
    await Promise.allSettled(this.runners.map(runner => runner[Symbol.asyncDispose]()))
  }
}
