import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { at, cache, tsc } from './project.mjs'
import { run, Stop } from './run.mjs'

/** Compiles packages, tests, benchmarks and scripts. Then builds the dashboard, the addon (if changed) and the CLI bundle. */
export async function build({ capture = false } = {}) {
  await step('The TypeScript sources do not compile.', [tsc, '-b'], capture)
  for (const name of readdirSync(at('packages'))) removeOrphans(at('packages', name))
  // The compiled benchmarks and their harness are inside node_modules, where Node's lookup does not reach the
  // root package.json.
  for (const folder of ['bench', 'test']) {
    mkdirSync(cache(folder), { recursive: true })
    writeFileSync(cache(folder, 'package.json'), '{ "type": "module" }\n')
  }
  const page = at('packages/web/scripts/build-page.mjs')
  if (existsSync(page)) await step('The dashboard does not build.', [page], capture)
  await buildAddon(capture)
  await bundleProgram(capture)
  linkPrograms()
}

/**
 * Builds the native addon. Exit code 3 (no compiler) is not fatal: only announcing needs the addon, and the repository has
 * binaries for common machines.
 *
 * @param {boolean} capture
 */
async function buildAddon(capture) {
  const script = at('packages/sockets/scripts/build-native.mjs')
  if (process.platform !== 'linux' || !existsSync(script)) return
  const { code, output } = await run(process.execPath, [script], { capture: true })
  if (code !== 0 && code !== 3) throw new Stop(`${output}The native addon does not build.`)
  if (code === 0 && !capture) process.stdout.write(output)
  // With --install, the script complains only if no prebuilt binary loads.
  if (code === 3) await run(process.execPath, [script, '--install'])
}

/**
 * Builds the CLI bundle and its V8 code cache.
 *
 * @param {boolean} capture
 */
export async function bundleProgram(capture) {
  const failure = 'The program could not be bundled.'
  await step(failure, [at('packages/cli/scripts/bundle.mjs')], capture)
  await step(failure, [at('packages/cli/scripts/code-cache.mjs')], true)
}

/**
 * Removes compiled files whose source was deleted. tsc leaves them behind, and they would be published.
 *
 * @param {string} folder
 */
function removeOrphans(folder) {
  const dist = join(folder, 'dist')
  if (!existsSync(dist)) return
  for (const name of readdirSync(dist, { recursive: true, encoding: 'utf8' }).filter(file =>
    file.endsWith('.d.ts'),
  )) {
    const stem = name.slice(0, -'.d.ts'.length)
    if (['.ts', '.tsx'].some(extension => existsSync(join(folder, 'src', `${stem}${extension}`)))) continue
    for (const extension of ['.d.ts', '.d.ts.map', '.js', '.js.map'])
      rmSync(join(dist, `${stem}${extension}`), { force: true })
  }
}

/**
 * Runs a Node script. If it fails, aborts with its output followed by `failure`.
 *
 * @param {string} failure
 * @param {readonly string[]} args
 * @param {boolean} capture
 */
export async function step(failure, args, capture) {
  const { code, output } = await run(process.execPath, args, { capture })
  if (code !== 0) throw new Stop(`${output}${failure}`)
}

/** Links the CLI binaries into `node_modules/.bin`. pnpm does so only if they existed at install time. */
function linkPrograms() {
  // Windows needs a privilege for symbolic links, and does not run a script through one.
  if (process.platform === 'win32') return
  for (const name of ['carillon', 'kubectl-carillon']) {
    const program = at(`packages/cli/bin/${name}.js`)
    const link = at(`node_modules/.bin/${name}`)
    if (!existsSync(program)) continue
    chmodSync(program, 0o755)
    if (lstatSync(link, { throwIfNoEntry: false }) === undefined)
      symlinkSync(`../../packages/cli/bin/${name}.js`, link)
  }
}
