import type { Clock, Logger } from '@carillon/runtime'
import type { LeaderElection } from '../lease/leader-election.ts'
import type { KubernetesSource } from '../source/kubernetes-source.ts'
import type { KindName } from '../source/watched-kind.ts'

interface LeadershipOptions {
  readonly source: KubernetesSource
  readonly election: LeaderElection
  readonly clock: Clock
  readonly log: Logger
  /** The kinds that a new leader lists again. */
  readonly kinds: readonly KindName[]
  /** Called when this process is the leader and the source includes all writes of the previous leader. */
  readonly begin: () => void
  /** Called when leadership is lost, after an etcd restore, or on `stop`, even if `begin` was never called. */
  readonly end: () => void
}

/** Retry interval of a new leader for reading the cluster, in milliseconds. */
const retryMs = 1000

/** Runs for leader, and refreshes the source before this process starts to act as the leader. */
export class Leadership {
  readonly #options: LeadershipOptions
  #term = 0
  #cancelRetry = (): void => {}
  #unsubscribe = (): void => {}

  constructor(options: LeadershipOptions) {
    this.#options = options
  }

  start(): void {
    const { election, source } = this.#options
    this.#unsubscribe = source.onRestore(this.#onRestore)
    election.events.on('leader:elected', this.#onElected)
    election.events.on('leader:lost', this.#end)
    election.start()
  }

  /** Does not release the Lease; `LeaderElection.leave` does. */
  stop(): void {
    const { election } = this.#options
    this.#unsubscribe()
    election.events.off('leader:elected', this.#onElected)
    election.events.off('leader:lost', this.#end)
    this.#end()
  }

  readonly #onElected = (): void => void this.#begin(++this.#term)

  /** Starts over like a new leader, because the allocations and writes in memory belong to the lost history. */
  readonly #onRestore = (): void => {
    if (!this.#options.election.leading) return
    this.#end()
    const term = this.#term
    // The source is in the middle of a list.
    this.#cancelRetry = this.#options.clock.after(0, () => void this.#begin(term))
  }

  readonly #end = (): void => {
    this.#term++
    this.#cancelRetry()
    this.#options.end()
  }

  /** Lists the kinds again first, because the watches may lag behind the writes of the previous leader. */
  async #begin(term: number): Promise<void> {
    const { source, election, clock, log, kinds, begin } = this.#options
    try {
      await source.refresh(kinds)
    } catch (error) {
      if (term !== this.#term) return
      log.warn({ err: error }, 'the new leader cannot list the cluster state yet; retrying')
      this.#cancelRetry = clock.after(retryMs, () => void this.#begin(term))
      return
    }
    if (term === this.#term && election.leading) begin()
  }
}
