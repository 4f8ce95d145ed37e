import type { Clock } from '@carillon/runtime'
import {
  memberId,
  type QuorumLeaseChange,
  type QuorumLeaseRequest,
  type QuorumLeaseResponse,
  votes,
} from './quorum-lease-messages.ts'

/** Number of tasks whose highest token is kept separately. Beyond it, one token covers all earlier tasks. */
const maxFloors = 100_000

interface Session {
  readonly id: number
  readonly member: string
  readonly memberId: string
  /** The tokens granted in this session, by task key. */
  readonly grants: Map<string, number>
  sequence: number
  expiresAt: number
  /** Whether the holder has echoed `id`, which proves that it receives this voter's responses. */
  isEstablished: boolean
}

interface VoterOptions {
  readonly clock: Clock
  readonly random: () => number
  readonly leaseMs: number
}

/** The acceptor of the lease protocol. See `QuorumLeaseHolder` for the invariants. */
export class Voter {
  readonly #options: VoterOptions
  /** An earlier process may have made grants that last until this time. */
  readonly #votesFrom: number
  /** Sessions by holder. */
  readonly #sessions = new Map<number, Session>()
  /** The session that holds each task. */
  readonly #owners = new Map<string, Session>()
  /** The highest token granted for each task. */
  readonly #floors = new Map<string, number>()
  /** The member of the latest grant of each task, and the first token of its unbroken series of grants. */
  readonly #series = new Map<string, { readonly member: string; readonly since: number }>()
  #defaultFloor = 0
  #highestToken = 0
  #lastSessionId: number
  /** No session expires before this time. */
  #nextExpiry = Number.POSITIVE_INFINITY
  #members: string | undefined

  constructor(options: VoterOptions) {
    this.#options = options
    this.#votesFrom = options.clock.now() + options.leaseMs
    this.#lastSessionId = Math.floor(options.random() * 2 ** 48)
  }

  /** True until this voter votes, and the leaders have had two heartbeats to request its vote. */
  get isStarting(): boolean {
    return this.#options.clock.now() < this.#votesFrom + this.#options.leaseMs / 4
  }

  /** Returns undefined for a duplicate or reordered request. */
  receive(from: string, request: QuorumLeaseRequest): QuorumLeaseResponse | undefined {
    const { clock, leaseMs } = this.#options
    const { holder, sequence } = request
    const now = clock.now()
    if (now >= this.#nextExpiry) this.#expire(now)
    let session = this.#sessions.get(holder)
    if (session && sequence <= session.sequence) return undefined
    if (session?.isEstablished && request.session === 0) {
      this.#end(holder, session)
      session = undefined
    }
    session ??= this.#open(holder, from, now)
    session.sequence = sequence
    let decisions = ''
    const soleSince: number[] = []
    if (request.session === session.id) {
      if (!session.isEstablished) this.#members = undefined
      session.isEstablished = true
      session.expiresAt = now + leaseMs
      for (const change of request.changes) {
        decisions += this.#vote(session, change, now)
        const series = this.#series.get(change[0])
        soleSince.push(series?.member === from ? series.since : 0)
      }
    }
    this.#members ??= this.#listMembers()
    return {
      holder,
      sequence,
      session: session.id,
      votes: decisions,
      leaseMs,
      highestToken: this.#highestToken,
      members: this.#members,
      isStarting: this.isStarting,
      ...(soleSince.length > 0 && { soleSince }),
    }
  }

  #vote(session: Session, [key, token, isHeld]: QuorumLeaseChange, now: number): string {
    if (token === 0) {
      if (session.grants.delete(key)) this.#owners.delete(key)
      return votes.granted
    }
    if (session.grants.get(key) === token) return votes.granted
    const floor = this.#floors.get(key) ?? this.#defaultFloor
    // A leader is exempt, or a candidate's failed bid would cost the leader this voter for the rest of its term.
    if (!isHeld && token <= floor) return votes.outbid
    if (now < this.#votesFrom || (this.#owners.get(key) ?? session) !== session) return votes.busy
    if (this.#floors.size >= maxFloors) {
      this.#floors.clear()
      this.#series.clear()
      this.#defaultFloor = this.#highestToken
    }
    // A leader's token may be below that of a later term, so it must not vouch for the time since.
    if (this.#series.get(key)?.member !== session.member)
      this.#series.set(key, { member: session.member, since: token > floor ? token : floor + 1 })
    this.#floors.set(key, Math.max(floor, token))
    this.#highestToken = Math.max(this.#highestToken, token)
    this.#owners.set(key, session)
    session.grants.set(key, token)
    return votes.granted
  }

  #open(holder: number, member: string, now: number): Session {
    const session: Session = {
      id: ++this.#lastSessionId,
      member,
      memberId: memberId(member),
      grants: new Map(),
      sequence: 0,
      expiresAt: now + this.#options.leaseMs,
      isEstablished: false,
    }
    this.#sessions.set(holder, session)
    this.#nextExpiry = Math.min(this.#nextExpiry, session.expiresAt)
    return session
  }

  #expire(now: number): void {
    this.#nextExpiry = Number.POSITIVE_INFINITY
    for (const [holder, session] of this.#sessions)
      if (now >= session.expiresAt) this.#end(holder, session)
      else this.#nextExpiry = Math.min(this.#nextExpiry, session.expiresAt)
  }

  #end(holder: number, session: Session): void {
    for (const key of session.grants.keys()) this.#owners.delete(key)
    this.#sessions.delete(holder)
    if (session.isEstablished) this.#members = undefined
  }

  #listMembers(): string {
    const established = [...this.#sessions.values()].filter(({ isEstablished }) => isEstablished)
    return [...new Set(established.map(session => session.memberId))].join('')
  }
}
