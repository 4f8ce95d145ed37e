// Turns the API reports of a release into programs, and compiles those against the current packages.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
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
// Without the results, because a method that returns its own class never matches the copy of that class.
type AsCallback<F> = F extends (...args: infer Args) => unknown ? (...args: Args) => void : unknown
type ReleasedMethods<T> = { [Key in keyof T]: AsCallback<T[Key]> }
type CurrentMethods<T, Was> = { [Key in keyof T & keyof Was]?: AsCallback<T[Key]> }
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
      // A class may gain members, because a subclass inherits them.
      converts(
        'overrides',
        `ReleasedMethods<${was}${types}>`,
        `CurrentMethods<${is}${types}, ${was}${types}>`,
      ),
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

/** Declares the released and the current type of an export as a tuple. A class is both a type and a value. */
function pairsOf(name: string, declaration: Declaration): string[] {
  const [was, is] = [`released.${nameOf(declaration)}$`, `current.${name}`]
  const valuePair = `type ${name}$value = [typeof ${was}, typeof ${is}] // imports ${name}`
  const typePair = (types: string): string =>
    `type ${name}$type = [${was}${types}, ${is}${types}] // imports ${name}`

  if (ts.isClassDeclaration(declaration)) return [valuePair, typePair(typeArguments(declaration))]
  if (ts.isInterfaceDeclaration(declaration) || ts.isTypeAliasDeclaration(declaration))
    return [typePair(typeArguments(declaration))]
  return ts.isModuleDeclaration(declaration) ? [] : [valuePair]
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
      if (ts.isClassDeclaration(declaration)) {
        // A parameter of the type `this` is a reference to the class too.
        const type = `${local}${typeArguments(declaration)}`
        const members = text.slice(end, declaration.end).replace(/(?<=: )this(?=[,)])/g, type)
        text = `${text.slice(0, end)}${members}${text.slice(declaration.end)}`
      }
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
    ...declarations
      .filter(each => nameOf(each) === local)
      .flatMap(each => [...usesOf(name, each), ...pairsOf(name, each)]),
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

/**
 * Compiles programs that import, call and implement the stable exports of a release. Needs the git history.
 * `edit` changes the code of each report, with which a test simulates an incompatible change.
 */
export function brokenUsesOf(release: string, edit = (code: string): string => code): BrokenUse[] {
  // Within the repository, so that the current packages resolve.
  const folder = mkdtempSync(join(repository, 'node_modules/.cache/released-'))
  try {
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
    for (const path of stableReportsOf(release)) {
      const markdown = git('show', `${release}:${path}`)
      const [, specifier = '', code = ''] = /^# API report: (\S+).*?```ts\n(.*?)```/s.exec(markdown) ?? []
      const name = basename(path, '.api.md')
      const report = ts.createSourceFile(name, edit(code), ts.ScriptTarget.Latest, true)
      writeFileSync(join(folder, `${name}.released.d.mts`), releasedModule(report, specifier))
      writeFileSync(join(folder, `${name}.mts`), programOf(report, specifier))
    }
    return [...compile(folder), ...findDeletedProperties(folder)]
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

/**
 * A type stays assignable when it loses an optional property, but an object literal with that property stops
 * compiling. So this compares the property names of each pair of types that `pairsOf` declares.
 */
function findDeletedProperties(folder: string): BrokenUse[] {
  const names = readdirSync(folder).filter(name => /(?<!\.d)\.mts$/.test(name))
  const paths = names.map(name => join(folder, name))
  const { options } = ts.convertCompilerOptionsFromJson(compilerOptions, folder)
  const program = ts.createProgram(paths, options)
  const checker = program.getTypeChecker()
  const sources = paths.flatMap(path => program.getSourceFile(path) ?? [])
  return sources.flatMap(source =>
    source.statements.filter(ts.isTypeAliasDeclaration).flatMap(({ name, type }) => {
      // The helper types are no tuples.
      if (!ts.isTupleTypeNode(type)) return []
      const [released, current] = type.elements.map(element => checker.getTypeFromTypeNode(element))
      if (!released || !current) return []
      const [exported = ''] = name.text.split('$')
      return deletedProperties(checker, released, current).map(path => ({
        use: `${basename(source.fileName, '.mts')}: uses ${exported}${path}`,
        error: 'The property is deleted.',
      }))
    }),
  )
}

/** The members of a union, or the constraint of a type parameter, without the primitive types. */
function objectsOf(type: ts.Type): ts.Type[] {
  if (type.isUnion()) return type.types.flatMap(objectsOf)
  if (type.flags & ts.TypeFlags.TypeParameter) {
    const constraint = type.getConstraint()
    return constraint ? objectsOf(constraint) : []
  }
  return type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection) ? [type] : []
}

/** The generic type of an instance, such as `Array` for `string[]`. */
const targetOf = (type: ts.Type): ts.Type | undefined => (type as Partial<ts.TypeReference>).target

const isFromReport = ({ declarations = [] }: ts.Symbol): boolean =>
  declarations.every(declaration => declaration.getSourceFile().fileName.endsWith('.released.d.mts'))

function isPublic({ name, valueDeclaration }: ts.Symbol): boolean {
  // TypeScript names a property with a symbol key `__@name@id`.
  if (name.startsWith('#') || name.startsWith('__@')) return false
  return !valueDeclaration || !(ts.getCombinedModifierFlags(valueDeclaration) & ts.ModifierFlags.Private)
}

const signaturesOf = (type: ts.Type): ts.Signature[] => [
  ...type.getCallSignatures(),
  ...type.getConstructSignatures(),
]

/** The paths of the properties that `released` has and `current` lacks, such as `.close(0).restart`. */
function deletedProperties(checker: ts.TypeChecker, released: ts.Type, current: ts.Type): string[] {
  const deleted = new Set<string>()
  /** The types on the path to the compared one, at which a recursive type ends. */
  const ancestors = new Set<ts.Type>()
  const typeOf = (symbol: ts.Symbol): ts.Type => checker.getTypeOfSymbol(symbol)
  const argumentsOf = (type: ts.Type): readonly ts.Type[] =>
    checker.getTypeArguments(type as ts.TypeReference)

  /** `counterparts` are the current types at the same path. A union or an overload has several. */
  function compare(type: ts.Type, counterparts: readonly ts.Type[], path: string): void {
    const objects = counterparts.flatMap(objectsOf)
    // The compiler judges a change to `unknown` or to a primitive type.
    if (objects.length === 0) return
    for (const object of objectsOf(type)) {
      if (objects.includes(object) || ancestors.has(object)) continue
      // Another member of a union must not hide the deletion from the member that accepts this object.
      const accepting = objects.filter(each => checker.isTypeAssignableTo(object, each))
      ancestors.add(object)
      compareObject(object, accepting.length > 0 ? accepting : objects, path)
      ancestors.delete(object)
    }
  }

  function compareObject(object: ts.Type, counterparts: readonly ts.Type[], path: string): void {
    const target = targetOf(object)
    const instances = counterparts.filter(each => target !== undefined && targetOf(each) === target)
    // Instances of one generic type, such as two arrays, differ only in their type arguments.
    if (instances.length > 0) {
      for (const [index, argument] of argumentsOf(object).entries())
        compare(
          argument,
          instances.flatMap(each => argumentsOf(each)[index] ?? []),
          `${path}<${index}>`,
        )
      return
    }
    compareProperties(object, counterparts, path)
    compareSignatures(object, counterparts.flatMap(signaturesOf), path)
    const values = object.getStringIndexType()
    if (values)
      compare(
        values,
        counterparts.flatMap(each => each.getStringIndexType() ?? []),
        `${path}[key]`,
      )
  }

  function compareProperties(object: ts.Type, counterparts: readonly ts.Type[], path: string): void {
    for (const property of object.getProperties().filter(isPublic)) {
      const kept = counterparts.flatMap(each => checker.getPropertyOfType(each, property.name) ?? [])
      if (kept.length === 0) deleted.add(`${path}.${property.name}`)
      // A property from elsewhere, such as `EventEmitter`, has its current type on both sides.
      else if (isFromReport(property)) compare(typeOf(property), kept.map(typeOf), `${path}.${property.name}`)
    }
  }

  function compareSignatures(object: ts.Type, overloads: readonly ts.Signature[], path: string): void {
    for (const signature of signaturesOf(object)) {
      for (const [index, parameter] of signature.parameters.entries()) {
        const kept = overloads.flatMap(({ parameters }) => parameters[index] ?? [])
        // A function without its last parameter stays assignable, but a call with that argument fails.
        if (kept.length === 0) deleted.add(`${path}(${index})`)
        else compare(typeOf(parameter), kept.map(typeOf), `${path}(${index})`)
      }
      compare(
        signature.getReturnType(),
        overloads.map(each => each.getReturnType()),
        `${path}()`,
      )
    }
  }

  compare(released, [current], '')
  return [...deleted]
}
