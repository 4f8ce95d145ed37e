import type { BgpAd, Config, LabelMap, Pool } from '../config/config.ts'
import { matchesAny } from '../config/selector.ts'
import { textOf } from '../config/share.ts'
import { PeerSet } from '../ownership/bgp/peer-set.ts'
import { BgpPolicy } from '../ownership/bgp/policy.ts'

const poolText = ({ ranges, bgpAdvertisements }: Pool, peers: PeerSet): string =>
  textOf([[...new Set(ranges.map(({ family }) => family))], bgpAdvertisements, peers.text])

/** The BGP advertisements of one pool. */
export class BgpPool {
  /** Equality key: pools with the same key are announced identically. */
  readonly text: string
  readonly #pool: Pool
  readonly #peers: PeerSet
  readonly #policies = new Map<string, BgpPolicy>()

  constructor(pool: Pool, peers: PeerSet, text: string) {
    this.text = text
    this.#pool = pool
    this.#peers = peers
  }

  /** The policy for Services with these labels; the same object if the same advertisements match. */
  policyFor(labels: LabelMap): BgpPolicy {
    const ads = this.#pool.bgpAdvertisements
    const matches = ({ serviceSelectors }: BgpAd): boolean => matchesAny(serviceSelectors, labels)
    const key = ads.map(ad => (matches(ad) ? '+' : '-')).join('')
    let policy = this.#policies.get(key)
    if (!policy) {
      policy = new BgpPolicy(ads, ads.filter(matches), this.#pool, this.#peers)
      this.#policies.set(key, policy)
    }
    return policy
  }
}

/** The pools that BGPAdvertisements select. An unchanged pool keeps its identity across configurations. */
export class BgpPools {
  #config: Config | undefined
  #peers: PeerSet = new PeerSet([])
  #pools: ReadonlyMap<string, BgpPool> = new Map()

  /** Updates the configuration and reports pools whose announcement changed. */
  update(config: Config, changed: (pool: string) => void): void {
    if (config === this.#config) return
    this.#config = config
    if (PeerSet.textOf(config.peers) !== this.#peers.text) this.#peers = new PeerSet(config.peers)
    const pools = new Map<string, BgpPool>()
    for (const pool of config.pools) {
      if (pool.bgpAdvertisements.length === 0) continue
      const before = this.#pools.get(pool.name)
      const text = poolText(pool, this.#peers)
      if (before?.text === text) pools.set(pool.name, before)
      else {
        pools.set(pool.name, new BgpPool(pool, this.#peers, text))
        changed(pool.name)
      }
    }
    for (const name of this.#pools.keys()) if (!pools.has(name)) changed(name)
    this.#pools = pools
  }

  /** Undefined: the pool does not exist, or no BGP advertisement selects it. */
  of(pool: string): BgpPool | undefined {
    return this.#pools.get(pool)
  }
}
