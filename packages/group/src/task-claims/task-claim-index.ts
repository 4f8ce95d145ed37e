import { type ElectionMode, modeOf } from '../elections/election-claims.ts'
import { TaskClaimTable } from './task-claim-table.ts'
import type { TaskClaims } from './task-claims.ts'

/** A live peer with its claims. `claims` is replaced, never modified. */
export interface PeerWithTaskClaims {
  readonly name: string
  readonly claims: TaskClaims
}

/** A peer in the index. */
export interface IndexedPeer extends PeerWithTaskClaims {
  readonly mode: ElectionMode
  /** The tokens of the claims that have the leader flag, by key. */
  readonly leads: ReadonlyMap<string, number>
}

interface PeerEntry extends IndexedPeer {
  readonly leads: Map<string, number>
}

/** What an update has changed, apart from the leaders of tasks. */
export interface IndexChanges {
  /** The set of peers, or the mode of a peer. */
  peers: boolean
  /** Possibly the candidates of a task, their priorities or a successor. Implied by `peers`. */
  candidates: boolean
}

const none: ReadonlyMap<string, number> = new Map()

/** The peers' leader claims, indexed by task. An update reads only the claims that have changed. */
export class TaskClaimIndex {
  /** The highest token in any claim so far. */
  highestToken = 0
  readonly #peers = new Map<string, PeerEntry>()
  readonly #leaders = new Map<string, Map<string, number>>()

  get peers(): ReadonlyMap<string, IndexedPeer> {
    return this.#peers
  }

  /** The peers that claim to lead a task, with their tokens. */
  leaders(key: string): ReadonlyMap<string, number> {
    return this.#leaders.get(key) ?? none
  }

  /** Calls `changed` for each key whose leaders change. */
  update(peers: readonly PeerWithTaskClaims[], changed: (key: string) => void): IndexChanges {
    const changes: IndexChanges = { peers: false, candidates: false }
    for (const { name, claims } of peers) {
      const before = this.#peers.get(name)
      if (before?.claims === claims) continue
      const leads = before?.leads ?? new Map<string, number>()
      const peer: PeerEntry = { name, claims, mode: modeOf(claims), leads }
      this.#peers.set(name, peer)
      changes.peers ||= peer.mode !== before?.mode
      const changedClaims = before && TaskClaimTable.changesBetween(before.claims, claims)
      if (!changedClaims) {
        changes.candidates = true
        for (const key of leads.keys()) if (!claims.has(key)) this.#setLeader(peer, key, undefined, changed)
      }
      ;(changedClaims ?? claims).forEach((claim, key) => {
        if (claim.token > this.highestToken) this.highestToken = claim.token
        // A priority or a successor is a pseudo-claim that keeps its leader flag when its token changes.
        changes.candidates ||= claim.leads && leads.has(key)
        this.#setLeader(peer, key, claim.leads ? claim.token : undefined, changed)
      })
    }
    if (this.#peers.size > peers.length) {
      changes.peers = true
      const live = new Set(peers.map(({ name }) => name))
      for (const peer of this.#peers.values()) {
        if (live.has(peer.name)) continue
        this.#peers.delete(peer.name)
        for (const key of peer.leads.keys()) this.#setLeader(peer, key, undefined, changed)
      }
    }
    changes.candidates ||= changes.peers
    return changes
  }

  /** Records the token with which a peer leads a task; undefined if the peer is not the leader. */
  #setLeader(
    { name, leads }: PeerEntry,
    key: string,
    token: number | undefined,
    changed: (key: string) => void,
  ): void {
    if (leads.get(key) === token) return
    const leaders = this.#leaders.get(key) ?? new Map<string, number>()
    if (token === undefined) {
      leads.delete(key)
      leaders.delete(name)
    } else {
      leads.set(key, token)
      leaders.set(name, token)
    }
    if (leaders.size > 0) this.#leaders.set(key, leaders)
    else this.#leaders.delete(key)
    changed(key)
  }
}
