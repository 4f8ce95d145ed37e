import type { NodeFacts, Plan } from '@carillon/model'
import { HealthCheckFailures } from '@carillon/model/unstable'
import { type ForwardingSign, forwardingSigns, isForwardingSign, signOf } from '@carillon/runtime/unstable'

const causes: Readonly<Record<ForwardingSign, string>> = {
  ...forwardingSigns,
  // A running kube-proxy also fails the probe, for example while its Node is being deleted.
  kubeProxy: 'its kube-proxy does not report healthy on port 10256',
}

/** The effect of a sign and its cause, as a sentence that follows the node's name. */
export const describeSign = (sign: ForwardingSign): string => `may not reach Pods: ${causes[sign]}`

/** What to do about each sign. */
export const signAdvice: Readonly<Record<ForwardingSign, string>> = {
  apiServer: 'check the network path from that node to the API server',
  notReady: 'check its kubelet; "kubectl describe node" shows the cause',
  kubeProxy: 'check kube-proxy on that node, and its healthzBindAddress',
  booting: 'wait a minute for its CNI plugin to start',
}

/** Whether a node publishes one of these signs. */
export function hasSign({ inability }: NodeFacts, ...signs: readonly ForwardingSign[]): boolean {
  const reasons = [...(inability?.unserved?.values() ?? [])]
  return signs.some(sign => reasons.some(why => signOf(why) === sign))
}

/** The nodes with a sign. Such a node may keep a VIP for which the plans of its peers have no node. */
export function suspectsFor(address: string, plan: Plan): readonly string[] {
  const failures = HealthCheckFailures.in(plan.nodes).of(address)
  return failures.filter(({ why }) => isForwardingSign(why)).map(({ node }) => node)
}
