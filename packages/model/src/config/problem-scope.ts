import type { Problem } from '../problem.ts'
import { FieldPath } from '../resources/field-path.ts'
import type { BGPAdvertisement, BGPPeer, Community } from '../resources/types.generated.ts'
import type { LabelMap, Selector } from './config.ts'
import type { ConfigObjects } from './config-objects.ts'
import type { NodeScope } from './exclude.ts'
import { compileSelectors, isBroken, matchesAny } from './selector.ts'

/** The node selectors of active last valid versions, by `kind name`. */
export type Remembered = ReadonlyMap<string, readonly Selector[]>

type Selected = BGPPeer | BGPAdvertisement

/** Whether an advertisement may refer to this Community object. Pass undefined for an unreadable object. */
const mayNeed = ({ spec }: BGPAdvertisement, community: Community | undefined): boolean => {
  const names = new Set(community?.spec.communities?.map(({ name }) => name))
  return (spec.communities ?? []).some(text => (community ? names.has(text) : !text.includes(':')))
}

/**
 * Determines which nodes the problems of an object affect. BGPPeers and BGPAdvertisements affect the nodes
 * that they select. BFDProfiles, Secrets and Communities affect the nodes of the objects that refer to them.
 * Other kinds affect all nodes.
 */
export class ProblemScope {
  readonly #snapshot: ConfigObjects
  readonly #lastSelectors: Remembered
  readonly #cache = new Map<string, NodeScope | undefined>()

  constructor(snapshot: ConfigObjects, lastSelectors: Remembered) {
    this.#snapshot = snapshot
    this.#lastSelectors = lastSelectors
  }

  /** Undefined: all nodes. */
  of({ kind, name }: Pick<Problem, 'kind' | 'name'>): NodeScope | undefined {
    const key = `${kind} ${name}`
    if (!this.#cache.has(key)) this.#cache.set(key, this.#scopeOf(kind, name))
    return this.#cache.get(key)
  }

  #scopeOf(kind: string, name: string): NodeScope | undefined {
    const { bgpPeers, bgpAdvertisements, communities } = this.#snapshot
    switch (kind) {
      case 'BGPPeer':
        return this.#selectedBy(kind, name, bgpPeers)
      case 'BGPAdvertisement':
        return this.#selectedBy(kind, name, bgpAdvertisements)
      case 'BFDProfile':
        return this.#neededBy(bgpPeers.filter(({ spec }) => spec.bfdProfile === name))
      case 'Secret':
        return this.#neededBy(
          bgpPeers.filter(
            ({ spec }) => spec.passwordSecret?.name && [spec.passwordSecret.name, ''].includes(name),
          ),
        )
      case 'Community': {
        const community = communities.find(({ metadata }) => metadata.name === name)
        return this.#neededBy(bgpAdvertisements.filter(ad => mayNeed(ad, community)))
      }
      default:
        return undefined
    }
  }

  #neededBy(users: readonly Selected[]): NodeScope {
    const all = users.map(({ kind, metadata }) => this.of({ kind, name: metadata.name }))
    return labels => all.some(where => where === undefined || where(labels))
  }

  #selectedBy(kind: string, name: string, objects: readonly Selected[]): NodeScope | undefined {
    const present = objects.find(({ metadata }) => metadata.name === name)
    const before = this.#lastSelectors.get(`${kind} ${name}`)
    const selectors = present && compileSelectors(present.spec.nodeSelectors, new FieldPath([], kind, name))
    // An invalid selector could mean any node.
    if (selectors?.some(isBroken) || (!selectors && !before)) return undefined
    const lists = [selectors, before].filter(list => list !== undefined)
    return (labels: LabelMap) => lists.some(list => matchesAny(list, labels))
  }
}
