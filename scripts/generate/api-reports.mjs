// One API report per stable entry point, written by API Extractor from the compiled declarations into the folder `api`.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { published } from '../lib/pack.mjs'
import { at, cache } from '../lib/project.mjs'
import { Stop } from '../lib/run.mjs'

/**
 * @typedef {object} EntryPoint
 * @property {string} specifier such as `@carillon/core/testing`
 * @property {string} folder the folder of its package
 * @property {string} declarations the compiled `.d.ts` file
 * @property {string} report the file name of its report, such as `core.testing.api.md`
 */

const scratch = cache('api-reports')

/**
 * The text of each report, by its path in the repository. Describes the last build. The result is cached until a declaration changes.
 *
 * @returns {Promise<Map<string, string>>}
 */
export async function apiReports() {
  const entries = entryPoints()
  const unbuilt = entries.find(entry => !existsSync(entry.declarations))
  if (unbuilt) throw new Stop(`${unbuilt.specifier} is not built: run npm run build`)
  const cached = join(scratch, `${inputDigest()}.json`)
  if (existsSync(cached)) return new Map(JSON.parse(readFileSync(cached, 'utf8')))
  rmSync(scratch, { recursive: true, force: true })
  mkdirSync(scratch, { recursive: true })
  const reports = await extract(entries)
  writeFileSync(cached, JSON.stringify([...reports]))
  return reports
}

/** @returns {EntryPoint[]} */
function entryPoints() {
  return published().flatMap(({ name, folder, exports }) =>
    Object.entries(exports).flatMap(([path, { types }]) => {
      // That entry point has no compatibility guarantee, so a change of it needs no review.
      if (path === './unstable') return []
      const specifier = `${name}${path.slice(1)}`
      const report = `${specifier.split('/').slice(1).join('.')}.api.md`
      return { specifier, folder, declarations: join(folder, types), report }
    }),
  )
}

/** Cache key. Covers all inputs of a report: declarations, manifests, tool versions and this script. */
function inputDigest() {
  const files = published().flatMap(({ folder }) => [
    join(folder, 'package.json'),
    ...readdirSync(join(folder, 'dist'), { recursive: true, encoding: 'utf8' })
      .filter(name => name.endsWith('.d.ts'))
      .map(name => join(folder, 'dist', name)),
  ])
  const hash = createHash('sha256')
  for (const file of [fileURLToPath(import.meta.url), at('pnpm-lock.yaml'), ...files.sort()])
    hash.update(file).update(readFileSync(file))
  return hash.digest('hex')
}

/** @param {EntryPoint[]} entries */
async function extract(entries) {
  const { CompilerState, Extractor, ExtractorConfig, ExtractorLogLevel } = await import(
    '@microsoft/api-extractor'
  )
  // Without the condition `@carillon/source`, so that packages resolve each other's declarations, as they do for users.
  const compilerOptions = {
    module: 'node20',
    lib: ['es2023', 'esnext.disposable'],
    types: ['node'],
    typeRoots: [at('node_modules/@types')],
    skipLibCheck: true,
  }
  const ignored = { default: { logLevel: ExtractorLogLevel.None } }
  /** @type {import('@microsoft/api-extractor').CompilerState | undefined} */
  let compilerState
  /** @type {Map<string, string>} */
  const reports = new Map()
  for (const entry of entries) {
    const config = ExtractorConfig.prepare({
      configObject: {
        projectFolder: entry.folder,
        mainEntryPointFilePath: entry.declarations,
        newlineKind: 'lf',
        compiler: { overrideTsconfig: { compilerOptions, files: entries.map(other => other.declarations) } },
        apiReport: {
          enabled: true,
          reportFileName: entry.report,
          reportFolder: scratch,
          reportTempFolder: scratch,
          // A type that a signature uses is API, even if it is not exported.
          includeForgottenExports: true,
          reportVariants: ['public'],
        },
        messages: { extractorMessageReporting: ignored, tsdocMessageReporting: ignored },
      },
      configObjectFullPath: undefined,
      packageJsonFullPath: join(entry.folder, 'package.json'),
    })
    // One program for all entry points: creating it is the most expensive step.
    compilerState ??= CompilerState.create(config)
    const { succeeded } = Extractor.invoke(config, {
      compilerState,
      localBuild: true,
      messageCallback: message => {
        message.handled = message.logLevel !== ExtractorLogLevel.Error
      },
    })
    if (!succeeded) throw new Stop(`API Extractor failed for ${entry.specifier}`)
    const text = readFileSync(join(scratch, entry.report.replace('.api.md', '.public.api.md')), 'utf8')
    reports.set(`api/${entry.report}`, report(entry, text))
  }
  return reports
}

/**
 * Removes the declarations that no export needs. API Extractor leaves out `@internal` members, but keeps the types that only they use.
 *
 * @param {string} code
 */
function withoutUnreachable(code) {
  const { statements } = ts.createSourceFile('report.d.ts', code, ts.ScriptTarget.Latest, true)
  const kept = new Set(statements.filter(statement => statement.getText().startsWith('export')))
  for (const statement of kept) {
    const used = identifiersIn(statement)
    for (const other of statements) if (used.has(declaredName(other))) kept.add(other)
  }
  return statements
    .filter(statement => kept.has(statement))
    .map(statement => statement.getFullText())
    .join('')
}

/**
 * @param {ts.Node} node
 * @param {Set<string | undefined>} names
 */
function identifiersIn(node, names = new Set()) {
  if (ts.isIdentifier(node)) names.add(node.text)
  ts.forEachChild(node, child => void identifiersIn(child, names))
  return names
}

/**
 * A report declares or imports one name in each statement.
 *
 * @param {ts.Statement} statement
 */
function declaredName(statement) {
  if (ts.isImportDeclaration(statement)) return [...identifiersIn(statement)].at(-1)
  return [...identifiersIn(statement)][0]
}

/**
 * API Extractor's report under the name of the entry point. Markers about doc comments are removed, as a comment is no change of the API.
 *
 * @param {EntryPoint} entry
 * @param {string} text
 */
function report(entry, text) {
  const code = withoutUnreachable(text.slice(text.indexOf('```ts') + '```ts'.length, text.lastIndexOf('```')))
    .replace(/ (?:@public|\(undocumented\)|\(No @packageDocumentation.*)/g, '')
    .replace(/^ *\/\/\n/gm, '')
    .trim()
  const sections = [
    `# API report: ${entry.specifier}`,
    'Generated by `npm run generate`. Do not edit.',
    `\`\`\`ts\n${code}\n\`\`\``,
  ]
  return `${sections.join('\n\n')}\n`
}
