import type {
  Announcer,
  ClassOptions,
  LabelMap,
  Plan,
  Problem,
  Protocol,
  SessionStatus,
  Shutdown,
} from '@carillon/model'
import type { Prefixes, PrefixStates } from '@carillon/model/unstable'
import type { CarillonError, Link } from '@carillon/runtime'
import { checkSwitch, cooldownFactor, Debounce } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { type Announcement, announcementFinder, announcementsOf } from './announcers/announcement.ts'
import { AnnouncerSet } from './announcers/announcer-set.ts'
import { ExternalClaimOrder, runIdOf } from './announcers/external-claim-order.ts'
import { handoversBySpeaker } from './announcers/handovers.ts'
import { Overlaps } from './announcers/overlaps.ts'
import { StandbyNotifier } from './announcers/standby-notifier.ts'
import { Reconciler } from './election/reconciler.ts'
import { NodeInputs } from './inputs/node-inputs.ts'
import { OwnerChecks } from './inputs/owner-checks/owner-checks.ts'
import { RouteRanks } from './inputs/ranks/route-ranks.ts'
import { VipInputs, type Vips } from './inputs/vip-inputs.ts'
import { type Messages, operatorMessages } from './messages.ts'
import type { SpeakerEvents, SpeakerOptions } from './options.ts'
import type { IneligibleReason } from './reports/eligibility/ineligible-reason.ts'
import type { Faults } from './reports/faults/faults.ts'
import { Journal } from './reports/journal.ts'
import type { SpeakerOutcomes } from './reports/outcomes/cluster-outcomes.ts'
import { Reports } from './reports/reports.ts'
import {
  configurationOf,
  describeAddress,
  describeOverview,
  describeSpeaker,
  type SpeakerOverview,
  type SpeakerStatus,
} from './reports/status.ts'
import type { VipVerdict } from './reports/verdicts/vip-verdict.ts'

const noLabels: LabelMap = {}

/**
 * The reconcile loop of a node. On every change, the speaker computes a plan from the latest snapshot,
 * configuration and alive nodes, and passes each announcer its complete desired state. An invalid object or a
 * failing announcer does not affect the rest.
 *
 * @example
 * ```ts
 * import { arp } from 'carillon/arp'
 * import { announcerContext, ManifestSource, manifestsOnDisk, Speaker } from 'carillon/core'
 * import { systemNetwork } from 'carillon/sockets'
 *
 * const world = announcerContext({ node: 'node-a', network: systemNetwork() })
 * const source = new ManifestSource({ files: manifestsOnDisk(['./manifests']), clock: world.clock })
 * const speaker = new Speaker({ ...world, source, version: '1', standalone: true, announcers: [arp()] })
 * await speaker.start()
 * ```
 */
export class Speaker implements AsyncDisposable {
  readonly events: EventEmitter<SpeakerEvents> = new EventEmitter()
  readonly node: string
  /** When this speaker was created. */
  readonly startedAt: Date
  /** The addresses that clients may be unable to reach, as detected by any speaker of the cluster. */
  readonly faults: Faults
  /** @internal Hooks record their calls here. */
  readonly claims: Pick<ExternalClaimOrder, 'begin'>
  readonly #options: SpeakerOptions
  // Inputs
  readonly #inputs: NodeInputs
  readonly #vips: VipInputs
  readonly #ownerChecks: OwnerChecks
  readonly #ranks: RouteRanks | undefined
  // Election
  readonly #reconciler: Reconciler
  // Announcers
  readonly #announcers: AnnouncerSet
  readonly #standbyNotifier: StandbyNotifier
  readonly #overlaps: Overlaps
  readonly #externalClaims: ExternalClaimOrder
  // Reports
  readonly #journal: Journal
  readonly #reports: Reports
  #plan: Plan | undefined
  readonly #plans: Debounce
  /** Source changes do not trigger a plan before this time. */
  #cooldownUntil = 0
  #started = false
  #isShuttingDown = false
  #closed = false

  constructor(options: SpeakerOptions) {
    checkSwitches(options)
    const { node, clock, membership, loadBalancerClass, alsoUnclassed = false } = options
    const { messages = operatorMessages(options.standalone ?? false) } = options
    const { events } = this
    const classes: ClassOptions = {
      ...(loadBalancerClass !== undefined && { loadBalancerClass }),
      alsoUnclassed,
    }
    const startedAt = clock.date()
    const replan = (): void => this.replan()
    const plan = (): Plan | undefined => this.#plan
    const changed = this.#schedule
    this.#options = options
    this.node = node
    this.startedAt = startedAt
    this.#plans = new Debounce(clock, replan)

    const journal = new Journal(options, startedAt, events)
    const { report, failoverLog } = journal
    const announcers = new AnnouncerSet(options, {
      failoverLog,
      report,
      changed: addresses => {
        this.#reports.outcomes.invalidate(addresses)
        events.emit('announcements:changed', addresses)
      },
      reports: () => this.#reports.outcomes,
      replan,
      schedule: () => {
        if (!this.#closed) this.#plans.within(0)
      },
    })
    const { runners, handovers } = announcers
    handoversBySpeaker.set(this, handovers)
    events.on('outcomes:changed', handovers.onReports)
    const inputs = new NodeInputs(options, {
      announcers,
      plan,
      report,
      reclaim: addresses => this.#reclaim(addresses),
      reannounce: () => {
        if (!this.#isShuttingDown) for (const runner of announcers.vips.probers) runner.reannounce()
      },
      changed,
      replan,
    })
    const { peers, rejoin, uplinks, linkStates, hostPrefixes } = inputs
    const ranks = options.rankRoutes ? this.#openRanks(announcers, inputs, messages) : undefined
    this.#ranks = ranks
    const reconciler = new Reconciler(options, {
      ranks,
      run: runIdOf(options.claims ?? {}, startedAt),
      links: linkStates,
      uplinks,
      classes,
      runners,
      peers,
      rejoin,
      messages,
      report,
      prepare: () => announcers.prepare(),
      changed,
      replan,
    })
    this.#journal = journal
    this.#announcers = announcers
    this.#inputs = inputs
    this.#reconciler = reconciler
    this.#vips = new VipInputs(options, { classes, peers, hostPrefixes, changed })
    const isOutdated = (): boolean => reconciler.outdated !== undefined
    this.#overlaps = new Overlaps({ node, clock, membership, peers, isOutdated, ended: rejoin.contested })
    this.#externalClaims = new ExternalClaimOrder({
      ...options.claims,
      node,
      clock,
      membership,
      peers,
      isOutdated,
      overtaken: this.#affirm,
    })
    this.claims = this.#externalClaims
    this.#reports = new Reports(options, {
      startedAt,
      classes,
      messages,
      journal,
      events,
      inputs,
      reconciler,
      ranks,
      announcers,
      finderFor: protocol => this.announcementFinder(protocol),
    })
    const { faults, diagnoser, releases } = this.#reports.faultMonitor
    this.faults = faults
    this.#ownerChecks = new OwnerChecks(options, {
      runners,
      links: () => this.links,
      peers,
      plan,
      faults,
      diagnoser,
      releases,
      isRunning: () => this.#isRunning,
      changed: replan,
    })
    this.#standbyNotifier = new StandbyNotifier({
      clock,
      // A fast failover precedes the plan, so the announcer itself has to make this host accept the traffic.
      runners: announcers.acceptance?.inThread ?? runners,
      restrict: all => {
        const barred = options.barred?.()
        const allowed = barred?.size
          ? all.filter(({ advertisement }) => !barred.has(advertisement.address))
          : all
        return announcers.acceptance?.filterStandby(allowed) ?? allowed
      },
      standbyAddresses: () => reconciler.standbyAddresses(),
      onStandby: this.#ownerChecks.onStandby,
    })
  }

  #openRanks({ ranked, runners }: AnnouncerSet, inputs: NodeInputs, messages: Messages): RouteRanks {
    const ranks = new RouteRanks(this.#options, {
      peers: inputs.peers,
      routes: ranked,
      links: () => this.links,
      option: () => messages.option('rankRoutes'),
      changed: this.#schedule,
    })
    this.events.on('outcomes:changed', ranked.onReports)
    for (const { announcer } of runners) {
      announcer.events.on('peer:up', () => ranks.sessionUp())
      announcer.events.on('peer:down', this.#schedule)
    }
    return ranks
  }

  /** Resolves once the first plan has been applied. */
  async start(): Promise<void> {
    const { source, membership } = this.#options
    const inputs = this.#inputs
    source.events.on('snapshot:changed', this.#scheduleEdit)
    source.events.on('source:failed', this.#sourceFailed)
    membership?.events.on('membership:changed', this.#schedule)
    membership?.events.on('meta:changed', this.#schedule)
    const linksChanged = (): void => this.#reports.faultMonitor.linksChanged()
    await Promise.all([source.start(), inputs.watchLinks(linksChanged), this.#announcers.start()])
    const expected = this.#warmUp()
    // Prepare before joining: peers hand addresses to this node as soon as it is a member.
    if (expected) await this.#options.prepare?.(expected)
    await membership?.start?.()
    if (expected) await inputs.linkStates.start(expected, this.#reconciler.conditions.subnets ?? [])
    inputs.rejoin.join()
    await this.#reconciler.waitForConfigs(() => this.#warmUp())
    if (this.#ranks) await this.#ranks.start()
    this.#started = true
    this.#journal.report({ type: 'started', message: `speaker of ${this.node} started` })
    this.replan()
  }

  get #isRunning(): boolean {
    return this.#started && !this.#isShuttingDown && !this.#closed
  }

  /** Schedules a plan, coalescing a burst of changes. */
  readonly #schedule = (): void => {
    if (this.#closed) return
    this.#journal.failoverLog.start()
    this.#plans.within(0)
  }

  /**
   * Schedules a plan after a source change. A controller can update thousands of Services in a row, so these
   * plans wait for a cooldown proportional to the duration of the last plan, which bounds their CPU share.
   */
  readonly #scheduleEdit = (): void => {
    if (this.#closed) return
    const { source, clock } = this.#options
    const isAbsorbed = this.#vips.absorb(source.current())
    if (!isAbsorbed) this.#plans.within(Math.max(0, this.#cooldownUntil - clock.now()))
  }

  readonly #sourceFailed = (error: CarillonError): void => {
    this.#options.log.error(
      { code: error.code, ...error.details },
      'cannot read the resources; keeping the current announcements',
    )
    this.#journal.report({ type: 'sourceFailed', message: error.message })
  }

  /** Computes and applies a new plan now. Never throws: on failure, the previous plan stays active. */
  replan(): void {
    if (!this.#isRunning) return
    const { clock, log } = this.#options
    const startedAt = clock.now()
    try {
      this.#replan()
    } catch (error) {
      this.#reports.metrics.failed()
      log.error({ err: error }, 'planning failed; keeping the current announcements')
      return
    }
    const took = clock.now() - startedAt
    this.#cooldownUntil = clock.now() + cooldownFactor * took
    this.#reports.metrics.planned(took)
    this.#inputs.rejoin.checkLinks()
  }

  /** Each stage costs what has changed since the previous plan. */
  #replan(): void {
    // 1. Inputs
    const liveness = this.#inputs.aliveNodes.update()
    this.#reports.beforePlan(liveness.alive)
    const vips = this.#vips.update()
    this.#ranks?.update(vips, this.#inputs.rejoin.policy.isIsolated)
    // 2. Election
    const plan = this.#reconciler.update(vips, liveness, this.#ownerChecks.suppressed)
    this.#plan = plan
    this.#reports.elected(vips, plan)
    // 3. Announcers
    this.#announce(vips, plan, liveness.alive)
    // 4. Reports
    this.#reports.applied(vips, plan, liveness.alive)
    const { rejoin, uplinks } = this.#inputs
    this.#externalClaims.update(plan, this.#announcers.vips.held, {
      isIsolated: rejoin.policy.isIsolated,
      doUplinksReply: uplinks.doAllReply,
    })
    this.events.emit('plan:changed', plan)
  }

  /** Passes a plan to the announcers, and the VIPs that this node then holds to the parts that watch over them. */
  #announce({ config }: Vips, plan: Plan, alive: ReadonlySet<string> | undefined): void {
    const { rejoin, linkStates, uplinks } = this.#inputs
    const { isPaused, probesFirst, isIsolated } = rejoin.policy
    const { standsBy } = this.#reconciler
    const labels = plan.nodes.get(this.node)?.labels ?? noLabels
    const ranks = this.#ranks
    this.#announcers.apply(plan, { config, labels }, { isPaused, probesFirst, isIsolated, standsBy, ranks })
    ranks?.applied()
    this.#standbyNotifier.update(isPaused)
    const { vips } = this.#announcers
    const { subnets } = this.#reconciler.conditions
    linkStates.update(plan, subnets)
    uplinks.update({ held: vips.held, alive, subnets })
    this.#overlaps.update(plan, vips.held)
    this.#reconciler.applied(plan, vips)
  }

  /** Repeats the announcements of this node, because a peer may have announced these VIPs, or any. */
  #reclaim(addresses: ReadonlySet<string> | undefined): void {
    if (this.#isShuttingDown) return
    this.#overlaps.reclaimedAt = this.#options.clock.now()
    this.#announcers.reannounce()
    this.#ranks?.reclaim(addresses)
    this.#inputs.uplinks.check()
    void this.#announcers.prepare()
    this.#externalClaims.contested(addresses)
  }

  /** Repeats the hooks and events of this node. */
  readonly #affirm = (addresses: ReadonlySet<string> | undefined): void => {
    if (this.#isShuttingDown) return
    this.events.emit('addresses:contested', addresses)
    this.events.emit('addresses:affirmed', addresses)
  }

  /** Computes a plan without applying it. This fills the caches, so that the first real plan does not delay gossip. */
  #warmUp(): Plan | undefined {
    try {
      const { inHoldDown } = this.#inputs.aliveNodes.update()
      const liveness = { alive: new Set([this.node]), ...(inHoldDown && { inHoldDown }) }
      return this.#reconciler.update(this.#vips.update(), liveness)
    } catch (error) {
      this.#options.log.debug({ err: error }, 'the first plan failed')
      return undefined
    }
  }

  /** The active plan. Undefined until this speaker has started. */
  get plan(): Plan | undefined {
    return this.#plan
  }

  /** What clients get from each VIP, by address. A new map after each change. */
  get verdicts(): ReadonlyMap<string, VipVerdict> {
    return this.#reports.verdicts.all
  }

  /** @internal Whether this node has `rankRoutes`. */
  get ranksRoutes(): boolean {
    return this.#ranks !== undefined
  }

  /** @internal What each node really announces. */
  get outcomes(): SpeakerOutcomes {
    return this.#reports.outcomes
  }

  /** The interfaces of this node. Empty until they have been read. */
  get links(): readonly Link[] {
    return this.#inputs.links ?? []
  }

  /** The global IPv6 prefixes of this node. */
  get prefixes(): Prefixes {
    return this.#inputs.hostPrefixes.prefixes
  }

  /** Which of `prefixes` a router advertises, and which have expired. */
  get prefixStates(): PrefixStates {
    return this.#inputs.hostPrefixes.states
  }

  /** The problems of the current configuration that affect this node. */
  get problems(): readonly Problem[] {
    return this.#reports.configuration.problems
  }

  /** The state of the configuration; see `SpeakerStatus`. */
  get configuration(): SpeakerStatus['configuration'] {
    return configurationOf({ plan: this.#plan, problems: this.#reports.configuration.problems })
  }

  /** True once a plan is active, unless this node can perform none of its roles. */
  get ready(): boolean {
    return this.#plan !== undefined && !this.#reports.eligibility.hasNoRoleAvailable
  }

  /** Returns the reasons why this node is ineligible or has the lowest priority. */
  obstacles(): readonly IneligibleReason[] {
    return this.#reports.eligibility.reasonsFor(this.node)
  }

  /** Returns the announcers that have failed, each with the reason, such as a missing capability. */
  failures(): readonly { readonly name: string; readonly failure: string }[] {
    return this.#announcers.runners.flatMap(({ announcer, failure }) =>
      failure === undefined ? [] : [{ name: announcer.name, failure }],
    )
  }

  /** Returns the sessions of all announcers, such as BGP sessions. */
  sessions(): readonly SessionStatus[] {
    return this.#announcers.runners.flatMap(runner => runner.sessions())
  }

  /** Returns the advertisements of one protocol that this node does not withhold, with the state that their announcers report. */
  announcements(protocol: Protocol): readonly Announcement[] {
    const all = announcementsOf(this.#announcers.runners, protocol)
    return protocol === 'layer2' ? all.filter(({ status }) => !this.withholds(status.address)) : all
  }

  /**
   * Returns a function that finds the part of `announcements` for one address or prefix, for listeners of `announcements:changed`. It
   * reads the announcers once, so get a new one after each change.
   */
  announcementFinder(protocol: Protocol): (address: string) => readonly Announcement[] {
    const find = announcementFinder(this.#announcers.runners, protocol)
    return address => (protocol === 'layer2' && this.withholds(address) ? [] : find(address))
  }

  /** Whether this node is elected for a layer 2 address but does not hold it, because it is paused, probes, or defers to another host. */
  withholds(address: string): boolean {
    return this.#announcers.vips.withholds(address)
  }

  get announcers(): readonly Announcer[] {
    return this.#announcers.runners.map(runner => runner.announcer)
  }

  /**
   * The whole status of this speaker.
   *
   * @param of selects Services: `namespace/name`, or an address
   */
  status(of?: string): SpeakerStatus {
    return describeSpeaker(this.#reports.statusParts(of))
  }

  /** @internal The Services of each address. Unlike `status`, it does not grow with the number of all addresses. */
  statusesAt(addresses: readonly string[]): readonly Pick<SpeakerStatus, 'services'>[] {
    const parts = this.#reports.statusParts(undefined)
    return addresses.map(address => describeAddress(parts, address))
  }

  /** The status without the parts that grow with the number of addresses. Cheap enough to poll every second. */
  overview(): SpeakerOverview {
    return describeOverview(this.#reports.statusParts(undefined))
  }

  /** Returns when this node saw the current owner elected, for the entry at index `place` of the Service's `placements`. */
  placedSince(service: string, place: number): Date | undefined {
    return this.#reports.owners.since(service, place)
  }

  /**
   * Moves BGP traffic to other nodes before a shutdown: announces the routes with GRACEFUL_SHUTDOWN (RFC 8326) for
   * `bgpDrainTimeMs`, and withdraws them. With a `delivery`, it then waits a second for the routers to converge.
   * Peers take over the layer 2 addresses meanwhile.
   *
   * Peers with graceful restart keep their routes, unless the host stops. With a `delivery`, they do so only if the speaker
   * `restarts`. Resolves at once if no peer has routes to lose. Call it before `prepareShutdown`.
   */
  drainRoutes(shutdown: Shutdown = {}): Promise<void> {
    this.#reconciler.isStopping = true
    // The drain may have begun earlier, and then causes no plan itself.
    this.#schedule()
    // The drain waits for the handovers of this plan.
    if (this.#announcers.ranked.isOwner) this.replan()
    return this.#announcers.drainRoutes(shutdown)
  }

  /**
   * Freezes the plan before a shutdown, so that this node keeps announcing its addresses until another node
   * takes over. Closing the speaker then withdraws them. May be called again once the reason for the shutdown
   * is known.
   */
  prepareShutdown(shutdown?: Shutdown): void {
    this.#isShuttingDown = true
    this.#reconciler.prepareShutdown()
    this.#ownerChecks.prepareShutdown()
    this.#reports.faultMonitor.prepareShutdown()
    this.#reports.outcomes[Symbol.dispose]()
    this.#standbyNotifier[Symbol.dispose]()
    this.#announcers.prepareShutdown(shutdown)
  }

  /** Closes the speaker, as `await using` does. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** Withdraws all addresses, and closes the announcers and the source. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#ranks?.[Symbol.dispose]()
    this.#plans.cancel()
    const { source, membership } = this.#options
    source.events.off('snapshot:changed', this.#scheduleEdit)
    source.events.off('source:failed', this.#sourceFailed)
    membership?.events.off('membership:changed', this.#schedule)
    membership?.events.off('meta:changed', this.#schedule)
    this.#inputs.stop()
    const parts = [
      this.#vips,
      this.#overlaps,
      this.#externalClaims,
      this.#reconciler,
      this.#standbyNotifier,
      this.#ownerChecks,
      this.#reports,
    ]
    for (const part of parts) part[Symbol.dispose]()
    await this.#announcers[Symbol.asyncDispose]()
    await Promise.allSettled([source[Symbol.asyncDispose](), this.#inputs[Symbol.asyncDispose]()])
    this.events.removeAllListeners()
  }
}

const switches = [
  'alsoUnclassed',
  'avoidCordoned',
  'checkOwners',
  'directReturn',
  'ignoreExcludeLb',
  'rankRoutes',
  'standalone',
] as const

function checkSwitches(options: SpeakerOptions): void {
  for (const name of switches) checkSwitch('Speaker', name, options[name])
  // `spread` may also be a channel.
  if (typeof options.spread !== 'object') checkSwitch('Speaker', 'spread', options.spread)
}
