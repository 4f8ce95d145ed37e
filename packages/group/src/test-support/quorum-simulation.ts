import { setImmediate } from 'node:timers/promises'
import { type Clock, silentLogger } from '@carillon/runtime'
import { FakeClock, seededRandom } from '@carillon/runtime/testing'
import { TimerQueue } from '@carillon/runtime/unstable'
import { defaultQuorumLeaseMs as leaseMs } from '../elections/election-options.ts'
import { GossipElections } from '../elections/gossip-elections.ts'
import { Placement } from '../members/placement.ts'
import { Quorum } from '../quorum/quorum.ts'
import type { PeerWithTaskClaims } from '../task-claims/task-claim-index.ts'
import { TaskClaimTable } from '../task-claims/task-claim-table.ts'
import { encodeTaskClaims, type TaskClaims } from '../task-claims/task-claims.ts'
import type { Term } from '../tasks/task.ts'
import type { Frame } from '../transport.ts'

const tasks = ['sticky', 'plain', 'preferred']
const resumeMs = 3000
/** Each clock runs this much too fast or too slow, at most. */
const maxDrift = 0.04
const epoch = new FakeClock().date().getTime()

interface Process {
  readonly name: string
  readonly startedAt: number
  readonly elections: GossipElections
  readonly view: { peers: readonly PeerWithTaskClaims[]; placement: Placement; changed: () => void }
  readonly receive: (frame: Frame) => void
  claims: TaskClaimTable
  wallOffsetMs: number
  /** Whether name resolution has finished. */
  hasJoined: boolean
  isAlive: boolean
  /** A member that leaves may keep voting for a while, but is no part of a lasting majority. */
  isLeaving?: boolean
  /** While the process is paused, its due timers and received packets. */
  backlog: (() => void)[] | undefined
}

interface RecordedTerm extends Term {
  readonly process: Process
  readonly startedAt: number
}

/**
 * Quorum elections under seeded faults, without the gossip layer. A failure detector that is late, and at
 * times wrong, takes its place. The simulation checks three properties:
 *
 * - When a term begins, the previous term is aborted, or its process has crashed or is paused.
 * - Tokens rise, unless a wall clock has jumped and a voter has since lost its memory.
 * - Every task runs within `resumeMs` once a majority is connected.
 */
export class QuorumSimulation {
  readonly violations: string[] = []
  readonly history: string[] = []
  terms = 0
  readonly #random: () => number
  readonly #timers = new TimerQueue()
  readonly #names: readonly string[]
  readonly #voters: readonly string[]
  readonly #quorum: number | readonly string[]
  readonly #processes = new Map<string, Process>()
  readonly #everyTerm: RecordedTerm[] = []
  readonly #lastTerms = new Map<string, RecordedTerm>()
  /** The directed links that drop all packets, as `from` + `to`. */
  readonly #cuts = new Set<string>()
  /** The last time at which each task ran on a process that the faults had not touched. */
  readonly #ranAt = new Map<string, number>()
  #isNoisy = false
  /** The member whose incoming packets are all late. */
  #lagging: string | undefined
  #hasClockJumped = false
  #now = 0

  constructor(seed: number) {
    this.#random = seededRandom(seed)
    this.#names = [...'abcde'].slice(0, this.#pick([3, 3, 4, 5]))
    const hasNamedVoters = this.#names.length > 3 && this.#random() < 0.5
    this.#voters = hasNamedVoters ? this.#names.slice(0, 3) : this.#names
    this.#quorum = hasNamedVoters ? this.#voters : Math.floor(this.#names.length / 2) + 1
  }

  async run(rounds = 4): Promise<void> {
    for (const name of this.#names) this.#start(name)
    await this.#pass(2500)
    for (let round = 0; round < rounds && this.violations.length === 0; round++) {
      for (let faults = 1 + Math.floor(this.#random() * 4); faults > 0; faults--) {
        this.#inject()
        await setImmediate()
        await this.#pass(this.#random() ** 2 * 2000)
      }
      await this.#checkLiveness()
    }
  }

  #pick<T>(from: readonly T[]): T {
    return from[Math.floor(this.#random() * from.length)] as T
  }

  #note(line: string): void {
    this.history.push(`${Math.round(this.#now)} ${line}`)
  }

  async #pass(ms: number): Promise<void> {
    const until = this.#now + ms
    for (let timer = this.#timers.take(until); timer; timer = this.#timers.take(until)) {
      this.#now = timer.at
      timer.run()
      // Two turns of the microtask queue start a task.
      await undefined
      await undefined
    }
    this.#now = until
  }

  #inject(): void {
    const leader = this.#lastTerms.get(this.#pick(tasks))?.process.name
    const name = leader !== undefined && this.#random() < 0.5 ? leader : this.#pick(this.#names)
    const others = this.#names.filter(other => other !== name)
    const other = this.#pick(others)
    const process = this.#processes.get(name) as Process
    const cut = (from: readonly string[], to: readonly string[]): void => {
      for (const a of from) for (const b of to) if (a !== b) this.#cuts.add(a + b)
    }
    const split = (part: readonly string[], rest: readonly string[]): void => {
      cut(part, rest)
      cut(rest, part)
    }
    const rest = others.filter(member => member !== other)
    const faults: Readonly<Record<string, () => unknown>> = {
      crash: () => this.#crash(process),
      restart: () => this.#start(name),
      'restart others': () => others.map(member => this.#start(member)),
      leave: async () => {
        if (process.backlog) return
        process.isLeaving = true
        await process.elections.leave()
        process.elections.close()
        this.#crash(process)
      },
      'hand over': () => process.backlog ?? process.elections.handOver(this.#pick(tasks), {}).catch(() => {}),
      pause: () => (process.backlog ??= []),
      resume: () => this.#resumeAll(),
      isolate: () => split([name], others),
      split: () => split([name, other], rest),
      bridge: () => split([name], rest),
      'drop outgoing': () => cut([name], others),
      'drop incoming': () => cut(others, [name]),
      'drop one way': () => cut([name], [other]),
      heal: () => this.#cuts.clear(),
      noise: () => (this.#isNoisy = true),
      'lag, then drop outgoing': () => {
        this.#lagging = name
        this.#timers.plan(this.#now + 500, () => this.#lagging === name && cut([name], others))
      },
      'clock jump': () => {
        this.#hasClockJumped = true
        process.wallOffsetMs += (this.#random() - 0.5) * 7_200_000
      },
    }
    const fault = this.#pick(Object.keys(faults))
    this.#note(`${fault} ${name} ${other}`)
    faults[fault]?.()
  }

  /** Repairs faults until some member reaches a majority, and leaves the other faults in place. */
  async #checkLiveness(): Promise<void> {
    this.#isNoisy = false
    this.#lagging = undefined
    while (!this.#names.some(name => this.#reachesMajority(name))) {
      const repair = this.#pick(['heal', 'resume', 'start'])
      this.#note(repair)
      if (repair === 'heal') this.#cuts.clear()
      else if (repair === 'resume') this.#resumeAll()
      else for (const { name, isAlive } of [...this.#processes.values()]) if (!isAlive) this.#start(name)
      await this.#pass(50)
    }
    this.#note('a majority is connected')
    const since = this.#now
    // A term that is about to lose its lease does not count.
    await this.#pass(leaseMs)
    while (this.#now < since + resumeMs) {
      await this.#pass(Math.min(100, since + resumeMs - this.#now + 0.001))
      for (const [task, term] of this.#lastTerms) if (this.#isRunning(term)) this.#ranAt.set(task, this.#now)
      if (tasks.every(task => (this.#ranAt.get(task) ?? 0) > since)) return
    }
    for (const task of tasks)
      if ((this.#ranAt.get(task) ?? 0) <= since) this.violations.push(`liveness: ${task} has no leader`)
  }

  #isUp(name: string): boolean {
    const process = this.#processes.get(name)
    return process?.isAlive === true && process.hasJoined && !process.backlog
  }

  #areConnected(a: string, b: string): boolean {
    return this.#isUp(a) && this.#isUp(b) && !this.#cuts.has(a + b) && !this.#cuts.has(b + a)
  }

  #reachesMajority(name: string): boolean {
    const stays = (member: string): boolean => !this.#processes.get(member)?.isLeaving
    const voters = this.#voters.filter(voter => stays(voter) && this.#areConnected(name, voter))
    return stays(name) && 2 * voters.length > this.#voters.length
  }

  #isRunning({ process, signal }: RecordedTerm): boolean {
    return process.isAlive && !process.backlog && !signal.aborted
  }

  #crash(process: Process): void {
    process.isAlive = false
  }

  #resumeAll(): void {
    for (const process of this.#processes.values()) {
      const { backlog = [] } = process
      process.backlog = undefined
      for (const run of backlog) if (process.isAlive) run()
      for (const term of this.#everyTerm)
        if (
          term.process === process &&
          this.#isRunning(term) &&
          ![...this.#lastTerms.values()].includes(term)
        )
          this.violations.push(`overlap: ${process.name} continues a superseded term after a pause`)
    }
  }

  #schedule(process: () => Process, ms: number, run: () => void): () => void {
    let isCancelled = false
    const guarded = (): void => {
      if (!isCancelled) run()
    }
    const cancel = this.#timers.plan(this.#now + ms, () => {
      const { isAlive, backlog } = process()
      if (backlog) backlog.push(guarded)
      else if (isAlive) run()
    })
    return () => {
      isCancelled = true
      cancel()
    }
  }

  #send(from: Process, to: string, frame: Frame): void {
    const target = this.#processes.get(to)
    if (!target || !from.isAlive || this.#cuts.has(from.name + to)) return
    const isNoisy = this.#isNoisy && to !== from.name
    // With noise, a packet is lost, delivered or duplicated.
    for (let copies = isNoisy ? this.#pick([0, 1, 1, 2]) : 1; copies > 0; copies--) {
      const delayMs = isNoisy ? this.#random() ** 3 * 1400 : 0.2 + this.#random() * 2
      const current = (): Process => this.#processes.get(to) as Process
      const lagMs = to === this.#lagging && to !== from.name ? 700 : 0
      this.#schedule(current, delayMs + lagMs, () => {
        // Delayed packets end with the noise. Each delayed heartbeat would postpone a failover by its delay.
        if (!isNoisy || this.#isNoisy) current().receive(frame)
      })
    }
  }

  /** One round of the failure detector. It may keep an unreachable peer with stale claims, and with noise drops healthy peers. */
  #detect(process: Process): void {
    const { name, view } = process
    const peers = this.#names.flatMap(peer => {
      const known = view.peers.find(listed => listed.name === peer)
      if (peer === name || (this.#isNoisy && this.#random() < 0.2)) return []
      if (!this.#areConnected(name, peer)) return known && this.#random() < this.#staleness ? [known] : []
      const { claims } = this.#processes.get(peer) as Process
      return [known?.claims === claims ? known : { name: peer, claims }]
    })
    if (peers.length === view.peers.length && peers.every((peer, i) => peer === view.peers[i])) return
    view.peers = peers
    view.placement = placementOf([name, ...peers.map(peer => peer.name)])
    view.changed()
  }

  /** The probability that an unreachable peer survives a round of the failure detector. */
  get #staleness(): number {
    return this.#names.length === 4 ? 1 : 0.7
  }

  #start(name: string): void {
    const previous = this.#processes.get(name)
    if (previous) this.#crash(previous)
    const rate = 1 + this.#pick([-maxDrift, 0, maxDrift])
    const clock: Clock = {
      now: () => this.#now * rate,
      date: () => new Date(epoch + this.#now + process.wallOffsetMs),
      after: (ms, run) => this.#schedule(() => process, Math.max(0, ms) / rate + 0.001, run),
    }
    const view = {
      peers: [] as readonly PeerWithTaskClaims[],
      placement: placementOf([name]),
      changed: () => {},
    }
    let receive: (frame: Frame) => void = () => {}
    const shared = {
      name,
      clock,
      random: this.#random,
      log: silentLogger,
      gossip: { namesake: undefined, on: () => {}, standing: () => 'confirmed' as const },
    }
    const quorum = new Quorum({
      ...shared,
      quorum: this.#quorum,
      leaseMs,
      transport: {
        onFrame: handler => (receive = handler),
        sendDatagram: (to, fields) => this.#send(process, to, { from: name, ...fields }),
      },
    })
    const memberList = Object.assign(view, {
      on: (_: string, listener: () => void) => (view.changed = listener),
      isSettled: () => true,
      publishClaims: (claims: TaskClaims) =>
        (process.claims = new TaskClaimTable(encodeTaskClaims(claims), [process.claims])),
    })
    const process: Process = {
      name,
      startedAt: this.#now,
      elections: new GossipElections({ ...shared, memberList, quorum }),
      view,
      receive,
      claims: new TaskClaimTable(encodeTaskClaims(new Map())),
      wallOffsetMs: previous?.wallOffsetMs ?? 0,
      hasJoined: false,
      isAlive: true,
      backlog: undefined,
    }
    this.#processes.set(name, process)
    const detect = (): void => {
      process.hasJoined = true
      this.#detect(process)
      clock.after(50 + this.#random() * 200, detect)
    }
    // Slow DNS: the process runs, but knows no peer.
    clock.after(this.#random() < 0.2 ? this.#random() * 4000 : 0, detect)
    for (const task of tasks)
      process.elections.lead(task, term => this.#lead(process, task, term), {
        sticky: task === 'sticky',
        priority: task === 'preferred' ? this.#names.indexOf(name) : 0,
      })
  }

  #lead(process: Process, task: string, { signal, token }: Term): Promise<unknown> {
    const previous = this.#lastTerms.get(task)
    this.#note(`${process.name} leads ${task} with ${token}`)
    if (previous && this.#isRunning(previous))
      this.violations.push(`overlap: ${process.name} and ${previous.process.name} lead ${task}`)
    if (previous && token <= previous.token) {
      const hasRestarted = (voter: string): boolean =>
        (this.#processes.get(voter) as Process).startedAt > previous.startedAt - leaseMs
      if (!this.#hasClockJumped || !this.#voters.some(hasRestarted))
        this.violations.push(`token: ${token} follows ${previous.token} for ${task}`)
    }
    const term = { process, signal, token, startedAt: this.#now }
    this.#lastTerms.set(task, term)
    this.#everyTerm.push(term)
    this.terms++
    return new Promise(resolve => signal.addEventListener('abort', resolve))
  }
}

const placementOf = (names: readonly string[]): Placement =>
  new Placement(names.toSorted().map(name => ({ name, protocolVersion: 2 })))
