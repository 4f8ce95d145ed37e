import { Readable } from 'node:stream'
import type { Metrics } from '@carillon/runtime'
import { type RegistryMetric, toMetrics } from '@carillon/runtime/unstable'
import { metricText } from './metric-text.ts'
import { ProcessMetrics } from './process-metrics.ts'

/** Metrics in the format of Prometheus. */
export interface PrometheusMetrics extends Metrics {
  /** The metrics as text, with their content type. */
  scrape(): { readonly type: string; readonly text: Readable }
}

const contentType = 'text/plain; version=0.0.4; charset=utf-8'

/** A registry with the default metrics of the process. */
export function prometheusMetrics(): PrometheusMetrics {
  const registered = new Map<string, RegistryMetric>()
  const metrics = toMetrics({
    registerMetric: (metric: RegistryMetric) => registered.set(metric.name, metric),
    getSingleMetric: name => registered.get(name),
  })
  let processMetrics: ProcessMetrics | undefined

  async function* text(ofProcess: ProcessMetrics): AsyncGenerator<string> {
    for (const metric of registered.values()) yield* metricText(metric)
    yield* ofProcess.text()
  }

  return {
    ...metrics,
    scrape() {
      // These collectors cost memory and watch the garbage collection, so they start with the first scrape.
      processMetrics ??= new ProcessMetrics()
      return { type: contentType, text: Readable.from(text(processMetrics)) }
    },
  }
}
