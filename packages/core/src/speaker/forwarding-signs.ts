import type { NodeFacts, Plan } from '@carillon/model'
import { HealthCheckFailures } from '@carillon/model/unstable'

/**
 * The signs that a Kubernetes node cannot forward, root causes first. A node publishes a sign as the reason
 * of a failing health check, and its peers recognize the text, so the texts must not change.
 */
export const forwardingSigns = {
  apiServer: 'it has lost the API server, which its peers still reach',
  notReady: 'its Node is not Ready',
  kubeProxy: 'its kube-proxy has stopped answering on port 10256',
  booting: 'its Pod network does not work yet after the boot',
} as const

/** Peers may get only the first 30 characters of a reason. */
const prefixOf = (reason: string): string => reason.slice(0, 30)

type Sign = keyof typeof forwardingSigns

const prefixes = Object.entries(forwardingSigns).map(
  ([sign, text]) => [sign as Sign, prefixOf(text)] as const,
)

/** The sign that the reason of a failing check stands for, if any. */
export const signOf = (why: string | undefined): Sign | undefined =>
  prefixes.find(([, prefix]) => why?.startsWith(prefix))?.[0]

const causes: Readonly<Record<Sign, string>> = {
  ...forwardingSigns,
  // A running kube-proxy also fails the probe, for example while its Node is being deleted.
  kubeProxy: 'its kube-proxy does not report healthy on port 10256',
}

/** The effect of a sign and its cause, as a sentence that follows the node's name. */
export const describeSign = (sign: Sign): string => `may not reach Pods: ${causes[sign]}`

/** What to do about each sign. */
export const signAdvice: Readonly<Record<Sign, string>> = {
  apiServer: 'check the network path from that node to the API server',
  notReady: 'check its kubelet; "kubectl describe node" shows the cause',
  kubeProxy: 'check kube-proxy on that node, and its healthzBindAddress',
  booting: 'wait a minute for its CNI plugin to start',
}

/** Whether the reason of a failing check is only a suspicion, so that the node may well serve its VIPs. */
export const isForwardingSign = (why: string | undefined): boolean => signOf(why) !== undefined

/** Whether a node publishes one of these signs. */
export function hasSign({ inability }: NodeFacts, ...signs: readonly Sign[]): boolean {
  const reasons = [...(inability?.unserved?.values() ?? [])]
  return signs.some(sign => reasons.some(why => signOf(why) === sign))
}

/** The nodes with a sign. Such a node may keep a VIP for which the plans of its peers have no node. */
export function suspectsFor(address: string, plan: Plan): readonly string[] {
  const failures = HealthCheckFailures.in(plan.nodes).of(address)
  return failures.filter(({ why }) => isForwardingSign(why)).map(({ node }) => node)
}
