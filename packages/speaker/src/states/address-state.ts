import type { AddressFault, VipVerdict } from '@carillon/core'
import { type Messages, type Outcome, severity } from '@carillon/core/unstable'
import type { Plan, ServicePlan } from '@carillon/model'
import { describeUnannounced } from '@carillon/model/unstable'

/**
 * The state of a key, on which all connected nodes converge. A Kubernetes condition takes `reason` and `message` as they are. Do not
 * write a `pending` state: it describes what this node knows, and the VIP may be up.
 */
export interface AddressState {
  readonly key: string
  /** After an invalid edit: the addresses of the last valid entry, which are still announced. */
  readonly addresses: readonly string[]
  /** `announced` only once the owner has reported that all its announcers have succeeded. */
  readonly state: 'pending' | 'announced' | 'failed'
  /** The elected node. Undefined if no node is eligible, or if the addresses use only BGP. */
  readonly owner: string | undefined
  /**
   * - `Electing` (pending): this node has not applied the entry or its latest edit, for example before it has joined, or because its list is outdated.
   * - `Announcing` (pending): the owner has not reported success yet.
   * - `Invalid`: the entry has a mistake.
   * - `NoEligibleNode`: no node can announce an address.
   * - `AnnouncementFailed`: an announcer of the owner has failed.
   * - `Unreachable`: another device uses an address, or the owner's replies do not arrive.
   */
  readonly reason:
    | 'Announced'
    | 'Electing'
    | 'Announcing'
    | 'Invalid'
    | 'NoEligibleNode'
    | 'AnnouncementFailed'
    | 'Unreachable'
  /** Empty if the state is `announced`. */
  readonly message: string
  /** What clients get. Unlike `state`, it covers health checks, standbys and this node's isolation. With several addresses, the worst. */
  readonly verdict: VipVerdict
}

/** A VIP that would go down if this node were drained. */
export interface DrainOutage {
  readonly key: string
  readonly address: string
  /** What keeps the other nodes from serving it. */
  readonly message: string
}

export type Condition = Pick<AddressState, 'state' | 'reason' | 'message'>

/** What a node knows about the cluster. */
export interface Observations {
  readonly plan: Plan
  readonly messages: Messages
  readonly outcomeOf: (node: string, address: string) => Outcome | undefined
  /** By address: the faults that probes have found, and those of this node's outdated list. */
  readonly faults: ReadonlyMap<string, AddressFault>
}

const announced: Condition = { state: 'announced', reason: 'Announced', message: '' }
export const electing: Condition = {
  state: 'pending',
  reason: 'Electing',
  message: 'this node has not applied the entry',
}

export const failed = (reason: Condition['reason'], message: string): Condition => ({
  state: 'failed',
  reason,
  message,
})

/** The condition of one address of a Service. */
export function conditionOf(address: string, serviceKey: string, observations: Observations): Condition {
  const { plan, faults } = observations
  const owner = plan.addresses.get(address)?.node
  const fault = faults.get(address)
  if (fault?.code === 'outdated') return { ...electing, message: fault.message }
  if (fault && fault.node === owner) return failed('Unreachable', `${fault.message}; ${fault.advice}`)
  if (owner !== undefined) return reportedBy(owner, address, observations)
  const service = plan.services.get(serviceKey)
  if (!service) return electing
  if (service.reason) return failed('Invalid', service.reason.message)
  // BGP peers differ between nodes, so reports count before this node's plan.
  const routed = routedCondition(address, service, observations)
  if (routed) return routed
  if (service.unannounced.includes(address)) {
    const why = describeUnannounced(plan, service, address, observations.messages.unannounced)
    return failed('NoEligibleNode', why ? `${why.message}; ${why.advice}` : `no node announces ${address}`)
  }
  return {
    state: 'pending',
    reason: 'Announcing',
    message: `no node has confirmed the route to ${address} yet`,
  }
}

/** One node with a route is enough. Undefined if no node has tried. */
function routedCondition(
  address: string,
  service: ServicePlan,
  observations: Observations,
): Condition | undefined {
  return [...observations.plan.nodes.keys()]
    .filter(node => {
      const outcome = observations.outcomeOf(node, address)
      return outcome && (outcome.state === 'failed' || mayRoute(node, service, observations.plan))
    })
    .sort()
    .map(node => reportedBy(node, address, observations))
    .sort((a, b) => severity[a.state] - severity[b.state])[0]
}

/** False for a node that the plan excludes, whose report stems from an earlier plan. */
function mayRoute(node: string, service: ServicePlan, plan: Plan): boolean {
  if (service.protocols.includes('bgp')) {
    const verdict = service.verdict(node, 'bgp')
    return verdict.speak || verdict.because === 'noPeer'
  }
  // A divergent peer may have a BGP announcer that this node lacks.
  if (!plan.nodes.get(node)?.apart) return false
  const verdict = service.verdict(node)
  return (
    verdict.speak || (verdict.because !== 'noMatchingAdvertisement' && verdict.because !== 'noLocalEndpoints')
  )
}

function reportedBy(node: string, address: string, { outcomeOf }: Observations): Condition {
  const outcome = outcomeOf(node, address)
  if (outcome?.state === 'announced') return announced
  const message = outcome ? `${node}: ${outcome.message}` : `${node} has not confirmed ${address} yet`
  return outcome?.state === 'failed'
    ? failed('AnnouncementFailed', message)
    : { state: 'pending', reason: 'Announcing', message }
}
