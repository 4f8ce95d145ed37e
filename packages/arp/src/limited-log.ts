import type { Clock, Logger } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'

const maxLines = 10
const periodMs = 1000

/** Logs `maxLines` per period, and the excess as a count. One event, such as a partition, may concern thousands of addresses. */
export class LimitedLog implements Disposable {
  readonly #write: Logger['info']
  readonly #period: Debounce
  #lines = 0

  /** @param summary the message for the count */
  constructor(clock: Clock, write: Logger['info'], summary: string) {
    this.#write = write
    this.#period = new Debounce(clock, () => {
      if (this.#lines > maxLines) write({ addresses: this.#lines - maxLines }, summary)
      this.#lines = 0
    })
  }

  write(fields: object, message: string): void {
    if (++this.#lines <= maxLines) this.#write(fields, message)
    this.#period.within(periodMs)
  }

  [Symbol.dispose](): void {
    this.#period.now()
  }
}
