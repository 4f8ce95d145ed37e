import { nameOf } from '../../scenario.ts'
import type { Case, VipState } from './case.ts'

/** An isolated node holds the VIP, and takes itself for the last member because its peer has stopped. */
function holdsAsLastMember({ situation, scenario, cluster, holders }: VipState): boolean {
  if (!scenario.silent || !situation.has('stop')) return false

  const { reachable, isolated } = situation.from('lan')
  // A last member whose default gateway is silent knows that it is cut off.
  const unaware = isolated.filter(
    node => !scenario.defaultRoute || (reachable.includes(node) && situation.affects(node)),
  )
  if (!unaware.some(node => holders.includes(node))) return false
  if (isolated.length === situation.running.length) return true
  return situation.faults.some(
    ({ kind, node }) =>
      kind === 'stop' && unaware.some(last => situation.gossips(last, cluster.node(nameOf(node)))),
  )
}

export const lastMember: readonly Case[] = [
  { name: 'lastMember', after: ['notSilent'], applies: holdsAsLastMember },
]
