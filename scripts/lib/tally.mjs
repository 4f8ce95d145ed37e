/**
 * @typedef {{ name: string, reason: string }} Finding A failed or skipped test.
 * @typedef {{ file: string, ms: number, passed: number, failed: Finding[], skipped: Finding[] }} FileTally
 * @typedef {{ files: FileTally[], failed: Finding[] }} Tally The result of a vitest run. `failed`: outside of any file.
 */

const slowestCount = 20

/** The results of all vitest runs of one command. */
export class Results {
  /** @type {FileTally[]} */
  #files = []
  /** @type {Finding[]} */
  #failed = []
  /** @type {Finding[]} */
  #skipped = []

  /**
   * Records something that was not started.
   * @param {string} name
   * @param {string} reason
   */
  skip(name, reason) {
    this.#skipped.push({ name, reason })
  }

  /** @param {Tally} tally */
  add({ files, failed }) {
    this.#files.push(...files)
    this.#failed.push(...failed)
  }

  /**
   * The report, whose last line has the totals, and whether the run has passed.
   * @param {{ skippedIsFailed: boolean }} options
   */
  summary({ skippedIsFailed }) {
    const failed = [...this.#failed, ...this.#files.flatMap(file => file.failed)]
    const skipped = [...this.#skipped, ...this.#files.flatMap(file => file.skipped)]
    const passed = this.#files.reduce((sum, file) => sum + file.passed, 0)
    const slowest = this.#files.toSorted((a, b) => b.ms - a.ms).slice(0, slowestCount)
    /** @param {string} label @param {readonly Finding[]} findings */
    const list = (label, findings) => findings.map(({ name, reason }) => `${label}: ${name}: ${reason}`)
    const lines = [
      `== the ${slowest.length} slowest files`,
      ...slowest.map(({ file, ms }) => `${(ms / 1000).toFixed(1).padStart(7)} s  ${file}`),
      ...list(skippedIsFailed ? 'Skipped, which fails this run' : 'Skipped', skipped),
      ...list('Failed', failed),
      `${passed} passed, ${failed.length} failed, ${skipped.length} skipped`,
    ]
    return { lines, hasPassed: passed > 0 && failed.length === 0 && !(skippedIsFailed && skipped.length > 0) }
  }
}
