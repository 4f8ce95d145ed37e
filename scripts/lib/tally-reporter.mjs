import { writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import { root } from './project.mjs'

/** @import { Reporter, TestModule, TestSpecification } from 'vitest/node' */
/** @import { FileTally, Tally } from './tally.mjs' */

const progressIntervalMs = 15_000

/**
 * The first line of the first error, and the seed if a property failed.
 * @param {readonly { message?: string }[] | undefined} errors
 */
function reasonOf(errors) {
  const [first = 'no reason given', ...rest] = errors?.[0]?.message?.split('\n') ?? []
  return [first, ...rest.filter(line => line.startsWith('{ seed: '))].join(' ')
}

/** @param {TestModule | undefined} module */
const hasEnded = module => ['passed', 'failed', 'skipped'].includes(module?.state() ?? '')

/**
 * A vitest reporter that prints progress, and writes the `Tally` of a run to the file named by CARILLON_TALLY.
 * @implements {Reporter}
 */
export default class TallyReporter {
  /** @type {readonly TestSpecification[]} */
  #specifications = []
  #ended = 0
  #printedAt = performance.now()

  /** @param {readonly TestSpecification[]} specifications */
  onTestRunStart(specifications) {
    this.#specifications = specifications
  }

  /** @param {TestModule} module */
  onTestModuleEnd({ moduleId }) {
    this.#ended++
    if (performance.now() - this.#printedAt < progressIntervalMs) return
    this.#printedAt = performance.now()
    console.log(`${this.#ended} of ${this.#specifications.length} files done: ${relative(root, moduleId)}`)
  }

  /**
   * @param {readonly TestModule[]} _modules
   * @param {readonly { message?: string, VITEST_TEST_PATH?: unknown }[]} unhandledErrors
   */
  onTestRunEnd(_modules, unhandledErrors) {
    /** @type {Tally} */
    const tally = { files: this.#specifications.map(tallyOf), failed: [] }
    for (const error of unhandledErrors) {
      // Vitest names the file that was running. If it cannot, a worker has exited before the end of its file.
      const index = this.#specifications.findIndex(({ moduleId, testModule }) =>
        error.VITEST_TEST_PATH ? moduleId === error.VITEST_TEST_PATH : !hasEnded(testModule),
      )
      const file = tally.files[index]
      const { failed } = file ?? tally
      failed.push({ name: `${file?.file ?? 'vitest'} > outside of a test`, reason: reasonOf([error]) })
    }
    writeFileSync(process.env.CARILLON_TALLY ?? '', JSON.stringify(tally))
  }
}

/**
 * @param {TestSpecification} specification
 * @returns {FileTally}
 */
function tallyOf({ moduleId, testModule }) {
  const file = relative(root, moduleId)
  const ms = testModule?.diagnostic().duration ?? 0
  /** @type {FileTally} */
  const tally = { file, ms, passed: 0, failed: [], skipped: [] }
  for (const test of testModule?.children.allTests() ?? []) {
    const result = test.result()
    const name = `${file} > ${test.fullName}`
    if (result.state === 'passed') tally.passed++
    else if (result.state === 'failed') tally.failed.push({ name, reason: reasonOf(result.errors) })
    else tally.skipped.push({ name, reason: ('note' in result && result.note) || 'no reason given' })
  }
  if (!hasEnded(testModule)) tally.failed.push({ name: file, reason: 'did not end' })
  // A file that did not load, or whose set-up failed, has no failed test of its own.
  else if (testModule?.state() === 'failed' && tally.failed.length === 0)
    tally.failed.push({ name: file, reason: reasonOf(testModule.errors()) })
  return tally
}
