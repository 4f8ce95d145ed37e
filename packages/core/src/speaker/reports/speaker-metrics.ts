import type { Advertisement, PoolUsage } from '@carillon/model'
import { isForThisNode, roleOf } from '@carillon/model/unstable'
import type { Counter, Gauge, Histogram, Metrics } from '@carillon/runtime'
import { diffLists } from '@carillon/runtime/unstable'
import { withoutHostPrefix } from '../announcers/announcement.ts'
import type { AnnouncerRunner } from '../announcers/announcer-runner.ts'
import type { AnnouncerSet } from '../announcers/announcer-set.ts'
import { PoolGauges } from './pool-gauges.ts'

const namesOf = ({ key, services }: Advertisement): readonly string[] =>
  key === undefined ? services : [key]

/** Metrics of the speaker's loop, under MetalLB's names where it has them. */
export class SpeakerMetrics {
  readonly #node: string
  readonly #updates: Counter
  readonly #failures: Counter
  readonly #planning: Histogram
  readonly #announced: Gauge
  /** Undefined if a controller allocates addresses and exports these metrics. */
  readonly #pools: PoolGauges | undefined
  readonly #published = new Map<AnnouncerRunner, readonly Advertisement[]>()

  /** @param allocates whether this speaker allocates addresses itself */
  constructor(metrics: Metrics, node: string, allocates: boolean) {
    this.#node = node
    this.#updates = metrics.counter('metallb_k8s_client_updates_total', 'Plans computed')
    this.#failures = metrics.counter('metallb_k8s_client_update_errors_total', 'Plans that failed')
    const buckets = [0.0001, 0.001, 0.01, 0.1, 1, 10]
    this.#planning = metrics.histogram('carillon_plan_seconds', 'Time to compute and apply a plan', buckets)
    const labels = ['service', 'protocol', 'node', 'ip']
    this.#announced = metrics.gauge('metallb_speaker_announced', 'Addresses that this node announces', labels)
    // MetalLB's alerts match these series by pool alone, which breaks if several processes export them.
    this.#pools = allocates ? new PoolGauges(metrics) : undefined
  }

  planned(ms: number): void {
    this.#updates.inc()
    this.#planning.observe(ms / 1000)
  }

  failed(): void {
    this.#updates.inc()
    this.#failures.inc()
  }

  update(pools: readonly PoolUsage[], { runners, vips }: Pick<AnnouncerSet, 'runners' | 'vips'>): void {
    this.#pools?.follow(pools)
    for (const runner of runners)
      this.#publish(runner, vips.probers.includes(runner) ? vips.held : runner.desired)
  }

  #publish(runner: AnnouncerRunner, desired: readonly Advertisement[]): void {
    const before = this.#published.get(runner) ?? []
    if (before === desired) return
    this.#published.set(runner, desired)
    const protocol = roleOf(runner.announcer).advertises
    const node = this.#node
    const { removed, added } = diffLists(before, desired)
    for (const advertisement of removed)
      for (const service of namesOf(advertisement))
        this.#announced.remove({ service, protocol, node, ip: withoutHostPrefix(advertisement.address) })
    for (const advertisement of added.filter(isForThisNode))
      for (const service of namesOf(advertisement))
        this.#announced.set(1, { service, protocol, node, ip: withoutHostPrefix(advertisement.address) })
  }
}
