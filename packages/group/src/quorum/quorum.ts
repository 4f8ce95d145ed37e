import type { Clock, Logger } from '@carillon/runtime'
import { sleep } from '@carillon/runtime/unstable'
import { quorumLeaseClock } from '../elections/suspend-aware-clock.ts'
import type { Frame, Transport } from '../transport.ts'
import { QuorumLeaseHolder } from './quorum-lease-holder.ts'
import { isQuorumLeaseRequest, isQuorumLeaseResponse } from './quorum-lease-messages.ts'
import { Voter } from './voter.ts'
import { majorityOf, VoterSets } from './voter-sets.ts'

/** How long a voter still receives heartbeats after gossip has declared it dead, perhaps wrongly. */
const forgetVoterMs = 30_000

/** Members that start together get this long to find each other, before a missing quorum is logged. */
const startupMs = 5000

/** The state of the quorum, as one member sees it. */
export interface QuorumStatus {
  /** This member reaches enough voters, has no conflicts, and casts votes, which it does about one lease after its start. */
  readonly ready: boolean
  /** The number of votes that a leader needs. */
  readonly needed: number
  /** The voters that have not responded for half a lease. */
  readonly missingVoters: readonly string[]
  /** The members whose voters could elect a second leader. While there are any, this member starts no task. */
  readonly conflicts: readonly string[]
}

/** Options of `Quorum`. */
export interface QuorumOptions {
  readonly name: string
  /** The number of votes that a leader needs, or the names of the voters. */
  readonly quorum: number | readonly string[]
  readonly leaseMs: number
  readonly marginMs?: number | undefined
  readonly transport: Pick<Transport, 'onFrame' | 'sendDatagram'>
  readonly gossip: {
    readonly namesake: string | undefined
    on(event: 'member:leave', listener: (member: { readonly name: string }) => void): unknown
  }
  readonly clock: Clock
  readonly random: () => number
  readonly log: Logger
}

/**
 * This member's part in the lease protocol: a voter, a lease holder, and the set of voters. Every member
 * answers requests, even if its own list of voters omits it, so that the list can change in a rolling update.
 */
export class Quorum {
  readonly leases: QuorumLeaseHolder
  readonly leaseMs: number
  readonly voterSets: VoterSets
  readonly #options: QuorumOptions
  readonly #voter: Voter
  /** The voters, each with the time since which gossip has not listed it. */
  readonly #voters = new Map<string, number | undefined>()
  #needed = 0
  #liveVoters = 0
  #isClosed = false
  #hasQuorum = false
  readonly #cancelStartup: () => void

  constructor(options: QuorumOptions) {
    this.#options = options
    this.leaseMs = options.leaseMs
    this.#voter = new Voter(options)
    const { name, quorum, clock, log } = options
    this.voterSets = new VoterSets(name, quorum, log)
    this.leases = new QuorumLeaseHolder({
      ...options,
      clock: quorumLeaseClock(clock),
      send: (to, request) => this.#send(to, { lease: request }),
    })
    options.transport.onFrame(frame => this.#receive(frame))
    options.gossip.on('member:leave', member => this.voterSets.conflicts.delete(member.name))
    this.#cancelStartup = clock.after(startupMs + 2 * this.leases.heartbeatMs, () => this.#warn('no quorum'))
    this.leases.on('quorum:changed', () => {
      if (this.#hasQuorum === this.leases.hasQuorum(name)) return
      this.#hasQuorum = !this.#hasQuorum
      this.#cancelStartup()
      if (this.#hasQuorum) log.info({}, 'quorum reached')
      else this.#warn('quorum lost')
    })
  }

  status(): QuorumStatus {
    const { quorum } = this.#options
    const present = this.leases.responders(this.leaseMs / 2).map(({ voter }) => voter)
    const conflicts = [...this.voterSets.conflicts]
    const voters = typeof quorum === 'number' ? [...this.#voters.keys()] : quorum
    return {
      ready: present.length >= this.#needed && !this.#voter.isStarting && conflicts.length === 0,
      needed: this.#needed,
      missingVoters: voters.filter(voter => !present.includes(voter)),
      conflicts,
    }
  }

  #warn(problem: string): void {
    const { name, log } = this.#options
    const { needed, missingVoters } = this.status()
    const missing = missingVoters.length > 0 ? `; missing voters: ${missingVoters.join(', ')}` : ''
    log.warn(
      { needed, missingVoters },
      `${problem}: this member, ${name}, leads no task until it reaches ${needed} voters${missing}`,
    )
  }

  /** Readiness also changes with the mere passing of time, so it is polled. */
  async untilReady(signal: AbortSignal | undefined): Promise<void> {
    for (;;) {
      signal?.throwIfAborted()
      if (this.#isClosed) throw new DOMException('this member has left the group', 'AbortError')
      if (this.status().ready) return
      await sleep(this.#options.clock, this.leases.heartbeatMs)
    }
  }

  /** Resolves once the other voters form a quorum without this member, or are too few for that. A starting voter gets the time to vote. */
  async untilDispensable(): Promise<void> {
    const { name, clock } = this.#options
    const since = clock.now()
    while (this.#voters.has(name) && this.#liveVoters > this.#needed && !this.#isClosed) {
      const waitedMs = clock.now() - since
      const voting = this.leases.responders(waitedMs).filter(link => link.voter !== name && !link.isStarting)
      if (voting.length >= this.#needed || waitedMs > 1.5 * this.leaseMs) return
      // This member's own voter responds to each heartbeat.
      await new Promise<void>(resolve => this.leases.once('renewed', resolve))
    }
  }

  /** Whether all voters are alive in gossip, and have a quorum. */
  get isComplete(): boolean {
    return [...this.#voters].every(
      ([voter, downSince]) => downSince === undefined && this.leases.hasQuorum(voter),
    )
  }

  /** Whether gossip lists enough voters for a quorum. */
  get hasEnoughVoters(): boolean {
    return this.#liveVoters >= this.#needed
  }

  /** Sets the live peers that have the `quorum` option, and the live peers that do not. */
  setPeers(withOption: readonly string[], withoutOption: readonly string[]): void {
    const { name, quorum, clock, log } = this.#options
    const isCount = typeof quorum === 'number'
    const live = new Set([name, ...withOption].filter(member => isCount || quorum.includes(member)))
    const now = clock.now()
    if (isCount) this.#checkReplacement(live, quorum)
    let hasChanged = false
    for (const [voter, downSince = now] of this.#voters) {
      if (live.has(voter)) continue
      this.#voters.set(voter, downSince)
      if (now - downSince < forgetVoterMs && !withoutOption.includes(voter)) continue
      this.#voters.delete(voter)
      hasChanged = true
    }
    for (const voter of live) {
      hasChanged ||= !this.#voters.has(voter)
      this.#voters.set(voter, undefined)
    }
    const needed = isCount ? Math.max(quorum, majorityOf(live.size)) : majorityOf(quorum.length)
    if (isCount && needed > quorum && needed > this.#needed)
      log.warn(
        { quorum, members: live.size },
        `quorum ${quorum} is not a majority of ${live.size} members, so a network partition can cause two leaders; set quorum to ${needed}, or name the voters`,
      )
    this.#liveVoters = live.size
    if (!hasChanged && needed === this.#needed) return
    this.#needed = needed
    this.leases.setVoters(new Set(this.#voters.keys()), needed)
  }

  /** Warns if a new name restores the quorum, although the unreachable members may still have one. */
  #checkReplacement(live: ReadonlySet<string>, quorum: number): void {
    const down = [...this.#voters.keys()].filter(voter => !live.has(voter))
    if (!this.hasEnoughVoters && live.size >= quorum && down.length >= quorum)
      this.#options.log.warn(
        { members: down },
        `new members replace ${down.join(', ')}; if those still run, there can be two leaders; name the voters in quorum, or use leases`,
      )
  }

  close(): void {
    this.#cancelStartup()
    this.leases.close()
    this.#isClosed = true
  }

  #receive({ from, lease: request, vote: response }: Frame): boolean {
    if (request === undefined && response === undefined) return false
    if (this.#isClosed) return true
    if (isQuorumLeaseResponse(response)) this.leases.receive(from, response)
    // Two processes must not vote under one name.
    else if (isQuorumLeaseRequest(request) && this.#options.gossip.namesake === undefined) {
      const vote = this.#voter.receive(from, request)
      if (vote) this.#send(from, { vote })
    }
    return true
  }

  /** A member that has restarted without the option takes `confirms` for a stray acknowledgement, and drops the frame. */
  #send(to: string, fields: Readonly<Record<string, unknown>>): void {
    this.#options.transport.sendDatagram(to, { confirms: 0, ...fields })
  }
}
