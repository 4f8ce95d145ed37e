// Reads the compiled declarations of the packages, for the references of the library.
import ts from 'typescript'
import { at } from '../lib/project.mjs'

/** The declarations of each entry point that the references describe, relative to packages/. */
const entryPoints = {
  carillon: 'library/dist/index.d.ts',
  'carillon/arp': 'arp/dist/index.d.ts',
  'carillon/testing': 'core/dist/testing/index.d.ts',
  'carillon/vrrp': 'vrrp/dist/index.d.ts',
}

/** @typedef {keyof typeof entryPoints} EntryPoint */

/** The exports of the last build. */
export class Declarations {
  #program = ts.createProgram(
    Object.values(entryPoints).map(path => at('packages', path)),
    { module: ts.ModuleKind.Node20, lib: ['lib.es5.d.ts'], types: [], strict: true },
  )

  checker = this.#program.getTypeChecker()

  /**
   * @param {EntryPoint} entryPoint
   * @returns {Map<string, ts.Symbol>} the declared symbols, by exported name
   */
  exportsOf(entryPoint) {
    const source = this.#program.getSourceFile(at('packages', entryPoints[entryPoint]))
    const module = source && this.checker.getSymbolAtLocation(source)
    if (!module) throw new Error(`${entryPoint} is not built`)

    const symbols = this.checker.getExportsOfModule(module)
    return new Map(symbols.map(symbol => [symbol.name, this.#resolve(symbol)]))
  }

  /**
   * Throws unless the entry point exports the name.
   *
   * @param {EntryPoint} entryPoint
   * @param {string} name
   */
  exported(entryPoint, name) {
    const symbol = this.exportsOf(entryPoint).get(name)
    if (!symbol) throw new Error(`${entryPoint} does not export ${name}`)
    return symbol
  }

  /**
   * The members of an exported class or interface, including inherited ones.
   *
   * @param {EntryPoint} entryPoint
   * @param {string} name
   */
  membersOf(entryPoint, name) {
    const type = this.checker.getDeclaredTypeOfSymbol(this.exported(entryPoint, name))
    return this.checker
      .getPropertiesOfType(type)
      .filter(member => !member.getJsDocTags(this.checker).some(tag => tag.name === 'internal'))
  }

  /**
   * Whether an exported type has a property, such as `importRoutes.table`. One member of a union is enough.
   *
   * @param {EntryPoint} entryPoint
   * @param {string} name
   * @param {string} path
   */
  hasProperty(entryPoint, name, path) {
    let types = [this.checker.getDeclaredTypeOfSymbol(this.exported(entryPoint, name))]
    for (const step of path.split('.')) {
      const alternatives = types.flatMap(type => (type.isUnion() ? type.types : [type]))
      const properties = alternatives.flatMap(type => type.getProperty(step) ?? [])
      types = properties.map(property => this.checker.getTypeOfSymbol(property))
    }
    return types.length > 0
  }

  /** @param {ts.Symbol} symbol */
  #resolve(symbol) {
    return symbol.flags & ts.SymbolFlags.Alias ? this.checker.getAliasedSymbol(symbol) : symbol
  }
}
