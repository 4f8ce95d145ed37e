import { listed } from '@carillon/runtime/unstable'
import { hostLabelsOf, type NodeFacts } from './cluster.ts'
import { type ReasonText, reasonText, type SilenceReason } from './node-verdict.ts'
import type { Plan, ServicePlan } from './plan.ts'
import type { Protocol } from './protocol.ts'
import { type UnannouncedCause, unannouncedCause } from './unannounced-cause.ts'

/** Why no node announces an address. */
export interface Unannounced {
  /** Undefined: no advertisement selects the pool. */
  readonly because: SilenceReason | undefined
  readonly message: string
  readonly advice: string
  /** The entry of an address list has an empty `nodes`. */
  readonly isIntended?: true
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

/** Words a cause in the terms of Kubernetes and of the command line. */
export function causeText(cause: UnannouncedCause): ReasonText {
  switch (cause.code) {
    case 'noEligibleNode':
      return textOf(cause.because, cause.protocol)
    case 'notAdvertised':
      return {
        sentence: `no L2Advertisement and no BGPAdvertisement selects pool "${cause.pool}"`,
        advice: 'create one, or add the pool to one',
      }
    case 'noSpeaker': {
      const sentence = `externalTrafficPolicy is Local, and node "${cause.node}" has a Pod of the Service, but no running speaker`
      if (cause.taints === undefined) return { sentence, advice: reasonText('notAlive', 'layer2').advice }
      return {
        sentence: `${sentence}; the node has the taint ${cause.taints}`,
        advice: 'add a toleration to the speakers, with speaker.tolerations in the chart',
      }
    }
    case 'noNodes':
      return { sentence: 'the nodes of its entry are empty', advice: 'list the nodes that can serve it' }
    case 'strictCheck':
      return {
        sentence: `its strict health check fails on every eligible node${cause.why && ` (${cause.node}: ${cause.why})`}`,
        advice: 'repair the backend on one of them',
      }
    case 'strictCheckInGroup':
      return {
        sentence: `its strict health check fails on ${cause.node}${cause.why && ` (${cause.why})`}, and ${cause.standby} cannot announce its whole sync group`,
        advice: `repair the backend on ${cause.node}, or the group's other VIPs on ${cause.standby}`,
      }
    case 'familyNotRouted':
      return {
        sentence: `no BGP session carries IPv${cause.family}`,
        advice: 'use a peerAddress of that family, or dualStackAddressFamily',
      }
    case 'cannotAnnounce': {
      const setting = cause.isGenerated ? 'the interface name' : 'the interfaces of the L2Advertisement'
      return {
        sentence: `node "${cause.node}" ${cause.limitation}`,
        advice: `correct ${setting}, or check "carillon members"`,
      }
    }
  }
}

const reasonsByCode = {
  notAdvertised: undefined,
  noSpeaker: 'noLocalEndpoints',
  noNodes: 'noLocalEndpoints',
  strictCheck: 'cannotAnnounce',
  strictCheckInGroup: 'cannotAnnounce',
  familyNotRouted: 'noPeer',
  cannotAnnounce: 'cannotAnnounce',
} as const

/** Maximum number of nodes listed in a message. */
const maxNodes = 4

/** The text for a Service whose advertisements select only nodes that are down. Undefined for any other cause. */
function downNodesText(
  plan: Plan,
  service: ServicePlan,
  cause: UnannouncedCause,
  downMembers: readonly string[],
): ReasonText | undefined {
  if (cause.code !== 'noEligibleNode') return undefined
  // In BGP, `notOwner` means that no advertisement selects the node.
  if (cause.because !== 'noMatchingAdvertisement' && cause.because !== 'notOwner') return undefined

  const labelsByNode = new Map<string, NodeFacts['labels']>(
    downMembers.map(name => [name, hostLabelsOf(name)]),
  )
  for (const { name, alive, labels } of plan.nodes.values()) {
    if (alive) labelsByNode.delete(name)
    else labelsByNode.set(name, labels)
  }
  const selected = [...labelsByNode].filter(([, labels]) => service.selects(labels, cause.protocol))
  if (selected.length === 0) return undefined

  const names = listed(selected.map(([name]) => name).sort(), maxNodes)
  return {
    sentence: selected.length === 1 ? `its only node, ${names}, is down` : `its nodes ${names} are down`,
    advice: `start the speaker on ${selected.length === 1 ? names : 'one of them'}`,
  }
}

/**
 * Explains why no node announces an address in `service.unannounced` by these protocols. Returns undefined if a node that this
 * plan does not know may be announcing it.
 *
 * @param downMembers the members that have failed or left. The plan lacks those without a Node object.
 */
export function describeUnannounced(
  plan: Plan,
  service: ServicePlan,
  address: string,
  word: (cause: UnannouncedCause) => ReasonText,
  protocols: ServicePlan['protocols'] = service.protocols,
  downMembers: readonly string[] = [],
): Unannounced | undefined {
  const cause = unannouncedCause(plan, service, address, protocols)
  if (!cause) return undefined
  const { sentence, advice } = downNodesText(plan, service, cause, downMembers) ?? word(cause)
  const subject =
    cause.code === 'cannotAnnounce'
      ? `no node can announce ${address} by layer2`
      : `no node announces ${address}`
  const because = cause.code === 'noEligibleNode' ? cause.because : reasonsByCode[cause.code]
  return {
    because,
    message: `${subject}: ${sentence}`,
    advice,
    ...(cause.code === 'noNodes' && { isIntended: true }),
  }
}
