/** The call of `arp` or `ndp` that has returned a factory. */
export interface Layer2Recipe {
  readonly name: 'arp' | 'ndp'
  /** The called function, which identifies its copy of the engine. */
  readonly builder: unknown
  readonly options: object
}

/** A registered symbol, because the factory may come from another copy of the engine. Its name must not change. */
const key = Symbol.for('carillon.layer2Recipe')

/** Lets a speaker repeat the call with its own copy of the engine. */
export const withLayer2Recipe = <Factory extends object>(factory: Factory, recipe: Layer2Recipe): Factory =>
  Object.assign(factory, { [key]: recipe })

/** Undefined unless `arp` or `ndp` has returned the factory. */
export const layer2RecipeOf = (factory: object): Layer2Recipe | undefined => Reflect.get(factory, key)
