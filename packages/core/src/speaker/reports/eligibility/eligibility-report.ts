import type { LabelMap, NodeConditions, Plan, SpeakerRole } from '@carillon/model'
import { compareRanges, segmentsOf } from '@carillon/model/unstable'
import type { Clock, Gauge, Link, Logger, Member, Membership, Metrics } from '@carillon/runtime'
import { Debounce, isDeclined, listed } from '@carillon/runtime/unstable'
import { isEmptyConfig } from '../../inputs/election-config/election-config.ts'
import { partsOutside, spanUnassigned } from '../../inputs/eligibility/health-ranges.ts'
import type { Peers } from '../../inputs/peers.ts'
import type { Vips } from '../../inputs/vip-inputs.ts'
import type { LeasedVips } from '../../leased-vips.ts'
import type { Messages } from '../../messages.ts'
import type { SpeakerEvent } from '../../speaker-event.ts'
import { rolloutMs } from '../../timeouts.ts'
import { formatRange } from './format-range.ts'
import { type EligibilityFacts, type IneligibleReason, ineligibleReasonsOf } from './ineligible-reason.ts'
import { hasNoAvailableRole, type NodeRoles, nodeRolesOf } from './node-roles.ts'

export interface EligibilityReportOptions {
  readonly node: string
  readonly clock: Clock
  readonly log: Logger
  readonly metrics: Metrics
  readonly membership: Membership | undefined
  readonly messages: Messages
  readonly peers: Peers
  readonly links: () => readonly Link[] | undefined
  readonly leasedVips?: (() => LeasedVips | undefined) | undefined
  readonly report: (event: Omit<SpeakerEvent, 'at'>) => void
}

/** The active plan and its inputs. */
export interface PlanContext
  extends Pick<Vips, 'ownConfig' | 'configOn'>,
    Pick<EligibilityFacts, 'isGeneratedAd'> {
  readonly plan: Pick<Plan, 'nodes'> & Partial<Pick<Plan, 'addresses'>>
  /** The conditions of this node. */
  readonly own: NodeConditions
  /** Nodes whose election config differs from this node's. */
  readonly divergentNodes: ReadonlySet<string>
}

/** Maximum number of hosts listed in a log line. */
const maxHosts = 8

const noRoles: NodeRoles = new Map()

const unlabelled: LabelMap = {}

const keyOf = ({ duty, advertisement, addresses }: IneligibleReason): string =>
  `${duty} ${advertisement ?? ''} ${addresses ?? ''}`

const failingRangesOf = (reasons: Iterable<IneligibleReason>): readonly string[] =>
  [...reasons].flatMap(({ addresses, healthCheck }) => (healthCheck === undefined ? [] : (addresses ?? [])))

const roleTexts: Readonly<Record<SpeakerRole, string>> = {
  ipv4: 'is eligible for IPv4 addresses',
  ipv6: 'is eligible for IPv6 addresses',
  bgp: 'can announce over BGP',
}

/**
 * Reports changes of this node's eligibility, and election configs that differ between nodes, as logs, events
 * and the `carillon_speaker_stands` metric. Also explains any member's ineligibility for the status.
 */
export class EligibilityReport {
  /** The members whose last metadata was that of a witness. */
  readonly #witnesses = new Set<string>()
  readonly #options: EligibilityReportOptions
  readonly #eligibleGauge: Gauge
  #context: PlanContext | undefined
  #roles = noRoles
  #reported: ReadonlyMap<string, IneligibleReason> = new Map()
  /** For `#reported`, whose advertisements a reload may have removed since. */
  #wasGeneratedAd: PlanContext['isGeneratedAd']
  readonly #configReport: Debounce
  #differing = false
  readonly #spans = new WeakMap<
    NodeConditions,
    Pick<Plan, 'addresses'> & { readonly spanned: NodeConditions }
  >()

  constructor(options: EligibilityReportOptions) {
    this.#options = options
    this.#configReport = new Debounce(options.clock, () => this.#reportDivergence())
    this.#eligibleGauge = options.metrics.gauge(
      'carillon_speaker_stands',
      '1 while this node is eligible for the role in the duty label, otherwise 0',
      ['duty'],
    )
  }

  /** Whether this node has roles but can perform none of them. The speaker is then not ready. */
  get hasNoRoleAvailable(): boolean {
    if (!this.#context) return false
    const hasDuplicateName = this.#options.membership?.namesake !== undefined
    return (hasDuplicateName && this.#roles.size > 0) || hasNoAvailableRole(this.#roles, this.#context.own)
  }

  /** Returns why a node is ineligible. For a member that has left, uses the last metadata that it published. */
  reasonsFor(name: string, member?: Member): readonly IneligibleReason[] {
    const context = this.#context
    if (!context || member?.liveness === 'dead') return []
    const { node, membership, messages, peers, links } = this.#options
    const { plan, ownConfig, configOn, own, divergentNodes } = context
    const facts = plan.nodes.get(name)
    const self = name === node
    const metadata = member && peers.metadataOf(member)
    const hasNoPools = ownConfig.pools.length === 0
    const lacksConfig = divergentNodes.size > 0 && hasNoPools
    const localLinks = self ? links() : undefined
    // The metadata of a peer may have only a summary of its failing addresses.
    const ofPeer = metadata && (facts?.inability ?? metadata)
    const conditions = self ? own : ofPeer
    const hasEmptyConfig = self ? hasNoPools : metadata !== undefined && isEmptyConfig(metadata.knows)
    const reasons = ineligibleReasonsOf({
      facts: facts && lacksConfig ? { ...facts, apart: false } : facts,
      plan,
      conditions: conditions && this.#spanned(conditions, plan),
      roles: labels => (self ? this.#roles : nodeRolesOf(configOn(labels), labels)),
      ...(localLinks && { links: localLinks }),
      duplicateNameAt: self ? membership?.namesake : undefined,
      sameAddress: self ? membership?.sameAddress : undefined,
      isGeneratedAd: context.isGeneratedAd,
      comparedTo: node,
      messages,
      lacksConfig: self ? lacksConfig : divergentNodes.has(name) && hasEmptyConfig,
      isWitness: this.isWitness(name, member),
    })
    return reasons.filter(reason => !this.#isReplica(reason))
  }

  /** A witness has no configuration, and publishes that it is drained. */
  isWitness(name: string, member?: Member): boolean {
    if (!this.#context) return false
    const { own, ownConfig } = this.#context
    if (name === this.#options.node) return own.drained === true && ownConfig.pools.length === 0
    const metadata = member && this.#options.peers.metadataOf(member)
    // A member that gossip has reaped has no metadata.
    if (!metadata) return member?.liveness === 'dead' && this.#witnesses.has(name)

    const isWitness = metadata.drained === true && isEmptyConfig(metadata.knows)
    if (isWitness) this.#witnesses.add(name)
    else this.#witnesses.delete(name)
    return isWitness
  }

  /** Whether the backend of a node merely declines a leased VIP. */
  #isReplica({ addresses = '', healthCheck }: IneligibleReason): boolean {
    const leased = this.#options.leasedVips?.()?.addresses
    if (!leased || !isDeclined(healthCheck)) return false
    return addresses
      .replace(/\/\d+$/, '')
      .split('-')
      .every(address => leased.has(address))
  }

  /** A check that many VIPs share is reported once, also if their addresses are not adjacent. */
  #spanned(conditions: NodeConditions, { addresses }: PlanContext['plan']): NodeConditions {
    if (!addresses) return conditions
    const known = this.#spans.get(conditions)
    if (known?.addresses === addresses) return known.spanned

    const spanned = spanUnassigned(conditions, () => addresses.keys())
    if (spanned !== conditions) this.#spans.set(conditions, { addresses, spanned })
    return spanned
  }

  update(context: PlanContext): void {
    const labels = (from: PlanContext | undefined): LabelMap =>
      from?.plan.nodes.get(this.#options.node)?.labels ?? unlabelled
    const before = this.#context
    this.#context = context
    if (before?.ownConfig !== context.ownConfig || labels(before) !== labels(context))
      this.#roles = nodeRolesOf(context.ownConfig, labels(context))
    this.#reportOwn()
    if (context.divergentNodes.size === 0) this.#reportAgreement()
    else if (!this.#differing) this.#configReport.within(rolloutMs)
  }

  #reportOwn(): void {
    const { node, log, report } = this.#options
    const drained = this.#context?.own.drained === true
    const reasons = this.reasonsFor(node).filter(({ because }) => because === 'cannotAnnounce')
    for (const duty of ['ipv4', 'ipv6', 'bgp'] as const) {
      const isEligible = !drained && !reasons.some(reason => reason.duty === duty)
      if (this.#roles.has(duty)) this.#eligibleGauge.set(isEligible ? 1 : 0, { duty })
      else this.#eligibleGauge.remove({ duty })
    }
    // Other reasons are irrelevant while the node is drained. They are compared again when it is undrained.
    if (drained) return
    const own = new Map(reasons.map(reason => [keyOf(reason), reason]))
    const before = this.#reported
    const wasGeneratedAd = this.#wasGeneratedAd
    this.#reported = own
    this.#wasGeneratedAd = this.#context?.isGeneratedAd
    for (const [key, { duty, message, advice, healthCheck }] of own) {
      if (before.has(key)) continue
      log.warn({ duty, advice }, `this node ${message}`)
      report({
        type: 'stoodDown',
        message: `${node} ${message}`,
        ...(healthCheck && { detail: healthCheck }),
      })
    }
    const isHealthy = reasons.every(({ healthCheck }) => healthCheck === undefined)
    const vanished = [...before].flatMap(([key, reason]) => (own.has(key) ? [] : reason))
    if (vanished.length === 0) return
    const failing = segmentsOf(failingRangesOf(reasons)).toSorted(compareRanges)
    // A range also vanishes when its bounds change, so only its addresses that no longer fail have recovered.
    const recovered = vanished.flatMap(reason =>
      reason.addresses === undefined || reason.healthCheck === undefined
        ? reason
        : partsOutside(reason.addresses, failing).map(addresses => ({ ...reason, addresses })),
    )
    for (const { duty, advertisement, addresses, healthCheck } of recovered) {
      if (duty && !this.#roles.has(duty)) continue
      const part =
        advertisement === undefined || wasGeneratedAd?.(advertisement)
          ? ''
          : ` of L2Advertisement ${advertisement}`
      const what =
        addresses === undefined
          ? `${duty ? roleTexts[duty] : 'has normal priority'}${part}`
          : `has normal priority for ${formatRange(addresses, this.#context?.plan)}`
      log.info({ duty }, `this node ${what} again`)
      report({
        type: 'standsAgain',
        message: `${node} ${what} again`,
        ...(isHealthy && healthCheck && { detail: healthCheck }),
      })
    }
  }

  #reportAgreement(): void {
    this.#configReport.cancel()
    if (!this.#differing) return
    this.#differing = false
    const message = `all nodes use the same ${this.#options.messages.configNoun} again`
    this.#options.log.info({}, message)
    this.#options.report({ type: 'manifestsAgree', message })
  }

  #reportDivergence(): void {
    const { node, log, report, messages } = this.#options
    const hosts = [...(this.#context?.divergentNodes ?? [])].sort()
    this.#differing = true
    const message = `${listed(hosts, maxHosts)} ${hosts.length === 1 ? 'uses' : 'use'} different ${messages.configNoun} than ${node}`
    const advice = messages.advice.configDiffers
    log.warn({ hosts: hosts.slice(0, maxHosts), count: hosts.length, advice }, message)
    report({ type: 'manifestsDiffer', message })
  }

  [Symbol.dispose](): void {
    this.#configReport.cancel()
  }
}
