// Turns the API reports of a release into programs, and compiles those against the current packages.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'

const repository = fileURLToPath(new URL('../../', import.meta.url))
const git = (...args: string[]): string => execFileSync('git', args, { cwd: repository, encoding: 'utf8' })

const compilerOptions = {
  module: 'node20',
  target: 'es2023',
  lib: ['es2023', 'esnext.disposable'],
  types: ['node'],
  strict: true,
  noEmit: true,
  // A report is no complete declaration file, and its imports from `unstable` entry points may be gone.
  skipLibCheck: true,
}

/**
 * TypeScript accepts a method whose parameters are too narrow, but no such function. A fake without type annotations gets
 * the wider parameters, and stops compiling. So these types turn methods into functions. There are two,
 * because TypeScript would compare two uses of one type by their arguments.
 */
const helperTypes = `
type AsFunction<F> = F extends (...args: infer Args) => infer Result ? (...args: Args) => Result : F
type Released<T> = { [Key in keyof T]: AsFunction<T[Key]> }
type Current<T> = { [Key in keyof T]: AsFunction<T[Key]> }
// A report omits a private constructor, which so appears to have no parameters.
type ArgumentsOf<Class> = Class extends abstract new (...args: infer Args) => unknown ? Args : []`

type Declaration = ts.DeclarationStatement | ts.VariableDeclaration

const declarationsOf = ({ statements }: ts.SourceFile): Declaration[] =>
  statements.flatMap<Declaration>(statement => {
    if (ts.isVariableStatement(statement)) return statement.declarationList.declarations
    return 'name' in statement ? (statement as ts.DeclarationStatement) : []
  })

const nameOf = ({ name }: Declaration): string => name?.getText() ?? ''

/** Each export's public name, and its name within the report. */
function exportsOf(report: ts.SourceFile): Map<string, string> {
  const names = new Map<string, string>()
  for (const declaration of declarationsOf(report)) {
    const isExported = ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Export
    if (isExported) names.set(nameOf(declaration), nameOf(declaration))
  }
  for (const { exportClause } of report.statements.filter(ts.isExportDeclaration)) {
    if (!exportClause || !ts.isNamedExports(exportClause)) continue
    for (const { name, propertyName = name } of exportClause.elements) names.set(name.text, propertyName.text)
  }
  return names
}

/** `any` for each type parameter. */
function typeArguments({ typeParameters }: { readonly typeParameters?: readonly unknown[] }): string {
  return typeParameters ? `<${typeParameters.map(() => 'any').join(', ')}>` : ''
}

/** One line for each way in which a program of the release can use an export. */
function usesOf(name: string, declaration: Declaration): string[] {
  const [was, is] = [`released.${nameOf(declaration)}$`, `current.${name}`]
  const converts = (use: string, from: string, to: string): string =>
    `;(value: ${from}): ${to} => value // ${use} ${name}`

  if (ts.isClassDeclaration(declaration)) {
    const types = typeArguments(declaration)
    return [
      converts('calls', `Current<${is}${types}>`, `Released<${was}${types}>`),
      converts('constructs', `typeof ${is}`, `Omit<typeof ${was}, 'prototype'>`),
      converts('constructs', `ArgumentsOf<typeof ${was}>`, `ArgumentsOf<typeof ${is}>`),
    ]
  }
  if (ts.isInterfaceDeclaration(declaration) || ts.isTypeAliasDeclaration(declaration)) {
    const types = typeArguments(declaration)
    return [
      // A list of codes may grow.
      converts('calls', `Current<Exclude<${is}${types}, string>>`, `Released<${was}${types}>`),
      converts('implements', `Released<${was}${types}>`, `Current<${is}${types}>`),
    ]
  }
  // A namespace is checked with the function of its name.
  if (ts.isModuleDeclaration(declaration)) return []
  return [converts('calls', `typeof ${is}`, `typeof ${was}`)]
}

/**
 * The declarations of a report, in which the export `Name` becomes `Name$`. References to `Name` lead to the current package,
 * because two copies of a class with private fields never match. Each export is thus compared on its own.
 */
function releasedModule(report: ts.SourceFile, specifier: string): string {
  const publicNames = new Map([...exportsOf(report)].map(([name, local]) => [local, name]))
  const lines = new Set<string>()
  let text = report.text
  // From the end, so that the earlier positions stay valid.
  for (const declaration of declarationsOf(report).reverse()) {
    const local = nameOf(declaration)
    const end = declaration.name?.end
    if (publicNames.has(local)) {
      text = `${text.slice(0, end)}$${text.slice(end)}`
      lines.add(`import { ${publicNames.get(local)} as ${local} } from '${specifier}'`)
      lines.add(`export { ${local}$ }`)
    } else if (ts.isClassDeclaration(declaration)) {
      // The package does not export this class, so there is no current one to refer to.
      text = `${text.slice(0, end)}$${text.slice(end)}`
      lines.add(`type ${local}<T = any> = any`)
    }
  }
  return [text, ...lines].join('\n')
}

function programOf(report: ts.SourceFile, specifier: string): string {
  const declarations = declarationsOf(report)
  const uses = [...exportsOf(report)].flatMap(([name, local]) => [
    `import { ${name} as ${name}$ } from '${specifier}' // imports ${name}`,
    // The declaration of a re-export is in the report of another entry point.
    ...declarations.filter(each => nameOf(each) === local).flatMap(each => usesOf(name, each)),
  ])
  return [
    `import type * as current from '${specifier}'`,
    `import type * as released from './${report.fileName}.released.mjs'`,
    helperTypes,
    ...new Set(uses),
  ].join('\n')
}

function stableReportsOf(release: string): string[] {
  const paths = git('ls-tree', '--name-only', release, 'api/').split('\n')
  return paths.filter(path => path.endsWith('.api.md') && !path.includes('.unstable.'))
}

/** A use of a release's API that no longer compiles. */
export interface BrokenUse {
  /** Such as `speaker: implements VipSpeaker`. */
  readonly use: string
  readonly error: string
}

/** Compiles programs that import, call and implement the stable exports of a release. Needs the git history. */
export function brokenUsesOf(release: string): BrokenUse[] {
  // Within the repository, so that the current packages resolve.
  const folder = mkdtempSync(join(repository, 'node_modules/.cache/released-'))
  try {
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
    for (const path of stableReportsOf(release)) {
      const markdown = git('show', `${release}:${path}`)
      const [, specifier = '', code = ''] = /^# API report: (\S+).*?```ts\n(.*?)```/s.exec(markdown) ?? []
      const name = basename(path, '.api.md')
      const report = ts.createSourceFile(name, code, ts.ScriptTarget.Latest, true)
      writeFileSync(join(folder, `${name}.released.d.mts`), releasedModule(report, specifier))
      writeFileSync(join(folder, `${name}.mts`), programOf(report, specifier))
    }
    return compile(folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function compile(folder: string): BrokenUse[] {
  const tsc = join(repository, 'node_modules/typescript-native/bin/tsc')
  const { stdout, stderr } = spawnSync(execPath, [tsc, '--pretty', 'false'], {
    cwd: folder,
    encoding: 'utf8',
  })
  // The details of an error are indented.
  const errors = `${stdout}${stderr}`.split(/\n(?! )/).filter(error => error !== '')
  return errors.map(error => {
    const [, name, line] = /^(\S+)\.mts\((\d+),/.exec(error) ?? []
    if (name === undefined) return { use: 'the compiler', error }
    const source = readFileSync(join(folder, `${name}.mts`), 'utf8').split('\n')[Number(line) - 1] ?? ''
    return { use: `${name}: ${source.split('// ').at(-1)}`, error }
  })
}
