import { createRequire } from 'node:module'
import type { Histogram } from 'node:perf_hooks'
import type Prometheus from 'prom-client'
import { eventLoopDelay } from './event-loop-delay.ts'

/** prom-client's own sampler of the event loop cannot be turned off, so it gets an interval of a day. */
const unusedSamplerMs = 86_400_000

/** The statistics in prom-client's gauges `nodejs_eventloop_lag_*_seconds`, in nanoseconds. */
const statisticsOf = (delay: Histogram): Readonly<Record<string, number>> => ({
  min: delay.min,
  max: delay.max,
  mean: delay.mean,
  stddev: delay.stddev,
  p50: delay.percentile(50),
  p90: delay.percentile(90),
  p99: delay.percentile(99),
})

/** prom-client's default metrics, with the event loop delay of `eventLoopDelay`. */
export class ProcessMetrics {
  readonly #registry: Prometheus.Registry
  readonly #delay = eventLoopDelay()

  constructor() {
    // Loaded only now, because that takes 40 ms, and a host may never be scraped.
    const { Registry, collectDefaultMetrics } = createRequire(import.meta.url)(
      'prom-client',
    ) as typeof Prometheus
    this.#registry = new Registry()
    collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: unusedSamplerMs })
  }

  /** The text of each metric. */
  async *text(): AsyncGenerator<string> {
    const statistics = Object.entries(statisticsOf(this.#delay))
    const lags = new Map(statistics.map(([name, ns]) => [`nodejs_eventloop_lag_${name}_seconds`, ns / 1e9]))
    this.#delay.reset()

    for (const { name } of this.#registry.getMetricsAsArray()) {
      // prom-client overwrites these gauges while it collects an earlier metric, so each is set at its turn.
      const lag = lags.get(name)
      if (lag !== undefined) (this.#registry.getSingleMetric(name) as Prometheus.Gauge).set(lag)
      yield `${await this.#registry.getSingleMetricAsString(name)}\n`
    }
  }
}
