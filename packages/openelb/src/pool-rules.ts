import type { AddressRange, Snapshot } from '@carillon/model'
import { parseAddressEntry, rangeOf } from '@carillon/model/unstable'
import type { Manifest } from './manifest.ts'
import { contains, type NumericAddress } from './numeric-address.ts'
import type { Pool } from './pool.ts'
import { addressPool, isBound, isFor, type Labels, rankOf } from './pools.ts'

/** The range of a pool entry; empty if the entry is invalid. */
function rangesOf(text: string): readonly AddressRange[] {
  try {
    return [rangeOf(parseAddressEntry(text))]
  } catch {
    return []
  }
}

/** The properties of a Service that determine which Eips it may use. */
export interface PoolRequest {
  readonly namespace: string
  /** The requested pool and address. */
  readonly pool: string | undefined
  readonly address: NumericAddress | undefined
  /** The addresses in the Service's status. */
  readonly held: readonly NumericAddress[]
  /** Present if the Service has OpenELB's annotation; holds the requested protocol, if any. */
  readonly mark: { readonly protocol: string | undefined } | undefined
}

/** A synthetic label that admits a Service to a pool. It exists only on translated Services. */
const labelOf = ({ name }: Pool): string => `${name}/enabled`

/**
 * OpenELB's pool selection rules. Namespaces steer automatic assignment but do not block explicit requests,
 * and a disabled pool keeps its Services. MetalLB's namespace restrictions cannot express this, so pools
 * select Services by synthetic labels.
 */
export class PoolRules {
  readonly #pools: readonly Pool[]
  readonly #isOpen: boolean
  /** The addresses of MetalLB's pools. */
  readonly #others: readonly AddressRange[]

  /**
   * @param isOpen whether, if no pool has rules, every pool is auto-assigned, as in OpenELB up to 0.5; later
   * versions assign no address in that case
   */
  constructor(pools: readonly Pool[], isOpen: boolean, others: Snapshot['pools']) {
    this.#pools = pools
    this.#others = others.flatMap(({ spec }) => spec.addresses.flatMap(rangesOf))
    this.#isOpen = isOpen && !pools.some(pool => isBound(pool) || pool.isDefault)
  }

  /** Whether any OpenELB or MetalLB pool contains an address. */
  containsAddress(numeric: NumericAddress): boolean {
    return [...this.#pools.map(({ range }) => range), ...this.#others].some(range => contains(range, numeric))
  }

  /** The labels by which pools admit a Service. */
  labelsFor(poolRequest: PoolRequest, namespaces: Labels): Readonly<Record<string, string>> {
    const { namespace, pool: name, address, held, mark } = poolRequest
    const admits = (pool: Pool): boolean => {
      if (held.some(heldAddress => contains(pool.range, heldAddress))) return true
      if (!pool.isEnabled) return false
      if (pool.name === name || (address && contains(pool.range, address))) return true
      if (!this.#isOpen) return isFor(pool, namespace, namespaces)
      return mark !== undefined && (mark.protocol ?? pool.protocol) === pool.protocol
    }
    const own = this.#pools.filter(pool => this.#isRestricted(pool) && admits(pool))
    return Object.fromEntries(own.map(pool => [labelOf(pool), 'true']))
  }

  /** The IPAddressPool for an Eip. */
  write(pool: Pool, namespace: string): Manifest {
    const { isEnabled, isDefault } = pool
    const isAutomatic = isEnabled && (isDefault || isBound(pool) || this.#isOpen)
    const serviceAllocation = {
      priority: rankOf(pool, this.#pools),
      serviceSelectors: [{ matchLabels: { [labelOf(pool)]: 'true' } }],
    }
    return addressPool(pool, namespace, isAutomatic, this.#isRestricted(pool) ? serviceAllocation : undefined)
  }

  #isRestricted(pool: Pool): boolean {
    return !pool.isEnabled || (!pool.isDefault && (isBound(pool) || this.#isOpen))
  }
}
