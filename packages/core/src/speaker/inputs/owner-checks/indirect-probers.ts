import type { Clock } from '@carillon/runtime'
import { backOffMs } from '@carillon/runtime/unstable'

interface OwnerProbers {
  /** Nodes that have received a reply from the owner, least recent first. */
  readonly reachedBy: Set<string>
  /** When the next indirect probe is due. */
  dueAt: number
  /** Number of requests since the last success, for the back-off. */
  searches: number
}

/** Interval between indirect probes: `searchMs`, doubling, until a prober has succeeded, and `refreshMs` afterwards. */
const searchMs = 5000
const refreshMs = 60_000

/** Number of probers to maintain per owner, and the maximum number requested to confirm a failure. */
const wantedProbers = 2
const maxConfirmers = 3

/**
 * Chooses the third nodes that probe an owner on behalf of this node.
 *
 * A timeout proves nothing unless the prober has reached the owner before, because the prober may be on
 * another segment. So indirect probes also run occasionally while the owner is healthy, to have probers ready
 * that can confirm a failure.
 */
export class IndirectProbers {
  readonly #clock: Clock
  readonly #random: () => number
  readonly #byOwner = new Map<string, OwnerProbers>()

  constructor(clock: Clock, random: () => number) {
    this.#clock = clock
    this.#random = random
  }

  #of(owner: string): OwnerProbers {
    const probers = this.#byOwner.get(owner) ?? { reachedBy: new Set(), dueAt: 0, searches: 0 }
    this.#byOwner.set(owner, probers)
    return probers
  }

  /** Returns the node that should probe a healthy owner now, or undefined if no indirect probe is due. */
  next(owner: string, candidates: () => readonly string[]): string | undefined {
    const probers = this.#of(owner)
    const now = this.#clock.now()
    if (now < probers.dueAt) return undefined
    const all = candidates()
    const known = [...probers.reachedBy].filter(node => all.includes(node))
    const untried = all.filter(node => !probers.reachedBy.has(node))
    const pauseMs =
      known.length > 0 ? refreshMs : backOffMs({ firstMs: searchMs, maxMs: refreshMs }, ++probers.searches)
    probers.dueAt = now + pauseMs
    const candidate = untried[Math.floor(this.#random() * untried.length)]
    return known.length < wantedProbers ? (candidate ?? known[0]) : known[0]
  }

  /** Returns the nodes that should confirm a failure, preferring nodes that have reached the owner before. */
  confirmers(owner: string, candidates: readonly string[]): readonly string[] {
    const { reachedBy } = this.#of(owner)
    const known = candidates.filter(node => reachedBy.has(node))
    const untried = candidates.filter(node => !reachedBy.has(node))
    return [...known, ...untried].slice(0, maxConfirmers)
  }

  /** Records that `node` received a reply from the owner. */
  recordSuccess(owner: string, node: string): void {
    const probers = this.#of(owner)
    probers.reachedBy.delete(node)
    probers.reachedBy.add(node)
    probers.searches = 0
  }

  /** Forgets owners and probers that are no longer alive. */
  retain(isAlive: (node: string) => boolean): void {
    for (const [owner, { reachedBy }] of this.#byOwner) {
      if (!isAlive(owner)) this.#byOwner.delete(owner)
      for (const node of reachedBy) if (!isAlive(node)) reachedBy.delete(node)
    }
  }
}
