import type { Resource, Snapshot } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { compareText, sameList, Timers } from '@carillon/runtime/unstable'
import { type KindName, watchedKinds } from './watched-kind.ts'

/** The kinds of the configuration. */
const kinds = (Object.keys(watchedKinds) as readonly KindName[]).filter(name => watchedKinds[name].own)

/**
 * Keeps deleted configuration objects in the snapshot for a grace period. A Helm hook or `kubectl replace
 * --force` recreates them immediately, and their IPs should stay announced in between.
 */
export class DeletedObjects {
  readonly #clock: Clock
  readonly #keepMs: number
  readonly #onExpired: () => void
  /** End of the grace period of each deleted object. */
  readonly #until = new Map<Resource, number>()
  readonly #timers: Timers<Resource>

  constructor(clock: Clock, keepMs: number, onExpired: () => void) {
    this.#clock = clock
    this.#keepMs = keepMs
    this.#onExpired = onExpired
    this.#timers = new Timers(clock)
  }

  /** Adds to `next` the objects that were deleted since `before` and are still in their grace period. */
  addTo(next: Snapshot, before: Snapshot): Snapshot {
    const now = this.#clock.now()
    const lists = kinds.map(kind => {
      const [has, had]: readonly (readonly Resource[])[] = [next[kind], before[kind]]
      if (has === had || !has || !had) return [kind, has]
      const names = new Set(has.map(({ metadata }) => metadata.name))
      const kept = had.filter(object => !names.has(object.metadata.name) && now < this.#untilOf(object, now))
      if (kept.length === 0) return [kind, has]
      const all = [...has, ...kept].sort((a, b) => compareText(a.metadata.name, b.metadata.name))
      return [kind, sameList(all, had) ? had : all]
    })
    for (const [object, until] of this.#until) if (until <= now) this.#until.delete(object)
    return { ...next, ...Object.fromEntries(lists) }
  }

  clear(): void {
    this.#timers.cancelAll()
    this.#until.clear()
  }

  #untilOf(object: Resource, now: number): number {
    const known = this.#until.get(object)
    if (known !== undefined) return known
    const until = now + this.#keepMs
    this.#until.set(object, until)
    this.#timers.set(object, this.#keepMs, this.#onExpired)
    return until
  }
}
