import { heldBy } from '../record.ts'
import type { VipSpec, VipSpecs } from '../vip-spec.ts'

const none: readonly never[] = []

/** Lists of ids by name. A single id, the common case, is stored without an array. */
class Index {
  readonly #ids = new Map<string, string | Set<string>>()

  get(name: string): readonly string[] {
    const ids = this.#ids.get(name)
    if (ids === undefined) return none
    return typeof ids === 'string' ? [ids] : [...ids]
  }

  add(name: string, id: string): void {
    const ids = this.#ids.get(name)
    if (ids === undefined) this.#ids.set(name, id)
    else if (typeof ids === 'string') this.#ids.set(name, new Set([ids, id]))
    else ids.add(id)
  }

  delete(name: string, id: string): void {
    const ids = this.#ids.get(name)
    if (ids instanceof Set) ids.delete(id)
    if (ids === id || (ids instanceof Set && ids.size === 0)) this.#ids.delete(name)
  }
}

/**
 * Knows which specifications are related, because they share an address or a sync group. Only related specifications affect each
 * other's elections, so a change needs to be followed no further.
 */
export class Relations {
  readonly #byAddress = new Index()
  readonly #bySyncGroup = new Index()
  readonly #terminating = new Set<string>()
  #specs: VipSpecs = new Map()

  /** Returns the `changed` ids, and the ids that were related to them. */
  update(specs: VipSpecs, changed: ReadonlySet<string>): ReadonlySet<string> {
    const affected = new Set([
      ...changed,
      ...this.componentsOf(changed).flatMap(component => component.map(({ id }) => id)),
    ])
    for (const id of changed) {
      this.#index('delete', this.#specs.get(id))
      this.#index('add', specs.get(id))
    }
    this.#specs = specs
    return affected
  }

  #index(change: 'add' | 'delete', spec: VipSpec | undefined): void {
    if (!spec) return
    for (const address of heldBy(spec)) this.#byAddress[change](address, spec.id)
    if (spec.syncGroup !== undefined) this.#bySyncGroup[change](spec.syncGroup, spec.id)
    if (spec.bgp?.terminating) this.#terminating[change](spec.id)
  }

  /** The ids of the routed specifications for which some node has only terminating endpoints. */
  get terminating(): ReadonlySet<string> {
    return this.#terminating
  }

  /** The ids of the specifications that have an address, sorted. */
  holdersOf(address: string): readonly string[] {
    const ids = this.#byAddress.get(address)
    return ids.length > 1 ? ids.toSorted() : ids
  }

  /** Groups these specifications with all that are related to them, directly or through others. */
  componentsOf(ids: Iterable<string>): readonly (readonly VipSpec[])[] {
    const seen = new Set<string>()
    const components: (readonly VipSpec[])[] = []
    for (const id of ids) {
      if (seen.has(id) || !this.#specs.has(id)) continue
      const component = this.#componentOf(id)
      for (const member of component) seen.add(member.id)
      components.push(component)
    }
    return components
  }

  #componentOf(first: string): readonly VipSpec[] {
    const ids = new Set([first])
    const syncGroups = new Set<string>()
    const component: VipSpec[] = []
    // The loop also visits the ids that it adds.
    for (const id of ids) {
      const spec = this.#specs.get(id) as VipSpec
      component.push(spec)
      for (const address of heldBy(spec)) for (const other of this.#byAddress.get(address)) ids.add(other)
      if (spec.syncGroup === undefined || syncGroups.has(spec.syncGroup)) continue
      syncGroups.add(spec.syncGroup)
      for (const other of this.#bySyncGroup.get(spec.syncGroup)) ids.add(other)
    }
    return component
  }
}
