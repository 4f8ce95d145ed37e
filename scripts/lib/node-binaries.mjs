import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { cache } from './project.mjs'
import { run } from './run.mjs'

/** One release of each Node major version that `engines` supports. */
export const releases = ['20.20.2', '22.23.3', '24.21.0', '26.15.1']

/** The release that is shipped in the Debian package. deploy/Dockerfile names the same major version. */
export const shippedRelease = '26.15.1'

/** @param {string} version */
const major = version => version.split('.')[0]

/** The releases to test besides the Node that runs this script. */
export const otherReleases = releases.filter(release => major(release) !== major(process.versions.node))

/**
 * Returns the path of a release's `node` binary, downloaded from the npm registry on first use, or `{ reason
 * }` if the download fails.
 *
 * @param {string} release
 * @param {string} [arch]
 */
export function nodeBinary(release, arch = process.arch) {
  const folder = cache(`node-${release}${arch === process.arch ? '' : `-${arch}`}`)
  return binary({ name: `node-${process.platform}-${arch}`, release, file: 'bin/node', folder, arch })
}

/** The platform packages of the npm packages `bun` and `deno`. */
const otherRuntimes = {
  Bun: {
    name: `@oven/bun-linux-${process.arch.replace('arm64', 'aarch64')}`,
    release: '1.5.0',
    file: 'bin/bun',
  },
  Deno: { name: `@deno/linux-${process.arch}-glibc`, release: '2.9.6', file: 'deno' },
}

/**
 * Like `nodeBinary`, for Bun and Deno.
 *
 * @param {keyof typeof otherRuntimes} runtime
 */
export function runtimeBinary(runtime) {
  const wanted = otherRuntimes[runtime]
  return binary({ ...wanted, folder: cache(`${runtime.toLowerCase()}-${wanted.release}`) })
}

/**
 * Installs a platform package directly, because the packages `node`, `bun` and `deno` need an install script.
 *
 * @param {{ name: string, release: string, file: string, folder: string, arch?: string }} wanted
 * @returns {Promise<{ path: string, reason?: undefined } | { path?: undefined, reason: string }>}
 */
async function binary({ name, release, file, folder, arch = process.arch }) {
  const path = `${folder}/node_modules/${name}/${file}`
  if (!existsSync(path)) {
    mkdirSync(folder, { recursive: true })
    writeFileSync(`${folder}/package.json`, '{ "private": true }\n')
    const args = [
      'install',
      '--no-save',
      '--ignore-scripts',
      '--prefer-offline',
      '--no-audit',
      '--no-fund',
      // npm needs --force to install a package for another architecture.
      ...(arch === process.arch ? [] : ['--force']),
      `${name}@${release}`,
    ]
    const { code, output } = await run('npm', args, { cwd: folder, capture: true })
    if (code !== 0)
      return { reason: `npm could not fetch ${name}@${release}: ${output.trim().split('\n').at(-1)}` }
  }
  return { path }
}
