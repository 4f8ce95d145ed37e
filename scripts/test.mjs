// npm test [-- pattern]: set-up, the cheap checks (the first that fails ends the run), then the tests.
//   --long      the tests that take too long for every change
//   --cluster   the tests in a real Kubernetes cluster, those of its API, and alongside them those of the published packages
//   --release   the packaging and upgrade checks that only a release needs
import './lib/node-version.mjs'
import { build } from './lib/build.mjs'
import { nodeBinary, otherReleases } from './lib/node-binaries.mjs'
import { at, readJson } from './lib/project.mjs'
import { main, run, Stop } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'
import { Results } from './lib/tally.mjs'
import { vitest } from './lib/vitest.mjs'

const compile = () => stage('types and build', () => build({ capture: true }))

/**
 * Labs mostly wait for real time. Tests that only compute run alongside them at the lowest priority.
 * @type {Record<string, { needs: string[], run: () => Promise<void> }>}
 */
const suites = {
  '': {
    needs: ['test'],
    async run() {
      await stage('checks', checks)
      await Promise.all([test(['lab']), test(['unit', 'simulated', 'repository'], { quiet: true })])
    },
  },
  '--long': {
    needs: ['test'],
    async run() {
      await compile()
      const inBackground = async () => {
        // CPU-bound tests come last, because they finish sooner once the labs no longer compete for the CPU.
        await test(['long-patient'], { quiet: true })
        await test(['long-computed'], { quiet: true })
        await allCasesUnderNewestNode()
      }
      await Promise.all([test(['long']), inBackground()])
      await test(['alone'])
    },
  },
  '--cluster': {
    needs: ['test', 'cluster'],
    async run() {
      await compile()
      const inForeground = async () => {
        await test(['e2e'])
        // Not in the background: at the lowest priority, an API server gets no CPU for minutes while clusters start.
        await test(['conformance'])
      }
      await Promise.all([inForeground(), test(['packages'], { quiet: true })])
      await test(['e2e-alone'])
    },
  },
  '--release': {
    needs: ['test', 'cluster', 'release', 'release checks'],
    async run() {
      await compile()
      await test(['release'])
      await test(['release-labs'])
      await test(['release-clusters'])
    },
  },
}

const cliArgs = process.argv.slice(2)
const patterns = cliArgs.filter(arg => !Object.hasOwn(suites, arg))
const results = new Results(readJson(at('test/flaky-labs.json')))

await main(async () => {
  const suite = suites[cliArgs.find(arg => Object.hasOwn(suites, arg)) ?? '']
  try {
    await stage('set-up', () => setUp(['build', ...(suite?.needs ?? [])]))
    await suite?.run()
    await results.retry(({ project, file }) =>
      stage(`retry of ${file}`, () => vitest(process.execPath, ['--project', project, file])),
    )
  } catch (error) {
    if (!(error instanceof Stop)) throw error
    console.error(error.message)
    results.add({ files: [], failed: [{ name: 'npm test', reason: error.message.replace(/\n.*/s, '') }] })
  }
  const { lines, hasPassed } = results.summary({ skippedIsFailed: process.env.CARILLON_TEST_ALL === '1' })
  console.log(lines.join('\n'))
  return hasPassed ? 0 : 1
})

async function checks() {
  const lint = at('node_modules/@biomejs/biome/bin/biome')
  await Promise.all([
    stage('lint', () => check([lint, 'ci', '.', `--colors=${process.stdout.isTTY ? 'force' : 'off'}`])),
    compile(),
  ])
  await Promise.all([
    stage('import directions', () => check([at('scripts/check-imports.mjs')])),
    stage('dependencies', () => check([at('scripts/check-dependencies.mjs')], { show: true })),
    stage('generated files', () => check([at('scripts/generate.mjs'), '--check'])),
  ])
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

/** @param {string[]} args */
async function check(args, { show = false } = {}) {
  const { code, output } = await run(process.execPath, args, { capture: true })
  if (code !== 0) throw new Stop(output.trimEnd())
  if (show) process.stdout.write(output)
}

/**
 * Runs vitest projects and records their results.
 * @param {readonly string[]} projects
 * @param {{ name?: string, node?: string, quiet?: boolean, env?: Record<string, string> }} [options]
 */
function test(projects, { name = projects.join(', '), node = process.execPath, ...options } = {}) {
  const args = [...projects.flatMap(project => ['--project', project]), ...patterns]
  return stage(name, async () => results.add(await vitest(node, args, options)))
}

/** The unit tests with all cases of all properties. Node versions in between are covered by `test/packages`. */
async function allCasesUnderNewestNode() {
  const release = otherReleases.at(-1) ?? ''
  const name = `unit tests under Node ${release}`
  const { path, reason } = await nodeBinary(release)
  if (path === undefined) results.skip({ name, reason })
  else await test(['unit'], { name, node: path, quiet: true, env: { CARILLON_ALL_CASES: '1' } })
}
