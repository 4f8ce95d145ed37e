import type { Service, ServiceHealth } from '@carillon/model'
import type { VipSpec, VipSpecs } from '@carillon/model/unstable'
import { changedKeys } from '@carillon/runtime/unstable'

export interface Failure {
  readonly address: string
  readonly why: string
  readonly isStrict: boolean
  /** See `ServiceHealth.isBusy`. */
  readonly isBusy: boolean
}

/** By `VipSpec.id`. */
export type Failures = ReadonlyMap<string, readonly Failure[]>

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

  /** Reads the results that have changed. */
  update(specs: VipSpecs): Failures {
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
    return this.#failures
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
