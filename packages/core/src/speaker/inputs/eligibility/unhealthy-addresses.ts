import { type Allocation, addressToNumber, type Service, type ServiceHealth } from '@carillon/model'
import { cachedServiceKey } from '@carillon/model/unstable'
import { type Family, familyOf, parseAddress } from '@carillon/runtime'
import { sameMap } from '@carillon/runtime/unstable'

/** Tracks the addresses whose health check fails on this node. */
export class UnhealthyAddresses {
  readonly #health: ServiceHealth | undefined
  #last: ReadonlyMap<string, string> = new Map()

  constructor(health: ServiceHealth | undefined) {
    this.#health = health
  }

  /**
   * Returns the unhealthy addresses as ranges (`a-b`), each with the reason. The map changes only when its
   * content does.
   *
   * @param toleratesBusy whether an address counts as healthy although its backend is busy
   */
  update(
    services: readonly Service[],
    { services: assignments }: Allocation,
    toleratesBusy: (address: string) => boolean = () => false,
  ): ReadonlyMap<string, string> {
    const health = this.#health
    if (!health) return this.#last
    const failures = new Map<string, string>()
    for (const service of services)
      for (const address of assignments.get(cachedServiceKey(service))?.addresses ?? []) {
        const why = health.failureOf(service, address)
        if (why === undefined || (toleratesBusy(address) && health.isBusy?.(service, address))) continue
        failures.set(address, why)
      }
    const all = failures.size === 0 ? [] : [...assignments.values()].flatMap(({ addresses }) => addresses)
    const found = toRanges(failures, new Set(all))
    if (!sameMap(found, this.#last)) this.#last = found
    return this.#last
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
