import { createHash } from 'node:crypto'
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { finishTarball } from './finish-tarball.mjs'
import { bundledInto, bundlingPackages, noticesFile, noticesOf } from './notices.mjs'
import { isLinux } from './platform.mjs'
import { at, cache, manifest, readJson } from './project.mjs'
import { run, Stop } from './run.mjs'

/**
 * The package.json of a workspace package, with the package's folder.
 *
 * @typedef {object} Package
 * @property {string} folder
 * @property {string} name
 * @property {string} version
 * @property {string} license
 * @property {boolean} [private]
 * @property {Record<string, string>} [dependencies]
 * @property {Record<string, string>} [bin]
 * @property {Record<string, { types: string, default: string }>} exports the entry points, without `./package.json`
 */

/**
 * Returns the workspace packages. The package `carillon` publishes each of them, including the private ones.
 *
 * @returns {Package[]}
 */
export const published = () =>
  readdirSync(at('packages'))
    .sort()
    .map(name => {
      const pkg = readJson(at('packages', name, 'package.json'))
      const { './package.json': _, ...exports } = pkg.exports
      return { folder: at('packages', name), ...pkg, exports }
    })

/** Returns the workspace packages that are also published under their own name. */
export const singlePackages = () => published().filter(pkg => !pkg.private)

/**
 * Returns a package's name, followed by the workspace packages that it depends on, directly or not.
 *
 * @param {string} name
 */
export function withSiblings(name) {
  const all = new Map(singlePackages().map(pkg => [pkg.name, pkg]))
  const names = new Set([name])
  for (const next of names) {
    const { dependencies = {} } = all.get(next) ?? {}
    for (const needed of Object.keys(dependencies)) if (all.has(needed)) names.add(needed)
  }
  return [...names]
}

/** Returns the names of the packages that most programs import: gossip, and the libraries that are built on it. */
export const libraries = () =>
  singlePackages()
    .filter(({ name, bin }) => !bin && withSiblings(name).includes('@carillon/gossip'))
    .map(({ name }) => name)

/** Copies the Node-API headers into the sockets package, so that compiling the addon needs no other package. */
export function copyHeaders() {
  const sockets = at('packages/sockets')
  const from = dirname(createRequire(join(sockets, 'package.json')).resolve('node-api-headers'))
  // Unchanged files are left alone, because another process may be packing them.
  /** @type {(source: string, target: string) => boolean} */
  const filter = (source, target) =>
    !existsSync(target) ||
    statSync(source).isDirectory() ||
    !readFileSync(source).equals(readFileSync(target))
  cpSync(join(from, 'include'), join(sockets, 'include'), { recursive: true, filter })
  // pnpm adds Carillon's own licence only to a package that has no file named LICENSE.
  cpSync(join(from, 'LICENSE'), join(sockets, 'include', 'COPYING'), { filter })
}

/** @param {...string} parts */
const packed = (...parts) => cache('packed', ...parts)

/**
 * Returns the file name of a package's tarball.
 *
 * @param {Package} manifest
 */
const tarballOf = ({ name, version }) => `${name.replace('@', '').replace('/', '-')}-${version}.tgz`

/** Cache key: the contents of all tarballs and the versions of pnpm and Node. */
function digest() {
  const hash = createHash('sha256').update(`${manifest.packageManager} ${process.version}`)
  /** @param {string} path */
  const add = path => {
    for (const entry of readdirSync(path, { withFileTypes: true })) {
      const file = join(path, entry.name)
      if (entry.isDirectory()) add(file)
      else if (!/\.test\.ts$|\.tsbuildinfo$/.test(entry.name)) hash.update(file).update(readFileSync(file))
    }
  }
  for (const { folder } of singlePackages()) {
    for (const file of ['package.json', 'README.md']) hash.update(readFileSync(join(folder, file)))
    for (const part of ['bin', 'dist', 'native', 'prebuilds', 'scripts', 'src'])
      if (existsSync(join(folder, part))) add(join(folder, part))
  }
  return hash.digest('hex')
}

/**
 * Packs every single package into a reproducible tarball in `folder`. Returns the paths by package name.
 *
 * @param {string} folder
 * @param {import('./publication.mjs').Publication} [publication]
 */
export async function packPackages(folder, publication) {
  copyHeaders()
  for (const name of bundlingPackages)
    writeFileSync(at('packages', name, noticesFile), noticesOf(bundledInto(name)))
  mkdirSync(folder, { recursive: true })
  const filters = singlePackages().flatMap(({ name }) => ['--filter', name])
  const args = ['--yes', manifest.packageManager, '--recursive', ...filters, 'pack']
  const options = { cwd: at(), capture: true, env: { CI: 'true' } }
  const { code, output } = await run('npx', [...args, '--pack-destination', folder], options)
  if (code !== 0) throw new Stop(`The packages could not be packed.\n${output}`)
  const tarballs = Object.fromEntries(singlePackages().map(pkg => [pkg.name, join(folder, tarballOf(pkg))]))
  if (isLinux)
    for (const pkg of singlePackages())
      await finishTarball(tarballs[pkg.name], `packages/${basename(pkg.folder)}`, publication)
  return tarballs
}

/**
 * Packs every single package and installs all tarballs with npm into an empty project. The result is cached by
 * content; `fresh` is false on a cache hit.
 */
export async function packAndInstall() {
  const [stamp, project] = [packed('stamp'), packed('project')]
  const wanted = digest()
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === wanted) return { project, fresh: false }
  rmSync(packed(), { recursive: true, force: true })
  const tarballs = await packPackages(packed())
  await install({ project, tarballs: Object.values(tarballs), node: process.execPath })
  writeFileSync(stamp, wanted)
  return { project, fresh: true }
}

/**
 * Installs tarballs into a new project with npm under the given `node`. Simulates a user without a compiler:
 * PATH contains only node and a shell.
 *
 * @param {{ project: string, tarballs: string[], node: string }} options
 */
export async function install({ project, tarballs, node }) {
  const path = join(project, 'path')
  rmSync(project, { recursive: true, force: true })
  mkdirSync(path, { recursive: true })
  symlinkSync(node, join(path, 'node'))
  symlinkSync('/bin/sh', join(path, 'sh'))
  writeFileSync(join(project, 'package.json'), '{ "private": true, "type": "module" }\n')
  const args = ['install', '--prefer-offline', '--no-audit', '--no-fund', '--foreground-scripts', ...tarballs]
  const { code, output } = await run(node, [await npm(), ...args], {
    cwd: project,
    capture: true,
    env: { PATH: path },
  })
  if (code !== 0) throw new Stop(`npm could not install the packages.\n${output}`)
  return output
}

/** @type {{ output: string } | undefined} */
let found

/** Returns the path of npm's entry script, so that any Node binary can run it. */
async function npm() {
  found ??= await run('npm', ['prefix', '--global'], { capture: true })
  const file = join(found.output.trim(), 'lib', 'node_modules', 'npm', 'bin', 'npm-cli.js')
  if (!existsSync(file)) throw new Stop(`npm was not found under its global prefix: ${file}`)
  return file
}
