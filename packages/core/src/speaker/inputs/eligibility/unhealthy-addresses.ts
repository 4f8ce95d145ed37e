import { addressToNumber, type Service, type ServiceHealth } from '@carillon/model'
import type { VipSpec, VipSpecs } from '@carillon/model/unstable'
import { type Family, familyOf, parseAddress } from '@carillon/runtime'
import { changedKeys, sameList } from '@carillon/runtime/unstable'

/** The addresses whose health check fails on this node, as ranges (`a-b`). */
export interface UnhealthyRanges {
  /** All of them, each with the reason. */
  readonly reasons: ReadonlyMap<string, string>
  /** This node is ineligible for these. */
  readonly strict: ReadonlySet<string>
  /** This node keeps its priority for these; see `LastHealthyOwner`. */
  readonly kept: ReadonlySet<string>
}

export const onlyStrict = ({ reasons, strict }: UnhealthyRanges): UnhealthyRanges => ({
  reasons: new Map([...reasons].filter(([range]) => strict.has(range))),
  strict,
  kept: new Set(),
})

/** What a failure means for the election. */
type Effect = 'lowestPriority' | 'strict' | 'kept'

export interface Failure {
  readonly address: string
  readonly why: string
  readonly isStrict: boolean
  /** See `ServiceHealth.isBusy`. */
  readonly isBusy: boolean
}

/** An address of a list has no Service. Its health checks are found by address. */
const noService = {
  metadata: { name: '', namespace: '', labels: {}, annotations: {} },
  spec: { ports: [] },
} as unknown as Service

/** Tracks the addresses whose health check fails on this node. */
export class UnhealthyAddresses implements Disposable {
  readonly #health: ServiceHealth | undefined
  readonly #holdersOf: (address: string) => readonly string[] | undefined
  readonly #changed: () => void
  /** Undefined if the next `update` must read all results. */
  #specs: VipSpecs | undefined
  /** The specifications with new results. */
  readonly #stale = new Set<string>()
  /** By `VipSpec.id`. */
  readonly #failures = new Map<string, readonly Failure[]>()
  #last: { readonly inputs: readonly unknown[]; readonly ranges: UnhealthyRanges } | undefined

  /**
   * @param holdersOf the ids of the specifications that had an address in the last `update`, or undefined if they are unknown
   * @param changed called when a result may have changed
   */
  constructor(
    health: ServiceHealth | undefined,
    holdersOf: (address: string) => readonly string[] | undefined,
    changed: () => void,
  ) {
    this.#health = health
    this.#holdersOf = holdersOf
    this.#changed = changed
    health?.events.on('health:changed', this.#healthChanged)
  }

  readonly #healthChanged = (addresses?: Iterable<string>): void => {
    const holders = addresses && Array.from(addresses, this.#holdersOf)
    if (!holders || holders.includes(undefined)) this.#specs = undefined
    else for (const id of holders.flat()) this.#stale.add(id as string)
    this.#changed()
  }

  /** Reads the results that have changed. Returns the failures by `VipSpec.id`. */
  update(specs: VipSpecs): ReadonlyMap<string, readonly Failure[]> {
    this.#readResults(specs)
    return this.#failures
  }

  /**
   * The failures of the last `update`.
   *
   * @param isKept whether this node keeps the addresses of a specification, by its id
   * @param toleratesBusy whether an address counts as healthy although its backend is busy
   */
  ranges(
    specs: VipSpecs,
    isKept: (id: string) => boolean = () => false,
    toleratesBusy: (address: string) => boolean = () => false,
  ): UnhealthyRanges {
    const failing = new Map<string, FailingAddress>()
    for (const [id, failures] of this.#failures)
      for (const { address, why, isStrict, isBusy } of failures) {
        if (isBusy && toleratesBusy(address)) continue
        const ordinary = isKept(id) ? 'kept' : 'lowestPriority'
        // Of the Services that share an address, the strictest decides.
        if (failing.get(address)?.effect !== 'strict')
          failing.set(address, { why, effect: isStrict ? 'strict' : ordinary })
      }
    const inputs = [
      specs,
      ...Array.from(failing, ([address, { why, effect }]) => `${address} ${effect} ${why}`),
    ]
    if (this.#last && sameList(inputs, this.#last.inputs)) return this.#last.ranges
    // Healthy addresses matter only between two failing ones.
    const all =
      failing.size < 2
        ? failing.keys()
        : [...specs.values()].flatMap(({ assignment }) => assignment.addresses)
    this.#last = { inputs, ranges: toRanges(failing, new Set(all)) }
    return this.#last.ranges
  }

  #readResults(specs: VipSpecs): void {
    if (!this.#specs) this.#failures.clear()
    const ids = [...changedKeys(this.#specs, specs), ...this.#stale]
    this.#specs = specs
    this.#stale.clear()
    for (const id of ids) {
      const spec = specs.get(id)
      const failures = spec ? this.#failuresOf(spec) : []
      if (failures.length > 0) this.#failures.set(id, failures)
      else this.#failures.delete(id)
    }
  }

  #failuresOf({ service = noService, assignment }: VipSpec): readonly Failure[] {
    const failures: Failure[] = []
    for (const address of assignment.addresses) {
      const why = this.#health?.failureOf(service, address)
      if (why === undefined) continue
      const isStrict = this.#health?.isStrict?.(service, address) === true
      const isBusy = !isStrict && this.#health?.isBusy?.(service, address) === true
      failures.push({ address, why, isStrict, isBusy })
    }
    return failures
  }

  [Symbol.dispose](): void {
    this.#health?.events.off('health:changed', this.#healthChanged)
  }
}

interface FailingAddress {
  readonly why: string
  readonly effect: Effect
}

interface FailingRange extends FailingAddress {
  readonly first: string
  last: string
}

/** Groups failing addresses with the same effect into ranges. A range spans unassigned addresses and ends before the next healthy address. */
function toRanges(
  failures: ReadonlyMap<string, FailingAddress>,
  addresses: ReadonlySet<string>,
): UnhealthyRanges {
  const all = [...addresses]
    .map(address => ({ address, family: familyOf(address), value: addressToNumber(parseAddress(address)) }))
    .toSorted((a, b) => a.family - b.family || (a.value < b.value ? -1 : 1))
  const ranges: FailingRange[] = []
  let before: Family | undefined
  for (const { address, family } of all) {
    const failure = failures.get(address)
    const range = family === before ? ranges.at(-1) : undefined
    before = failure && family
    if (!failure) continue
    if (range?.effect === failure.effect) range.last = address
    else ranges.push({ ...failure, first: address, last: address })
  }
  const textOf = ({ first, last }: FailingRange): string => `${first}-${last}`
  const withEffect = (wanted: Effect): ReadonlySet<string> =>
    new Set(ranges.filter(({ effect }) => effect === wanted).map(textOf))
  return {
    reasons: new Map(ranges.map(range => [textOf(range), range.why])),
    strict: withEffect('strict'),
    kept: withEffect('kept'),
  }
}
