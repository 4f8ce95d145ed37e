import type { LabelMap, NodeConditions, NodeFacts, Plan, SilenceReason, SpeakerRole } from '@carillon/model'
import { dutyOf, everyAddress } from '@carillon/model/unstable'
import type { Link } from '@carillon/runtime'
import {
  isForwardingSign,
  isIsolatedReason,
  isKernelRefusalReason,
  listed,
  missingCapabilityIn,
  signOf,
} from '@carillon/runtime/unstable'
import { describeSign, signAdvice } from '../../forwarding-signs.ts'
import type { Messages } from '../../messages.ts'
import { lacksRoutersReason } from '../link-problems.ts'
import { formatRange } from './format-range.ts'
import { type NodeRoles, unusableAds } from './node-roles.ts'

/** A reason why a node is ineligible or has the lowest priority, for all addresses or for some. */
export interface IneligibleReason {
  readonly because: SilenceReason
  /** The affected role: IPv4 or IPv6 on layer 2, or BGP. Absent: all roles, or only `addresses`. */
  readonly duty?: SpeakerRole
  /** The L2Advertisement whose addresses are affected; absent: all. */
  readonly advertisement?: string
  /** The range (`a-b`) or the subnet that is affected; absent: all addresses. */
  readonly addresses?: string
  /** Present if a health check fails: its result, or empty if the node could not publish the result. */
  readonly healthCheck?: string
  /** The effect and its cause, as a sentence that follows the node's name. */
  readonly message: string
  /** How to fix the cause. */
  readonly advice: string
}

/** Everything known about a node that can affect its eligibility. */
export interface EligibilityFacts {
  readonly facts: NodeFacts | undefined
  readonly plan?: Partial<Pick<Plan, 'addresses'>>
  /** The conditions that the node's speaker publishes. */
  readonly conditions: NodeConditions | undefined
  /** Returns the roles of a node with these labels. */
  readonly roles: (labels: LabelMap) => NodeRoles
  /** Whether an L2Advertisement is generated, so that messages must not name it. */
  readonly isGeneratedAd?: ((name: string) => boolean) | undefined
  /** The node's interfaces. Known only for the local node. */
  readonly links?: readonly Link[]
  /** The IP of another host that uses the same node name and won the conflict. */
  readonly duplicateNameAt?: string | undefined
  /** Other nodes that registered with the same IP as the node. */
  readonly sameAddress?: readonly string[] | undefined
  /** The node whose election config is the reference for comparisons. */
  readonly comparedTo: string
  readonly messages: Messages
  /** The node has no configuration although its peers have one. */
  readonly lacksConfig: boolean
  /** The node is a witness: a third host that has no configuration and only takes part in gossip. */
  readonly isWitness: boolean
}

const roleEffects: Readonly<Record<SpeakerRole, string>> = {
  ipv4: 'cannot be elected for IPv4 addresses',
  ipv6: 'cannot be elected for IPv6 addresses',
  bgp: 'cannot announce over BGP',
}

const unlabelled: LabelMap = {}

/** Maximum number of nodes listed in a message. */
const maxNodes = 4

/** Advice for nodes that registered with the same IP. */
export const uniqueNodeIpAdvice =
  'set --node-ip on each kubelet to the unique IP of its node on the shared network'

/** Derives advice from the reason why a role is unavailable. Peers receive only this text, not an error code. */
function adviceFor(why: string): string {
  if (isIsolatedReason(why))
    return 'check that the other speakers are running and that port 7946 (TCP and UDP) is open between the nodes'
  const capability = missingCapabilityIn(why)
  return capability === undefined
    ? 'check the interfaces and the speaker log on that node'
    : `run that speaker as root, or grant it ${capability}: AmbientCapabilities in systemd, securityContext.capabilities.add in a pod`
}

function unhealthyAdvice(why: string): string {
  if (isKernelRefusalReason(why))
    return "the speaker log on that node has the kernel's error; a process that has dropped its privileges, as with setuid, lacks CAP_NET_ADMIN"
  return 'check the backend on that node: its health check is failing'
}

/** Describes why an interface is unusable. */
function describeInterface(name: string, links: readonly Link[] | undefined): string {
  const link = links?.find(candidate => candidate.name === name)
  if (link && !link.up) return `interface ${name} is down`
  if (link && !link.carrier) return `interface ${name} has no carrier`
  if (link) return `interface ${name} is down or cannot be used`
  return `interface ${name} is missing${links ? '' : ' or down'}`
}

function* conditionReasons({
  facts,
  plan,
  conditions,
  roles,
  links,
  isGeneratedAd,
  isWitness,
  messages,
}: EligibilityFacts): Iterable<IneligibleReason> {
  if (!conditions || isWitness) return
  const { unable, without, lost: deprioritized, unserved: unhealthy, drained } = conditions
  if (drained) {
    const { sentence, advice } = messages.reason('drained', 'layer2')
    yield { because: 'drained', message: `cannot be elected: ${sentence}`, advice }
    return
  }
  // A sign concerns the whole node, although gossip repeats it for each range.
  const healthCheck = [...(unhealthy?.values() ?? [])].find(isForwardingSign) ?? ''
  const sign = signOf(healthCheck)
  // kube-proxy fails its probe on purpose on a node that is about to be deleted.
  if (sign && !(sign === 'kubeProxy' && facts?.leaving))
    yield { because: 'cannotAnnounce', healthCheck, message: describeSign(sign), advice: signAdvice[sign] }
  for (const [addresses, why] of unhealthy ?? []) {
    if (sign && (why === '' || isForwardingSign(why))) continue
    const ordinary = deprioritized?.has(addresses)
      ? 'has the lowest priority for'
      : 'is unhealthy, but was the last to pass the check of'
    const effect = conditions.strict?.has(addresses) ? 'cannot be elected for' : ordinary
    yield {
      because: 'cannotAnnounce',
      addresses,
      healthCheck: why,
      message: `${effect} ${formatRange(addresses, plan)}${why && `: ${why}`}`,
      advice: unhealthyAdvice(why),
    }
  }
  if (everyAddress.some(prefix => deprioritized?.has(prefix))) {
    const { sentence, advice } = messages.reason('nodeCordoned', 'layer2')
    yield { because: 'nodeCordoned', message: `has the lowest priority: ${sentence}`, advice }
  }
  // The rest of `lost` is either a suppressed range (`a-b`) or a subnet whose link is down.
  for (const addresses of deprioritized ?? []) {
    if (unhealthy?.has(addresses) || everyAddress.includes(addresses)) continue
    if (conditions.subnets?.has(addresses)) {
      const message = `has the lowest priority for ${addresses}: its link to that subnet is in hold-down`
      yield { because: 'heldDown', addresses, message, advice: messages.reason('heldDown', 'layer2').advice }
      continue
    }
    if (conditions.lacksRouters && addresses.includes('-')) {
      const message = `has the lowest priority for ${formatRange(addresses, plan)}: ${lacksRoutersReason}`
      yield { because: 'noPeer', addresses, message, advice: 'check the BGP sessions of that node' }
      continue
    }
    const duty = dutyOf(addresses.includes(':') ? 6 : 4)
    yield addresses.includes('-')
      ? {
          because: 'cannotAnnounce',
          addresses,
          message: `has the lowest priority for ${formatRange(addresses, plan)}: its replies do not arrive`,
          advice: `check for an ${duty === 'ipv4' ? 'ARP' : 'NDP'} filter on that node and on its switch port`,
        }
      : {
          because: 'cannotAnnounce',
          duty,
          addresses,
          message: `has the lowest priority for ${addresses}: its link to that subnet is down`,
          advice: 'bring the link up on that node, and check that its switch port forwards',
        }
  }
  // Most nodes have all roles and interfaces available, so skip computing their roles.
  if (Object.keys(unable).length + Object.keys(without).length === 0) return
  const nodeRoles = roles(facts?.labels ?? unlabelled)
  for (const duty of nodeRoles.keys()) {
    const why = unable[duty]
    if (why !== undefined) {
      yield {
        because: 'cannotAnnounce',
        duty,
        message: `${roleEffects[duty]}: ${why}`,
        advice: adviceFor(why),
      }
      continue
    }
    for (const { name, interfaces } of unusableAds(nodeRoles, duty, conditions)) {
      const isGenerated = isGeneratedAd?.(name)
      const scope = isGenerated ? `on ${interfaces.join(' or ')}` : `of L2Advertisement ${name}`
      const remedy = isGenerated
        ? 'correct its name'
        : 'exclude the node with the nodeSelectors of the advertisement'
      yield {
        because: 'cannotAnnounce',
        duty,
        advertisement: name,
        message: `${roleEffects[duty]} ${scope}: ${interfaces.map(interfaceName => describeInterface(interfaceName, links)).join(', ')}`,
        advice: `bring the interface up, or ${remedy}`,
      }
    }
  }
}

function* nodeReasons(input: EligibilityFacts): Iterable<IneligibleReason> {
  const { facts, duplicateNameAt, sameAddress = [], comparedTo, messages, lacksConfig } = input
  if (duplicateNameAt !== undefined) {
    yield {
      because: 'notAlive',
      message: `announces nothing: the host at ${duplicateNameAt} has the same node name`,
      advice: `set a unique name on each host with ${messages.option('name')}`,
    }
  }
  if (sameAddress.length > 0) {
    yield {
      because: 'notAlive',
      message: `cannot reach other speakers: ${listed(sameAddress, maxNodes)} registered with the same IP`,
      advice: uniqueNodeIpAdvice,
    }
  }
  if (lacksConfig) {
    yield {
      because: 'otherManifests',
      message: 'has no configuration, unlike other nodes',
      advice: messages.advice.lacksConfig,
    }
  } else if (facts?.apart) {
    yield {
      because: 'otherManifests',
      message: `uses different ${messages.configNoun} than ${comparedTo}`,
      advice: messages.advice.configDiffers,
    }
  }
  for (const [applies, because] of [
    [facts?.networkUnavailable, 'nodeNetworkUnavailable'],
    [facts?.excluded, 'nodeLabeledExcludeBalancers'],
    [facts?.leaving, 'nodeToBeDeleted'],
    [facts?.held, 'heldDown'],
  ] as const) {
    const { sentence, advice } = messages.reason(because, 'layer2')
    const effect = because === 'heldDown' ? 'has the lowest priority' : 'cannot be elected'
    if (applies) yield { because, message: `${effect}: ${sentence}`, advice }
  }
}

/** Returns all known reasons why a node is ineligible or has the lowest priority. */
export function ineligibleReasonsOf(facts: EligibilityFacts): readonly IneligibleReason[] {
  return [...nodeReasons(facts), ...conditionReasons(facts)]
}
