import type { RankedCandidate } from '@carillon/runtime'
import type { Assignment } from '../allocation/assignment.ts'
import type { AddressPlan } from './layer2/address-plan.ts'
import type { CheckResult } from './node-verdict.ts'
import { type ReasonText, reasonText, type Verdict } from './node-verdict.ts'
import type { Plan } from './plan.ts'
import type { Protocol } from './protocol.ts'

/** The node verdict of one node, with its explanation. */
export interface NodeExplanation {
  readonly protocol: Protocol
  readonly node: string
  readonly verdict: Verdict
  /** The text for a node that does not announce. */
  readonly meaning: ReasonText | undefined
  /** The eligibility checks in order. The last check determined the node verdict. */
  readonly gates: readonly CheckResult[]
}

/** A candidate in the failover order. */
export interface FailoverCandidate {
  readonly node: string
  readonly score: number
  /** SHA-256 of `node#address`, 64 hexadecimal digits. */
  readonly digest: string
  /** Why the candidate ranks above the next: a higher score or a smaller digest. Undefined for the last candidate, and where sticky owners or spreading decide. */
  readonly aheadBy: 'score' | 'digest' | undefined
}

/** The data of `carillon explain`. */
export interface Explanation {
  readonly service: string
  readonly state: Assignment['state']
  readonly pool: string | undefined
  readonly reason: Assignment['reason']
  readonly addresses: readonly AddressPlan[]
  readonly protocols: readonly Protocol[]
  /** The address that is hashed to compute the failover order. */
  readonly electedBy: string | undefined
  /** The failover order. */
  readonly succession: readonly FailoverCandidate[]
  /** The node verdicts of every known node, by protocol and name; empty unless an address is assigned. */
  readonly nodes: readonly NodeExplanation[]
}

const hex = (bytes: Uint8Array): string =>
  Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('')

/** Annotates each ranked candidate with the reason why it ranks above the next. */
export const explainRanking = (ranking: readonly RankedCandidate[]): readonly FailoverCandidate[] =>
  ranking.map(({ node, score, digest }, i) => {
    const next = ranking[i + 1]
    const aheadBy = next && (score > next.score ? 'score' : 'digest')
    return { node, score, digest: hex(digest), aheadBy }
  })

/** The ranked candidates in failover order. `aheadBy` is undefined where something other than the ranks decides. */
function explainOrder(
  ranking: readonly RankedCandidate[],
  order: readonly string[],
): readonly FailoverCandidate[] {
  const explained = explainRanking(ranking)
  const places = new Map(ranking.map(({ node }, place) => [node, place]))
  const ranked = order.flatMap(node => places.get(node) ?? [])
  return ranked.map((place, i) => {
    const candidate = explained[place] as FailoverCandidate
    return ranked[i + 1] === place + 1 ? candidate : { ...candidate, aheadBy: undefined }
  })
}

/** Explains a Service, by `namespace/name`; undefined when the plan does not have it. */
export function explain(plan: Plan, key: string): Explanation | undefined {
  const service = plan.services.get(key)
  if (!service) return undefined
  const ranking = service.standings()
  const assigned = service.state === 'assigned'
  return {
    service: key,
    state: service.state,
    pool: service.pool,
    reason: service.reason,
    addresses: assigned ? service.addresses.flatMap(address => plan.addresses.get(address) ?? []) : [],
    protocols: service.protocols,
    electedBy: ranking.length > 0 ? service.placement.electedBy : undefined,
    succession: explainOrder(ranking, service.succession()),
    nodes: assigned
      ? service.protocols.flatMap(protocol =>
          [...plan.nodes.keys()].sort().map((node): NodeExplanation => {
            const verdict = service.verdict(node, protocol)
            const meaning = verdict.speak ? undefined : reasonText(verdict.because, protocol)
            return { protocol, node, verdict, meaning, gates: service.gates(node, protocol) }
          }),
        )
      : [],
  }
}
