import { convergenceMs } from '../../site/router.ts'
import { handoverMs } from '../deadlines.ts'
import { nodeNames } from '../scenario.ts'
import { fitness, routedFitnessOf } from '../world.ts'
import { type Condition, episodesOf } from './conditions.ts'
import type { Finding, Rule } from './finding.ts'
import type { Span, VipHistory } from './vip-history.ts'

/** The forwarding table follows the speakers with a delay. */
const maxMs = convergenceMs + handoverMs

/** A next hop is less fit than another node. A drained node is ineligible, so it must lose its traffic before its route ends. */
function hasWrongNextHop({ nextHops, phase }: Span, { address }: VipHistory): boolean {
  const isFitter = (rival: string, hop: string): boolean =>
    phase.worlds.every(world => routedFitnessOf(world, address, rival) > routedFitnessOf(world, address, hop))
  return nextHops.some(hop => nodeNames.some(rival => isFitter(rival, hop)))
}

function lacksHealthyNextHop({ nextHops, phase }: Span, { address }: VipHistory): boolean {
  // While an edit of `localPref` is pending, the router prefers the nodes that have the higher value.
  const preferences = new Set(phase.worlds.map(world => JSON.stringify(world.entries.get(address)?.bgp)))
  if (preferences.size > 1 && nextHops.length > 0) return false

  const others = nodeNames.filter(node => !nextHops.includes(node))
  return others.some(node =>
    phase.worlds.every(world => routedFitnessOf(world, address, node) === fitness.healthy),
  )
}

const conditions: readonly (readonly [Rule, Condition])[] = [
  ['wrongNextHop', hasWrongNextHop],
  ['missingNextHop', lacksHealthyNextHop],
]

/** Every next hop accepts the VIP at every moment, and the router selects exactly the fittest nodes. No transient applies. */
export function* judgeNextHops(vip: VipHistory): Generator<Finding> {
  const { address, scenario, observations } = vip
  const isCarried = scenario.bgp && (scenario.dualStack || !address.includes(':'))
  if (!isCarried) return

  for (const { kind, at, node } of observations)
    if (kind === 'dropsRouted')
      yield {
        rule: 'routedBlackHole',
        address,
        at,
        message: `${node} is a next hop, but does not accept the VIP`,
      }

  for (const [rule, condition] of conditions)
    for (const episode of episodesOf(vip, condition)) {
      const { from, nextHops } = episode[0] as Span
      const ms = Math.round((episode.at(-1) as Span).to - from)
      const message = `for ${ms} ms; routed to ${nextHops.join(' and ') || 'no node'}`
      if (ms > maxMs) yield { rule, address, at: from, ms, message }
    }
}
