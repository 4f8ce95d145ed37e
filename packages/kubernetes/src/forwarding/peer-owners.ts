import type { Speaker } from '@carillon/core'
import { HealthCheckFailures } from '@carillon/model/unstable'

/**
 * The layer 2 VIPs that a healthy peer announces, with that peer. A node without the API server follows these owners. By its own
 * endpoints it may be the only candidate, as for a `Local` Service whose Pod has left.
 */
export function peerOwners({
  node,
  plan,
  outcomes,
}: Pick<Speaker, 'node' | 'plan' | 'outcomes'>): ReadonlyMap<string, string> {
  const owners = new Map<string, string>()
  if (!plan) return owners

  const failures = HealthCheckFailures.in(plan.nodes)
  const peers = [...plan.nodes.values()].filter(({ name, alive }) => alive && name !== node)
  for (const [address, planned] of plan.addresses) {
    if (planned.node === undefined) continue
    // Two stale nodes must not yield to each other.
    const failing = new Set(failures.of(address).map(failure => failure.node))
    const owner = peers.find(
      ({ name }) => !failing.has(name) && outcomes.of(name, address)?.state === 'announced',
    )
    if (owner) owners.set(address, owner.name)
  }
  return owners
}
