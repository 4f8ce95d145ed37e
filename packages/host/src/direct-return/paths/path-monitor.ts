import type { Clock } from '@carillon/runtime'
import { sameSet } from '@carillon/runtime/unstable'

/** Resolves within `timeoutMs` to whether a path works. Never rejects. */
export type PathProbe = (timeoutMs: number) => Promise<boolean>

/** The time between rounds, and the timeout of a probe. A failure is thus noticed within four rounds. */
const roundMs = 800
const maxMisses = 3

/** Probes named paths in rounds. A path fails after `maxMisses` consecutive misses, and recovers with the next response. */
export class PathMonitor implements Disposable {
  /** Replaced after each change. */
  failed: ReadonlySet<string> = new Set()
  readonly #clock: Clock
  readonly #probes: () => ReadonlyMap<string, PathProbe>
  readonly #changed: () => void
  #misses: ReadonlyMap<string, number> = new Map()
  #cancel: (() => void) | undefined

  constructor(clock: Clock, probes: () => ReadonlyMap<string, PathProbe>, changed: () => void) {
    this.#clock = clock
    this.#probes = probes
    this.#changed = changed
  }

  /** Has no effect while the monitor runs. */
  start(): void {
    this.#cancel ??= this.#clock.after(0, () => void this.#round())
  }

  async #round(): Promise<void> {
    const [timer, startedAt] = [this.#cancel, this.#clock.now()]
    const results = await Promise.all(
      Array.from(
        this.#probes(),
        async ([path, probe]) =>
          [path, (await probe(roundMs)) ? 0 : (this.#misses.get(path) ?? 0) + 1] as const,
      ),
    )
    if (timer !== this.#cancel) return
    this.#cancel = this.#clock.after(startedAt + roundMs - this.#clock.now(), () => void this.#round())
    this.#misses = new Map(results)
    const failed = new Set(results.flatMap(([path, misses]) => (misses >= maxMisses ? path : [])))
    if (sameSet(failed, this.failed)) return
    this.failed = failed
    this.#changed()
  }

  /** Stops, and forgets all results. `start` may follow. */
  [Symbol.dispose](): void {
    this.#cancel?.()
    this.#cancel = undefined
    this.#misses = new Map()
    this.failed = new Set()
  }
}
