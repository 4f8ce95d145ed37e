import type { Config, LabelMap, Problem, Snapshot } from '@carillon/model'
import {
  type Allocation,
  Allocator,
  type AllocatorInput,
  type ClassOptions,
  type NodeAddresses,
  type NodeConditions,
  type Plan,
  type PlanInputs,
  Planner,
  type StandbyAddress,
  StatusAssignments,
} from '@carillon/model'
import type { Prefixes } from '@carillon/model/unstable'
import {
  isStandingBy,
  latestProtocolVersion,
  nodeAddresses,
  protocolVersions,
  roleOf,
} from '@carillon/model/unstable'
import type { AnnouncerRunner } from '../announcers/announcer-runner.ts'
import type { HeldVips } from '../announcers/held-vips.ts'
import type { NodeLiveness } from '../inputs/eligibility/alive-nodes.ts'
import { LocalConditions } from '../inputs/eligibility/local-conditions.ts'
import { PeerHealth } from '../inputs/eligibility/peer-health.ts'
import { UnhealthyAddresses } from '../inputs/eligibility/unhealthy-addresses.ts'
import { EndpointDelay } from '../inputs/endpoint-delay.ts'
import { KnownMembers } from '../inputs/known-members.ts'
import type { LinkStates } from '../inputs/links/link-states.ts'
import type { UplinkMonitor } from '../inputs/links/uplink-monitor.ts'
import type { Peers } from '../inputs/peers.ts'
import { isUnconfirmedPeer, type Rejoin } from '../inputs/rejoin/rejoin.ts'
import type { SpeakerOptions } from '../options.ts'
import type { SpeakerEvent } from '../reports/history.ts'
import { subnetProblems } from '../reports/subnet-problems.ts'
import { MetadataExchange } from './metadata-exchange.ts'
import { SharedFlag, spreadFlag, stickyFlag, vrrpFlag } from './shared-flag.ts'
import { StickyOwners } from './sticky-owners.ts'

/** Dependencies of `Reconciler` besides the speaker's options. */
interface ReconcilerContext {
  readonly classes: ClassOptions
  readonly runners: readonly AnnouncerRunner[]
  readonly peers: Peers
  readonly rejoin: Rejoin
  readonly links: LinkStates
  readonly uplinks: UplinkMonitor
  /** Returns the IPv6 prefixes of this host. */
  readonly prefixes: () => Prefixes
  readonly report: (event: Omit<SpeakerEvent, 'at'>) => void
  /** Resolves when the announcers are ready to forward traffic. */
  readonly prepare: () => Promise<unknown>
  /** Schedules a new plan. Calls are coalesced. */
  readonly changed: () => void
  /** Computes a new plan immediately, for changes that peers are waiting for. */
  readonly replan: () => void
}

const noLabels: LabelMap = {}
const noNames: ReadonlySet<string> = new Set()

/**
 * Gathers the inputs of the pure `Planner` and runs it. Each `update` allocates addresses, computes and
 * publishes this node's conditions, reads the peers' metadata, and returns the resulting plan. The `Speaker`
 * applies that plan.
 */
export class Reconciler implements Disposable {
  readonly #options: SpeakerOptions
  readonly #context: ReconcilerContext
  readonly #allocator: { update(input: AllocatorInput): Allocation }
  readonly #planner = new Planner()
  readonly #conditions: LocalConditions
  readonly #metadata: MetadataExchange
  readonly #stickyOwners: StickyOwners | undefined
  readonly #spreadFlag: SharedFlag | undefined
  readonly #stickyFlag: SharedFlag | undefined
  readonly #vrrpFlag: SharedFlag | undefined
  readonly #knownMembers = new KnownMembers()
  readonly #unhealthy: UnhealthyAddresses
  /** Present only with both sticky ownership and health checks. */
  readonly #peerHealth: PeerHealth | undefined
  /** Absent in standalone mode, which has no kube-proxy. */
  readonly #endpointDelay: EndpointDelay | undefined
  /** The labels of this node if it has no Node object. */
  readonly #hostLabels: LabelMap
  #nodeAddresses: NodeAddresses | undefined
  #divergentNodes = noNames

  constructor(options: SpeakerOptions, context: ReconcilerContext) {
    this.#options = options
    this.#context = context
    const { node, clock, log, membership, sticky, spread, standalone = false } = options
    const { classes, runners, peers, rejoin, report, prepare, changed, replan } = context
    if (sticky && spread)
      throw new TypeError('addresses are either sticky or spread: set only one of the options')
    this.#hostLabels = standalone ? { 'kubernetes.io/hostname': node } : noLabels
    this.#allocator =
      options.assignments === 'adopt'
        ? new StatusAssignments(classes)
        : (options.source.addressList?.allocator ?? new Allocator({ ...classes, standalone }))
    options.health?.events.on('health:changed', replan)
    this.#unhealthy = new UnhealthyAddresses(options.health)
    this.#peerHealth = sticky && options.health ? new PeerHealth(clock, peers, changed) : undefined
    this.#conditions = new LocalConditions({
      runners,
      rejoin,
      links: context.links,
      prepare,
      changed: replan,
    })
    this.#endpointDelay = standalone ? undefined : new EndpointDelay(clock, changed)
    const standsBy = runners.some(({ announcer }) => isStandingBy(roleOf(announcer)))
    this.#metadata = new MetadataExchange({
      node,
      clock,
      log,
      membership,
      peers,
      standalone,
      list: options.source.addressList,
      classes,
      spread: Boolean(spread),
      sticky: Boolean(sticky),
      standsBy,
      direct: Boolean(options.directReturn),
      changed,
    })
    const agreement = { node, clock, log, membership, peers, report }
    this.#spreadFlag = spread ? new SharedFlag(spreadFlag, agreement) : undefined
    const unconfirmed = (): readonly string[] =>
      peers.others().flatMap(peer => (isUnconfirmedPeer(peers.metadataOf(peer)) ? [peer.name] : []))
    const stickyOwners =
      sticky &&
      new StickyOwners({
        node,
        clock,
        membership,
        channel: sticky,
        rejoin,
        uplinks: context.uplinks,
        unconfirmed,
        changed,
      })
    this.#stickyOwners = stickyOwners
    this.#stickyFlag =
      stickyOwners &&
      new SharedFlag(stickyFlag, {
        ...agreement,
        isImplied: names => stickyOwners.areSticky(names),
      })
    // Older Carillon speakers do not publish the VRRP flag and are assumed to have it. MetalLB speakers never
    // have it.
    this.#vrrpFlag =
      standsBy && membership
        ? new SharedFlag(vrrpFlag, { ...agreement, isImplied: () => !peers.isCompatibilityMode })
        : undefined
  }

  /** The conditions of this node. */
  get conditions(): NodeConditions {
    return this.#conditions.own
  }

  /** Nodes whose election config differs from this node's. */
  get divergentNodes(): ReadonlySet<string> {
    return this.#divergentNodes
  }

  /** Returns the addresses of the latest plan that fail over to this node if their owner fails. */
  standbyAddresses(): readonly StandbyAddress[] {
    return this.#planner.successions(this.#options.node)
  }

  /** Returns warnings about a weak gossip key, and about election features that are inactive because some speaker lacks them. */
  problems(): readonly Problem[] {
    const { node, membership } = this.#options
    const subnets = subnetProblems(node, membership?.members() ?? [], this.#context.peers)
    const flags = [this.#spreadFlag, this.#stickyFlag, this.#vrrpFlag]
    const message = membership?.keyWarning
    const key: Problem[] = message
      ? [{ severity: 'warning', kind: 'Speaker', name: node, field: 'gossipKey', message }]
      : []
    return [...key, ...flags.flatMap(flag => flag?.problems() ?? []), ...subnets]
  }

  /** Resolves when the election configs of all peers are known, or after a second. `replan` must call `update`. */
  waitForConfigs(replan: () => void): Promise<void> {
    return this.#metadata.waitForConfigs(replan)
  }

  /**
   * Computes the plan for the current snapshot.
   *
   * @param suppressed address ranges for which peers get no ARP or NDP replies from this node
   */
  update(
    config: Config,
    { inHoldDown, ...liveness }: NodeLiveness,
    suppressed: ReadonlySet<string> = noNames,
  ): Plan {
    const { node, source, membership, health, standalone = false, ignoreExcludeLb = false } = this.#options
    const snapshot = source.current()
    const { services, namespaces, nodes, usedAddresses } = snapshot
    const members = membership?.members() ?? []
    const known = standalone ? this.#knownMembers.update(members) : members
    this.#nodeAddresses = nodeAddresses(nodes, known, this.#nodeAddresses)
    const addresses = { nodeAddresses: this.#nodeAddresses }
    const allocation = this.#allocator.update({
      services,
      namespaces,
      config,
      ...addresses,
      ...(usedAddresses && { usedAddresses }),
      prefixes: this.#context.prefixes(),
    })
    const ownNode = nodes.find(({ metadata }) => metadata.name === node)
    const labels = ownNode?.metadata.labels ?? this.#hostLabels
    // MetalLB's election has no priorities, so per-address conditions are not published in compatibility
    // mode.
    const priorities = !this.#context.peers.isCompatibilityMode && {
      suppressed,
      unhealthy: this.#unhealthy.update(services, allocation, this.#toleratesBusy()),
      cordoned: this.#options.avoidCordoned && ownNode?.spec.unschedulable,
    }
    this.#conditions.update(config, labels, { ...priorities, drained: health?.isDrained })
    const hosts = { allocation, snapshot }
    const configInputs = { config, ignoreExcludeLb, ...(standalone && { hosts }) }
    this.#metadata.publish(configInputs, this.#conditions.published, labels, inHoldDown)
    const common = {
      ...liveness,
      ...this.#incumbents(),
      ...(this.#spreadFlag && { spread: this.#spreadFlag.update() }),
    }
    const electionInputs = this.#metadata.update(this.#conditions.own, { ...common, snapshot })
    this.#divergentNodes = electionInputs.apart ?? noNames
    return this.#planner.update({
      snapshot: this.#withDelayedEndpoints(this.#metadata.withoutOutdated(snapshot), electionInputs.rules),
      config,
      allocation,
      ...common,
      ...electionInputs,
      standalone,
      ignoreExcludeLb,
      isIsolated: this.#context.rejoin.policy.isIsolated,
      ...addresses,
    })
  }

  /**
   * Returns a predicate for the addresses that count as healthy here although their backend is busy.
   *
   * - A peer is steadily healthy: no address, so that addresses move to that peer.
   * - Peers are unsteady: the addresses that this node owns. Otherwise an address would circulate among
   *   overloaded hosts and break connections on each move.
   * - All peers are failing: every address. Otherwise an address could stay on a host whose backend is down.
   */
  #toleratesBusy(): (address: string) => boolean {
    const owners = this.#stickyOwners?.byAddress
    const peerState = this.#peerHealth?.update()
    return address =>
      peerState === 'failing' || (peerState === 'unsteady' && owners?.get(address) === this.#options.node)
  }

  /** Whether this node may act as a VRRP backup, and take over addresses that it is not elected for. */
  get standsBy(): boolean {
    return !this.#options.membership?.alive() || this.#vrrpFlag?.update() !== false
  }

  /** Returns the current owner of each address if ownership is sticky. */
  #incumbents(): Pick<PlanInputs, 'incumbents'> {
    const owners = this.#stickyOwners
    if (!owners || !this.#stickyFlag) return {}
    owners.setEnabled(this.#stickyFlag.update())
    return { incumbents: owners.byAddress }
  }

  /** Applies `EndpointDelay` to the snapshot, unless an older speaker would then elect from different endpoints. */
  #withDelayedEndpoints(snapshot: Snapshot, rules = latestProtocolVersion): Snapshot {
    const endpointSlices = this.#endpointDelay?.update(snapshot.endpointSlices, rules)
    if (
      !endpointSlices ||
      endpointSlices === snapshot.endpointSlices ||
      rules < protocolVersions.endpointSettling
    )
      return snapshot
    return { ...snapshot, endpointSlices }
  }

  /** With sticky ownership, claims the addresses that this node holds. */
  claim(plan: Plan, vips: HeldVips): void {
    this.#stickyOwners?.update(plan, vips)
  }

  [Symbol.dispose](): void {
    this.#stickyOwners?.[Symbol.dispose]()
    this.#spreadFlag?.[Symbol.dispose]()
    this.#stickyFlag?.[Symbol.dispose]()
    this.#vrrpFlag?.[Symbol.dispose]()
    this.#endpointDelay?.[Symbol.dispose]()
    this.#options.health?.events.off('health:changed', this.#context.replan)
    this.#conditions[Symbol.dispose]()
    this.#metadata[Symbol.dispose]()
    this.#peerHealth?.[Symbol.dispose]()
  }
}
