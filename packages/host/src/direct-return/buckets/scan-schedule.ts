import type { Clock } from '@carillon/runtime'
import { backOffMs, Debounce } from '@carillon/runtime/unstable'

const scanBackOff = { firstMs: 1000, maxMs: 16_000 }
/**
 * The shortest pause after a scan, for each conntrack entry: about twenty times the CPU time that an entry takes. The duration of
 * the scan would be no measure, because on a busy node it consists of waits, and late scans delay resets.
 */
const pausePerEntryMs = 0.3

/** Runs conntrack scans one at a time: soon after a table change, and then at doubling intervals. */
export class ScanSchedule implements Disposable {
  readonly #clock: Clock
  readonly #scan: () => Promise<number>
  readonly #done: () => void
  #scans = 0
  #pauseEndsAt = 0
  readonly #next: Debounce
  #isScanning = false

  /**
   * @param scan resolves to the number of entries that it has read, and must not reject
   * @param done called after each scan; it may request the next scan
   */
  constructor(clock: Clock, scan: () => Promise<number>, done: () => void) {
    this.#done = done
    this.#clock = clock
    this.#scan = scan
    this.#next = new Debounce(clock, () => void this.#run())
  }

  /** Schedules a scan, unless one is running or due earlier. */
  request(hasTableChanged: boolean): void {
    if (hasTableChanged) this.#scans = 0
    const ms = Math.max(backOffMs(scanBackOff, this.#scans + 1), this.#pauseEndsAt - this.#clock.now())
    if (!this.#isScanning) this.#next.within(ms)
  }

  async #run(): Promise<void> {
    this.#scans++
    this.#isScanning = true
    const entries = await this.#scan()
    this.#isScanning = false
    this.#pauseEndsAt = this.#clock.now() + pausePerEntryMs * entries
    this.#done()
  }

  [Symbol.dispose](): void {
    this.#next.cancel()
  }
}
