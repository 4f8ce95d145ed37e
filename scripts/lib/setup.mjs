import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { at, manifest } from './project.mjs'
import { run, Stop } from './run.mjs'
import { provideSystemPackages } from './system-packages.mjs'

const stamp = at('node_modules', '.carillon-setup')

/** Digest of all inputs of an install: platform, architecture, manifests and lockfile. */
function wantedStamp() {
  const hash = createHash('sha256').update(`${process.platform} ${process.arch}`)
  const packages = readdirSync(at('packages')).map(name => at('packages', name, 'package.json'))
  for (const file of [
    at('package.json'),
    at('pnpm-lock.yaml'),
    at('pnpm-workspace.yaml'),
    ...packages.sort(),
  ])
    if (existsSync(file)) hash.update(file.slice(at().length)).update(readFileSync(file))
  return hash.digest('hex')
}

const readStamp = () => (existsSync(stamp) ? readFileSync(stamp, 'utf8') : undefined)

/** Installs the locked dependencies with the pinned pnpm, unless they are up to date. */
export async function installDependencies() {
  const wanted = wantedStamp()
  if (readStamp() === wanted && existsSync(at('node_modules', '.modules.yaml'))) return
  console.error(`Installing dependencies with ${manifest.packageManager}`)
  const args = ['--yes', manifest.packageManager, 'install', '--frozen-lockfile', '--prefer-offline']
  // CI: no pnpm prompts.
  const { code, output } = await run('npx', args, { capture: true, env: { CI: 'true', CARILLON_SETUP: '1' } })
  if (code !== 0)
    throw new Stop(
      `${output}The dependencies could not be installed (npx ${args.join(' ')} exited with ${code}).`,
    )
  writeFileSync(stamp, wanted)
}

/**
 * Prepares a fresh clone for building and running. `purposes` selects the system packages to install. Returns
 * the programs that are still missing, and aborts if one is needed for a purpose in `fatal`.
 *
 * @param {string[]} [purposes]
 * @param {{ fatal?: string[] }} [options]
 */
export async function setUp(purposes = [], { fatal = [] } = {}) {
  const missing = await provideSystemPackages(purposes)
  const required = missing.filter(program => program.for.some(purpose => fatal.includes(purpose)))
  if (required.length > 0)
    throw new Stop(`Required programs are missing: ${required.map(program => program.command).join(', ')}.`)
  await installDependencies()
  return missing
}
