// Bundles the compiled program into dist/bundle/program.cjs, which bin/carillon.js runs, and the code of the
// network thread into thread.cjs. Each bundle is wrapped in a function, like a CommonJS module, and
// src/bundle.ts calls it. Library users still import the unbundled modules.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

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

/** Stands in for `import.meta.url`: modules locate the addon, the dashboard and thread scripts relative to it. */
const places = `const $placeOf=path=>new URL('../../../'+path,require('node:url').pathToFileURL(__filename)).href;`
/**
 * Wraps a bundle in the function that src/bundle.ts calls.
 *
 * @param {string} contents
 */
const scriptOf = contents => ({
  contents,
  before: `(function(exports,require,module,__filename,$thread,$load){${places}
const $modules=new Map,$importModule=url=>$modules.get(url)?.()??$load(url);`,
  after: '})',
})

/**
 * Patches to Carillon's modules, selected by path suffix.
 *
 * @type {[path: string, pattern: RegExp, replacement: string][]}
 */
const changes = [
  [
    'core/dist/source/text/parse-yaml.js',
    /createRequire\(moduleFile\(import\.meta\.url\)\)\('js-yaml'\)/,
    "require('js-yaml')",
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

/**
 * @param {string} name
 * @param {ReturnType<typeof scriptOf>} script
 */
async function bundle(name, { contents, before, after }) {
  const { outputFiles } = await build({
    absWorkingDir: at(),
    stdin: { contents, resolveDir: at('dist') },
    outfile: `${name}.cjs`,
    write: false,
    bundle: true,
    platform: 'node',
    target: 'node20.19',
    format: 'cjs',
    // V8 keeps the source text in memory. Identifiers are not minified, so stack traces stay readable.
    minifySyntax: true,
    minifyWhitespace: true,
    // V8 stores non-Latin-1 source text with two bytes per character.
    charset: 'ascii',
    legalComments: 'none',
    // Fastify only needs these for schema compilation and request injection.
    external: ['@fastify/ajv-compiler', '@fastify/fast-json-stringify-compiler', 'light-my-request'],
    banner: { js: before },
    footer: { js: after },
    plugins: [ownModules, http2OnDemand],
    logLevel: 'warning',
  })
  return { file: join(folder, `${name}.cjs`), text: outputFiles[0].text }
}

const bundles = await Promise.all([
  bundle('program', scriptOf(program)),
  bundle('thread', scriptOf(thread)),
  // Node starts this file directly. As CommonJS, the thread needs 1 MB less than with ES modules.
  bundle('start-thread', { contents: "import './thread.js'", before: places, after: '' }),
])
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
