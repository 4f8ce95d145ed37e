import { type Candidate, familyOf, type RankedCandidate, rank } from '@carillon/runtime'
import type { Cluster } from './cluster.ts'
import { candidatesFor } from './layer2/candidate-set.ts'
import { type Election, type ElectionOverrides, electionFor } from './layer2/elect-owner.ts'
import { layer2IneligibleReason } from './layer2/intent.ts'
import { preferenceOf } from './layer2/node-matcher.ts'
import type { PreferredOwners } from './layer2/preferred-owner.ts'
import { preferenceLevels } from './layer2/ranking.ts'
import { heldBy, ownerOf, type ServiceRecord } from './record.ts'

/** The parts of a plan that determine the candidates and their order. */
interface Nodes {
  readonly cluster: Cluster
  readonly claimants: PreferredOwners | undefined
  readonly rivals?: ElectionOverrides['rivals']
}

/** The candidates in failover order, grouped into tiers whose ranks differ only by preferences. */
type Tiers = readonly (readonly RankedCandidate[])[]

/** The node with another configuration that would hold an address without its owner, as during a rolling reload. */
export function rivalOf({ rivals }: Nodes, address: string, owner: string): string | undefined {
  const rival = rivals?.get(address)?.node
  return rival === owner ? undefined : rival
}

/** The addresses of a Service that share one election, and their owner. */
export class Placement {
  readonly addresses: readonly string[]
  /** The elected node, if any. */
  readonly owner: string | undefined
  /**
   * The key that is hashed for the election: the first address, or its host part if the IPv6 prefix is dynamic, or
   * `namespace/name` of the sync group.
   */
  readonly electedBy: string | undefined
  readonly #nodes: Nodes
  readonly #layer2: ServiceRecord['layer2']
  readonly #syncElection: Election | undefined

  constructor(
    addresses: readonly string[],
    owner: string | undefined,
    electedBy: string | undefined,
    nodes: Nodes,
    { layer2, elections }: Pick<ServiceRecord, 'layer2'> & Partial<Pick<ServiceRecord, 'elections'>>,
  ) {
    this.addresses = addresses
    this.owner = owner
    this.electedBy = electedBy
    this.#nodes = nodes
    this.#layer2 = layer2
    this.#syncElection = elections?.find(({ sync }) => sync)
  }

  /** The candidates with score and digest, in the order of their ranks. Sticky owners and spreading can override that: see `succession`. Empty if no election is held. */
  standings(): readonly RankedCandidate[] {
    return this.#tiers().flat()
  }

  /**
   * Why the owner beat the next candidate. Undefined if there is no other candidate.
   *
   * - `place`: the other candidates are unhealthy or in hold-down, reach the clients less well, or lack ready local endpoints.
   * - `preference`: an advertisement prefers the owner.
   * - `digest`: the owner has the smallest hash.
   * - `claim`: the ranking was overridden by `--sticky`, by `--spread`, or to keep a Service's addresses on
   *   different nodes.
   */
  get decision(): 'place' | 'preference' | 'digest' | 'claim' | undefined {
    const tiers = this.#tiers()
    const [[first, second] = []] = tiers
    if (this.owner === undefined || !first || (!second && tiers.length === 1)) return undefined
    if (first.node !== this.owner) return 'claim'
    if (!second) return 'place'
    return first.score > second.score ? 'preference' : 'digest'
  }

  #tiers(): Tiers {
    const layer2 = this.#layer2
    const first = this.electedBy
    if (!layer2 || layer2.refused || first === undefined) return []
    const { cluster } = this.#nodes
    const tiers = new Map<number, Candidate[]>()
    const add = (tier: number, candidate: Candidate): void => {
      const candidates = tiers.get(tier) ?? []
      tiers.set(tier, candidates)
      candidates.push(candidate)
    }
    if (this.#syncElection) {
      if (this.owner === undefined) return []
      const { scores } = this.#syncElection.group.candidatesAmong(cluster)
      for (const [node, facts] of cluster) {
        const score = scores.get(node)
        if (score === undefined || layer2IneligibleReason(layer2, facts)) continue
        const tier = Math.floor(score / preferenceLevels)
        add(tier, { node, score: score - tier * preferenceLevels })
      }
    } else {
      const { scores } = candidatesFor({ ...layer2, family: familyOf(first) }, cluster)
      for (const [node, score] of scores) {
        const preference = preferenceOf(layer2.ads, cluster.get(node)?.labels)
        add(score - preference, { node, score: preference })
      }
    }
    return [...tiers].sort(([a], [b]) => b - a).map(([, candidates]) => rank(first, candidates))
  }

  /** The failover order, which all reports use: the owner, the other candidates, and then a node with another configuration. */
  succession(): readonly string[] {
    const tiers = this.#tiers()
    const names = tiers.flat().map(({ node }) => node)
    const { owner } = this
    if (owner === undefined) return names

    // As in `electOwner`, a preferred owner beats the hash, but not a higher score.
    const { claimants } = this.#nodes
    const afterFailure = claimants?.without ? claimants.without(owner) : claimants
    const preferred = afterFailure?.get(this.electedBy ?? '')
    const standbys = topCandidatesWithout(owner, tiers)
    const next = [preferred?.node, preferred?.backup].find(node => node && standbys.includes(node))
    const rival = rivalOf(this.#nodes, this.addresses[0] ?? '', owner)
    return [...new Set([owner, next, ...names, rival])].filter(node => node !== undefined)
  }
}

/** The candidates that have the highest score once the owner has failed. */
function topCandidatesWithout(owner: string, tiers: Tiers): readonly string[] {
  const remaining = tiers.map(tier => tier.filter(({ node }) => node !== owner))
  const best = remaining.find(tier => tier.length > 0) ?? []
  return best.filter(({ score }) => score === best[0]?.score).map(({ node }) => node)
}

/**
 * Groups the addresses of a Service by election. There is a single group, unless the Service has several
 * addresses of a family: then each address or dual-stack pair has its own.
 */
export function placementsOf(record: ServiceRecord, nodes: Nodes): readonly [Placement, ...Placement[]] {
  const addresses = heldBy(record)
  const { assignment, elections, owners } = record
  const first = elections[0]?.address
  if (elections.every(({ address }) => address === first))
    return [new Placement(addresses, ownerOf(record), first, nodes, record)]
  const pairKeys = addresses.map(address => electionFor(address, elections, assignment)?.address)
  const among = (pairKey: string | undefined): Placement => {
    const isOurs = (_: unknown, i: number): boolean => pairKeys[i] === pairKey
    const owner = ownerOf({ owners: owners.filter(isOurs) })
    return new Placement(addresses.filter(isOurs), owner, pairKey, nodes, record)
  }
  const others = new Set(pairKeys.filter(pairKey => pairKey !== first))
  return [among(first), ...[...others].map(among)]
}
