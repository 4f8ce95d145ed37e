import type { Clock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import type { DropReason } from './report.ts'

const FLUSH_MS = 1000

/** Counts dropped packets, and reports the counts once a second while there are any. */
export class Drops {
  readonly #report: Debounce
  #counts: Partial<Record<DropReason, number>> = {}

  constructor(clock: Clock, report: (counts: Partial<Readonly<Record<DropReason, number>>>) => void) {
    this.#report = new Debounce(clock, () => {
      if (Object.keys(this.#counts).length > 0) report(this.#counts)
      this.#counts = {}
    })
  }

  count(reason: DropReason): void {
    this.#counts[reason] = (this.#counts[reason] ?? 0) + 1
    this.#report.within(FLUSH_MS)
  }

  /** Reports the counts. */
  flush(): void {
    this.#report.now()
  }
}
