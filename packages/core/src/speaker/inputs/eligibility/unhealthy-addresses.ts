import { addressToNumber, type Service, type ServiceHealth } from '@carillon/model'
import type { VipSpec, VipSpecs } from '@carillon/model/unstable'
import { type Family, familyOf, parseAddress } from '@carillon/runtime'
import { changedKeys, sameMap } from '@carillon/runtime/unstable'

interface Failure {
  readonly address: string
  readonly why: string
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
  /** The inputs of `#ranges`. */
  #failing: { readonly specs: VipSpecs; readonly reasons: ReadonlyMap<string, string> } | undefined
  #ranges: ReadonlyMap<string, string> = new Map()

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

  /**
   * Returns the unhealthy addresses as ranges (`a-b`), each with the reason. The map changes only when its
   * content does.
   *
   * @param toleratesBusy whether an address counts as healthy although its backend is busy
   */
  update(
    specs: VipSpecs,
    toleratesBusy: (address: string) => boolean = () => false,
  ): ReadonlyMap<string, string> {
    this.#readResults(specs)
    const reasons = new Map<string, string>()
    for (const failures of this.#failures.values())
      for (const { address, why, isBusy } of failures)
        if (!(isBusy && toleratesBusy(address))) reasons.set(address, why)
    if (specs === this.#failing?.specs && sameMap(reasons, this.#failing.reasons)) return this.#ranges
    this.#failing = { specs, reasons }
    // Healthy addresses matter only between two failing ones.
    const all =
      reasons.size < 2
        ? reasons.keys()
        : [...specs.values()].flatMap(({ assignment }) => assignment.addresses)
    const ranges = toRanges(reasons, new Set(all))
    if (!sameMap(ranges, this.#ranges)) this.#ranges = ranges
    return this.#ranges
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
      if (why !== undefined)
        failures.push({ address, why, isBusy: this.#health?.isBusy?.(service, address) === true })
    }
    return failures
  }

  [Symbol.dispose](): void {
    this.#health?.events.off('health:changed', this.#healthChanged)
  }
}

interface FailingRange {
  readonly first: string
  last: string
  readonly why: string
}

/** Groups failing addresses into ranges. A range spans unassigned addresses and ends before the next healthy address. */
function toRanges(
  failures: ReadonlyMap<string, string>,
  addresses: ReadonlySet<string>,
): ReadonlyMap<string, string> {
  const all = [...addresses]
    .map(address => ({ address, family: familyOf(address), value: addressToNumber(parseAddress(address)) }))
    .toSorted((a, b) => a.family - b.family || (a.value < b.value ? -1 : 1))
  const ranges: FailingRange[] = []
  let before: Family | undefined
  for (const { address, family } of all) {
    const why = failures.get(address)
    const range = family === before ? ranges.at(-1) : undefined
    before = why === undefined ? undefined : family
    if (why === undefined) continue
    if (range) range.last = address
    else ranges.push({ first: address, last: address, why })
  }
  return new Map(ranges.map(({ first, last, why }) => [`${first}-${last}`, why]))
}
