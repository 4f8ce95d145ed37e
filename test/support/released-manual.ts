// Compiles the snippets and examples of a release against the declarations of the last build.
import { execFileSync } from 'node:child_process'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { snippetsOf } from '../packages/packaging/support/snippets.ts'
import { compile, compilerOptions } from './compile.ts'

const repository = fileURLToPath(new URL('../../', import.meta.url))
const git = (...args: string[]): string => execFileSync('git', args, { cwd: repository, encoding: 'utf8' })

const userPage = /^(README|docs\/(?!contributing\/).+|(packages|examples)\/[^/]+\/README)\.md$/
const exampleSource = /^examples\/.+\.(ts|mjs)$/

/** The text of each TypeScript file, by its path. */
export type Programs = ReadonlyMap<string, string>

/** Changes a `package.json` or a declaration file while it is installed. */
export type Edit = (text: string) => string

/**
 * Reads the programs of a release from the git history. The second TypeScript block of `PAGE.md` becomes
 * `PAGE.md.2.ts` in the same folder, where the README of an example can import the example's files.
 */
export function programsOf(release: string): Programs {
  const read = (path: string): string => git('show', `${release}:${path}`)
  const paths = git('ls-tree', '-r', '--name-only', release).split('\n')
  return new Map(
    paths.flatMap((path): [string, string][] => {
      if (exampleSource.test(path)) return [[path.replace(/\.mjs$/, '.mts'), read(path)]]
      if (!userPage.test(path)) return []
      return snippetsOf(read(path))
        .filter(({ language }) => language === 'ts')
        .map(({ text }, index) => [`${path}.${index + 1}.ts`, text])
    }),
  )
}

/** Deletes the members and constructors with the tag `@internal`, which the build keeps in its declarations. */
export function withoutInternalMembers(text: string): string {
  if (!text.includes('@internal')) return text
  let kept = ''
  let position = 0
  const visit = (node: ts.Node): void => {
    const isMember = ts.isClassElement(node) || ts.isTypeElement(node)
    if (isMember && ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')) {
      kept += text.slice(position, node.pos)
      position = node.end
    } else ts.forEachChild(node, visit)
  }
  visit(ts.createSourceFile('file.d.ts', text, ts.ScriptTarget.Latest, true))
  return kept + text.slice(position)
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

function link(path: string, target: string): void {
  mkdirSync(dirname(path), { recursive: true })
  symlinkSync(target, path)
}

/** Installs `carillon` and the public packages with only their manifests and declarations, so no import can reach a source. */
function install(modules: string, edit: Edit): void {
  const copy = (from: string, to: string): void => write(to, edit(readFileSync(from, 'utf8')))
  const carillon = join(modules, 'carillon')
  copy(join(repository, 'package.json'), join(carillon, 'package.json'))
  for (const short of readdirSync(join(repository, 'packages'))) {
    const from = join(repository, 'packages', short)
    const to = join(carillon, 'lib', short)
    copy(join(from, 'package.json'), join(to, 'package.json'))
    for (const file of readdirSync(join(from, 'dist'), { recursive: true, encoding: 'utf8' }))
      if (file.endsWith('.d.ts')) copy(join(from, 'dist', file), join(to, 'dist', file))

    const manifest = JSON.parse(readFileSync(join(to, 'package.json'), 'utf8')) as {
      readonly name: string
      readonly private?: boolean
      readonly dependencies?: object
    }
    // Only its siblings can import a private package.
    link(join(manifest.private ? join(carillon, 'node_modules') : modules, manifest.name), to)
    for (const name of Object.keys(manifest.dependencies ?? {}))
      if (!name.startsWith('@carillon/'))
        link(join(to, 'node_modules', name), join(from, 'node_modules', name))
  }
  const client = '@kubernetes/client-node'
  link(join(modules, client), join(repository, 'node_modules', client))
}

/** Compiles the programs against the current packages, and returns the errors. */
export function compileErrorsOf(programs: Programs, edit: Edit = text => text): string[] {
  // Outside the repository, whose `node_modules` would resolve the private packages.
  const folder = mkdtempSync(join(tmpdir(), 'carillon-manual-'))
  try {
    install(join(folder, 'node_modules'), edit)
    for (const [path, text] of programs) write(join(folder, path), text)
    write(join(folder, 'package.json'), JSON.stringify({ type: 'module' }))
    // Declarations may refer to their deleted internal members. The part `packaging` checks the published ones.
    const options = { ...compilerOptions, noEmit: true, skipLibCheck: true }
    write(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions: options }))
    // The details of an error are indented.
    return compile(folder)
      .split(/\n(?! )/)
      .filter(error => error !== '')
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
