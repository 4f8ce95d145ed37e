import type {
  Announcer,
  ClassOptions,
  Config,
  LabelMap,
  Plan,
  Protocol,
  Reason,
  SessionStatus,
  Shutdown,
  StandbyAddress,
} from '@carillon/model'
import { ConfigParser, type Problem } from '@carillon/model'
import type { Prefixes, PrefixStates } from '@carillon/model/unstable'
import type { CarillonError, Link, Links, Logger, Network } from '@carillon/runtime'
import { cooldownFactor, Debounce } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { type Announcement, announcementsOf } from './announcers/announcement.ts'
import { AnnouncerSet } from './announcers/announcer-set.ts'
import { Overlaps } from './announcers/overlaps.ts'
import { StandbyNotifier } from './announcers/standby-notifier.ts'
import { Reconciler } from './election/reconciler.ts'
import { AliveNodes } from './inputs/eligibility/alive-nodes.ts'
import { LinkProber } from './inputs/links/link-prober.ts'
import { LinkStates } from './inputs/links/link-states.ts'
import { UplinkMonitor } from './inputs/links/uplink-monitor.ts'
import { Peers } from './inputs/peers.ts'
import { HostPrefixes } from './inputs/prefixes/host-prefixes.ts'
import { Rejoin } from './inputs/rejoin/rejoin.ts'
import type { SpeakerEvents, SpeakerOptions } from './options.ts'
import { announcementProblems } from './reports/announcement-problems.ts'
import { ConfigTracker } from './reports/config-tracker.ts'
import { EligibilityReport } from './reports/eligibility/eligibility-report.ts'
import type { IneligibleReason } from './reports/eligibility/ineligible-reason.ts'
import { FailoverLog } from './reports/failover-log.ts'
import { FailoverMetrics } from './reports/failover-metrics.ts'
import { FaultMonitor } from './reports/faults/fault-monitor.ts'
import type { Faults } from './reports/faults/faults.ts'
import { HealthReport } from './reports/health-report.ts'
import { History, type SpeakerEvent } from './reports/history.ts'
import { NodeReport } from './reports/node-report.ts'
import { OwnerTracker } from './reports/owner-tracker.ts'
import { pendingReason } from './reports/pending-reason.ts'
import { PreferredHosts } from './reports/preferred-hosts.ts'
import { SpeakerMetrics } from './reports/speaker-metrics.ts'
import {
  configurationOf,
  describeOverview,
  describeSpeaker,
  type SpeakerOverview,
  type SpeakerStatus,
  type StatusParts,
} from './reports/status.ts'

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
  readonly #options: SpeakerOptions
  /** `startedAt` on the monotonic clock. */
  readonly #createdAt: number
  readonly #log: Logger
  readonly #parser = new ConfigParser()
  readonly #configuration: ConfigTracker
  readonly #classes: ClassOptions
  readonly #announcers: AnnouncerSet
  readonly #rejoin: Rejoin
  readonly #linkStates: LinkStates
  readonly #uplinks: UplinkMonitor
  readonly #overlaps: Overlaps
  readonly #aliveNodes: AliveNodes
  readonly #reconciler: Reconciler
  readonly #monitor: FaultMonitor
  readonly #standbyNotifier: StandbyNotifier
  readonly #history = new History()
  readonly #metrics: SpeakerMetrics
  readonly #owners: OwnerTracker
  readonly #failoverLog: FailoverLog
  readonly #failoverMetrics: FailoverMetrics
  readonly #nodeReport: NodeReport
  readonly #healthReport: HealthReport
  /** Absent in Kubernetes, where nodes come and go. */
  readonly #preferredHosts: PreferredHosts | undefined
  readonly #eligibility: EligibilityReport
  #plan: Plan | undefined
  #links: Links | undefined
  readonly #hostPrefixes: HostPrefixes
  readonly #plans: Debounce
  /** Source changes do not trigger a plan before this time. */
  #cooldownUntil = 0
  #started = false
  #isShuttingDown = false
  #closed = false

  constructor(options: SpeakerOptions) {
    const { node, clock, log, metrics, source, membership, holdDownMs = 0 } = options
    const {
      loadBalancerClass,
      alsoUnclassed = false,
      standalone = false,
      whenIsolated = 'announce',
    } = options
    this.#options = options
    this.node = node
    this.#log = log
    this.startedAt = clock.date()
    this.#createdAt = clock.now()
    const report = (event: Omit<SpeakerEvent, 'at'>): void => this.#report(event)
    const replan = (): void => this.replan()
    const changed = this.#schedule
    this.#plans = new Debounce(clock, replan)
    this.#hostPrefixes = new HostPrefixes({ network: options.network, clock, log, changed })
    this.#classes = { ...(loadBalancerClass !== undefined && { loadBalancerClass }), alsoUnclassed }
    this.#configuration = new ConfigTracker(log, metrics, problems => source.locate?.(problems) ?? problems)
    this.#metrics = new SpeakerMetrics(metrics, node, options.assignments !== 'adopt' && !source.addressList)
    this.#owners = new OwnerTracker(clock, report, name => membership?.silentMs?.(name))
    this.#failoverLog = new FailoverLog(clock, log, `${node} ${this.startedAt.getTime()}`)
    this.#failoverMetrics = new FailoverMetrics(metrics, node)
    this.#nodeReport = new NodeReport({ node, clock, metrics, membership, standalone, report })
    this.#healthReport = new HealthReport(node, metrics, report)
    this.#preferredHosts = standalone ? new PreferredHosts(clock, log) : undefined

    const announcers = new AnnouncerSet(options, {
      failoverLog: this.#failoverLog,
      report,
      changed: () => this.events.emit('announcements:changed'),
      replan,
      schedule: () => {
        if (!this.#closed) this.#plans.within(0)
      },
    })
    this.#announcers = announcers
    const { runners } = announcers
    const prepare = (): Promise<void> => announcers.prepare()
    const reclaim = (addresses: ReadonlySet<string> | undefined): void => {
      if (this.#isShuttingDown) return
      this.#overlaps.reclaimedAt = clock.now()
      announcers.reannounce()
      void prepare()
      this.events.emit('addresses:contested', addresses)
      this.events.emit('addresses:affirmed', addresses)
    }
    const { vips } = announcers
    const prober = new LinkProber({
      network: options.network,
      membership,
      runners,
      links: () => this.links,
      isVip: address => this.#plan?.addresses.has(address) === true,
    })
    const uplinks = new UplinkMonitor({
      clock,
      prober,
      reannounce: () => {
        if (!this.#isShuttingDown) for (const runner of vips.probers) runner.reannounce()
      },
      changed: replan,
    })
    this.#uplinks = uplinks
    const peers = new Peers(node, membership)
    const rejoin = new Rejoin({
      clock,
      log,
      membership,
      peers,
      source,
      holdDownMs,
      hasKubeProxy: !standalone,
      whenIsolated,
      report,
      prepare,
      changed: replan,
      reclaim,
      isServing: () => vips.isAnyVerified,
      isInDoubt: () => vips.areAllInDoubt,
      uplinks,
    })
    this.#rejoin = rejoin
    this.#overlaps = new Overlaps({ node, clock, membership, peers, ended: rejoin.contested })
    // A held VIP that is verified late in an isolation was cut off meanwhile, so a peer may have taken it over.
    for (const { announcer } of announcers.vips.probers)
      announcer.events.on(
        'address:acquired',
        address => rejoin.policy.isSoleSurvivor && !this.withholds(address) && rejoin.contested(),
      )
    this.#aliveNodes = new AliveNodes({
      node,
      clock,
      source,
      membership,
      standalone,
      holdDownMs,
      peers,
      rejoin,
      changed,
    })
    this.#linkStates = new LinkStates({
      node,
      clock,
      holdDownMs,
      prober,
      peers,
      rejoin,
      vips,
      changed: replan,
    })
    const reconciler = new Reconciler(options, {
      links: this.#linkStates,
      uplinks,
      classes: this.#classes,
      runners,
      peers,
      rejoin,
      prefixes: () => this.prefixes,
      report,
      prepare,
      changed,
      replan,
    })
    this.#reconciler = reconciler
    const monitor = new FaultMonitor(options, {
      runners,
      links: () => this.#links?.current() ?? [],
      peers,
      isRunning: () => this.#started && !this.#isShuttingDown && !this.#closed,
      report,
      replan,
      changed: () => {
        this.#failoverMetrics.setFaults(this.faults.all())
        this.events.emit('faults:changed')
      },
    })
    this.#monitor = monitor
    this.faults = monitor.faults
    const standbyAddresses = (): readonly StandbyAddress[] => reconciler.standbyAddresses()
    this.#standbyNotifier = new StandbyNotifier({
      clock,
      // A fast failover precedes the plan, so it would attract traffic that this host does not accept yet.
      runners: options.delivery?.acceptsOnStandby === false ? [] : runners,
      standbyAddresses,
      onStandby: monitor.onStandby,
    })
    this.#eligibility = new EligibilityReport({
      node,
      clock,
      log,
      metrics,
      membership,
      standalone,
      peers,
      links: () => this.#links?.current(),
      report,
    })
  }

  /** Resolves once the first plan has been applied. */
  async start(): Promise<void> {
    const { source, membership, network } = this.#options
    source.events.on('snapshot:changed', this.#scheduleEdit)
    source.events.on('source:failed', this.#sourceFailed)
    membership?.events.on('membership:changed', this.#schedule)
    membership?.events.on('meta:changed', this.#schedule)
    await Promise.all([source.start(), this.#openLinks(network), this.#announcers.start()])
    const expected = this.#warmUp()
    // Prepare before joining: peers hand addresses to this node as soon as it is a member.
    if (expected) await this.#options.prepare?.(expected)
    await membership?.start?.()
    if (expected) await this.#linkStates.start(expected, this.#reconciler.conditions.subnets ?? [])
    this.#rejoin.join()
    await this.#reconciler.waitForConfigs(() => this.#warmUp())
    this.#started = true
    this.#report({ type: 'started', message: `speaker of ${this.node} started` })
    this.replan()
  }

  /** Watches the interfaces, for the status, faults and IPv6 prefixes. A failure is not fatal: announcers watch their own. */
  async #openLinks(network: Network): Promise<void> {
    try {
      const links = await network.links()
      if (this.#closed) await links[Symbol.asyncDispose]()
      else {
        this.#links = links
        this.#hostPrefixes.setLinks(links.current())
        links.changed(all => {
          this.#monitor.linksChanged()
          this.#hostPrefixes.setLinks(all)
        })
      }
    } catch (error) {
      this.#log.warn({ err: error }, 'cannot list the network interfaces for the status')
    }
  }

  /** Schedules a plan, coalescing a burst of changes. */
  readonly #schedule = (): void => {
    if (this.#closed) return
    this.#failoverLog.start()
    this.#plans.within(0)
  }

  /**
   * Schedules a plan after a source change. A controller can update thousands of Services in a row, so these
   * plans wait for a cooldown proportional to the duration of the last plan, which bounds their CPU share.
   */
  readonly #scheduleEdit = (): void => {
    if (!this.#closed) this.#plans.within(Math.max(0, this.#cooldownUntil - this.#options.clock.now()))
  }

  readonly #sourceFailed = (error: CarillonError): void => {
    this.#log.error(
      { code: error.code, ...error.details },
      'cannot read the resources; keeping the current announcements',
    )
    this.#report({ type: 'sourceFailed', message: error.message })
  }

  /** Computes and applies a new plan now. Never throws: on failure, the previous plan stays active. */
  replan(): void {
    if (!this.#started || this.#closed || this.#isShuttingDown) return
    const { clock } = this.#options
    const startedAt = clock.now()
    try {
      this.#replan()
    } catch (error) {
      this.#metrics.failed()
      this.#log.error({ err: error }, 'planning failed; keeping the current announcements')
      return
    }
    const took = clock.now() - startedAt
    this.#cooldownUntil = clock.now() + cooldownFactor * took
    this.#metrics.planned(took)
    this.#rejoin.checkLinks()
  }

  #replan(): void {
    const { membership, source } = this.#options
    const liveness = this.#aliveNodes.update()
    this.#failoverLog.begin(liveness.alive, name => membership?.silentMs?.(name))
    const parsed = this.#parser.parse(source.current())
    const { config } = parsed
    this.#hostPrefixes.setPools(config.pools)
    const plan = this.#reconciler.update(config, liveness, this.#monitor.suppressed)
    const labels = plan.nodes.get(this.node)?.labels ?? noLabels
    this.#checkConfiguration(config, parsed.problemsOn(labels))
    this.#plan = plan
    this.#eligibility.update({
      plan,
      config,
      own: this.#reconciler.conditions,
      divergentNodes: this.#reconciler.divergentNodes,
    })
    const { isPaused, probesFirst } = this.#rejoin.policy
    const { standsBy } = this.#reconciler
    this.#announcers.apply(plan, { config, labels }, { isPaused, probesFirst, standsBy })
    this.#standbyNotifier.update(isPaused)
    this.#linkStates.update(plan, this.#reconciler.conditions.subnets)
    const { held } = this.#announcers.vips
    this.#uplinks.update({ held, alive: liveness.alive, subnets: this.#reconciler.conditions.subnets })
    this.#overlaps.update(plan, held)
    this.#reconciler.claim(plan, this.#announcers.vips)
    // Causes are reported before the moves that they lead to.
    this.#nodeReport.update(liveness.alive, plan)
    this.#healthReport.update(plan, liveness.alive)
    this.#owners.update(plan)
    this.#failoverMetrics.endPlan()
    this.#preferredHosts?.update(source.current(), liveness.alive ?? [this.node])
    this.#monitor.update(plan)
    this.#failoverLog.end()
    this.#metrics.update(plan.pools, this.#announcers)
    this.events.emit('plan:changed', plan)
  }

  #checkConfiguration(config: Config, problems: readonly Problem[]): void {
    const before = this.#configuration.problems
    const takeover = (): object => ({ takeover: this.#failoverLog.takeover })
    const { applied, refused } = this.#configuration.update(config, problems, takeover)
    const { length } = config.pools
    if (applied)
      this.#report({
        type: 'configurationApplied',
        message: `configuration with ${length} ${length === 1 ? 'pool' : 'pools'} applied`,
      })
    const [first] = refused
    if (first) {
      const more = refused.length > 1 ? ` (and ${refused.length - 1} more)` : ''
      this.#report({
        type: 'configurationRefused',
        message: `invalid object in the configuration: ${first.kind} ${first.name} ${first.field}: ${first.message}${more}`,
      })
    }
    if (problems !== before) this.events.emit('configuration:checked', problems)
  }

  /** Computes a plan without applying it. This fills the caches, so that the first real plan does not delay gossip. */
  #warmUp(): Plan | undefined {
    try {
      const { config } = this.#parser.parse(this.#options.source.current())
      const { inHoldDown } = this.#aliveNodes.update()
      return this.#reconciler.update(config, {
        alive: new Set([this.node]),
        ...(inHoldDown && { inHoldDown }),
      })
    } catch (error) {
      this.#log.debug({ err: error }, 'the first plan failed')
      return undefined
    }
  }

  #report(event: Omit<SpeakerEvent, 'at'>): void {
    const dated = { at: this.#options.clock.date().toISOString(), ...event }
    this.#history.add(dated)
    this.#failoverLog.countMove(event)
    this.#failoverMetrics.countMove(event)
    this.events.emit('speaker:event', dated)
  }

  /** The active plan. Undefined until this speaker has started. */
  get plan(): Plan | undefined {
    return this.#plan
  }

  /** The interfaces of this node. Empty until they have been read. */
  get links(): readonly Link[] {
    return this.#links?.current() ?? []
  }

  /** The global IPv6 prefixes of this node. */
  get prefixes(): Prefixes {
    return this.#hostPrefixes.prefixes
  }

  /** Which of `prefixes` a router advertises, and which have expired. */
  get prefixStates(): PrefixStates {
    return this.#hostPrefixes.states
  }

  /** The problems of the current configuration that affect this node. */
  get problems(): readonly Problem[] {
    return this.#configuration.problems
  }

  /** The state of the configuration; see `SpeakerStatus`. */
  get configuration(): SpeakerStatus['configuration'] {
    return configurationOf({ plan: this.#plan, problems: this.#configuration.problems })
  }

  /** True once a plan is active, unless this node can perform none of its roles. */
  get ready(): boolean {
    return this.#plan !== undefined && !this.#eligibility.hasNoRoleAvailable
  }

  /** Returns the reasons why this node is ineligible or has the lowest priority. */
  obstacles(): readonly IneligibleReason[] {
    return this.#eligibility.reasonsFor(this.node)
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
    return describeSpeaker(this.#parts(of))
  }

  /** The status without the parts that grow with the number of addresses. Cheap enough to poll every second. */
  overview(): SpeakerOverview {
    return describeOverview(this.#parts(undefined))
  }

  /** Returns when this node saw the current owner of a Service (`namespace/name`) elected. */
  ownedSince(service: string): Date | undefined {
    return this.#owners.since(service)
  }

  /** Like `ownedSince`, for the entry at index `place` of the Service's `placements`. */
  placedSince(service: string, place: number): Date | undefined {
    return this.#owners.since(service, place)
  }

  #parts(of: string | undefined): StatusParts {
    const { version, membership, clock, source, assignments } = this.#options
    const { config } = this.#configuration
    const whyPending = (key: string): Reason | undefined =>
      config && pendingReason(key, source.current(), config, this.#classes)
    return {
      node: this.node,
      version,
      startedAt: this.startedAt,
      upMs: Math.round(clock.now() - this.#createdAt),
      now: clock.date(),
      // Without gossip every node of the source is shown.
      members: membership?.alive() ? this.#nodeReport.withReaped(membership.members()) : undefined,
      unencrypted: membership?.isEncrypted === false,
      unanswered: membership?.unanswered?.() ?? [],
      alive: this.#aliveNodes.alive(),
      links: this.#links?.current() ?? [],
      runners: this.#announcers.runners,
      plan: this.#plan,
      problems: [
        ...this.#configuration.problems,
        ...this.#reconciler.problems(),
        ...announcementProblems(
          this.node,
          this.#plan,
          this.#configuration.config,
          this.#options.source.current().services,
        ),
        ...(this.#preferredHosts?.problems ?? []),
      ],
      faults: this.faults,
      owners: this.#owners,
      events: this.#history.list(),
      ineligibleReasonsOf: (name, member) => this.#eligibility.reasonsFor(name, member),
      whyPending: assignments === 'adopt' ? whyPending : undefined,
      of,
    }
  }

  /**
   * Moves BGP traffic to other nodes before a shutdown: announces the routes with GRACEFUL_SHUTDOWN (RFC 8326) for
   * `bgpDrainTimeMs`, and withdraws them. With a `delivery`, it then waits a second for the routers to converge.
   *
   * Peers with graceful restart keep their routes, unless the host stops or the speaker has a `delivery`. Resolves at once if no
   * peer has routes to lose. Call it before `prepareShutdown`.
   */
  drainRoutes(shutdown: Shutdown = {}): Promise<void> {
    return this.#announcers.drainRoutes(shutdown)
  }

  /**
   * Freezes the plan before a shutdown, so that this node keeps announcing its addresses until another node
   * takes over. Closing the speaker then withdraws them. May be called again once the reason for the shutdown
   * is known.
   */
  prepareShutdown(shutdown?: Shutdown): void {
    this.#isShuttingDown = true
    this.#monitor.prepareShutdown()
    this.#standbyNotifier[Symbol.dispose]()
    this.#announcers.prepareShutdown(shutdown)
  }

  /** @deprecated Use `prepareShutdown`. */
  retire(): void {
    this.prepareShutdown()
  }

  /** Closes the speaker, as `await using` does. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** Withdraws all addresses, and closes the announcers and the source. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#plans.cancel()
    const { source, membership } = this.#options
    source.events.off('snapshot:changed', this.#scheduleEdit)
    source.events.off('source:failed', this.#sourceFailed)
    membership?.events.off('membership:changed', this.#schedule)
    membership?.events.off('meta:changed', this.#schedule)
    this.#aliveNodes[Symbol.dispose]()
    this.#linkStates[Symbol.dispose]()
    this.#uplinks[Symbol.dispose]()
    this.#overlaps[Symbol.dispose]()
    this.#reconciler[Symbol.dispose]()
    this.#rejoin[Symbol.dispose]()
    this.#standbyNotifier[Symbol.dispose]()
    this.#eligibility[Symbol.dispose]()
    this.#monitor[Symbol.dispose]()
    this.#nodeReport[Symbol.dispose]()
    this.#preferredHosts?.[Symbol.dispose]()
    await this.#announcers[Symbol.asyncDispose]()
    await Promise.allSettled([
      source[Symbol.asyncDispose](),
      this.#hostPrefixes[Symbol.asyncDispose](),
      this.#links?.[Symbol.asyncDispose](),
    ])
    this.events.removeAllListeners()
  }
}
