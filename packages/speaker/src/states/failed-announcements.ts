import { type LocalOutcome, withoutFailedRepeats } from '@carillon/core/unstable'
import type { Clock } from '@carillon/runtime'
import { changedKeys, Debounce } from '@carillon/runtime/unstable'

/** Only an owner announces, so a node can test its recovery only by becoming eligible again. Each failed test costs clients. */
const retryMs = 600_000

type LocalOutcomes = ReadonlyMap<string, LocalOutcome>

/**
 * Finds the addresses that this node has failed to announce for `limitMs`, so that they can fail over. A failed
 * periodic repeat of a claim counts as a success: during an outage of the provider's API, the address still
 * works here, and no other node could claim it.
 */
export class FailedAnnouncements implements Disposable {
  readonly #clock: Clock
  readonly #limitMs: number
  readonly #changed: (causes: ReadonlyMap<string, string>) => void
  readonly #timer: Debounce
  readonly #failures = new Map<string, { readonly dueAt: number; readonly message: string }>()
  #outcomes: LocalOutcomes = new Map()
  /** The addresses whose outcome is `failed`, each with the message. */
  readonly #failing = new Map<string, string>()

  constructor(clock: Clock, limitMs: number, changed: (causes: ReadonlyMap<string, string>) => void) {
    this.#clock = clock
    this.#limitMs = limitMs
    this.#changed = changed
    this.#timer = new Debounce(clock, () => this.update(this.#outcomes))
  }

  update(outcomes: LocalOutcomes): void {
    const now = this.#clock.now()
    for (const address of changedKeys(this.#outcomes, outcomes)) {
      const outcome = withoutFailedRepeats(outcomes.get(address))
      if (outcome?.state === 'failed') this.#failing.set(address, outcome.message)
      else this.#failing.delete(address)
    }
    this.#outcomes = outcomes
    for (const [address, { dueAt }] of this.#failures) {
      const state = withoutFailedRepeats(outcomes.get(address))?.state
      if (state === 'announced' || now >= dueAt + retryMs || (now < dueAt && state === undefined))
        this.#failures.delete(address)
    }
    for (const [address, message] of this.#failing)
      if (!this.#failures.has(address)) this.#failures.set(address, { dueAt: now + this.#limitMs, message })
    const causes = new Map<string, string>()
    for (const [address, { dueAt, message }] of this.#failures) {
      if (now >= dueAt) causes.set(address, message)
      this.#timer.within(Math.ceil(dueAt - now + (now >= dueAt ? retryMs : 0)))
    }
    this.#changed(causes)
  }

  [Symbol.dispose](): void {
    this.#timer.cancel()
  }
}
