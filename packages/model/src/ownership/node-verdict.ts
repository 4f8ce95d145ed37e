import { objectKey } from '@carillon/runtime/unstable'
import type { NodeFacts } from './cluster.ts'
import type { Protocol } from './protocol.ts'

/** The text for a reason why a node does not announce a Service. */
export interface ReasonText {
  /** Describes the cause. */
  readonly sentence: string
  /** Suggests a fix. */
  readonly advice: string
}

/** The reasons why a node does not announce a Service. Codes match MetalLB's where an equivalent exists. */
export const reasons = {
  notLoadBalancer: {
    sentence: 'the Service is not of type LoadBalancer',
    advice: 'set spec.type to LoadBalancer',
  },
  otherClass: {
    sentence: 'the Service has a different load balancer class',
    advice:
      'recreate the Service with the spec.loadBalancerClass that Carillon serves, or start the controller and speakers with --lb-class set to its class',
  },
  beingDeleted: {
    sentence: 'the Service is being deleted',
    advice: 'check metadata.finalizers to see what blocks the deletion',
  },
  noIPAllocated: {
    sentence: 'the Service has no address',
    advice: 'see the allocation error of the Service',
  },
  invalidIP: {
    sentence: 'the address of the Service is invalid',
    advice: 'remove status.loadBalancer of the Service, so that it is assigned a new address',
  },
  ipNotAllowed: {
    sentence: 'the address of the Service is in no pool',
    advice: 'add the address to an IPAddressPool, or remove the request for it',
  },
  notAlive: {
    sentence: 'the node is down or not a member of the cluster',
    advice: 'check that its speaker is running and that "carillon members" lists it',
  },
  heldDown: {
    sentence: 'the node rejoined recently and is in hold-down',
    advice: 'it becomes eligible again within a minute, or after the --hold-down time',
  },
  noEndpoints: {
    sentence: 'no endpoint of the Service can serve',
    advice: 'check the readiness of its Pods',
  },
  sharedIPWithServiceSelector: {
    sentence:
      'the Service allows IP sharing, which is incompatible with an advertisement that has serviceSelectors',
    advice: 'remove its annotation metallb.io/allow-shared-ip, or serviceSelectors from the L2Advertisement',
  },
  noMatchingAdvertisement: {
    sentence: 'no advertisement of the pool matches both the Service and the node',
    advice: 'check nodeSelectors and serviceSelectors of the advertisements',
  },
  conflictingAdvertisements: {
    sentence: 'advertisements that match the Service give the same routes different local preferences',
    advice:
      'use the same localPref, or separate them by peers, nodeSelectors, serviceSelectors or aggregation length',
  },
  nodeNetworkUnavailable: {
    sentence: 'the node has the condition NetworkUnavailable',
    advice: 'check its CNI plugin',
  },
  nodeLabeledExcludeBalancers: {
    sentence: 'the node is labelled node.kubernetes.io/exclude-from-external-load-balancers',
    advice:
      'remove the label, or start the speakers with --ignore-exclude-lb; the value "false" is honoured once no MetalLB speakers remain',
  },
  nodeToBeDeleted: {
    sentence: 'the node is about to be deleted',
    advice:
      'another node takes over; if the node is to stay, remove its taint ToBeDeletedByClusterAutoscaler',
  },
  nodeCordoned: {
    sentence: 'the node is cordoned, and its speaker has --avoid-cordoned',
    advice: 'run "kubectl uncordon" after the maintenance',
  },
  noLocalEndpoints: {
    sentence: 'externalTrafficPolicy is Local and no endpoint on the node can serve',
    advice: 'check the Pods of the Service on that node, or set externalTrafficPolicy to Cluster',
  },
  terminatingEndpoints: {
    sentence:
      'externalTrafficPolicy is Local, the Pods on the node are terminating or have only just become ready, and another node can serve',
    advice: 'it takes over only if no better node is eligible; a new Pod counts after two seconds',
  },
  addressOfNode: {
    sentence: 'the address belongs to a node, which would become unreachable if another node announced it',
    advice: 'give the Service another address, and exclude node addresses from the IPAddressPool',
  },
  otherManifests: {
    sentence: 'the speaker of the node has different manifests or object versions than this speaker',
    advice: 'use the same manifests on every host; "carillon members" shows which hosts differ',
  },
  drained: {
    sentence: 'its host is drained',
    advice: 'run "carillon drain" with --release on that host to make it eligible again',
  },
  cannotAnnounce: {
    sentence: 'the node cannot announce the address',
    advice: '"carillon members" shows the cause, and "carillon doctor" on that node suggests a fix',
  },
  noPeer: {
    sentence: 'the node has no BGP session that would carry the routes',
    advice:
      'check nodeSelectors of the BGPPeers and peers of the BGPAdvertisements; a session carries only the family of its peerAddress unless dualStackAddressFamily is set',
  },
  otherSubnet: {
    sentence: 'the node has no working interface in the subnet of the address, unlike the elected node',
    advice:
      'it takes over only if no node in the subnet is left; connect more nodes to the subnet for redundancy',
  },
  syncGroup: {
    sentence: 'no node can announce all addresses of the sync group',
    advice:
      'check the links of the nodes, and that one node matches the advertisements and local endpoints of all Services in the group',
  },
  notOwner: {
    sentence: 'another node was elected',
    advice: 'it can take over if the elected node fails',
  },
} as const satisfies Readonly<Record<string, ReasonText>>

/** A code of `reasons`. */
export type SilenceReason = keyof typeof reasons

/** Texts for codes that have another meaning in BGP, as in MetalLB. */
const bgpTexts: Partial<Record<SilenceReason, ReasonText>> = {
  notOwner: {
    sentence: 'no BGPAdvertisement of the pool includes the node',
    advice: 'check nodeSelectors of the BGPAdvertisements',
  },
  cannotAnnounce: {
    sentence: 'the node has handed the address over',
    advice: '"carillon members" shows the reason',
  },
}

/** The text for a reason, by protocol. */
export function reasonText(because: SilenceReason, protocol: Protocol): ReasonText {
  return (protocol === 'bgp' ? bgpTexts[because] : undefined) ?? reasons[because]
}

/** The node verdict: whether a node announces a Service, and if not, why. */
export type Verdict = { readonly speak: true } | { readonly speak: false; readonly because: SilenceReason }

const speaks: Verdict = { speak: true }
const nodeVerdicts = new Map(
  Object.keys(reasons).map(word => [word, { speak: false, because: word as SilenceReason } as const]),
)

/** The node verdict for a reason, or for none. */
export function nodeVerdictOf(because: SilenceReason | undefined): Verdict {
  return (because && nodeVerdicts.get(because)) ?? speaks
}

/** `namespace/name`, the key of a Service. */
export function serviceKey(object: {
  readonly metadata: { readonly namespace: string; readonly name: string }
}): string {
  return objectKey(object.metadata)
}

/** One condition that a node must meet to announce a Service. */
export interface EligibilityCheck<Intent> {
  /** The reason for a node that fails. */
  readonly because: SilenceReason
  passes(intent: Intent, facts: NodeFacts): boolean
}

/** The result of a check; `gate` is the reason if it failed. */
export interface CheckResult {
  readonly gate: SilenceReason
  readonly passed: boolean
}

/** The checks of a node in order, up to the first failure. */
export function runChecks<Intent>(
  checks: readonly EligibilityCheck<Intent>[],
  intent: Intent,
  facts: NodeFacts,
): readonly CheckResult[] {
  const failed = checks.findIndex(check => !check.passes(intent, facts))
  const evaluated = failed < 0 ? checks : checks.slice(0, failed + 1)
  return evaluated.map(({ because }, i) => ({ gate: because, passed: i !== failed }))
}

const keys = new WeakMap<object, string>()

/** `serviceKey` for an immutable Service. A Map lookup is much faster with the identical string than with an equal one. */
export function cachedServiceKey(service: Parameters<typeof serviceKey>[0]): string {
  let key = keys.get(service)
  if (key === undefined) {
    key = serviceKey(service)
    keys.set(service, key)
  }
  return key
}
