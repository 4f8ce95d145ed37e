import type { Config, LabelMap, NodeConditions, Plan, SpeakerRole } from '@carillon/model'
import { isGeneratedPool } from '@carillon/model/unstable'
import type { Clock, Gauge, Link, Logger, Member, Membership, Metrics } from '@carillon/runtime'
import { Debounce, listed } from '@carillon/runtime/unstable'
import { isEmptyConfig } from '../../election/election-config.ts'
import type { Peers } from '../../inputs/peers.ts'
import { rolloutMs } from '../../timeouts.ts'
import type { SpeakerEvent } from '../history.ts'
import { formatRange } from './format-range.ts'
import { type IneligibleReason, ineligibleReasonsOf } from './ineligible-reason.ts'
import { hasNoAvailableRole, type NodeRoles, nodeRolesOf } from './node-roles.ts'

export interface EligibilityReportOptions {
  readonly node: string
  readonly clock: Clock
  readonly log: Logger
  readonly metrics: Metrics
  readonly membership: Membership | undefined
  readonly standalone: boolean
  readonly peers: Peers
  readonly links: () => readonly Link[] | undefined
  readonly report: (event: Omit<SpeakerEvent, 'at'>) => void
}

/** The active plan and its inputs. */
export interface PlanContext {
  readonly plan: Pick<Plan, 'nodes' | 'pools'> & Partial<Pick<Plan, 'addresses'>>
  readonly config: Config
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
  readonly #options: EligibilityReportOptions
  readonly #eligibleGauge: Gauge
  #context: PlanContext | undefined
  #roles = noRoles
  #reported: ReadonlyMap<string, IneligibleReason> = new Map()
  readonly #configReport: Debounce
  #differing = false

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
    const { node, membership, standalone, peers, links } = this.#options
    const { plan, config, own, divergentNodes } = context
    const facts = plan.nodes.get(name)
    const self = name === node
    const metadata = member && peers.metadataOf(member)
    const lacksConfig = divergentNodes.size > 0 && plan.pools.length === 0
    const localLinks = self ? links() : undefined
    const conditions = self ? own : metadata
    const hasEmptyConfig = self
      ? plan.pools.length === 0
      : metadata !== undefined && isEmptyConfig(metadata.knows)
    return ineligibleReasonsOf({
      facts: facts && lacksConfig ? { ...facts, apart: false } : facts,
      plan,
      conditions,
      roles: labels => (self ? this.#roles : nodeRolesOf(config, labels)),
      ...(localLinks && { links: localLinks }),
      duplicateNameAt: self ? membership?.namesake : undefined,
      sameAddress: self ? membership?.sameAddress : undefined,
      comparedTo: node,
      standalone,
      lacksConfig: self ? lacksConfig : divergentNodes.has(name) && hasEmptyConfig,
      isWitness: hasEmptyConfig && conditions?.drained === true,
    })
  }

  update(context: PlanContext): void {
    const labels = (from: PlanContext | undefined): LabelMap =>
      from?.plan.nodes.get(this.#options.node)?.labels ?? unlabelled
    const before = this.#context
    this.#context = context
    if (before?.config !== context.config || labels(before) !== labels(context))
      this.#roles = nodeRolesOf(context.config, labels(context))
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
    this.#reported = own
    for (const [key, { duty, message, advice }] of own) {
      if (before.has(key)) continue
      log.warn({ duty, advice }, `this node ${message}`)
      report({ type: 'stoodDown', message: `${node} ${message}` })
    }
    for (const [key, { duty, advertisement, addresses }] of before) {
      if (own.has(key) || (duty && !this.#roles.has(duty))) continue
      const part =
        advertisement === undefined || isGeneratedPool(advertisement)
          ? ''
          : ` of L2Advertisement ${advertisement}`
      const what =
        addresses === undefined
          ? `${duty && roleTexts[duty]}${part}`
          : `has normal priority for ${formatRange(addresses, this.#context?.plan)}`
      log.info({ duty }, `this node ${what} again`)
      report({ type: 'standsAgain', message: `${node} ${what} again` })
    }
  }

  get #configNoun(): string {
    return this.#options.standalone ? 'manifests' : 'object versions'
  }

  #reportAgreement(): void {
    this.#configReport.cancel()
    if (!this.#differing) return
    this.#differing = false
    const message = `all nodes use the same ${this.#configNoun} again`
    this.#options.log.info({}, message)
    this.#options.report({ type: 'manifestsAgree', message })
  }

  #reportDivergence(): void {
    const { node, log, report, standalone } = this.#options
    const hosts = [...(this.#context?.divergentNodes ?? [])].sort()
    this.#differing = true
    const message = `${listed(hosts, maxHosts)} ${hosts.length === 1 ? 'uses' : 'use'} different ${this.#configNoun} than ${node}`
    const advice = standalone
      ? 'use the same manifests on every host'
      : 'check that all speakers can read from the API server and have the same flags'
    log.warn({ hosts: hosts.slice(0, maxHosts), count: hosts.length, advice }, message)
    report({ type: 'manifestsDiffer', message })
  }

  [Symbol.dispose](): void {
    this.#configReport.cancel()
  }
}
