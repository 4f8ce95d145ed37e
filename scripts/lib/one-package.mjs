import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, posix, relative } from 'node:path'
import { bundledDependencies, bundleLibrary } from './bundle-library.mjs'
import { bundledFiles, noticesFile, noticesOf } from './notices.mjs'
import { copyHeaders, published } from './pack.mjs'
import { at, readJson } from './project.mjs'

// The package `carillon` contains all published packages in lib/ and exports them as carillon/core and so on.
// It can be installed from git or a single tarball, whereas the separate packages need a registry to resolve
// each other.

const lib = at('lib')
/** @param {string} name */
const shortName = name => basename(name)

/** Shorthand export paths of the package `carillon`, in addition to the per-package paths. */
const shortPaths = { '.': '@carillon/library', './testing': '@carillon/core/testing' }

/** `exports` of package.json: `./core` for `@carillon/core`, `./core/testing` for `@carillon/core/testing`. */
export function joinedExports() {
  const entries = published().flatMap(({ name, exports }) =>
    Object.entries(exports).map(([path, { types, default: program }]) => {
      /** @param {string} target */
      const file = target => `./${posix.join('lib', shortName(name), target)}`
      return [`./${posix.join(shortName(name), path)}`, { types: file(types), default: file(program) }]
    }),
  )
  const all = Object.fromEntries(entries)
  const short = Object.entries(shortPaths).map(([path, name]) => [
    path,
    all[name.replace('@carillon/', './')],
  ])
  return { ...Object.fromEntries(short), ...all }
}

/** `dependencies` of package.json: the third-party dependencies of all packages, except the bundled ones. */
export function joinedDependencies() {
  const all = published().flatMap(({ dependencies = {} }) => Object.entries(dependencies))
  return Object.fromEntries(
    all.filter(([name]) => !name.startsWith('@carillon/') && !bundledDependencies.includes(name)).sort(),
  )
}

const specifier = /(\bfrom\s*|\bimport\s*\(?\s*|\bimport\.meta\.resolve\(\s*)(['"])(@carillon\/[^'"]+)\2/g

/**
 * Writes lib/ from the current build, rewrites `@carillon/*` imports to relative paths, and bundles the libraries. No line
 * moves, so the source maps stay valid. Also writes the package's notices file.
 */
export async function joinPackages() {
  rmSync(lib, { recursive: true, force: true })
  copyHeaders()
  const files = joinedExports()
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
  const entries = Object.values(files).map(file => posix.relative('lib', file.default))
  const inputs = await bundleLibrary(
    libraries,
    entries.filter(entry => libraries.includes(entry.split('/')[0])),
  )
  writeFileSync(at(noticesFile), noticesOf([...bundledFiles(), ...inputs]))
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
