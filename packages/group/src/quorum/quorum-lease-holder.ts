import type { Clock, TermLease } from '@carillon/runtime'
import { EventEmitter } from 'eventemitter3'
import {
  maxChanges,
  memberId,
  type QuorumLeaseChange,
  type QuorumLeaseRequest,
  type QuorumLeaseResponse,
  votes,
} from './quorum-lease-messages.ts'
import { VoterLink } from './voter-link.ts'

/** Heartbeats in the usable share of a lease: eight per lease with the default margin. */
const heartbeatsPerShare = 7.2
/** Heartbeats for which a bid may keep a minority of the votes. */
const maxSplitHeartbeats = 3

interface QuorumLease {
  readonly token: number
  readonly bidAt: number
  state: 'bidding' | 'held' | 'lost'
  validUntil: number
  splitHeartbeats: number
}

/** Events of a `QuorumLeaseHolder`. `key` is a task key. */
export interface QuorumLeaseEvents {
  acquired: (key: string) => void
  /** The bid has failed and is released. The next bid needs a new token, and should wait for `backoffMs`. */
  rejected: (key: string, backoffMs: number) => void
  /** The lease is about to expire: the task must be aborted now. Call `release` once the task has stopped. */
  lost: (key: string) => void
  /** The deadlines of the leases may have changed. */
  renewed: () => void
  /** A member has gained a quorum. */
  reachable: () => void
  /** Emitted with each heartbeat while too few voters have responded for half a lease. */
  interrupted: () => void
  /** The result of `hasQuorum` has changed for some member. */
  'quorum:changed': () => void
}

interface QuorumLeaseHolderOptions {
  readonly clock: Clock
  readonly random: () => number
  readonly leaseMs: number
  readonly marginMs?: number | undefined
  /** Best effort. Must not deliver synchronously. */
  readonly send: (voter: string, request: QuorumLeaseRequest) => void
}

/**
 * The proposer of PaxosLease (Trencseni, Gazso and Reinhardt, 2012), with the fencing token as the ballot
 * number. A voter grants a task to one session at a time, and a heartbeat renews all grants of a session. No
 * holder proposes another holder's lease, so the prepare and propose phases are one round trip.
 *
 * Invariants. (1) A voter keeps a grant for `leaseMs` from the receipt of the last heartbeat, unless the holder
 * releases it, and makes no grant in its first `leaseMs`, so it needs no disk. (2) The holder relies on a grant
 * for `usableShare` of that time from when it sent the heartbeat, so it stops first if clock rates differ by
 * less than the rest. (3) A lease is held only while a quorum of such grants exists, and a lost lease never
 * resumes. Any two quorums share a voter, so a task has at most one holder. (4) A bid wins only with a token
 * above every token that its voters have granted for the task, so tokens rise unless the shared voter has
 * restarted. In a split vote the lower bid is outbid and releases its grants, and the higher bid wins.
 */
export class QuorumLeaseHolder extends EventEmitter<QuorumLeaseEvents> {
  readonly heartbeatMs: number
  /** The highest token that any voter has reported. */
  highestToken = 0
  readonly #options: QuorumLeaseHolderOptions
  /** The share of a lease on which the holder relies. The rest covers clock drift, and lets the task stop. */
  readonly #usableShare: number
  readonly #id: number
  readonly #leases = new Map<string, QuorumLease>()
  readonly #links = new Map<string, VoterLink>()
  /** The number of voters that have a session with each member, by member ID. */
  readonly #sessionCounts = new Map<string, number>()
  #withQuorum = new Set<string>()
  #needed = Number.POSITIVE_INFINITY
  #sequence = 0
  /** No held lease expires before this time. */
  #nextExpiry = Number.POSITIVE_INFINITY
  #cancelHeartbeat: () => void
  #cancelExpiry: () => void = () => {}
  #cancelFlush: (() => void) | undefined

  constructor(options: QuorumLeaseHolderOptions) {
    super()
    this.#options = options
    this.#id = Math.floor(options.random() * 2 ** 48)
    const { leaseMs, marginMs = leaseMs / 10 } = options
    this.#usableShare = 1 - marginMs / leaseMs
    this.heartbeatMs = (leaseMs - marginMs) / heartbeatsPerShare
    this.#cancelHeartbeat = options.clock.after(0, () => this.#heartbeat())
  }

  /** Sets the voters, and the number of votes that a lease needs. */
  setVoters(voters: ReadonlySet<string>, needed: number): void {
    for (const [voter, link] of this.#links) {
      if (voters.has(voter)) continue
      link.setMembers('', this.#sessionCounts)
      this.#links.delete(voter)
      // A new link to this voter would end the session, so no lease may go on relying on its grants.
      this.#recount()
    }
    this.#renew()
    this.#needed = needed
    for (const voter of voters) if (!this.#links.has(voter)) this.#links.set(voter, new VoterLink(voter))
    this.#updateQuorums()
  }

  /** Whether a quorum of voters reports a session with a member. */
  hasQuorum(member: string): boolean {
    return this.#withQuorum.has(memberId(member))
  }

  /** The voters that have answered a request of the last `ms`. */
  responders(ms: number): readonly Pick<VoterLink, 'voter' | 'isStarting'>[] {
    const since = this.#options.clock.now() - ms
    return [...this.#links.values()].filter(({ answeredAt }) => answeredAt >= since)
  }

  /** Reports the leases that have run out before their timer could fire. */
  checkExpiry(): void {
    if (this.#options.clock.now() >= this.#nextExpiry) this.#renew()
  }

  /** The lease that was just acquired for a task. */
  leaseOf(key: string): TermLease {
    const lease = this.#leases.get(key)
    return {
      remainingMs: () => {
        const now = this.#options.clock.now()
        this.checkExpiry()
        if (lease?.state !== 'held' || lease !== this.#leases.get(key)) return 0
        lease.validUntil = Math.max(lease.validUntil, this.#validUntil(key, lease))
        return lease.validUntil - now
      },
      continues: token => {
        // Every quorum shares a voter with the quorum of another member's term, and that voter's series would be younger.
        const witnesses = [...this.#links.values()].filter(link => {
          const since = link.soleSince.get(key) ?? 0
          return link.grants.get(key) === lease?.token && since > 0 && since <= token
        })
        return witnesses.length >= this.#needed
      },
      watch: listener => {
        const [renewed, reachable] = [() => listener('renewed'), () => listener('reachable')]
        this.on('renewed', renewed).on('reachable', reachable)
        return () => void this.off('renewed', renewed).off('reachable', reachable)
      },
    }
  }

  /** Bids for a task. Ends in `acquired` or `rejected`. A token must not be used twice. */
  acquire(key: string, token: number): void {
    const bidAt = this.#options.clock.now()
    this.#leases.set(key, { token, bidAt, state: 'bidding', validUntil: 0, splitHeartbeats: 0 })
    this.#changed(key)
  }

  /** Releases a lease or withdraws a bid. */
  release(key: string): void {
    if (this.#leases.delete(key)) this.#changed(key)
  }

  receive(from: string, response: QuorumLeaseResponse): void {
    // Before the response counts: it must not revive a lease that expired while the process was paused.
    this.checkExpiry()
    const link = this.#links.get(from)
    if (!link || response.holder !== this.#id) return
    const index = link.pending.findIndex(({ sequence }) => sequence === response.sequence)
    const request = link.pending.splice(0, index + 1).at(-1)
    if (!request) return
    this.highestToken = Math.max(this.highestToken, response.highestToken)
    link.answeredAt = request.sentAt
    link.isStarting = response.isStarting === true
    if (response.session !== request.session) {
      // The session has expired early by this holder's clock, so that clock has stood still, as in a paused VM.
      const hasMissedTime = response.isStarting === false && link.validUntil > request.sentAt
      link.reset(response.session, this.#leases.keys())
      if (hasMissedTime) this.#recount()
      this.#send(link)
      return
    }
    link.validUntil = request.sentAt + this.#usableShare * Math.min(response.leaseMs, this.#options.leaseMs)
    for (const [i, change] of request.changes.entries()) {
      const isOutdated = request.sequence <= (link.unsent.get(change[0]) ?? 0)
      if (!isOutdated) this.#count(link, change, response.votes[i], response.soleSince?.[i])
    }
    if (link.unsent.size > 0 && !link.isBusy) this.#send(link)
    this.emit('renewed')
    if (response.members === link.members) return
    link.setMembers(response.members, this.#sessionCounts)
    this.#updateQuorums()
  }

  /** Stops the heartbeats. Ends the sessions, unless a lease is still in use: that lease has to expire. */
  close(): void {
    this.#cancelHeartbeat()
    this.#cancelExpiry()
    this.#cancelFlush?.()
    for (const link of this.#links.values()) {
      if (this.#leases.size === 0) link.reset(0, [])
      this.#send(link)
    }
    this.#links.clear()
    this.#leases.clear()
    this.removeAllListeners()
  }

  #count(
    link: VoterLink,
    [key, token]: QuorumLeaseChange,
    vote: string | undefined,
    soleSince: unknown,
  ): void {
    const lease = this.#leases.get(key)
    if (token !== this.#changeOf(key)[1]) return
    link.unsent.delete(key)
    if (!lease || token === 0) return
    if (vote === votes.granted) {
      link.grants.set(key, token)
      if (typeof soleSince === 'number') link.soleSince.set(key, soleSince)
      if (lease.state === 'bidding') this.#checkBid(key, lease)
    } else if (vote === votes.outbid && lease.state === 'bidding') this.#reject(key, this.#backoffMs())
    else link.denied.add(key)
  }

  #checkBid(key: string, lease: QuorumLease): void {
    const validUntil = this.#validUntil(key, lease)
    if (validUntil <= this.#options.clock.now()) return
    lease.state = 'held'
    lease.validUntil = validUntil
    if (validUntil < this.#nextExpiry) this.#expireAt(validUntil)
    this.emit('acquired', key)
  }

  /** The time until which a quorum grants a lease. */
  #validUntil(key: string, { token }: QuorumLease): number {
    const times: number[] = []
    for (const link of this.#links.values()) if (link.grants.get(key) === token) times.push(link.validUntil)
    if (times.length < this.#needed) return Number.NEGATIVE_INFINITY
    return times.sort((a, b) => b - a)[this.#needed - 1] as number
  }

  /** Extends each held lease as far as its grants allow, and reports the leases that have run out. */
  #renew(): void {
    const now = this.#options.clock.now()
    const lost: string[] = []
    let next = Number.POSITIVE_INFINITY
    for (const [key, lease] of this.#leases) {
      if (lease.state !== 'held') continue
      lease.validUntil = Math.max(lease.validUntil, this.#validUntil(key, lease))
      if (lease.validUntil > now) next = Math.min(next, lease.validUntil)
      else {
        lease.state = 'lost'
        lost.push(key)
      }
    }
    this.#expireAt(next)
    for (const key of lost) this.emit('lost', key)
  }

  /** Derives each lease from its present grants alone, which can shorten it. */
  #recount(): void {
    for (const lease of this.#leases.values()) lease.validUntil = 0
    this.#renew()
    this.emit('renewed')
  }

  #expireAt(time: number): void {
    const { clock } = this.#options
    this.#cancelExpiry()
    this.#nextExpiry = time
    if (Number.isFinite(time)) this.#cancelExpiry = clock.after(time - clock.now(), () => this.#renew())
  }

  #heartbeat(): void {
    const { clock, leaseMs } = this.#options
    this.#cancelHeartbeat = clock.after(this.heartbeatMs, () => this.#heartbeat())
    this.#renew()
    this.#endStaleBids()
    const expired = clock.now() - leaseMs
    let hasEndedSession = false
    for (const link of this.#links.values()) {
      // If only the responses are lost, further heartbeats would renew grants that this holder cannot use.
      if (link.session !== 0 && link.answeredAt <= expired) {
        link.reset(0, [])
        link.setMembers('', this.#sessionCounts)
        hasEndedSession = true
      }
      while ((link.pending[0]?.sentAt ?? Number.POSITIVE_INFINITY) <= expired) link.pending.shift()
      for (const key of link.denied) link.unsent.set(key, 0)
      link.denied.clear()
      this.#send(link)
    }
    if (this.responders(4 * this.heartbeatMs).length < this.#needed) this.emit('interrupted')
    if (hasEndedSession) this.#updateQuorums()
  }

  #endStaleBids(): void {
    const { clock, leaseMs } = this.#options
    for (const [key, lease] of this.#leases) {
      if (lease.state !== 'bidding') continue
      const links = [...this.#links.values()]
      const isSplit = links.some(link => link.grants.has(key)) && links.some(link => link.denied.has(key))
      if (isSplit && ++lease.splitHeartbeats >= maxSplitHeartbeats) this.#reject(key, this.#backoffMs())
      // Tokens are timestamps. A recent token also exceeds the tokens that restarted voters have forgotten.
      else if (clock.now() - lease.bidAt > 0.75 * leaseMs) this.#reject(key, 0)
    }
  }

  /** Long enough for a rival's next heartbeat to take the released votes. */
  #backoffMs(): number {
    return this.heartbeatMs * (1.25 + this.#options.random())
  }

  #reject(key: string, backoffMs: number): void {
    this.release(key)
    this.emit('rejected', key, backoffMs)
  }

  #changed(key: string): void {
    for (const link of this.#links.values()) {
      link.grants.delete(key)
      link.soleSince.delete(key)
      link.denied.delete(key)
      if (link.session !== 0) link.unsent.set(key, this.#sequence)
    }
    this.#cancelFlush ??= this.#options.clock.after(0, () => {
      this.#cancelFlush = undefined
      for (const link of this.#links.values()) if (link.unsent.size > 0 && !link.isBusy) this.#send(link)
    })
  }

  #changeOf(key: string): QuorumLeaseChange {
    const lease = this.#leases.get(key)
    return !lease || lease.state === 'lost' ? [key, 0, 0] : [key, lease.token, lease.state === 'held' ? 1 : 0]
  }

  #send(link: VoterLink): void {
    const { clock, send } = this.#options
    const changes: QuorumLeaseChange[] = []
    for (const key of link.unsent.keys()) if (changes.push(this.#changeOf(key)) === maxChanges) break
    const { session } = link
    const sequence = ++this.#sequence
    link.pending.push({ sequence, sentAt: clock.now(), session, changes })
    send(link.voter, { holder: this.#id, sequence, session, changes })
  }

  #updateQuorums(): void {
    const before = this.#withQuorum
    const after = new Set<string>()
    for (const [id, count] of this.#sessionCounts) if (count >= this.#needed) after.add(id)
    const hasGained = [...after].some(id => !before.has(id))
    if (after.size === before.size && !hasGained) return
    this.#withQuorum = after
    this.emit('quorum:changed')
    if (hasGained) this.emit('reachable')
  }
}
