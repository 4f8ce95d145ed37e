import type { Cluster, ClusterNode } from '../../cluster.ts'
import { type Fault, nameOf, type Scenario, segmentOf } from '../../scenario.ts'
import { recoveryMs } from '../fault-time.ts'
import type { Situation } from '../situation.ts'

/** The true state of one VIP at one moment. */
export interface VipState {
  readonly cluster: Cluster
  readonly scenario: Scenario
  readonly situation: Situation
  readonly address: string
  /** The nodes that exchange packets with the client on the VIP's segment. */
  readonly reachable: readonly ClusterNode[]
  readonly isolated: readonly ClusterNode[]
  readonly holders: readonly ClusterNode[]
  /** The node in the client's entry: the last one whose announcement or reply has arrived. */
  readonly cached: ClusterNode | undefined
  /** `holders` and `cached`. Only `cached` shows a claim that was brief, or that a network thread made. */
  readonly claimants: readonly ClusterNode[]
}

/**
 * A condition under which the nodes cannot keep some guarantees for a VIP. An exception of
 * docs/reference/guarantees.md consists of one or more cases.
 */
export interface Case {
  /** The exception. */
  readonly name: string
  /** The invariants that may be violated while the condition holds, and no longer. */
  readonly during?: readonly string[]
  /** The invariants whose violation may begin while the nodes react to the end of the condition. */
  readonly atEnd?: readonly string[]
  /** As `atEnd`, but the violation may also begin while the condition holds. */
  readonly after?: readonly string[]
  /** How long a violation may last after the last start or end of a fault. The default is no limit. */
  limitMs?(scenario: Scenario): number | undefined
  applies(vip: VipState): boolean
}

export function vipStateOf(cluster: Cluster, situation: Situation, address: string): VipState {
  const { scenario, nodes, client } = cluster
  const { reachable, isolated } = situation.from(segmentOf(address))
  const holders = nodes.filter(node => node.holds(address))
  const cached = nodes.find(({ name }) => name === client.cache.get(address))
  const claimants = nodes.filter(node => node === cached || holders.includes(node))
  return { cluster, scenario, situation, address, reachable, isolated, holders, cached, claimants }
}

export const moves: readonly string[] = ['bystander', 'preempted', 'holdDown']
export const outages: readonly string[] = ['unowned', 'staleCache']
export const flapping: readonly string[] = ['flapping', 'flappingUnderLoss']

/** A node needs this long to notice its isolation, and to verify its link. */
export const verifyMs = 400

/** The default `timeoutMs` of a custom announcer. */
export const handoverTimeoutMs = 10_000

export const isCutOff = ({ name }: ClusterNode, { node, other = node }: Fault): boolean =>
  name === nameOf(node) || name === nameOf(other)

/**
 * At this loss rate, all link checks of five seconds are lost in one of 200 cases, and three probes in one of
 * four.
 */
export const isHeavyLoss = ({ kind, level = 0 }: Fault): boolean => kind === 'loss' && level >= 0.4

export const knowsGateway = ({ gateway, defaultRoute }: Scenario): boolean =>
  gateway === true || defaultRoute === true

/** The faults that the nodes must react to. */
export const failuresOf = ({ recent }: Situation): readonly Fault[] =>
  recent.filter(({ kind }) => kind !== 'edit' && kind !== 'overload')

/** Whether frames pass in this direction, whatever happens in the other. */
export const sendsTo = ({ cluster, address }: VipState, from: string, to: string): boolean =>
  !cluster.site.network.pathOf(from, to, { segment: segmentOf(address) }).cut

/** Two nodes claim the VIP, and no fault gives one of them a reason to yield it. */
export const challengesHealthyOwner = ({ claimants, situation }: VipState): boolean =>
  claimants.length > 1 && claimants.some(node => !situation.affects(node))

/** A client that resolves the VIP again repairs its entry. The slow profiles may take longer to answer. */
export function untilNextRequest({ resolveMs, profile }: Scenario): number | undefined {
  if (!resolveMs || profile) return undefined
  return recoveryMs + resolveMs
}
