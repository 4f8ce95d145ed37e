import type { Clock, Logger, TermLease } from '@carillon/runtime'
import { TokenRefused } from '../elections/token-refused.ts'
import type { LeaderTask, LeaderTerm, TermEnd } from './task.ts'

/** A task that takes longer to stop is logged. By default, `leave` also waits this long. */
export const usualStopMs = 5000

const explanations: Readonly<Record<TermEnd, string>> = {
  handOver: 'the task is handed over to another member',
  withdrawn: 'this member has withdrawn from the election',
  leaseLost: 'the lease was not renewed in time',
  deposed: 'another member is the leader, or has the name of this member',
  stalled: 'the main thread was blocked for stallTimeoutMs',
  failed: 'the task has failed',
}

interface TaskRunnerOptions {
  readonly name: string
  readonly task: LeaderTask
  readonly clock: Clock
  readonly log: Logger
  readonly stopTimeoutMs?: number | undefined
  readonly failed: (error: unknown) => void
  /** The task is still running `stopTimeoutMs` after its abort. */
  readonly overdue: () => void
}

/** Runs a task once per term. Callers await `stop` before the next `start`, so terms never overlap. */
export class TaskRunner {
  readonly #options: TaskRunnerOptions
  #term: AbortController | undefined
  #running: Promise<void> | undefined
  readonly #cancels: (() => void)[] = []

  constructor(options: TaskRunnerOptions) {
    this.#options = options
  }

  /** Whether the task has not returned yet. */
  get isRunning(): boolean {
    return this.#running !== undefined
  }

  start(token: number, lease?: TermLease): void {
    this.#term = new AbortController()
    const { signal } = this.#term
    const isValid = (): boolean => lease?.remainingMs() !== 0 && !signal.aborted
    this.#running = this.#run({ signal, token, lease, isValid })
  }

  /** Aborts the term synchronously. Resolves once the task has returned. */
  async stop(cause: TermEnd): Promise<void> {
    if (this.#term?.signal.aborted === false) {
      if (this.isRunning) this.#watchStop()
      const reason = new DOMException(`the term has ended: ${explanations[cause]}`, 'AbortError')
      this.#term.abort(Object.assign(reason, { cause }))
    }
    await this.#running
  }

  cancelTimers(): void {
    for (const cancel of this.#cancels.splice(0)) cancel()
  }

  #watchStop(): void {
    const { name: task, clock, log, stopTimeoutMs, overdue } = this.#options
    const message = `the task ${task} has not returned since its signal was aborted; this member cannot lead it until it does`
    this.#cancels.push(clock.after(usualStopMs, () => log.warn({ task }, message)))
    if (stopTimeoutMs !== undefined) this.#cancels.push(clock.after(stopTimeoutMs, overdue))
  }

  async #run(term: LeaderTerm): Promise<void> {
    const { task, failed } = this.#options
    // Let the caller of `start` finish before the task runs.
    await Promise.resolve()
    let failure: { readonly error: unknown } | undefined
    try {
      await task(term)
    } catch (error) {
      // Ignore errors after an abort, because most functions that take a signal throw then. `TokenRefused`
      // always counts: it carries the store's token.
      if (!term.signal.aborted || error instanceof TokenRefused) failure = { error }
    }
    this.#running = undefined
    this.cancelTimers()
    if (!failure) return
    // An address that the task has left open must end before the lease is released.
    void this.stop('failed')
    failed(failure.error)
  }
}
