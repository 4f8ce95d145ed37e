// Bundles the compiled program into dist/bundle/program.cjs, which bin/carillon.js runs, and the code of the
// network thread into thread.cjs. V8 keeps the source text of a script in memory, so the program is split into
// chunks at its dynamic imports: a command loads only its own code. src/bundle.ts loads the scripts.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, transform } from 'esbuild'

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
  'runtime/dist/thread/lease-guard.js',
  'sockets/dist/index.js',
]
const thread = `
import '../../runtime/dist/thread/worker.js'
${threadModules.map(path => `$modules.set($placeOf('${path}'), () => import('../../${path}'))`).join('\n')}
`

/** The function around each script, which src/bundle.ts calls. */
const wrapper = {
  before: '(function(exports,require,module,$placeOf,$thread,$modules,$importModule){"use strict";',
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

/** @type {import('esbuild').Plugin} */
const ownModules = {
  name: 'own modules',
  setup: ({ onLoad }) =>
    onLoad({ filter: /[\\/]packages[\\/][a-z-]+[\\/]dist[\\/].*\.js$/ }, ({ path }) => {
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
      return { contents: contents.replaceAll('import.meta.url', `$placeOf('${place}')`), loader: 'js' }
    }),
}

/**
 * Makes Fastify load HTTP/2 (1 MB) lazily.
 *
 * @type {import('esbuild').Plugin}
 */
const http2OnDemand = {
  name: 'HTTP/2 on demand',
  setup({ onResolve, onLoad }) {
    const namespace = 'on-demand'
    onResolve({ filter: /^node:http2$/ }, ({ importer }) =>
      importer.endsWith('/fastify/lib/server.js') ? { path: 'http2', namespace } : undefined,
    )
    const functions = ['createServer', 'createSecureServer']
    /** @param {string} name */
    const getter = name => `get ${name}() { return require('node:http2').${name} }`
    onLoad({ filter: /./, namespace }, () => ({ contents: `module.exports = { ${functions.map(getter)} }` }))
  },
}

/** @satisfies {import('esbuild').CommonOptions} */
const output = {
  target: 'node20.19',
  format: 'cjs',
  // Identifiers are not minified, so stack traces stay readable.
  minifySyntax: true,
  minifyWhitespace: true,
  // V8 stores non-Latin-1 source text with two bytes per character.
  charset: 'ascii',
  legalComments: 'none',
  logLevel: 'warning',
}

/** @typedef {{ file: string, text: string }} Script */

/**
 * @param {string} name
 * @param {string} contents of the entry point
 * @param {import('esbuild').BuildOptions} [options]
 * @returns {Promise<Script[]>}
 */
async function bundle(name, contents, options) {
  const { outputFiles } = await build({
    ...output,
    ...options,
    absWorkingDir: at(),
    stdin: { contents, resolveDir: at('dist') },
    outdir: folder,
    entryNames: name,
    outExtension: { '.js': '.cjs' },
    write: false,
    bundle: true,
    platform: 'node',
    // Fastify only needs these for schema compilation and request injection.
    external: ['@fastify/ajv-compiler', '@fastify/fast-json-stringify-compiler', 'light-my-request'],
    plugins: [ownModules, http2OnDemand],
  })
  return outputFiles.map(({ path, text }) => ({ file: path, text }))
}

/**
 * esbuild splits only ES modules, and Node 20 has no code cache for them.
 *
 * @param {Script} chunk
 */
async function toCommonJs({ file, text }) {
  const { code } = await transform(text, { ...output, supported: { 'dynamic-import': false } })
  return { file, text: code }
}

/** @param {Script} script */
const wrapped = ({ file, text }) => ({ file, text: `${wrapper.before}${text}${wrapper.after}` })

const [chunks, threadScripts, threadStart] = await Promise.all([
  // The hash keeps a running process from loading a chunk of another version.
  bundle('program', program, { format: 'esm', splitting: true, chunkNames: '[hash]' }),
  bundle('thread', thread),
  // Node starts this file directly. As CommonJS, the thread needs 1 MB less than with ES modules.
  bundle('start-thread', "import './thread.js'", { banner: { js: places } }),
])
const programScripts = await Promise.all(chunks.map(toCommonJs))
const bundles = [...programScripts.map(wrapped), ...threadScripts.map(wrapped), ...threadStart]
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
