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
const prefixes = Object.values(forwardingSigns).map(prefixOf)

/** Whether the reason of a failing check is only a suspicion, so that the node may well serve its VIPs. */
export const isForwardingSign = (why: string | undefined): boolean =>
  prefixes.some(prefix => why?.startsWith(prefix))

/** Whether a node publishes one of these signs. */
export function hasSign(
  { inability }: NodeFacts,
  ...signs: readonly (keyof typeof forwardingSigns)[]
): boolean {
  const reasons = [...(inability?.unserved?.values() ?? [])]
  return signs.some(sign => reasons.some(why => why.startsWith(prefixOf(forwardingSigns[sign]))))
}

/** The nodes with a sign. Such a node may keep a VIP for which the plans of its peers have no node. */
export function suspectsFor(address: string, plan: Plan): readonly string[] {
  const failures = HealthCheckFailures.in(plan.nodes).of(address)
  return failures.filter(({ why }) => isForwardingSign(why)).map(({ node }) => node)
}
