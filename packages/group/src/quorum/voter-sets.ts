import type { Logger } from '@carillon/runtime'
import { claimId } from '../elections/election-claims.ts'
import type { PeerWithTaskClaims } from '../task-claims/task-claim-index.ts'
import type { TaskClaims } from '../task-claims/task-claims.ts'

/** The `quorum` option, with each name replaced by its `claimId`. Without voters, every member votes. */
interface VoterSet {
  readonly needed: number
  readonly voters: readonly number[]
}

export const majorityOf = (count: number): number => Math.floor(count / 2) + 1

/** The key of a pseudo-claim: the first has `needed` as its token, and the others a voter each. */
const keyAt = (index: number): string => `fffffffe${index.toString(16).padStart(4, '0')}`

/** Undefined for a member without the option. */
function voterSetOf(claims: TaskClaims): VoterSet | undefined {
  const tokens: number[] = []
  for (let claim = claims.get(keyAt(0)); claim; claim = claims.get(keyAt(tokens.length)))
    tokens.push(claim.token)
  const [needed, ...voters] = tokens
  return needed === undefined ? undefined : { needed, voters }
}

/** Whether every quorum of `a` shares a voter with every quorum of `b`. */
export function intersect(a: VoterSet, b: VoterSet): boolean {
  const shared = a.voters.filter(voter => b.voters.includes(voter)).length
  const neededShared = ({ needed, voters }: VoterSet): number =>
    Math.max(0, needed - (voters.length - shared))
  return neededShared(a) + neededShared(b) > shared
}

/**
 * Compares this member's voters with those of its peers. A conflict lasts until the peer has other voters, or leaves. If one of
 * this member's voters only becomes unreachable, its conflict stays, because it may lead on the other side of a partition.
 */
export class VoterSets {
  /** The pseudo-claims that publish this member's voters. */
  readonly claims: TaskClaims
  /** The peers that could be elected at the same time as this member. */
  readonly conflicts: Set<string> = new Set()
  readonly #name: string
  readonly #own: VoterSet
  readonly #log: Logger

  constructor(name: string, quorum: number | readonly string[], log: Logger) {
    this.#name = name
    this.#log = log.child({ quorum })
    this.#own =
      typeof quorum === 'number'
        ? { needed: Math.min(quorum, 2 ** 32), voters: [] }
        : { needed: majorityOf(quorum.length), voters: quorum.map(claimId) }
    const tokens = [this.#own.needed, ...this.#own.voters]
    this.claims = new Map(tokens.map((token, i) => [keyAt(i), { leads: false, token }]))
  }

  /** @param peers the live peers that have the `quorum` option */
  update(peers: readonly PeerWithTaskClaims[]): void {
    let members: readonly number[] | undefined
    const named = (set: VoterSet): VoterSet => {
      if (set.voters.length > 0) return set
      members ??= [this.#name, ...peers.map(({ name }) => name)].map(claimId)
      return { needed: Math.max(set.needed, majorityOf(members.length)), voters: members }
    }
    for (const name of this.conflicts)
      if (!peers.some(peer => peer.name === name) && !this.#own.voters.includes(claimId(name)))
        this.conflicts.delete(name)
    for (const { name, claims } of peers) {
      const other = voterSetOf(claims)
      if (
        !other ||
        other.voters.length + this.#own.voters.length === 0 ||
        intersect(named(this.#own), named(other))
      )
        this.conflicts.delete(name)
      else if (!this.conflicts.has(name)) {
        this.conflicts.add(name)
        this.#log.error(
          { member: name },
          `${name} has other voters, whose majority could elect a second leader; this member starts no task until the quorum options differ by at most one voter`,
        )
      }
    }
  }
}
