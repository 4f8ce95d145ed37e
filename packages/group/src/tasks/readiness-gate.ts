import { CarillonError, type Clock, type Logger } from '@carillon/runtime'
import type { LeadOptions } from '../elections/election-options.ts'
import { watchTaskHealth } from './task-health.ts'

/** Withdraws from an election, and resolves once the task has stopped. */
type Withdraw = () => Promise<void>

interface Candidacy {
  readonly task: string
  readonly enter: (options: LeadOptions) => Withdraw
  options: LeadOptions
  /** Set while this member is in the election. */
  withdraw?: Withdraw | undefined
  /** Set while a withdrawal waits for the task to stop. */
  stopping?: Promise<void> | undefined
  isRemoved?: true
  isHealthy: boolean
  stopCheck?: () => void
}

/**
 * Keeps this member out of all elections while it is not ready, whatever their kind, and out of a task's election while its health check fails.
 * A task re-enters its election only after its previous run has stopped.
 */
export class ReadinessGate {
  readonly #log: Logger
  readonly #candidacies = new Map<string, Candidacy>()
  readonly #clock: Clock
  #isReady: boolean

  constructor(isReady: boolean, log: Logger, clock: Clock) {
    this.#clock = clock
    this.#isReady = isReady
    this.#log = log
  }

  /** Calls `enter` now if this member is ready, and each time it becomes ready. Throws `TASK_TAKEN` for a duplicate. */
  add(task: string, enter: Candidacy['enter'], options: LeadOptions = {}): Withdraw {
    if (this.#candidacies.has(task))
      throw new CarillonError('TASK_TAKEN', `this member is already a candidate for ${task}`, { task })
    const { healthCheck, healthCheckIntervalMs } = options
    const candidacy: Candidacy = {
      task,
      enter,
      options,
      isHealthy: !healthCheck,
      withdraw: this.#isReady && !healthCheck ? enter(options) : undefined,
    }
    this.#candidacies.set(task, candidacy)
    const changed = (isHealthy: boolean): void => {
      candidacy.isHealthy = isHealthy
      if (isHealthy) this.#enter(candidacy)
      else void this.#exit(candidacy)
    }
    if (healthCheck)
      candidacy.stopCheck = watchTaskHealth(healthCheck, healthCheckIntervalMs, {
        task,
        clock: this.#clock,
        log: this.#log,
        changed,
      })
    return async () => {
      candidacy.isRemoved = true
      candidacy.stopCheck?.()
      await this.#exit(candidacy)
      if (this.#candidacies.get(task) === candidacy) this.#candidacies.delete(task)
    }
  }

  /** Sets the priority with which a task re-enters its election. */
  setPriority(task: string, priority: number): void {
    const candidacy = this.#candidacies.get(task)
    if (!candidacy)
      throw new CarillonError(
        'NOT_CANDIDATE',
        `this member is not a candidate for ${task}: call lead first`,
        { task },
      )
    candidacy.options = { ...candidacy.options, priority }
  }

  /** With `false`, resolves once all tasks have stopped. */
  async setReady(isReady: boolean): Promise<void> {
    this.#isReady = isReady
    const candidacies = [...this.#candidacies.values()]
    if (isReady) for (const candidacy of candidacies) this.#enter(candidacy)
    else await Promise.all(candidacies.map(candidacy => this.#exit(candidacy)))
  }

  /** Enters no further election. */
  close(): void {
    for (const { stopCheck } of this.#candidacies.values()) stopCheck?.()
    this.#isReady = false
  }

  #enter(candidacy: Candidacy): void {
    if (
      !this.#isReady ||
      !candidacy.isHealthy ||
      candidacy.withdraw ||
      candidacy.stopping ||
      candidacy.isRemoved
    )
      return
    try {
      candidacy.withdraw = candidacy.enter(candidacy.options)
    } catch (error) {
      this.#candidacies.delete(candidacy.task)
      this.#log.error({ err: error, task: candidacy.task }, 'cannot enter the election for a task')
    }
  }

  #exit(candidacy: Candidacy): Promise<void> | undefined {
    const { withdraw } = candidacy
    candidacy.withdraw = undefined
    candidacy.stopping ??= withdraw?.().finally(() => {
      candidacy.stopping = undefined
      this.#enter(candidacy)
    })
    return candidacy.stopping
  }
}
