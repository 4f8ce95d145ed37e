import type { Labels, Metrics } from './metrics.ts'

/** A `Metrics`, or a `Registry` of prom-client 15. */
export type MetricsLike =
  Metrics | { registerMetric(metric: never): void; getSingleMetric(name: string): unknown }

type Registry = Exclude<MetricsLike, Metrics>
type MetricType = 'counter' | 'gauge' | 'histogram'

/** One line of a scrape, in the form that a prom-client registry collects. */
interface Sample {
  /** Only for the parts of a histogram. */
  readonly metricName?: string
  readonly labels: Readonly<Record<string, string | number>>
  readonly value: number
}

/**
 * A counter, gauge or histogram in the form that a prom-client registry collects. There is a series for each
 * VIP, so a series is only a key and a number. prom-client's own classes need three times as much memory.
 */
export class RegistryMetric {
  /** An OpenMetrics registry removes `_total` from this field. */
  name: string
  readonly help: string
  readonly type: MetricType
  readonly labelNames: readonly string[]
  readonly #bounds: readonly number[]
  /** The value of each series, or the sum of a histogram, by its label values as JSON. */
  readonly #values = new Map<string, number>()
  /** The cumulative counts of a histogram, by bucket, with the same keys. */
  readonly #counts = new Map<string, readonly number[]>()

  constructor(
    type: MetricType,
    name: string,
    help: string,
    labelNames: readonly string[],
    buckets: readonly number[],
  ) {
    this.type = type
    this.name = name
    this.help = help
    this.labelNames = labelNames
    this.#bounds = type === 'histogram' ? [...buckets, Number.POSITIVE_INFINITY] : []
    this.reset()
  }

  inc(labels: Labels = {}, by = 1): void {
    const key = this.#keyOf(labels)
    this.#values.set(key, (this.#values.get(key) ?? 0) + by)
  }

  set(value: number, labels: Labels = {}): void {
    this.#values.set(this.#keyOf(labels), value)
  }

  observe(value: number, labels: Labels = {}): void {
    this.inc(labels, value)
    const key = this.#keyOf(labels)
    const before = this.#counts.get(key)
    const counts = this.#bounds.map((bound, i) => (before?.[i] ?? 0) + Number(value <= bound))
    this.#counts.set(key, counts)
  }

  remove(labels: Labels): void {
    const key = this.#keyOf(labels)
    this.#values.delete(key)
    this.#counts.delete(key)
  }

  /** Called by `registry.resetMetrics()`. As in prom-client, a metric without labels starts at zero. */
  reset(): void {
    this.#values.clear()
    this.#counts.clear()
    if (this.labelNames.length === 0) this.set(0)
  }

  /** Called by the registry for each scrape. */
  async get(): Promise<object> {
    const { name, help, type } = this
    return { name, help, type, values: [...this.samples()], aggregator: 'sum' }
  }

  *samples(): Generator<Sample> {
    for (const [key, value] of this.#values) {
      const labels = this.#labelsOf(key)
      if (this.type === 'histogram') yield* this.#histogramSamples(labels, value, this.#counts.get(key))
      else yield { labels, value }
    }
  }

  *#histogramSamples(labels: Labels, sum: number, counts: readonly number[] = []): Generator<Sample> {
    for (const [i, bound] of this.#bounds.entries()) {
      const le = Number.isFinite(bound) ? bound : '+Inf'
      yield { metricName: `${this.name}_bucket`, labels: { le, ...labels }, value: counts[i] ?? 0 }
    }
    yield { metricName: `${this.name}_sum`, labels, value: sum }
    yield { metricName: `${this.name}_count`, labels, value: counts.at(-1) ?? 0 }
  }

  #keyOf(labels: Labels): string {
    return JSON.stringify(this.labelNames.map(name => labels[name]))
  }

  #labelsOf(key: string): Labels {
    const values: readonly (string | null)[] = JSON.parse(key)
    const labels: Record<string, string> = {}
    for (const [i, value] of values.entries())
      if (value !== null) labels[this.labelNames[i] as string] = value
    return labels
  }
}

/**
 * Adapts a prom-client registry to `Metrics`, and returns a `Metrics` unchanged. Components that share a registry
 * share the metrics of the same name. Throws a `TypeError` for anything else.
 */
export function toMetrics(metrics: MetricsLike): Metrics {
  if (typeof (metrics as Metrics | undefined)?.counter === 'function') return metrics as Metrics
  const registry = metrics as Registry
  if (typeof registry?.registerMetric !== 'function')
    throw new TypeError('the option metrics must be a prom-client Registry or a Metrics')
  const register = (
    type: MetricType,
    name: string,
    help: string,
    labels: readonly string[] = [],
    buckets: readonly number[] = [],
  ) => {
    const existing = registry.getSingleMetric(name)
    if (existing instanceof RegistryMetric && existing.type === type) return existing
    const metric = new RegistryMetric(type, name, help, labels, buckets)
    // prom-client declares its own classes here, but only uses `name`, `type`, `get` and `reset`.
    registry.registerMetric(metric as never)
    return metric
  }
  return {
    counter: (name, help, labels) => register('counter', name, help, labels),
    gauge: (name, help, labels) => register('gauge', name, help, labels),
    histogram: (name, help, buckets, labels) => register('histogram', name, help, labels, buckets),
  }
}
