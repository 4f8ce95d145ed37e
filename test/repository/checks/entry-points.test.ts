import { readdirSync, readFileSync } from 'node:fs'
import ts from 'typescript'
import { expect, it } from 'vitest'

const packages = new URL('../../../packages/', import.meta.url)
const read = (path: string): string => readFileSync(new URL(path, packages), 'utf8')

/** The source text of every entry point, by its import specifier. */
const entryPoints = new Map(
  readdirSync(packages).flatMap(folder => {
    const { name, exports } = JSON.parse(read(`${folder}/package.json`)) as {
      readonly name: string
      readonly exports: Readonly<Record<string, { readonly '@carillon/source': string }>>
    }
    return Object.entries(exports)
      .filter(([path]) => path !== './package.json')
      .map(
        ([path, target]) =>
          [`${name}${path.slice(1)}`, read(`${folder}/${target['@carillon/source']}`)] as const,
      )
  }),
)

const statementsOf = (text: string): readonly ts.Statement[] =>
  ts.createSourceFile('entry.ts', text, ts.ScriptTarget.Latest, true).statements

/** The names in a statement of the form `export { … }`; undefined for any other statement. */
const listedNames = (statement: ts.Statement): readonly string[] | undefined =>
  ts.isExportDeclaration(statement) && statement.exportClause && ts.isNamedExports(statement.exportClause)
    ? statement.exportClause.elements.map(element => element.name.text)
    : undefined

/** The statements of a module that are wildcard or default exports. */
const unnamedExports = (text: string): readonly string[] =>
  statementsOf(text)
    .filter(statement =>
      ts.isExportDeclaration(statement)
        ? (listedNames(statement)?.includes('default') ?? true)
        : ts.isExportAssignment(statement) ||
          (ts.canHaveModifiers(statement) &&
            ts.getModifiers(statement)?.some(({ kind }) => kind === ts.SyntaxKind.DefaultKeyword)),
    )
    .map(statement => statement.getText())

it('entry points use named exports only', () => {
  expect(entryPoints.size).toBeGreaterThan(30)
  const violations = [...entryPoints].flatMap(([name, text]) =>
    unnamedExports(text).map(statement => `${name}: ${statement}`),
  )
  expect(violations).toEqual([])
})

it.each([
  "export * from './a.ts'",
  "export type * from './a.ts'",
  "export * as a from './a.ts'",
  "export { a as default } from './a.ts'",
  'export default 1',
  'export default function a() {}',
])('the check for named exports rejects %s', statement => {
  expect(unnamedExports(`export { b } from './b.ts'\nexport const c = 1\n${statement}`)).toEqual([statement])
})

it('unstable entry points are marked as unstable in their doc comment', () => {
  const unstable = [...entryPoints].filter(([name]) => name.endsWith('/unstable'))
  expect(unstable.length).toBeGreaterThan(0)
  for (const [name, text] of unstable) expect(text, name).toMatch(/^\/\*\*\n \* Unstable: /)
})

it('the stable entry points have at most 1,000 exports in all', () => {
  const stable = [...entryPoints].filter(([name]) => !name.endsWith('/unstable'))
  const names = stable.flatMap(([, text]) =>
    statementsOf(text).flatMap(statement => listedNames(statement) ?? []),
  )
  expect(names.length).toBeGreaterThan(stable.length)
  expect(names.length).toBeLessThanOrEqual(1000)
})

it('no source file deprecates a name', () => {
  const sources = readdirSync(packages).flatMap(folder =>
    readdirSync(new URL(`${folder}/src`, packages), { recursive: true, encoding: 'utf8' })
      .filter(name => /\.tsx?$/.test(name))
      .map(name => `${folder}/src/${name}`),
  )
  expect(sources.length).toBeGreaterThan(entryPoints.size)
  expect(sources.filter(path => read(path).includes('@deprecated'))).toEqual([])
})
