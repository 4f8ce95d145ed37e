import type { Plan, ServicePlan } from '@carillon/model'
import { anyTiedWith, describeUnannounced, HealthCheckFailures, successorOf } from '@carillon/model/unstable'
import type { Winner } from '@carillon/runtime'
import { describeVip, type VipStatus } from '@carillon/runtime/unstable'
import type { AddressFault } from '../../fault-message.ts'
import { suspectsFor } from '../../forwarding-signs.ts'
import type { Messages } from '../../messages.ts'
import { linkProblemOf } from '../link-problems.ts'
import type { ClusterOutcomes } from '../outcomes/cluster-outcomes.ts'
import { announced, type Outcome } from '../outcomes/outcome.ts'
import type { NodeFindings, VipFindings } from './vip-verdict.ts'

/** What this node knows about the whole cluster at one moment. */
export interface Observations {
  readonly node: string
  readonly plan: Plan
  readonly messages: Messages
  readonly outcomes: Pick<ClusterOutcomes, 'of' | 'routeOf' | 'isRoutedOnly' | 'areExchanged'>
  readonly hasSingleOwner: (address: string) => boolean
  /** The names of the members that have failed or left. */
  readonly downMembers: () => readonly string[]
  /** By address. */
  readonly faults: ReadonlyMap<string, readonly AddressFault[]>
  /** This node is isolated, or was paused. */
  readonly isUnconfirmed: boolean
  /** The result of this node's probes for a VIP. */
  readonly probeOf: (address: string) => VipStatus | undefined
}

/** Without reports, further nodes would change no verdict. */
const maxUnreportedAnnouncers = 3

/** Collects the inputs of `verdictOf`. Undefined if no Service has the address. */
export function findingsFor(address: string, observations: Observations): VipFindings | undefined {
  const { plan, outcomes, messages } = observations
  const planned = plan.addresses.get(address)
  const services = planned?.services.map(id => plan.services.get(id) as ServicePlan) ?? []
  const [first] = services
  if (!planned || !first) return undefined
  const checks = HealthCheckFailures.in(plan.nodes).of(address)
  const isRoutedOnly = outcomes.isRoutedOnly(address)
  const hasSingleOwner = observations.hasSingleOwner(address)
  const owner = isRoutedOnly && !hasSingleOwner ? undefined : planned.node
  const outcomeOf = (node: string): Outcome | undefined => {
    if (!isRoutedOnly) return outcomes.of(node, address)
    // A route that some router has still serves. `impairedRoute` names its problem.
    const route = outcomes.routeOf(node, address)
    return route?.isPartial ? announced : route
  }
  const findingsOf = (node: string): NodeFindings => ({
    node,
    failingCheck: checks.find(check => check.node === node)?.why,
    hasLinkProblem:
      owner !== undefined && linkProblemOf(plan.nodes.get(node)?.inability, address) !== undefined,
    outcome: outcomeOf(node),
  })
  let elected = owner === undefined ? [] : [owner]
  if (owner === undefined && !hasSingleOwner) elected = routersOf(address, services, observations)
  const names = elected.length > 0 ? elected : suspectsFor(address, plan).filter(outcomeOf)
  const standby = owner === undefined ? undefined : successorOf(plan, address)
  const announcers = names.map(findingsOf)
  // A peer keeps a VIP until it has received the change that this node already has.
  const isUnannounced = names.length === 0 && !isAnnouncedByPeer(outcomeOf, observations)
  const protocols: ServicePlan['protocols'] = isRoutedOnly ? ['bgp'] : first.protocols
  const usesBgp = services.some(service => service.protocols.includes('bgp'))
  // A route proves nothing about the clients on the segment.
  const isAnnouncedByBgp =
    !protocols.includes('layer2') && outcomeOf(observations.node)?.state === 'announced'
  return {
    announcers,
    standby: standby && standbyFindings(standby, findingsOf),
    unhealthy: checks.filter(({ node }) => !names.includes(node)).map(({ node }) => findingsOf(node)),
    unannounced: isUnannounced
      ? describeUnannounced(plan, first, address, messages.unannounced, protocols, observations.downMembers())
      : undefined,
    impairedRoute: usesBgp ? impairedRouteTo(address, observations) : undefined,
    faults: observations.faults.get(address) ?? [],
    isolation: isolationFor(address, owner, isAnnouncedByBgp, observations),
    advice: messages.advice,
  }
}

/**
 * A verdict names the standby only if it is impaired, and that name costs a hash for each node. Nodes with the
 * same score are equally healthy, so any of them can stand in for a healthy standby.
 */
function standbyFindings(standby: Winner, findingsOf: (node: string) => NodeFindings): NodeFindings {
  const findings = findingsOf(anyTiedWith(standby))
  const isImpaired = findings.failingCheck !== undefined || findings.hasLinkProblem
  return isImpaired ? findingsOf(standby.node) : findings
}

type OutcomeOf = (node: string) => Outcome | undefined

const isAnnouncedByPeer = (outcomeOf: OutcomeOf, { node, plan, outcomes }: Observations): boolean =>
  outcomes.areExchanged &&
  [...plan.nodes.values()].some(
    ({ name, alive }) => alive && name !== node && outcomeOf(name)?.state === 'announced',
  )

/** The first such node by name, so that all nodes name the same. */
function impairedRouteTo(address: string, observations: Observations): VipFindings['impairedRoute'] {
  const { plan, outcomes } = observations
  let first: VipFindings['impairedRoute']
  for (const node of outcomes.areExchanged ? plan.nodes.keys() : [observations.node]) {
    if (first && first.node < node) continue
    const outcome = outcomes.routeOf(node, address)
    if (outcome?.state === 'failed') first = { node, outcome }
  }
  return first
}

/** The nodes that should announce an address by BGP. */
function routersOf(
  address: string,
  services: readonly ServicePlan[],
  { node, plan, outcomes }: Observations,
): string[] {
  const routed = services.filter(service => !service.unannounced.includes(address))
  const limit = outcomes.areExchanged ? Number.POSITIVE_INFINITY : maxUnreportedAnnouncers
  const found = new Set<string>()
  for (const service of routed) {
    const { endpointNodes } = service
    if (service.verdict(node, 'bgp').speak) found.add(node)
    for (const name of endpointNodes.length > 0 ? endpointNodes : plan.nodes.keys()) {
      if (found.size >= limit) break
      if (service.verdict(name, 'bgp').speak) found.add(name)
    }
  }
  // All nodes should name the same failure first.
  return [...found].sort()
}

/** An isolated node knows only what it serves itself, and only if a neighbour or a router confirms that it is connected. */
function isolationFor(
  address: string,
  owner: string | undefined,
  isAnnouncedByBgp: boolean,
  observations: Observations,
): string | undefined {
  const { node, isUnconfirmed, probeOf } = observations
  const probe = owner === node ? probeOf(address) : undefined
  if (probe?.name === 'deferring')
    return `${node} reaches no peer, and leaves the VIP to another host that answers for it`
  if (!isUnconfirmed || probe?.cause === 'verified') return undefined
  if (isAnnouncedByBgp) return undefined
  if (observations.hasSingleOwner(address) && !observations.outcomes.of(node, address))
    return `${node} reaches no peer, and announces no route while another host may be serving the VIP`
  return `${node} reaches no peer, and may be cut off itself${probe ? `; its VIP is ${describeVip(probe)}` : ''}`
}
