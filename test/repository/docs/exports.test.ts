import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { expect, test } from 'vitest'

const packages = fileURLToPath(new URL('../../../packages/', import.meta.url))

/** The compiled declarations behind each path that a package exports. */
const entries = readdirSync(packages).flatMap(name => {
  const { exports = {} } = JSON.parse(readFileSync(`${packages}${name}/package.json`, 'utf8')) as {
    readonly exports?: Readonly<Record<string, { readonly types?: string }>>
  }
  return Object.entries(exports).flatMap(([path, { types }]) =>
    types === undefined
      ? []
      : [[`@carillon/${name}${path.slice(1)}`, `${packages}${name}/${types}`] as const],
  )
})

test('every package export has a doc comment', () => {
  const program = ts.createProgram(
    entries.map(([, file]) => file),
    { module: ts.ModuleKind.Node20, noLib: true, types: [] },
  )
  const checker = program.getTypeChecker()
  const undocumented = entries.flatMap(([name, file]) => {
    const source = program.getSourceFile(file)
    const module = source && checker.getSymbolAtLocation(source)
    if (module === undefined) throw new Error(`${name} exports nothing: is it built?`)
    return checker
      .getExportsOfModule(module)
      .filter(exported => {
        const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported
        const isOurs = symbol.declarations?.some(one => one.getSourceFile().fileName.startsWith(packages))
        return isOurs && symbol.getDocumentationComment(checker).length + symbol.getJsDocTags().length === 0
      })
      .map(exported => `${name} ${exported.name}`)
  })
  expect(entries.length).toBeGreaterThan(20)
  expect(undocumented).toEqual([])
})
