import { type Family, familyOf } from '@carillon/runtime'
import { HealthCheckFailures } from './bgp/health-check-failures.ts'
import type { Cluster } from './cluster.ts'
import { dutyOf } from './node-conditions.ts'
import type { SilenceReason } from './node-verdict.ts'
import type { Plan, ServicePlan } from './plan.ts'
import { isHostVip } from './plan.ts'
import type { Protocol } from './protocol.ts'

/** Why no node announces an address, as a code with fields. */
export type UnannouncedCause =
  /** The reason of the node that comes closest to being eligible. */
  | { readonly code: 'noEligibleNode'; readonly because: SilenceReason; readonly protocol: Protocol }
  | { readonly code: 'notAdvertised'; readonly pool: string }
  /** The only nodes with a backend have no running speaker. `taints` are those of the first. */
  | { readonly code: 'noSpeaker'; readonly node: string; readonly taints: string | undefined }
  /** The entry of an address list has an empty `nodes`. */
  | { readonly code: 'noNodes' }
  /** A strict health check fails on every node that is otherwise eligible. `why` is the text of the check on `node`. */
  | { readonly code: 'strictCheck'; readonly node: string; readonly why: string }
  /** Like `strictCheck`, but `standby` passes the check. It cannot take the address without the rest of its sync group. */
  | {
      readonly code: 'strictCheckInGroup'
      readonly node: string
      readonly why: string
      readonly standby: string
    }
  | { readonly code: 'familyNotRouted'; readonly family: Family }
  /** `limitation` follows the node's name in a sentence. It may contain the text of an announcer. */
  | {
      readonly code: 'cannotAnnounce'
      readonly node: string
      readonly limitation: string
      readonly isGenerated: boolean
    }

/** The maximum number of nodes to examine. More nodes would rarely give a different reason. */
const maxNodes = 20

const samples = new WeakMap<Cluster, readonly string[]>()

/** The first alive nodes by name, or the first of all nodes if none is alive. */
function sampleOf(cluster: Cluster): readonly string[] {
  let names = samples.get(cluster)
  if (!names) {
    const all = [...cluster.values()]
    const aliveNodes = all.filter(({ alive }) => alive)
    names = (aliveNodes.length > 0 ? aliveNodes : all)
      .map(({ name }) => name)
      .sort()
      .slice(0, maxNodes)
    samples.set(cluster, names)
  }
  return names
}

/** The reason of the node that passes the most eligibility checks. */
function closestFailure(
  service: ServicePlan,
  nodes: readonly string[],
  protocols: readonly Protocol[],
): { readonly node: string; readonly protocol: Protocol; readonly because: SilenceReason } | undefined {
  let furthest = -1
  let found: ReturnType<typeof closestFailure>
  for (const protocol of protocols.toReversed())
    for (const node of nodes) {
      const nodeVerdict = service.verdict(node, protocol)
      if (nodeVerdict.speak) continue
      const passed = service.gates(node, protocol).length
      if (passed <= furthest) continue
      furthest = passed
      found = { node, protocol, because: nodeVerdict.because }
    }
  return found
}

/** Why a node does not announce the Service. Undefined if it does. */
function reasonOf(service: ServicePlan, node: string, protocol: Protocol): SilenceReason | undefined {
  const nodeVerdict = service.verdict(node, protocol)
  return nodeVerdict.speak ? undefined : nodeVerdict.because
}

/** Whether a node passes every eligibility check before the last, which covers its own conditions. */
const isOnlyUnable = (service: ServicePlan, node: string, protocol: Protocol): boolean =>
  reasonOf(service, node, protocol) === 'cannotAnnounce'

/** The cause for an address in `service.unannounced`. Undefined if a node that this plan does not know may be announcing it. */
export function unannouncedCause(
  plan: Plan,
  service: ServicePlan,
  address: string,
  protocols: readonly Protocol[] = service.protocols,
): UnannouncedCause | undefined {
  const { pool = '' } = service
  const nodes = sampleOf(plan.nodes)
  const nodeVerdict = service.verdict(nodes[0] ?? '')
  if (!nodeVerdict.speak && nodeVerdict.because === 'ipNotAllowed')
    return { code: 'noEligibleNode', because: 'ipNotAllowed', protocol: 'layer2' }
  if (protocols.length === 0) return { code: 'notAdvertised', pool }
  const strict = HealthCheckFailures.in(plan.nodes)
    .of(address)
    .find(
      ({ node, isStrict }) => isStrict && protocols.some(protocol => isOnlyUnable(service, node, protocol)),
    )
  if (strict) {
    const { node, why } = strict
    const standby = nodes.find(name => reasonOf(service, name, 'layer2') === 'syncGroup')
    return standby === undefined
      ? { code: 'strictCheck', node, why }
      : { code: 'strictCheckInGroup', node, why, standby }
  }
  const failure = closestFailure(service, nodes, protocols)
  if (failure?.because === 'noLocalEndpoints') {
    if (service.entryKey !== undefined && service.endpointNodes.length === 0) return { code: 'noNodes' }
    const node = service.endpointNodes.find(name => plan.nodes.get(name)?.alive === false)
    if (node !== undefined) return { code: 'noSpeaker', node, taints: plan.nodes.get(node)?.taints }
  }
  // A node with one of these reasons has passed the checks that advertisements and endpoints make.
  const isSelected = !failure || ['cannotAnnounce', 'notOwner', 'otherSubnet'].includes(failure.because)
  if (!isSelected) return { code: 'noEligibleNode', because: failure.because, protocol: failure.protocol }
  if (!protocols.includes('layer2')) {
    if (failure?.because === 'notOwner')
      return { code: 'noEligibleNode', because: 'notOwner', protocol: 'bgp' }
    return { code: 'familyNotRouted', family: familyOf(address) }
  }
  // The Service may pass all checks because the other address of its pair has an owner, so check this family.
  for (const node of nodes) {
    const limitation = layer2Limitation(plan, service, node, address)
    if (limitation !== undefined)
      return { code: 'cannotAnnounce', node, limitation, isGenerated: isHostVip(service) }
  }
  return undefined
}

/** Why a node cannot announce an address on layer 2, worded to follow the node's name. */
function layer2Limitation(
  plan: Plan,
  service: ServicePlan,
  node: string,
  address: string,
): string | undefined {
  const { unable = {}, without = {} } = plan.nodes.get(node)?.inability ?? {}
  const role = dutyOf(familyOf(address))
  const why = unable[role]
  if (why !== undefined) return `says: ${why}`
  const interfaces = service.interfaces(node)
  if (interfaces === 'all' || interfaces.length === 0) return undefined
  return interfaces.every(name => without[role]?.has(name))
    ? `cannot use ${interfaces.join(' or ')}`
    : undefined
}
