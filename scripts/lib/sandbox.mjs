import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { at, cache, readJson, root } from './project.mjs'
import { run, Stop } from './run.mjs'
import { deterministic, parts } from './suites.mjs'
import { summed } from './vitest.mjs'

/** @import { Mutant } from '../../test/mutants/mutant.mjs' */

/** The projects of `.ci/run` that need no API server. A test outside them must not count as catching a mutant. */
const gateProjects = [...deterministic.runs, ...(parts.slow?.runs ?? []), 'lab'].flat()
const store = join('node_modules', '.pnpm')
/** Ends a mutant that loops in simulated time, where vitest's own timeout never fires. */
const timeoutSeconds = 600
const timedOut = 124

/** A temporary copy of the built repository, so that an interrupted run leaves no bug in the checkout. */
export class Sandbox {
  #folder = mkdtempSync(join(tmpdir(), 'carillon-mutants-'))

  constructor() {
    const skipped = [at('.git'), at(store), cache(), at('release')]
    cpSync(root, this.#folder, {
      recursive: true,
      verbatimSymlinks: true,
      filter: path => !skipped.includes(path),
    })
    symlinkSync(at(store), join(this.#folder, store))
  }

  /** @param {Mutant} mutant */
  mutatedSource({ id, file, from, to }) {
    const pieces = readFileSync(join(this.#folder, file), 'utf8').split(from)
    if (pieces.length !== 2)
      throw new Stop(
        `${id}: ${file} must contain this text once, but has it ${pieces.length - 1} times: ${from}`,
      )
    return pieces.join(to)
  }

  /**
   * Changes the source, which the simulator bundles, and its compiled file, which the tests load.
   * @template T
   * @param {Mutant} mutant
   * @param {() => Promise<T>} body
   */
  async withMutant(mutant, body) {
    const source = this.mutatedSource(mutant)
    const changes = [
      { file: mutant.file, text: source },
      { file: mutant.file.replace(/\/src\/(.*)\.ts$/, '/dist/$1.js'), text: compile(source) },
    ]
    for (const { file, text } of changes) writeFileSync(join(this.#folder, file), text)
    const result = await body()
    for (const { file } of changes) cpSync(at(file), join(this.#folder, file))
    return result
  }

  /**
   * Runs the tests in order, and returns the name of the first one that fails.
   * @param {readonly string[]} patterns parts of the paths of test files
   */
  async firstFailure(patterns) {
    for (const pattern of patterns) {
      const failure = await this.#test(pattern)
      if (failure) return failure
    }
    return undefined
  }

  /** @param {string} pattern */
  async #test(pattern) {
    const tally = join(this.#folder, 'tally.json')
    const vitest = [process.execPath, 'node_modules/vitest/vitest.mjs', 'run', pattern]
    const options = ['--bail=1', '--maxWorkers=1', '--reporter=./scripts/lib/tally-reporter.mjs']
    const projects = gateProjects.map(project => `--project=${project}`)
    writeFileSync(tally, JSON.stringify({ files: [], failed: [] }))
    const { code, output } = await run('timeout', [`${timeoutSeconds}`, ...vitest, ...options, ...projects], {
      cwd: this.#folder,
      env: { CARILLON_TALLY: tally },
      capture: true,
    })
    if (code === 0) return undefined
    if (code === timedOut) return `a timeout in ${pattern}`
    const failure = summed(readJson(tally)).failed.find(({ reason }) => reason !== 'did not end')
    if (!failure) throw new Stop(`${output}The tests in ${pattern} did not run, or are not in the gate.`)
    return failure.name
  }

  remove() {
    rmSync(this.#folder, { recursive: true, force: true })
  }
}

/**
 * Compiles one file without checking its types, which a mutant may break.
 * @param {string} source
 * @returns {string}
 */
function compile(source) {
  const { transpileModule } = createRequire(at('test/package.json'))('typescript')
  const { target, rewriteRelativeImportExtensions, verbatimModuleSyntax } = readJson(
    at('tsconfig.base.json'),
  ).compilerOptions
  const compilerOptions = { module: 'esnext', target, rewriteRelativeImportExtensions, verbatimModuleSyntax }
  return transpileModule(source, { compilerOptions }).outputText
}
