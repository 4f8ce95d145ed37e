import { sameList } from '@carillon/runtime/unstable'
import type { Config, L2Ad, Pool } from '../config/config.ts'
import { textOf } from '../config/share.ts'
import { type Layer2Ad, layer2AdOf, NodeMatcher } from '../ownership/layer2/node-matcher.ts'

/** The L2Advertisements of each pool. Unchanged advertisements keep their identity across configurations. */
export class Layer2Pools {
  #config: Config | undefined
  #pools: ReadonlyMap<string, readonly Layer2Ad[]> = new Map()
  #ads: ReadonlyMap<string, Layer2Ad> = new Map()

  /** Updates the configuration and reports pools that were added, removed, or are advertised differently. */
  update(config: Config, changed: (pool: string) => void): void {
    if (config === this.#config) return
    const ads = new Map<string, Layer2Ad>()
    const matchers = new Map([...this.#ads.values()].map(({ matcher }) => [matcher.text, matcher]))
    const compile = (ad: L2Ad): Layer2Ad => {
      const text = textOf(ad)
      let compiled = ads.get(text) ?? this.#ads.get(text)
      if (!compiled) {
        const matcher = matchers.get(NodeMatcher.textOf(ad)) ?? new NodeMatcher(ad)
        matchers.set(matcher.text, matcher)
        compiled = layer2AdOf(ad, matcher)
      }
      ads.set(text, compiled)
      return compiled
    }
    const pools = new Map<string, readonly Layer2Ad[]>()
    for (const pool of config.pools) pools.set(pool.name, this.#compile(pool, compile, changed))
    for (const name of this.#pools.keys()) if (!pools.has(name)) changed(name)
    this.#config = config
    this.#pools = pools
    this.#ads = ads
  }

  #compile(
    pool: Pool,
    compile: (ad: L2Ad) => Layer2Ad,
    changed: (pool: string) => void,
  ): readonly Layer2Ad[] {
    const before = this.#pools.get(pool.name)
    const after = pool.l2Advertisements.map(compile)
    if (before && sameList(before, after)) return before
    changed(pool.name)
    return after
  }

  /** Undefined: the pool does not exist. */
  of(pool: string): readonly Layer2Ad[] | undefined {
    return this.#pools.get(pool)
  }
}
