import { Quorum, type QuorumOptions } from '../quorum/quorum.ts'
import { defaultQuorumLeaseMs, type ElectionOptions } from './election-options.ts'
import type { Elections } from './elections.ts'
import { GossipElections, type GossipElectionsOptions } from './gossip-elections.ts'

/** Starts the kind of leader election that the options select. */
export async function openElections(
  parts: GossipElectionsOptions & Pick<QuorumOptions, 'transport' | 'gossip'>,
  options: ElectionOptions,
): Promise<Elections> {
  const { leases, quorum, quorumLeaseMs: leaseMs = defaultQuorumLeaseMs, quorumMarginMs: marginMs } = options
  const components = { ...parts, stopTimeoutMs: options.stopTimeoutMs }
  if (quorum !== undefined)
    return new GossipElections({
      ...components,
      quorum: new Quorum({ ...components, quorum, leaseMs, marginMs }),
    })
  if (!leases) return new GossipElections(components)
  // Loaded on demand, to save the memory of the Kubernetes client.
  const { KubernetesElections } = await import('./kubernetes-elections.ts')
  return KubernetesElections.open({ ...components, ...leases })
}
