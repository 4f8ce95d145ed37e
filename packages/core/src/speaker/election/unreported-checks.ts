import type { ServiceHealth } from '@carillon/model'
import type { VipSpec, VipSpecs } from '@carillon/model/unstable'
import { changedKeys } from '@carillon/runtime/unstable'
import type { ConfigRollout } from '../inputs/config-rollout.ts'

interface Waiting {
  /** The specification that counts meanwhile. Undefined for a new VIP. */
  readonly previous: VipSpec | undefined
  /** See `ConfigRollout.generation`. */
  readonly generation: number
}

/**
 * Keeps an edit that gives a VIP its first health check out of the election, until the peers have published their results. They would
 * count as healthy before that, which makes the right owner yield, and with `spread` moves other VIPs back and forth.
 */
export class UnreportedChecks {
  readonly #health: ServiceHealth | undefined
  readonly #rollout: Pick<ConfigRollout, 'generation' | 'hasReachedPeers'>
  #specs: VipSpecs | undefined
  /** The ids of the specifications that had a health check when they last changed. */
  readonly #checked = new Set<string>()
  /** By id. */
  readonly #waiting = new Map<string, Waiting>()

  constructor(
    health: ServiceHealth | undefined,
    rollout: Pick<ConfigRollout, 'generation' | 'hasReachedPeers'>,
  ) {
    this.#health = health
    this.#rollout = rollout
  }

  /** Call with all specifications of this node, after the rollout has been updated. */
  update(specs: VipSpecs): void {
    const before = this.#specs
    this.#specs = specs

    for (const id of changedKeys(before, specs)) {
      const isChecked = specs
        .get(id)
        ?.assignment.addresses.some(address => this.#health?.isChecked?.(address))
      if (!isChecked) {
        this.#checked.delete(id)
        this.#waiting.delete(id)
      } else if (!this.#checked.has(id)) {
        this.#checked.add(id)
        this.#waiting.set(id, { previous: before?.get(id), generation: this.#rollout.generation })
      }
    }

    for (const [id, { generation }] of this.#waiting)
      if (this.#rollout.hasReachedPeers(generation)) this.#waiting.delete(id)
  }

  /** These specifications without the edits that wait. */
  withhold(specs: VipSpecs): VipSpecs {
    if (this.#waiting.size === 0) return specs

    const reported = new Map(specs)
    for (const [id, { previous }] of this.#waiting) {
      if (previous && specs.has(id)) reported.set(id, previous)
      else reported.delete(id)
    }
    return reported
  }
}
