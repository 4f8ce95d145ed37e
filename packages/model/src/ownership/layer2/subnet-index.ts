import { type Family, familyOf, formatAddress } from '@carillon/runtime'
import { differingElements, sameSet } from '@carillon/runtime/unstable'
import { numberToAddress } from '../../resources/ranges.ts'
import type { Cluster } from '../cluster.ts'
import type { NodeConditions } from '../node-conditions.ts'
import { SegmentIndex } from '../segment-index.ts'
import { segmentsOf } from '../segments.ts'

/** The subnets and ranges published by speakers that contain the addresses of a Service, by family. */
export interface AddressSubnets {
  readonly 4: readonly string[]
  readonly 6: readonly string[]
  /** Equality key. */
  readonly key: string
}

/** The result for addresses that are in no published subnet or range. */
export const noSubnets: AddressSubnets = { 4: [], 6: [], key: '' }

/** Index of all subnets and ranges that speakers publish, both usable (`subnets`) and degraded (`lost`, `unserved`). */
export class SubnetIndex {
  readonly #texts: ReadonlySet<string>
  readonly #segments: SegmentIndex
  readonly #known = new Map<string, AddressSubnets>()

  constructor(texts: ReadonlySet<string> = new Set()) {
    this.#texts = texts
    this.#segments = new SegmentIndex(texts)
  }

  /** Builds the index for a cluster. Returns `previous` if the content is the same. */
  static in(cluster: Cluster, previous: SubnetIndex = new SubnetIndex()): SubnetIndex {
    const texts = new Set<string>()
    for (const { inability: conditions } of cluster.values()) {
      for (const text of conditions?.subnets ?? []) texts.add(text)
      for (const text of conditions?.lost ?? []) texts.add(text)
      for (const text of conditions?.unserved?.keys() ?? []) texts.add(text)
    }
    return sameSet(texts, previous.#texts) ? previous : new SubnetIndex(texts)
  }

  /** The addresses for which `containing` differs from an earlier index. Undefined if more than single addresses differ. */
  addressesChangedSince(earlier: SubnetIndex): readonly string[] | undefined {
    const changed = segmentsOf(differingElements(earlier.#texts, this.#texts))
    if (changed.some(({ first, last }) => first !== last)) return undefined
    return changed.map(({ first, family }) => formatAddress(numberToAddress(first, family)))
  }

  /** Looks up the subnets and ranges that contain the addresses of a Service. */
  containing(addresses: readonly string[]): AddressSubnets {
    if (this.#texts.size === 0) return noSubnets
    const found: Record<Family, readonly string[]> = { 4: [], 6: [] }
    for (const address of addresses) {
      const family = familyOf(address)
      const texts = this.#segments.containing(address)
      found[family] = found[family].length === 0 ? texts : [...new Set([...found[family], ...texts])]
    }
    const key = [...found[4], ...found[6]].sort().join(' ')
    const known = this.#known.get(key)
    if (known) return known
    const addressSubnets = { ...found, key }
    this.#known.set(key, addressSubnets)
    return addressSubnets
  }
}

/** Whether a node has a working interface in the subnet of one of the addresses. */
export const isInSubnet = (conditions: NodeConditions | undefined, addressSubnets: AddressSubnets): boolean =>
  [...addressSubnets[4], ...addressSubnets[6]].some(text => conditions?.subnets?.has(text))
