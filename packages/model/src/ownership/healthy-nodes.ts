import type { Node } from '../resources/node.ts'

const outOfService = 'node.kubernetes.io/out-of-service'

const isHealthy = ({ spec, status }: Node): boolean =>
  !spec.taints.some(({ key }) => key === outOfService) &&
  !status.conditions.some(condition => condition.type === 'Ready' && condition.status !== 'True')

/**
 * The nodes that may be elected without gossip: Ready, and not tainted as out of service. If no node
 * qualifies, the control plane has probably lost contact with all nodes, so all of them are returned.
 */
export function healthyNodes(nodes: readonly Node[]): ReadonlySet<string> {
  const healthy = nodes.filter(isHealthy)
  return new Set((healthy.length > 0 ? healthy : nodes).map(({ metadata }) => metadata.name))
}
