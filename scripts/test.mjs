// npm test                                      the repository checks and the deterministic tests
// npm test -- PATTERN...                        the test files of any suite whose path contains a pattern
// npm run test:part -- PART... [PATTERN...]     parts of the full suite, or `all`; installs what they need
//   --newest-kubernetes                         compiles the newest Kubernetes instead of installing a prebuilt one
//   --kernel=SUITE|FILE                         the kernel of the part `kernels`: that of a Debian suite, or a linux-image package
import './lib/node-version.mjs'
import { randomInt } from 'node:crypto'
import { build } from './lib/build.mjs'
import { unpackKernel } from './lib/distribution-kernel.mjs'
import { guestRunner } from './lib/guest.mjs'
import { installedKubernetes, installKubernetes } from './lib/kubernetes.mjs'
import { nodeBinary, otherReleases, releases } from './lib/node-binaries.mjs'
import { isLinux, linuxOnlyTests, portableChecks } from './lib/platform.mjs'
import { main, run, Stop } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'
import { Results } from './lib/tally.mjs'
import { narrowed, parseSelection } from './lib/test-selection.mjs'
import { testFiles, vitest } from './lib/vitest.mjs'

/** @import { Suite } from './lib/suites.mjs' */

await main(async () => {
  const { suites, patterns, isPart, kernel, newestKubernetes } = parseSelection(process.argv.slice(2))
  if (isPart && !isLinux) throw new Stop('The parts of the full suite need Linux. `npm test` runs here.')
  const needs = isPart ? suites.flatMap(suite => suite.needs ?? []) : []
  await stage('set-up', () => setUp(needs, { fatal: needs }))
  const selected = patterns.length === 0 ? suites : narrowed(suites, patterns, await testFiles())
  await stage('types and build', () => build({ capture: true }))

  const results = new Results()
  /** @type {Suite | undefined} */
  let deferred
  for (const [index, suite] of selected.entries()) {
    const nextProjects = selected[index + 1]?.runs.flat() ?? []
    if (isPart && nextProjects.some(project => project === suite.alongside)) {
      deferred = suite
      continue
    }
    const distribution = suite.kubernetes && newestKubernetes ? 'newest' : suite.kubernetes
    if (distribution && isPart) await stage('Kubernetes', () => installKubernetes(distribution))
    const env = { KUBEBUILDER_ASSETS: distribution && installedKubernetes(distribution) }
    const background = deferred && runSuite(deferred, patterns, {}, results, runInBackground)
    deferred = undefined
    // Outside a part, the tests run on the kernel of this machine.
    if (suite.isInGuest && isPart) await runInGuests(suite, patterns, kernel, results)
    else await runSuite(suite, patterns, env, results)
    await background
  }
  const skippedIsFailed = isPart || process.env.CARILLON_TEST_ALL === '1'
  const { lines, hasPassed } = results.summary({ skippedIsFailed })
  console.log(lines.join('\n'))
  return hasPassed ? 0 : 1
})

/**
 * @param {Suite} suite
 * @param {readonly string[]} patterns
 * @param {NodeJS.ProcessEnv} env
 * @param {Results} results
 * @param {import('./lib/guest.mjs').Runner} [runner]
 */
async function runSuite({ scripts = {}, runs, isRandom }, patterns, env, results, runner) {
  const checks = Object.entries(scripts).filter(([name]) => isLinux || portableChecks.includes(name))
  await Promise.all(checks.map(([name, args]) => stage(name, () => check(name, args))))
  if (!isLinux) {
    for (const name of Object.keys(scripts))
      if (!portableChecks.includes(name)) results.skip(name, 'needs Linux')
    for (const [glob, why] of Object.entries(linuxOnlyTests)) results.skip(`the tests in ${glob}`, why)
  }
  const seed = process.env.CARILLON_SEED ?? (isRandom ? String(randomInt(1_000_000)) : undefined)
  if (seed !== undefined) console.log(`CARILLON_SEED=${seed}`)
  for (const projects of runs) {
    const node = isRandom && projects.includes('unit') ? await otherNode() : process.execPath
    const excluded = isLinux ? [] : Object.keys(linuxOnlyTests).map(glob => `--exclude=${glob}`)
    const args = [...projects.flatMap(project => ['--project', project]), ...excluded, ...patterns]
    results.add(
      await stage(projects.join(', '), () => vitest(node, args, { ...env, CARILLON_SEED: seed }, runner)),
    )
  }
}

/**
 * Boots a guest for each test file, two at a time: an emulated CPU is several times slower than a real one.
 * @param {Suite} suite
 * @param {readonly string[]} patterns
 * @param {string} kernel
 * @param {Results} results
 */
async function runInGuests({ runs }, patterns, kernel, results) {
  const runner = guestRunner(await stage('kernel', () => unpackKernel(kernel)))
  const waiting = (await testFiles(patterns)).filter(({ project }) => runs.flat().includes(project)).values()
  const work = async () => {
    for (const { file, project } of waiting)
      results.add(await stage(file, () => vitest(process.execPath, ['--project', project, file], {}, runner)))
  }
  await Promise.all([work(), work()])
}

/**
 * Runs a command on CPU time that no other process wants, and prints its output in one piece.
 * @type {import('./lib/guest.mjs').Runner}
 */
async function runInBackground(command, args, { env }) {
  const { code, output } = await run('chrt', ['--idle', '0', command, ...args], { env, capture: true })
  process.stdout.write(output)
  return { code }
}

/** The newest supported Node, or the oldest one if the newest runs this script. */
async function otherNode() {
  const newest = otherReleases.find(release => release === releases.at(-1))
  const { path, reason } = await nodeBinary(newest ?? releases[0])
  if (path === undefined) throw new Stop(reason)
  return path
}

/**
 * Runs a script. Its failure ends the run.
 * @param {string} name
 * @param {readonly string[]} args
 */
async function check(name, args) {
  const { code, output } = await run(process.execPath, args, { capture: true })
  if (code !== 0) throw new Stop(`${output}Failed: ${name}`)
  process.stdout.write(output)
}

/**
 * Prints how long a step took.
 * @template T
 * @param {string} name
 * @param {() => Promise<T>} body
 */
async function stage(name, body) {
  const from = performance.now()
  const took = () => `${((performance.now() - from) / 1000).toFixed(1)} s`
  try {
    const result = await body()
    console.log(`== ${name}: ${took()}`)
    return result
  } catch (error) {
    console.log(`== ${name}: failed after ${took()}`)
    throw error
  }
}
