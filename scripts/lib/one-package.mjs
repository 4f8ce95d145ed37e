import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, posix, relative } from 'node:path'
import { bundledDependencies, bundleLibrary } from './bundle-library.mjs'
import { bundledFiles, noticesFile, noticesOf } from './notices.mjs'
import { copyHeaders, published } from './pack.mjs'
import { at, readJson } from './project.mjs'

// The package `carillon` contains all workspace packages in lib/ and exports the libraries as carillon/core and so on.
// It can be installed from git or a single tarball, whereas the separate packages need a registry to resolve
// each other.

const lib = at('lib')
/** @param {string} name */
const shortName = name => basename(name)

/** Shorthand export paths of the package `carillon`, in addition to the per-package paths. */
const shortPaths = { '.': '@carillon/library', './testing': '@carillon/core/testing' }

/** The paths that `carillon` does not export. Its main entry point covers `library`, `speaker` and `group`. */
const unexportedPath = /\/unstable$|^\.\/(cli|library|speaker|group)(\/|$)/

/** The dependencies that the program's bundle does not contain, and loads from node_modules. */
const programDependencies = ['prom-client']

/** The modules of the program that must exist as files. */
const programModules = [
  'bundle.js',
  // The network thread answers /healthz only if `threadModule` finds this file. The code runs from the bundle.
  'http/thread/serve.js',
  // The lab's child processes, and the module that they import.
  'lab/web-client.js',
  'lab/web-server.js',
  'shutdown/signals.js',
]

/** The files of every entry point: `./core` for `@carillon/core`, `./core/testing` for `@carillon/core/testing`. */
function entryPoints() {
  const entries = published().flatMap(({ name, exports }) =>
    Object.entries(exports).map(([path, { types, default: program }]) => {
      /** @param {string} target */
      const file = target => `./${posix.join('lib', shortName(name), target)}`
      return [`./${posix.join(shortName(name), path)}`, { types: file(types), default: file(program) }]
    }),
  )
  return Object.fromEntries(entries)
}

/**
 * The entry points in `exports` of package.json.
 *
 * @returns {Record<string, { types: string, default: string }>}
 */
export function joinedExports() {
  const all = entryPoints()
  const short = Object.entries(shortPaths).map(([path, name]) => [
    path,
    all[name.replace('@carillon/', './')],
  ])
  const exported = Object.entries(all).filter(([path]) => !unexportedPath.test(path))
  return Object.fromEntries([...short, ...exported])
}

/** `dependencies` of package.json: the third-party dependencies that are not bundled. */
export function joinedDependencies() {
  const all = published().flatMap(({ dependencies = {}, bin }) =>
    Object.entries(dependencies).filter(([name]) => !bin || programDependencies.includes(name)),
  )
  const installed = all.filter(
    ([name]) => !name.startsWith('@carillon/') && !bundledDependencies.includes(name),
  )
  return Object.fromEntries(installed.sort())
}

const specifier = /(\bfrom\s*|\bimport\s*\(?\s*|\bimport\.meta\.resolve\(\s*)(['"])(@carillon\/[^'"]+)\2/g

/**
 * Writes lib/ from the current build, rewrites `@carillon/*` imports to relative paths, and bundles the libraries. No line
 * moves, so the source maps stay valid. Also writes the package's notices file.
 */
export async function joinPackages() {
  rmSync(lib, { recursive: true, force: true })
  copyHeaders()
  const files = entryPoints()
  for (const { folder, name, version, bin } of published()) {
    const to = join(lib, shortName(name))
    mkdirSync(to, { recursive: true })
    // Importing a library module changes nothing outside it, so the bundler may leave out the unused ones.
    const sideEffects = bin !== undefined
    writeFileSync(
      join(to, 'package.json'),
      `${JSON.stringify({ name, version, type: 'module', sideEffects })}\n`,
    )
    for (const part of ['bin', 'dist', 'prebuilds', 'include', 'native', 'scripts'])
      if (existsSync(join(folder, part)))
        cpSync(join(folder, part), join(to, part), { recursive: true, filter: isShipped })
    if (bin) removeBundledModules(join(to, 'dist'))
    copySources(folder, to)
  }
  for (const name of readdirSync(lib, { recursive: true, encoding: 'utf8' }).filter(file =>
    /\.(js|ts)$/.test(file),
  )) {
    const path = join(lib, name)
    const text = readFileSync(path, 'utf8')
    const changed = text.replace(specifier, (whole, before, quote, wanted) => {
      const target = files[wanted.replace('@carillon/', './')]
      if (target === undefined) return whole
      const relativePath = relative(dirname(path), at(target.default)).replaceAll('\\', '/')
      return `${before}${quote}${relativePath.startsWith('.') ? relativePath : `./${relativePath}`}${quote}`
    })
    if (changed !== text) writeFileSync(path, changed)
  }
  // The program has a bundle of its own.
  const libraries = published().flatMap(({ name, bin }) => (bin ? [] : shortName(name)))
  // The other entry points keep only their declarations, which those of the exported ones import.
  const entries = Object.values(joinedExports()).map(file => posix.relative('lib', file.default))
  const inputs = await bundleLibrary(libraries, entries)
  writeFileSync(at(noticesFile), noticesOf([...bundledFiles(), ...inputs]))
}

/**
 * Removes the program's declarations, and the modules that only its bundle uses.
 *
 * @param {string} dist
 */
function removeBundledModules(dist) {
  const kept = programModules.flatMap(module => [join(module), join(`${module}.map`)])
  for (const file of readdirSync(dist, { recursive: true, encoding: 'utf8' }))
    if (/\.(js|d\.ts)(\.map)?$/.test(file) && !kept.includes(file)) rmSync(join(dist, file))
}

/**
 * Copies the sources that the source maps in `to` refer to.
 *
 * @param {string} from
 * @param {string} to
 */
function copySources(from, to) {
  const maps = readdirSync(to, { recursive: true, encoding: 'utf8' }).filter(file => file.endsWith('.js.map'))
  for (const map of maps)
    for (const source of readJson(join(to, map)).sources) {
      const path = join(dirname(map), source)
      // tsc leaves the output of a deleted source behind.
      if (existsSync(join(from, path))) cpSync(join(from, path), join(to, path))
    }
}

/**
 * Excludes tests and build tooling.
 *
 * @param {string} path
 */
const isShipped = path =>
  !/\.test\.|\.tsbuildinfo$|\.sha256$|\/dist\/page$|\/(build-page|bundle|code-cache)\.mjs$|\/(rehearsal|test-support)$/.test(
    path.replaceAll('\\', '/'),
  )
