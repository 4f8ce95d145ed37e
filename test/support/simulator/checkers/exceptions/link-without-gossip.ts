import { type Fault, nameOf, segmentOf } from '../../scenario.ts'
import { type Case, knowsGateway, moves, outages, type VipState } from './case.ts'

/** Until a node has noticed the outage, the verdicts cannot show it either. */
const linkOutages = [...outages, 'neverConverges', 'groupSplit', 'deadButServing']

/** The peers need this long to find a dead port by probes. */
const probingMs = 12_000

/** The faults of the link without gossip that hit a node which claims the VIP, or which may be elected. */
function portFaults({ situation, scenario, address, claimants, holders }: VipState): readonly Fault[] {
  if (segmentOf(address) !== 'wan' && !scenario.syncGroup) return []
  const isConcerned = (node: number): boolean =>
    holders.length === 0 || claimants.some(({ name }) => name === nameOf(node))
  return situation.faults.filter(({ segment, node }) => segment === 'wan' && isConcerned(node))
}

/** The port drops frames but keeps its carrier, so the node does not notice. */
const hasDeadPort = (vip: VipState): boolean => portFaults(vip).some(({ kind }) => kind !== 'unplug')

const name = 'linkWithoutGossip'

export const linkWithoutGossip: readonly Case[] = [
  { name, after: moves, applies: hasDeadPort },
  {
    name,
    after: linkOutages,
    // Without a neighbour on the link, the peers cannot tell whose port is dead.
    limitMs: scenario => (knowsGateway(scenario) ? probingMs : undefined),
    applies: hasDeadPort,
  },
  {
    name,
    after: [...linkOutages, ...moves],
    limitMs: () => probingMs,
    // A hold-down outranks the loss of one link.
    applies: vip => Boolean(vip.scenario.holdDownMs) && portFaults(vip).length > 0,
  },
]
