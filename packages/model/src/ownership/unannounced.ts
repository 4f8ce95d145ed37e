import { familyOf } from '@carillon/runtime'
import { isGeneratedPool } from '../config/pools/generated-pool.ts'
import type { Cluster } from './cluster.ts'
import { dutyOf } from './node-metadata.ts'
import type { Plan, ServicePlan } from './plan.ts'
import type { Protocol } from './protocol.ts'
import { type ReasonText, reasonText, type SilenceReason } from './verdict.ts'

/** Why no node announces an address. */
export interface Unannounced {
  /** Undefined: no advertisement selects the pool. */
  readonly because: SilenceReason | undefined
  readonly message: string
  readonly advice: string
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

/** Cluster-wide wording for the entries of `reasons` that describe a single node. */
const everywhere: Partial<Record<SilenceReason, ReasonText>> = {
  noMatchingAdvertisement: {
    sentence: 'no advertisement of the pool matches both the Service and a node',
    advice: 'check nodeSelectors and serviceSelectors of the advertisements',
  },
  notAlive: {
    sentence: 'all candidate nodes are down or not members of the cluster',
    advice: 'check that the speakers are running and that "carillon members" lists them',
  },
  nodeNetworkUnavailable: {
    sentence: 'all candidate nodes have the condition NetworkUnavailable',
    advice: 'check their CNI plugin',
  },
  nodeLabeledExcludeBalancers: {
    sentence: 'all candidate nodes are labelled node.kubernetes.io/exclude-from-external-load-balancers',
    advice: 'remove the label, or start the speakers with --ignore-exclude-lb',
  },
  nodeToBeDeleted: {
    sentence: 'all candidate nodes are about to be deleted',
    advice: 'add a node, or remove their taint ToBeDeletedByClusterAutoscaler',
  },
  noLocalEndpoints: {
    sentence: 'externalTrafficPolicy is Local, and no candidate node has an endpoint that can serve',
    advice: 'check the readiness of its Pods, or set externalTrafficPolicy to Cluster',
  },
  otherManifests: {
    sentence: 'the speakers of all candidate nodes have different manifests or object versions',
    advice: 'use the same manifests on every host; "carillon members" shows which hosts differ',
  },
  noPeer: {
    sentence: 'no node has a BGP session that would carry its route',
    advice: reasonText('noPeer', 'bgp').advice,
  },
}

/** The text for a reason that applies to all nodes. */
const textOf = (because: SilenceReason, protocol: Protocol): ReasonText =>
  because === 'notOwner'
    ? {
        sentence: 'no BGPAdvertisement of the pool includes a node',
        advice: reasonText(because, protocol).advice,
      }
    : (everywhere[because] ?? reasonText(because, protocol))

/** The text for `noLocalEndpoints`, which names a node that has a Pod but no speaker. */
function localEndpointsText(plan: Plan, service: ServicePlan): ReasonText {
  const node = service.endpointNodes.find(name => plan.nodes.get(name)?.alive === false)
  if (node === undefined) return textOf('noLocalEndpoints', 'layer2')
  const sentence = `externalTrafficPolicy is Local, and node "${node}" has a Pod of the Service, but no running speaker`
  const { taints } = plan.nodes.get(node) ?? {}
  if (taints === undefined) return { sentence, advice: reasonText('notAlive', 'layer2').advice }
  return {
    sentence: `${sentence}; the node has the taint ${taints}`,
    advice: 'add a toleration to the speakers, with speaker.tolerations in the chart',
  }
}

/** The reason of the node that passes the most eligibility checks. */
function closestFailure(
  service: ServicePlan,
  nodes: readonly string[],
): { readonly node: string; readonly protocol: Protocol; readonly because: SilenceReason } | undefined {
  let furthest = -1
  let found: ReturnType<typeof closestFailure>
  for (const protocol of service.protocols.toReversed())
    for (const node of nodes) {
      const verdict = service.verdict(node, protocol)
      if (verdict.speak) continue
      const passed = service.gates(node, protocol).length
      if (passed <= furthest) continue
      furthest = passed
      found = { node, protocol, because: verdict.because }
    }
  return found
}

/**
 * Explains why no node announces an address in `service.unannounced`. Returns undefined if a node that this
 * plan does not know may be announcing it.
 */
export function whyUnannounced(plan: Plan, service: ServicePlan, address: string): Unannounced | undefined {
  const { protocols, pool = '' } = service
  const nodes = sampleOf(plan.nodes)
  const silent = (because: SilenceReason | undefined, text: ReasonText): Unannounced => ({
    because,
    message: `no node announces ${address}: ${text.sentence}`,
    advice: text.advice,
  })
  const [first = ''] = nodes
  const verdict = service.verdict(first)
  if (!verdict.speak && verdict.because === 'ipNotAllowed')
    return silent('ipNotAllowed', reasonText('ipNotAllowed', 'layer2'))
  if (protocols.length === 0)
    return silent(undefined, {
      sentence: `no L2Advertisement and no BGPAdvertisement selects pool "${pool}"`,
      advice: 'create one, or add the pool to one',
    })
  const failure = closestFailure(service, nodes)
  const family = familyOf(address)
  const isElected = failure && ['cannotAnnounce', 'notOwner', 'otherSubnet'].includes(failure.because)
  if (failure?.because === 'noLocalEndpoints')
    return silent(failure.because, localEndpointsText(plan, service))
  if (failure && !isElected) return silent(failure.because, textOf(failure.because, failure.protocol))
  if (!protocols.includes('layer2')) {
    if (failure?.because === 'notOwner') return silent('notOwner', textOf('notOwner', 'bgp'))
    return silent('noPeer', {
      sentence: `no BGP session carries IPv${family}`,
      advice: 'use a peerAddress of that family, or dualStackAddressFamily',
    })
  }
  // The Service may pass all checks because the other address of its pair has an owner, so check this family.
  const unable = nodes.find(name => layer2Limitation(plan, service, name, address) !== undefined)
  if (unable === undefined) return undefined
  const setting = isGeneratedPool(pool) ? 'the interface name' : 'the interfaces of the L2Advertisement'
  return {
    because: 'cannotAnnounce',
    message: `no node can announce ${address} by layer2: node "${unable}" ${layer2Limitation(plan, service, unable, address)}`,
    advice: `correct ${setting}, or check "carillon members"`,
  }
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
