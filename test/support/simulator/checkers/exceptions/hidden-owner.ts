import type { ClusterNode } from '../../cluster.ts'
import { type Case, challengesHealthyOwner, flapping, moves, sendsTo, type VipState } from './case.ts'

/** Two nodes claim the VIP and reach the client, but they reach neither each other nor a common peer. */
function hasHiddenOwner({ situation, claimants }: VipState): boolean {
  if (claimants.length < 2) return false

  const { reachable } = situation.from('lan')
  const peers = situation.alive.filter(node => reachable.includes(node) && !node.isWitness)
  const rivals = peers.filter(node => claimants.includes(node))
  const isRelayed = (a: ClusterNode, b: ClusterNode): boolean =>
    peers.some(relay => situation.gossips(a, relay) && situation.gossips(relay, b))
  return rivals.some(a => rivals.some(b => a !== b && !situation.connects(a, b) && !isRelayed(a, b)))
}

/** After its first announcements, an owner claims the VIP only in reply to a request or a rival's frame. */
function keepsClaiming(vip: VipState): boolean {
  const { scenario, claimants } = vip
  if (scenario.busy || scenario.resolveMs) return true
  return claimants.some(a => claimants.some(b => a !== b && sendsTo(vip, a.name, b.name)))
}

const name = 'hiddenOwner'

export const hiddenOwner: readonly Case[] = [
  { name, after: flapping, applies: vip => hasHiddenOwner(vip) && keepsClaiming(vip) },
  { name, after: moves, applies: vip => hasHiddenOwner(vip) && challengesHealthyOwner(vip) },
  // Either owner serves the client. But if one fails or yields, the other sees no reason to announce.
  { name, atEnd: ['staleCache', 'neverConverges', 'groupSplit'], applies: hasHiddenOwner },
  {
    name,
    after: ['staleCache', 'neverConverges'],
    // One owner has yielded already, and the other still cannot learn of that.
    applies: vip => hasHiddenOwner(vip) && vip.claimants.length > vip.holders.length,
  },
]
