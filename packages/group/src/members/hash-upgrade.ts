import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'

/** Delay between the departure of the last legacy member and the switch. */
const upgradeDelayMs = 5000

/**
 * Tracks whether this member is ready for the fast hash of `Placement`. The group switches once all members
 * are ready. Readiness is delayed after the last legacy (protocol version 0) member leaves: otherwise some
 * members would reassign its tasks by the legacy hash and others by the fast hash.
 */
export class HashUpgrade {
  readonly #upgrade: Debounce
  readonly #changed: (isReady: boolean) => void
  #isReady = true

  constructor(clock: Clock, changed: (isReady: boolean) => void) {
    this.#upgrade = new Debounce(clock, () => this.#setReady(true))
    this.#changed = changed
  }

  /** Call on every membership change. */
  update(hasLegacyMember: boolean): void {
    if (hasLegacyMember) {
      this.stop()
      this.#setReady(false)
    } else if (!this.#isReady) this.#upgrade.within(upgradeDelayMs)
  }

  stop(): void {
    this.#upgrade.cancel()
  }

  #setReady(isReady: boolean): void {
    if (isReady === this.#isReady) return
    this.#isReady = isReady
    this.#changed(isReady)
  }
}
