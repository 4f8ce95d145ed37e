// npm run bench [-- [--write] [--baseline] topic...]: runs each bench/<topic>.ts in a separate process, against the
// compiled packages and under the Node.js that we ship, in the given order. --write stores the results in
// bench/results and regenerates the published tables.
// --baseline first runs each topic in a checkout of the previous release.
import './lib/node-version.mjs'
import { fork } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { arch, availableParallelism, cpus, release, tmpdir, totalmem, type } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { benchmarkFiles } from './lib/benchmarks/pages.mjs'
import { figuresOf, formatNumber, resultFile } from './lib/benchmarks/results.mjs'
import { build } from './lib/build.mjs'
import { debianVersion } from './lib/debian-version.mjs'
import { installKubernetes } from './lib/kubernetes.mjs'
import { nodeBinary, shippedRelease } from './lib/node-binaries.mjs'
import { at, cache, readJson } from './lib/project.mjs'
import { main, run, Stop } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'
import { table } from './lib/table.mjs'

/** @import { Measurement } from './lib/benchmarks/results.mjs' */
/** @typedef {{ results: Measurement['results'], peers: string[], versions: string[] }} TopicResults */
/** @typedef {{ root: string, images: string, node: string }} Checkout a built tree, the cache of its container images, and its Node.js */

/** Topics that need a real Kubernetes cluster. */
const inCluster = ['clients', 'connections', 'ingress', 'metallb', 'speed']

await main(async () => {
  const all = readdirSync(at('bench'))
    .filter(name => name.endsWith('.ts') && !name.endsWith('.test.ts'))
    .map(name => name.slice(0, -'.ts'.length))
    .sort()
  const write = process.argv.includes('--write')
  const patterns = process.argv.slice(2).filter(arg => !['--write', '--baseline'].includes(arg))
  const topics =
    patterns.length === 0
      ? all
      : [...new Set(patterns.flatMap(part => all.filter(topic => topic.includes(part))))]
  if (topics.length === 0) throw new Stop(`No benchmark matches. Available topics: ${all.join(', ')}.`, 2)
  const needsCluster = topics.some(topic => inCluster.includes(topic))
  await setUp(['bench', ...(needsCluster ? ['cluster'] : [])])
  await build()
  // `leaders` compares with etcd.
  if (needsCluster || topics.includes('leaders'))
    process.env.KUBEBUILDER_ASSETS = await installKubernetes('current-etcd')
  const current = await checkoutAt(at())
  const previous = process.argv.includes('--baseline') ? await previousCheckout() : undefined

  const versions = [`carillon ${await measuredVersion()}`, `Node ${shippedRelease}`]
  const memory = (totalmem() / 2 ** 30).toFixed(0)
  const machine = `${cpus()[0]?.model ?? 'unknown CPU'}, ${availableParallelism()} cores, ${memory} GiB, ${type()} ${release()} ${arch()}`
  console.log(`${versions.join(', ')}\n${machine}`)

  let failed = 0
  for (const topic of topics) {
    console.log(`\n${topic}`)
    const isCompared = previous !== undefined && existsSync(programOf(topic, previous))
    const baseline = isCompared ? (await runTopic(topic, previous))?.results : undefined
    if (isCompared && !baseline) failed++
    const { results, peers = [], versions: programs = [] } = (await runTopic(topic, current)) ?? {}
    if (results === undefined) {
      failed++
      continue
    }
    console.log(resultTable(results, baseline))
    if (write)
      saveMeasurement({
        topic,
        date: new Date().toISOString().slice(0, 10),
        machine,
        versions: [...versions, ...programs, ...peers.map(name => `${name} ${debianVersion(name)}`)],
        settings: settings(),
        results,
        ...(baseline && { baseline }),
      })
  }
  if (write) for (const [name, text] of benchmarkFiles()) save(at(name), text)
  return failed > 0 ? 1 : 0
})

/** The version of a release. Any other code also names its commit, and uncommitted changes. */
async function measuredVersion() {
  const { version } = readJson(at('packages/core/package.json'))
  /** @param {...string} args */
  const git = async (...args) => (await run('git', ['-C', at(), ...args], { capture: true })).output.trim()
  const isChanged = (await git('status', '--porcelain', '--', 'packages')) !== ''
  if (!isChanged && (await git('describe', '--exact-match', '--tags')) === `v${version}`) return version
  return `${version}+${await git('rev-parse', '--short=7', 'HEAD')}${isChanged ? '.changed' : ''}`
}

/**
 * Prepares a built tree for the shipped Node.js, with the code cache that the image and the Debian package have.
 *
 * @param {string} root
 * @returns {Promise<Checkout>}
 */
async function checkoutAt(root) {
  const { path: node, reason } = await nodeBinary(shippedRelease)
  if (node === undefined) throw new Stop(reason)
  const { code, output } = await run(node, [join(root, 'packages/cli/scripts/code-cache.mjs')], {
    capture: true,
  })
  if (code !== 0) throw new Stop(`${output}The program could not be compiled.`)

  // All topics share one build of the container images.
  const images = mkdtempSync(join(tmpdir(), 'carillon-images-'))
  process.once('exit', () => rmSync(images, { recursive: true, force: true }))
  return { root, images, node }
}

async function previousCheckout() {
  const { buildRelease, previousRelease } = await import(
    pathToFileURL(cache('test/support/previous-release.js')).href
  )
  await buildRelease(previousRelease.commit)
  return checkoutAt(previousRelease.folder)
}

/**
 * @param {string} topic
 * @param {Checkout} checkout
 */
function programOf(topic, { root }) {
  return join(root, 'node_modules/.cache/bench', `${topic}.js`)
}

/**
 * @param {Measurement['results']} results
 * @param {Measurement['results']} baseline
 */
function resultTable(results, baseline = []) {
  const before = new Map(
    figuresOf(baseline).map(({ name, product, value }) => [`${name} ${product}`, formatNumber(value)]),
  )
  const rows = figuresOf(results).map(({ name, product, runs = 1, value, max, unit, note = '' }) => [
    ...[name, product, `${runs}`, formatNumber(value)],
    ...[max === undefined ? '' : formatNumber(max), before.get(`${name} ${product}`) ?? '', unit, note],
  ])
  return table(
    ['benchmark', 'product', 'runs', 'median', 'maximum', 'baseline', 'unit', 'note'],
    rows,
    [2, 3, 4, 5],
  )
}

/** The `CARILLON_BENCH_*` variables, stored with the results so that the run can be reproduced. */
function settings() {
  const variables = Object.entries(process.env).filter(([name]) => name.startsWith('CARILLON_BENCH_'))
  return Object.fromEntries(variables.sort())
}

/** @param {Measurement} measurement */
function saveMeasurement(measurement) {
  save(resultFile(measurement.topic), `${JSON.stringify(measurement, undefined, 2)}\n`)
}

/**
 * @param {string} path
 * @param {string} text
 */
function save(path, text) {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/**
 * Runs one topic in a child process. Resolves to undefined if the child fails; the child prints its own
 * error.
 *
 * @param {string} topic
 * @param {Checkout} checkout
 * @returns {Promise<TopicResults | undefined>}
 */
function runTopic(topic, checkout) {
  return new Promise(resolve => {
    const child = fork(at('scripts/lib/bench-child.mjs'), [programOf(topic, checkout)], {
      cwd: checkout.root,
      execPath: checkout.node,
      env: {
        ...process.env,
        PATH: [dirname(checkout.node), process.env.PATH].join(delimiter),
        CARILLON_E2E_IMAGE_CACHE: checkout.images,
      },
      // The simulation of 1,000 members needs more than the default heap.
      execArgv: ['--expose-gc', '--enable-source-maps', '--max-old-space-size=8192'],
    })
    /** @type {TopicResults | undefined} */
    let results
    child.on('message', message => {
      results = /** @type {TopicResults} */ (message)
    })
    child.on('close', code => resolve(code === 0 ? results : undefined))
  })
}
