import { heldOf } from '../../allocation/assignment.ts'
import type { VipSpec } from '../vip-spec.ts'
import type { Layer2Intent } from './intent.ts'

/** A Service, as far as its sync group depends on it. */
export interface SyncMember {
  readonly spec: VipSpec
  readonly layer2: Layer2Intent | undefined
}

/** Services whose addresses always have the same owner. */
export class SyncGroup {
  /** `namespace/name`. The election hashes the name, so that the owner does not depend on the member addresses. */
  readonly name: string
  /** The intents of the Services that can be announced. */
  readonly intents: readonly Layer2Intent[]
  /** The pool addresses of these Services, sorted. */
  readonly addresses: readonly string[]
  #incumbent: { readonly among: ReadonlyMap<string, string>; readonly node: string | undefined } | undefined

  constructor(name: string, members: readonly SyncMember[]) {
    const announced = members.filter(({ layer2 }) => layer2 && !layer2.refused)
    this.name = name
    this.intents = announced.map(({ layer2 }) => layer2 as Layer2Intent)
    this.addresses = [...new Set(announced.flatMap(({ spec }) => heldOf(spec.assignment)))].sort()
  }

  /**
   * The sticky owner of the group. That is the node that has claimed the most addresses of the group, so a new member follows the
   * group. The first address breaks ties.
   */
  incumbentAmong(incumbents: ReadonlyMap<string, string>): string | undefined {
    if (this.#incumbent?.among === incumbents) return this.#incumbent.node
    const counts = new Map<string, number>()
    for (const address of this.addresses) {
      const node = incumbents.get(address)
      if (node !== undefined) counts.set(node, (counts.get(node) ?? 0) + 1)
    }
    const [first] = [...counts].sort(([, a], [, b]) => b - a)
    this.#incumbent = { among: incumbents, node: first?.[0] }
    return first?.[0]
  }
}

/**
 * The sync group of Services that are related to each other, and to no other Service. Undefined if none of them names a group.
 *
 * An address has one owner. A Service that shares an address with a member is therefore a member too, and groups that share an
 * address merge under the first of their names.
 */
export function syncGroupOf(related: readonly SyncMember[]): SyncGroup | undefined {
  let first: string | undefined
  for (const { spec } of related) {
    const name = spec.syncGroup
    if (name !== undefined && (first === undefined || name < first)) first = name
  }
  return first === undefined ? undefined : new SyncGroup(first, related)
}
