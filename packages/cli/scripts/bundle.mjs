// Bundles the compiled program into dist/bundle/program.cjs, which bin/carillon.js runs, and the code of the
// network thread into thread.cjs. V8 keeps the source text of a script in memory, so the program is split into
// chunks at its dynamic imports: a command loads only its own code. src/bundle.ts loads the scripts.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { transform } from 'esbuild'
import { build } from 'rolldown'

/** @param {...string} parts */
const at = (...parts) => join(fileURLToPath(new URL('..', import.meta.url)), ...parts)
const folder = at('dist/bundle')

/** Entry point of the program bundle; typed as `ProgramBundle` in src/bundle.ts. */
const program = `
export { program } from './program.js'
export { runProgram } from './run-program.js'
export const loadParts = async () => ({
  ...(await import('./commands/run.js')),
  ...(await import('./commands/speaker.js')),
  ...(await import('./compose.js')),
  ...(await import('@carillon/speaker/unstable')),
  ...(await import('./http/metrics.js')),
  ...(await import('./log/log.js')),
})
`
/** Modules that the network thread loads by URL. */
const threadModules = [
  'arp/dist/thread/serve.js',
  'cli/dist/http/thread/serve.js',
  'gossip/dist/thread/serve.js',
  'host/dist/accept/accept-thread.js',
  'runtime/dist/thread/quorum-lease-guard.js',
  'sockets/dist/index.js',
]
/** The only modules that are imported for their side effects. */
const threadEntries = ['cli/dist/thread.js', 'runtime/dist/thread/worker.js']
const thread = `
import '../../runtime/dist/thread/worker.js'
${threadModules.map(path => `$modules.set($placeOf('${path}'), () => import('../../${path}'))`).join('\n')}
`

/** The function around each script, which src/bundle.ts calls. */
const wrapper = {
  before: '(function(exports,require,module,$placeOf,$thread,$modules,$importModule){',
  after: '})',
}
/** `$placeOf` for a file that Node loads without src/bundle.ts. */
const places = `const $placeOf=path=>new URL('../../../'+path,require('node:url').pathToFileURL(__filename)).href;`

/**
 * Patches to Carillon's modules, selected by path suffix.
 *
 * @type {[path: string, pattern: RegExp, replacement: string][]}
 */
const changes = [
  [
    'core/dist/source/text/parse-yaml.js',
    // `require` would add the CommonJS build of js-yaml to the ES module that other packages import.
    /^(.*)createRequire\(moduleFile\(import\.meta\.url\)\)\('js-yaml'\)/s,
    "import * as jsYaml from 'js-yaml';$1jsYaml",
  ],
  ['runtime/dist/thread/network-worker.js', /threadModule\('worker', import\.meta\.url\)/, '$thread'],
  ['runtime/dist/thread/(worker|import-network).js', /\bimport\((\w+\()?module\)+/, '$importModule(module)'],
  [
    'cli/dist/announcers/bgp.js',
    /import\.meta\.resolve\('@carillon\/sockets'\)/,
    "$placeOf('sockets/dist/index.js')",
  ],
]

/** Path suffixes in `changes` that matched a module. The build fails unless all of them match. */
const changed = new Set()

const ownModule = /[\\/]packages[\\/][a-z-]+[\\/]dist[\\/].*\.js$/

/** @type {import('rolldown').Plugin} */
const ownModules = {
  name: 'own modules',
  load(path) {
    if (!ownModule.test(path)) return undefined
    const place = relative(at('..'), path).split(sep).join('/')
    let contents = readFileSync(path, 'utf8')
    // src/bundle.ts copies the exports of a chunk once.
    if (/^export (let|var) /m.test(contents)) throw new Error(`${place} exports a variable`)
    for (const [end, pattern, replacement] of changes) {
      if (!new RegExp(`^${end}$`).test(place)) continue
      if (!pattern.test(contents)) throw new Error(`${place} has no ${pattern}`)
      contents = contents.replace(pattern, replacement)
      changed.add(end)
    }
    return {
      code: contents.replaceAll('import.meta.url', `$placeOf('${place}')`),
      // Otherwise each command would load all modules of a package, through its index.
      moduleSideEffects: threadEntries.includes(place),
    }
  },
}

/**
 * Supplies the code of a module.
 *
 * @param {string} path at which the module appears to be
 * @param {string} code
 * @param {(specifier: string, importer?: string) => boolean} [replaces]
 * @returns {import('rolldown').Plugin}
 */
const virtualModule = (path, code, replaces = specifier => specifier === path) => ({
  name: path,
  resolveId: (specifier, importer) => (replaces(specifier, importer) ? path : undefined),
  load: id => (id === path ? code : undefined),
})

/** Makes Fastify load HTTP/2 (1 MB) lazily. */
const http2OnDemand = virtualModule(
  at('dist/http2-on-demand.cjs'),
  `module.exports = {
    get createServer() { return require('node:http2').createServer },
    get createSecureServer() { return require('node:http2').createSecureServer },
  }`,
  (specifier, importer = '') =>
    specifier === 'node:http2' && importer.endsWith(join('fastify', 'lib', 'server.js')),
)

/** @param {string} text */
async function minify(text) {
  const { code } = await transform(text, {
    target: 'node20.19',
    // Identifiers are not minified, so stack traces stay readable.
    minifySyntax: true,
    minifyWhitespace: true,
    // V8 stores non-Latin-1 source text with two bytes per character.
    charset: 'ascii',
    legalComments: 'none',
  })
  return code
}

/**
 * @param {string} name
 * @param {string} contents of the entry point
 * @param {{ before: string, after: string, isSplit?: boolean }} options
 */
async function bundle(name, contents, { before, after, isSplit = false }) {
  const entry = at(`dist/${name}-entry.mjs`)
  const { output } = await build({
    cwd: at(),
    input: entry,
    write: false,
    platform: 'node',
    // The modules are compiled already, and the build of the image lacks some of the projects.
    tsconfig: false,
    // Fastify only needs these for schema compilation and request injection.
    external: ['@fastify/ajv-compiler', '@fastify/fast-json-stringify-compiler', 'light-my-request'],
    plugins: [virtualModule(entry, contents), ownModules, http2OnDemand],
    checks: { pluginTimings: false },
    output: {
      // Node 20 has no code cache for ES modules.
      format: 'cjs',
      strict: true,
      exports: 'named',
      codeSplitting: isSplit,
      // Only a file that Node itself loads can call `import()`.
      dynamicImportInCjs: name === 'start-thread',
      entryFileNames: `${name}.cjs`,
      // The hash keeps a running process from loading a chunk of another version.
      chunkFileNames: 'chunk-[hash].cjs',
      hashCharacters: 'base36',
    },
  })
  const chunks = output.filter(file => file.type === 'chunk')
  return Promise.all(
    chunks.map(async ({ fileName, code }) => ({
      file: join(folder, fileName),
      text: `${before}${await minify(code)}${after}`,
    })),
  )
}

const bundles = [
  ...(await bundle('program', program, { ...wrapper, isSplit: true })),
  ...(await bundle('thread', thread, wrapper)),
  // Node starts this file directly. As CommonJS, the thread needs 1 MB less than with ES modules.
  ...(await bundle('start-thread', "import './thread.js'", { before: places, after: '' })),
]
for (const [end] of changes) if (!changed.has(end)) throw new Error(`no bundle has ${end}`)
if (bundles.every(({ file, text }) => existsSync(file) && readFileSync(file, 'latin1') === text)) {
  const now = new Date()
  for (const { file } of bundles) utimesSync(file, now, now)
} else {
  // The code caches are only valid for the old bundles.
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  for (const { file, text } of bundles) writeFileSync(file, text)
}

// For `--version`. The build of the image has no checkout, and passes the commit instead.
const head = ['--git-dir', at('../../.git'), 'rev-parse', 'HEAD']
const commit = process.env.CARILLON_COMMIT || spawnSync('git', head, { encoding: 'utf8' }).stdout
writeFileSync(at('dist/commit'), /^[0-9a-f]{7}/.exec(commit)?.[0] ?? '')
