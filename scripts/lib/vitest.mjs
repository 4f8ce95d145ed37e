import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { at, cache, readJson } from './project.mjs'
import { run, Stop } from './run.mjs'

/** @import { Tally } from './tally.mjs' */

const program = at('node_modules/vitest/vitest.mjs')

/**
 * Lists the test files of all projects, relative to the repository.
 * @param {readonly string[]} [patterns] parts of their paths
 */
export async function testFiles(patterns = []) {
  const { code, output } = await run(
    process.execPath,
    [program, 'list', ...patterns, '--filesOnly', '--json'],
    {
      capture: true,
    },
  )
  if (code !== 0) throw new Stop(`${output}The test files cannot be listed.`)
  /** @type {{ file: string, projectName: string }[]} */
  const listed = JSON.parse(output.slice(output.search(/^\[$/m)))
  return listed.map(({ file, projectName }) => ({ file: relative(at(), file), project: projectName }))
}

/**
 * Runs vitest under the given Node.
 * @param {string} node
 * @param {readonly string[]} args
 * @param {NodeJS.ProcessEnv} [env]
 * @param {import('./guest.mjs').Runner} [runner] starts the process, by default on this machine
 * @returns {Promise<Tally>}
 */
export async function vitest(node, args, env = {}, runner = run) {
  mkdirSync(cache(), { recursive: true })
  const folder = mkdtempSync(cache('tally-'))
  const file = join(folder, 'tally.json')
  const { code } = await runner(
    node,
    [program, 'run', '--reporter=minimal', `--reporter=${at('scripts/lib/tally-reporter.mjs')}`, ...args],
    { env: { ...env, CARILLON_TALLY: file } },
  )
  /** @type {Tally} */
  const tally = existsSync(file) ? readJson(file) : { files: [], failed: [] }
  rmSync(folder, { recursive: true })
  // Report a non-zero exit code even if no test failed.
  const isExplained = tally.failed.length > 0 || tally.files.some(({ failed }) => failed.length > 0)
  return code !== 0 && !isExplained
    ? { ...tally, failed: [{ name: 'vitest', reason: `exited with ${code}` }] }
    : tally
}

/**
 * The failed and the skipped tests of all files of a tally.
 * @param {Tally} tally
 */
export const summed = ({ files, failed }) => ({
  failed: [...failed, ...files.flatMap(file => file.failed)],
  skipped: files.flatMap(file => file.skipped),
})
