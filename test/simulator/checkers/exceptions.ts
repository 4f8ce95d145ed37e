import type { Cluster } from '../cluster.ts'
import type { Situation } from './situation.ts'

/** A situation that no node can tell apart from another one. docs/failover.md explains each. */
interface Exception {
  /** The invariants that may be violated while it lasts. */
  readonly during?: readonly string[]
  /** The invariants whose violation may begin during the situation or as it ends, and may outlast it. */
  readonly after?: readonly string[]
  applies(situation: Situation, cluster: Cluster): boolean
}

const moves = ['bystander', 'preempted']

export const exceptions: Readonly<Record<string, Exception>> = {
  quietSegment: {
    during: ['unowned', 'staleCache'],
    after: moves,
    applies: (situation, { scenario }) => !scenario.gateway && situation.from('lan').isolated.length > 0,
  },
  clientCutOff: {
    after: ['staleCache', 'neverConverges'],
    // The nodes reach each other's hosts, so their links seem to work.
    applies: (situation, { nodes }) =>
      situation.from('lan').reachable.length === 0 &&
      nodes.some(a => nodes.some(b => a !== b && situation.connects(a, b))),
  },
  hiddenOwner: {
    after: ['staleCache', ...moves],
    applies(situation) {
      const { reachable, isolated } = situation.from('lan')
      return isolated.some(a => reachable.includes(a) && reachable.some(b => !situation.connects(a, b)))
    },
  },
  evenSplit: {
    after: moves,
    applies(situation, { scenario }) {
      const { reachable, isolated } = situation.from('lan')
      const grouped = situation.alive.filter(node => !isolated.includes(node))
      const near = grouped.filter(node => reachable.includes(node)).length
      return scenario.sticky === true && near > 1 && 2 * near <= scenario.nodes && grouped.length - near > 1
    },
  },
  lastWriterDown: {
    during: ['lastHook', 'lastEvent', 'lastClaim'],
    applies: ({ alive }, { nodes }) => alive.length < nodes.length,
  },
}
