import { randomUUID } from 'node:crypto'
import { type Client, connect, LeaderElection } from '@carillon/kubernetes'
import { CarillonError, type Clock, type Logger, type TermLease } from '@carillon/runtime'
import { EventEmitter } from 'eventemitter3'
import { cooldownMs, type LeaderTask, type TermEnd } from '../tasks/task.ts'
import { TaskRunner } from '../tasks/task-runner.ts'
import type { HandOverOptions, LeadOptions } from './election-options.ts'
import { type ElectionEvents, type Elections, notLeaderError } from './elections.ts'
import { quorumLeaseClock } from './suspend-aware-clock.ts'
import { TokenRefused } from './token-refused.ts'

/** A Kubernetes object name (RFC 1123 subdomain). */
const validName = /^(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/

/** Lease annotation with an offset for its fencing tokens. Raised when a store has seen a higher token. */
const offsetAnnotation = 'carillon.io/token-offset'
/** Poll interval for leader changes on other members. Equals the Lease renewal interval. */
const pollIntervalMs = 2000

interface Candidacy {
  readonly runner: TaskRunner
  election: LeaderElection
  withdrawn: boolean
  /** Whether this member is stopping the task or cooling down. */
  isResigning: boolean
  cancel: () => void
}

/** Options of `KubernetesElections`. */
export interface KubernetesElectionsOptions {
  readonly name: string
  readonly clock: Clock
  readonly random: () => number
  readonly log: Logger
  readonly stopTimeoutMs?: number | undefined
  readonly namespace?: string
  readonly client?: Client
}

type Connected = KubernetesElectionsOptions &
  Required<Pick<KubernetesElectionsOptions, 'client' | 'namespace'>>

/** Leader election with one Kubernetes Lease per task, named after the task. */
export class KubernetesElections implements Elections {
  readonly events: EventEmitter<ElectionEvents> = new EventEmitter()
  readonly #options: Connected
  /** Holder identity. Unique per process, because member names are reused. */
  readonly #identity: string
  readonly #candidacies = new Map<string, Candidacy>()
  #cancel: (() => void) | undefined

  private constructor(options: Connected) {
    this.#options = options
    this.#identity = `${options.name}_${randomUUID()}`
  }

  /** Connects to the API server. Rejects if there are no credentials. */
  static async open(options: KubernetesElectionsOptions): Promise<KubernetesElections> {
    const { clock, client } = options
    const found = client ? { client } : await connect({ clock })
    return new KubernetesElections({
      namespace: 'default',
      ...found,
      ...options,
      clock: quorumLeaseClock(clock),
    })
  }

  lead(name: string, task: LeaderTask, { sticky, priority }: LeadOptions = {}): () => Promise<void> {
    if (sticky === false || priority !== undefined) throw noRanking()
    if (!validName.test(name)) {
      const message = `${JSON.stringify(name)} is not a valid Lease name: use lowercase letters, digits, "-" and "."`
      throw new CarillonError('BAD_TASK', message, { task: name })
    }
    const failed = (error: unknown): void => {
      const { election } = candidacy
      if (error instanceof TokenRefused)
        election.note(offsetAnnotation, String(Math.max(offsetOf(election), error.token - election.token)))
      else this.#options.log.error({ err: error, task: name }, 'task failed; stepping down as its leader')
      void this.#coolDown(name, candidacy, 'failed')
    }
    const overdue = (): void => void candidacy.election.leave()
    const runner = new TaskRunner({ ...this.#options, name, task, failed, overdue })
    const candidacy: Candidacy = {
      runner,
      election: this.#campaign(name, runner),
      withdrawn: false,
      isResigning: false,
      cancel: () => {},
    }
    this.#candidacies.set(name, candidacy)
    if (!this.#cancel) this.#poll()
    return () => this.#withdraw(name, candidacy)
  }

  async handOver(name: string, { to }: HandOverOptions): Promise<void> {
    if (to !== undefined) throw new TypeError('with leases, handOver cannot choose the next leader: omit to')
    const candidacy = this.#candidacies.get(name)
    if (!candidacy || candidacy.isResigning || candidacy.election.status().holder !== this.#identity)
      throw notLeaderError(name)
    await this.#coolDown(name, candidacy, 'handOver')
  }

  setPriority(): void {
    throw noRanking()
  }

  onStall(): void {
    for (const [name, candidacy] of this.#candidacies)
      if (candidacy.runner.isRunning) void this.#coolDown(name, candidacy, 'stalled')
  }

  leader(name: string): string | undefined {
    const holder = this.#candidacies.get(name)?.election.status().holder
    return holder ? holder.replace(/_[^_]*$/, '') : undefined
  }

  async leave(): Promise<void> {
    await Promise.all([...this.#candidacies].map(([name, candidacy]) => this.#withdraw(name, candidacy)))
  }

  close(): readonly string[] {
    this.#cancel?.()
    // Do not release the Leases: a task that is still running keeps its Lease until it expires.
    for (const { election, runner } of this.#candidacies.values()) {
      runner.cancelTimers()
      void election[Symbol.asyncDispose]()
    }
    return [...this.#candidacies].filter(([, { runner }]) => runner.isRunning).map(([name]) => name)
  }

  #poll(): void {
    this.#cancel = this.#options.clock.after(pollIntervalMs, () => {
      this.events.emit('changed')
      this.#poll()
    })
  }

  #campaign(name: string, runner: TaskRunner): LeaderElection {
    const election = new LeaderElection({ ...this.#options, name, identity: this.#identity })
    election.events.on('leader:elected', term => {
      runner.start(election.token + offsetOf(election), this.#leaseOf(election, term))
      this.events.emit('changed')
    })
    election.events.on('leader:lost', async () => {
      const stopped = runner.stop('leaseLost')
      this.events.emit('changed')
      const candidacy = this.#candidacies.get(name)
      if (!candidacy || !runner.isRunning) return
      // A task that does not return must not win the Lease again.
      await Promise.all([election.leave(), stopped])
      if (!candidacy.withdrawn && !candidacy.isResigning && candidacy.election === election)
        candidacy.election = this.#campaign(name, runner)
    })
    election.start()
    return election
  }

  #leaseOf(election: LeaderElection, term: AbortSignal): TermLease {
    let remainingMs = Number.POSITIVE_INFINITY
    return {
      remainingMs: () => (remainingMs &&= term.aborted ? 0 : election.remainingMs),
      watch: listener => {
        const polled = (): void => listener('renewed')
        this.events.on('changed', polled)
        return () => void this.events.off('changed', polled)
      },
    }
  }

  async #withdraw(name: string, candidacy: Candidacy): Promise<void> {
    candidacy.withdrawn = true
    candidacy.cancel()
    // Release the Lease only after the task has stopped.
    await candidacy.runner.stop('withdrawn')
    await candidacy.election.leave()
    if (this.#candidacies.get(name) === candidacy) this.#candidacies.delete(name)
  }

  async #coolDown(name: string, candidacy: Candidacy, cause: TermEnd): Promise<void> {
    if (candidacy.isResigning) return
    candidacy.isResigning = true
    await candidacy.runner.stop(cause)
    await candidacy.election.leave()
    if (candidacy.withdrawn) return
    candidacy.cancel = this.#options.clock.after(cooldownMs, () => {
      candidacy.isResigning = false
      candidacy.election = this.#campaign(name, candidacy.runner)
    })
  }
}

const noRanking = (): TypeError =>
  new TypeError('with leases, every leader is sticky and candidates have no priority')

const offsetOf = (election: LeaderElection): number => Number(election.noted(offsetAnnotation) ?? 0)
