import type { ClassOptions, Plan, Problem, Reason, SessionStatus } from '@carillon/model'
import { isGenerated } from '@carillon/model/unstable'
import { Debounce } from '@carillon/runtime/unstable'
import type { EventEmitter } from 'eventemitter3'
import type { AnnouncerSet } from '../announcers/announcer-set.ts'
import type { Reconciler } from '../election/reconciler.ts'
import type { NodeInputs } from '../inputs/node-inputs.ts'
import type { RouteRanks } from '../inputs/ranks/route-ranks.ts'
import type { Vips } from '../inputs/vip-inputs.ts'
import type { Messages } from '../messages.ts'
import type { SpeakerEvents, SpeakerOptions } from '../options.ts'
import { announcementProblems } from './announcement-problems.ts'
import { ConfigTracker } from './config-tracker.ts'
import { EligibilityReport } from './eligibility/eligibility-report.ts'
import { FaultMonitor } from './faults/fault-monitor.ts'
import { OutdatedAddresses } from './faults/outdated-addresses.ts'
import { HealthReport } from './health-report.ts'
import type { Journal } from './journal.ts'
import { NodeReport } from './node-report.ts'
import { ClusterOutcomes, type ClusterOutcomesOptions } from './outcomes/cluster-outcomes.ts'
import { OwnerTracker } from './owner-tracker.ts'
import { pendingReason } from './pending-reason.ts'
import { PreferredHosts } from './preferred-hosts.ts'
import { SpeakerMetrics } from './speaker-metrics.ts'
import { downMembersAmong, type StatusParts } from './status.ts'
import { findServiceMistakes, type ServiceMistake } from './verdicts/service-mistakes.ts'
import { VipVerdicts } from './verdicts/verdicts.ts'

interface ReportsContext {
  readonly startedAt: Date
  readonly classes: ClassOptions
  readonly messages: Messages
  readonly ranks: Pick<RouteRanks, 'problems'> | undefined
  readonly journal: Journal
  readonly events: EventEmitter<SpeakerEvents>
  readonly inputs: NodeInputs
  readonly reconciler: Reconciler
  readonly announcers: AnnouncerSet
  /** See `Speaker.announcementFinder`. */
  readonly finderFor: ClusterOutcomesOptions['finderFor']
}

/** Everything that a speaker tells its user about its plans: logs, events, metrics, faults and the status. No election depends on it. */
export class Reports implements Disposable {
  readonly configuration: ConfigTracker
  readonly eligibility: EligibilityReport
  readonly faultMonitor: FaultMonitor
  readonly metrics: SpeakerMetrics
  readonly owners: OwnerTracker
  readonly outcomes: ClusterOutcomes
  readonly verdicts: VipVerdicts
  readonly #options: SpeakerOptions
  readonly #context: ReportsContext
  /** `startedAt` on the monotonic clock. */
  readonly #createdAt: number
  readonly #nodes: NodeReport
  readonly #health: HealthReport
  readonly #outdated: OutdatedAddresses
  /** Absent in Kubernetes, where nodes come and go. */
  readonly #preferredHosts: PreferredHosts | undefined
  /** A split brain adds a fault for each VIP, and the metrics read all faults. */
  readonly #faultMetrics: Debounce
  #appliedVips: Vips | undefined
  #active: { readonly vips: Vips; readonly plan: Plan } | undefined

  constructor(options: SpeakerOptions, context: ReportsContext) {
    const { node, clock, log, metrics, source, membership, assignments, standalone = false } = options
    const { messages, journal, events, inputs, announcers } = context
    const { report } = journal
    const { peers } = inputs
    this.#options = options
    this.#context = context
    this.#createdAt = clock.now()
    this.configuration = new ConfigTracker(log, metrics, problems => source.locate?.(problems) ?? problems)
    this.metrics = new SpeakerMetrics(metrics, node, assignments !== 'adopt' && !source.addressList)
    this.owners = new OwnerTracker(clock, report, name => membership?.silentMs?.(name))
    this.#nodes = new NodeReport({ node, clock, metrics, membership, standalone, report })
    this.#health = new HealthReport(node, metrics, report)
    this.#preferredHosts = standalone ? new PreferredHosts({ node, clock, log, messages }) : undefined
    this.#faultMetrics = new Debounce(clock, () =>
      journal.failoverMetrics.setFaults(this.faultMonitor.faults.all()),
    )
    this.faultMonitor = new FaultMonitor(options, {
      runners: announcers.runners,
      links: () => inputs.links ?? [],
      peers,
      messages,
      report,
      downMembers: this.#downMembers,
      announces: (name, address) => this.outcomes.of(name, address)?.state === 'announced',
      changed: () => {
        this.#faultMetrics.within(0)
        this.verdicts.invalidate()
        events.emit('faults:changed')
      },
    })
    this.#outdated = new OutdatedAddresses(node, this.faultMonitor.faults, log)
    const sessions = (): readonly SessionStatus[] => announcers.runners.flatMap(runner => runner.sessions())
    this.outcomes = new ClusterOutcomes({
      node,
      clock,
      membership,
      maxMembers: options.maxReportingMembers ?? 64,
      finderFor: context.finderFor,
      isThreaded: name => announcers.isThreaded(name),
      isDelivery: name => announcers.isDelivery(name),
      sessions,
      released: addresses => this.faultMonitor.releases.report(addresses),
      changed: addresses => {
        this.verdicts.invalidate(addresses)
        this.faultMonitor.outcomesChanged(addresses)
        events.emit('outcomes:changed', addresses)
      },
    })
    for (const { announcer } of announcers.runners)
      announcer.events.on('peer:changed', () => this.outcomes.sessionsChanged())
    this.verdicts = new VipVerdicts({
      node,
      clock,
      metrics,
      messages,
      outcomes: this.outcomes,
      downMembers: this.#downMembers,
      hasSingleOwner: address => announcers.ranked.hasSingleOwner(address),
      leasedVips: options.leasedVips,
      faults: () => this.faultMonitor.faults.all(),
      isUnconfirmed: () => inputs.rejoin.policy.isIsolated || inputs.rejoin.policy.isPaused,
      probes: () => announcers.vips.stateFinder(),
      // Labels also select the nodes of BGP advertisements, for which the engine has no version.
      rivals: () => context.reconciler.rivals,
      selection: () =>
        this.#active?.vips.config.peers.length
          ? this.#active.plan.nodes
          : context.reconciler.candidatesVersion,
    })
    const links = (): NodeInputs['links'] => inputs.links
    this.eligibility = new EligibilityReport({
      node,
      clock,
      log,
      metrics,
      membership,
      messages,
      peers,
      links,
      report,
      leasedVips: options.leasedVips,
    })
  }

  readonly #downMembers = (): readonly string[] =>
    downMembersAmong(this.#nodes.withReaped(this.#options.membership?.members() ?? []))

  /** Call before the election. */
  beforePlan(alive: ReadonlySet<string> | undefined): void {
    this.#context.journal.failoverLog.begin(alive, name => this.#options.membership?.silentMs?.(name))
  }

  /** Call with each plan, before the announcers get it, so that causes are reported before their effects. */
  elected(vips: Vips, plan: Plan): void {
    const { conditions: own, divergentNodes } = this.#context.reconciler
    this.#active = { vips, plan }
    this.#reportConfiguration(vips)

    const { ownConfig, configOn, list, snapshot } = vips
    const isGeneratedAd = (name: string): boolean =>
      list !== undefined || snapshot.l2Advertisements.some(ad => ad.metadata.name === name && isGenerated(ad))
    this.eligibility.update({ plan, ownConfig, configOn, own, divergentNodes, isGeneratedAd })
  }

  /** Call once the announcers have the plan. */
  applied(vips: Vips, plan: Plan, alive: ReadonlySet<string> | undefined): void {
    const { journal, announcers, reconciler } = this.#context
    // Causes are reported before the moves that they lead to.
    this.#nodes.update(alive, plan)
    this.#health.update(plan, alive)
    const isEdited = vips.electionConfig.digest !== this.#appliedVips?.electionConfig.digest
    const hasSameVips = vips.specs === this.#appliedVips?.specs
    this.#appliedVips = vips
    const moves = this.owners.update(plan, { isEdited, hasSameVips, hasLeft: this.#nodes.hasLeft })
    journal.flush()
    this.outcomes.setPlan(plan, this.#mayBeRoutedOnly(vips))
    this.verdicts.setPlan(plan)
    journal.failoverMetrics.endPlan()
    this.#preferredHosts?.update(vips, alive ?? [this.#options.node], this.#options.namedHosts?.())
    this.faultMonitor.update(plan)
    this.#outdated.update(reconciler.outdated, this.#options.source.addressList)
    journal.failoverLog.end(moves)
    this.metrics.update(plan.pools, announcers)
  }

  /** See `RoutedOnly.update`. A Service of Kubernetes never has an implied layer 2. */
  #mayBeRoutedOnly({ config }: Vips): boolean {
    return config.peers.length > 0 && this.#options.standalone === true
  }

  #reportConfiguration({ config, problems, specs, snapshot }: Vips): void {
    const { journal, messages, events } = this.#context
    const before = this.configuration.problems
    const describe = (): ReturnType<Messages['configApplied']> =>
      messages.configApplied(config, specs.size, snapshot.pools.every(isGenerated))
    const fields = (): object => ({ takeover: journal.failoverLog.takeover, ...describe().fields })
    const { applied, refused } = this.configuration.update(config, problems, fields)
    if (applied) journal.report({ type: 'configurationApplied', message: describe().message })
    const [first] = refused
    if (first) {
      const more = refused.length > 1 ? ` (and ${refused.length - 1} more)` : ''
      journal.report({
        type: 'configurationRefused',
        message: `invalid object in the configuration: ${first.kind} ${first.name} ${first.field}: ${first.message}${more}`,
      })
    }
    if (problems !== before) events.emit('configuration:checked', problems)
  }

  #problems(): readonly Problem[] {
    const { reconciler, messages } = this.#context
    const active = this.#active
    return [
      ...this.configuration.problems,
      ...reconciler.problems(),
      ...(active ? announcementProblems(this.#options.node, active.plan, active.vips, messages) : []),
      ...(this.#preferredHosts?.problems ?? []),
      ...(this.#context.ranks?.problems ?? []),
    ]
  }

  /** @param of see `StatusParts` */
  statusParts(of: string | undefined): StatusParts {
    const { node, version, membership, clock, source, assignments } = this.#options
    const { startedAt, classes, inputs, announcers, journal } = this.#context
    const { config } = this.configuration
    const whyPending = (key: string): Reason | undefined =>
      config && pendingReason(key, source.current(), config, classes)
    return {
      node,
      version,
      startedAt,
      upMs: Math.round(clock.now() - this.#createdAt),
      now: clock.date(),
      // Without gossip every node of the source is shown.
      members: membership?.alive() ? this.#nodes.withReaped(membership.members()) : undefined,
      unencrypted: membership?.isEncrypted === false,
      unanswered: membership?.unanswered?.() ?? [],
      alive: inputs.aliveNodes.alive(),
      links: inputs.links ?? [],
      runners: announcers.runners,
      plan: this.#active?.plan,
      problems: this.#problems(),
      faults: this.faultMonitor.faults,
      owners: this.owners,
      verdicts: () => this.verdicts.all,
      mistakes: assignments === 'adopt' ? () => this.#mistakes() : undefined,
      isCutOff: inputs.rejoin.policy.isIsolated && !announcers.vips.isAnyVerified,
      events: journal.history.list(),
      ineligibleReasonsOf: (name, member) => this.eligibility.reasonsFor(name, member),
      isWitness: (name, member) => this.eligibility.isWitness(name, member),
      whyPending: assignments === 'adopt' ? whyPending : undefined,
      of,
    }
  }

  #mistakes(): ReadonlyMap<string, ServiceMistake> {
    const plan = this.#active?.plan
    return plan ? findServiceMistakes(plan, this.#options.source.current()) : new Map()
  }

  [Symbol.dispose](): void {
    this.eligibility[Symbol.dispose]()
    this.outcomes[Symbol.dispose]()
    this.verdicts[Symbol.dispose]()
    this.faultMonitor[Symbol.dispose]()
    this.#faultMetrics.cancel()
    this.#nodes[Symbol.dispose]()
    this.#preferredHosts?.[Symbol.dispose]()
  }
}
