import type { Gauge, Labels, Metrics } from '@carillon/runtime'

interface Series {
  readonly labels: Labels
  readonly scopes: Set<object>
}

/** The series of each gauge that open scopes have set, with those scopes. Several speakers can share a registry. */
const seriesByGauge = new WeakMap<Gauge, Map<string, Series>>()

/** Metrics whose gauges are removed on disposal, because the program's registry outlives a speaker. Counters remain true. */
export function scopedMetrics(metrics: Metrics): Metrics & Disposable {
  const scope = new Map<string, Gauge>()
  let isOpen = true
  return {
    counter: (...definition) => metrics.counter(...definition),
    histogram: (...definition) => metrics.histogram(...definition),
    gauge(name, help, labelNames) {
      const gauge = scope.get(name) ?? metrics.gauge(name, help, labelNames)
      const all = seriesByGauge.get(gauge) ?? new Map<string, Series>()
      const idOf = (labels?: Labels): string => labelNames?.map(label => labels?.[label]).join('\n') ?? ''
      seriesByGauge.set(gauge, all)
      scope.set(name, gauge)
      return {
        set(value, labels) {
          if (!isOpen) return
          const id = idOf(labels)
          if (!all.has(id)) all.set(id, { labels: labels ?? {}, scopes: new Set() })
          all.get(id)?.scopes.add(scope)
          gauge.set(value, labels)
        },
        remove(labels) {
          all.delete(idOf(labels))
          gauge.remove(labels)
        },
      }
    },
    [Symbol.dispose]() {
      isOpen = false
      for (const gauge of scope.values()) {
        const all = seriesByGauge.get(gauge)
        for (const [id, { labels, scopes }] of all ?? []) {
          if (!scopes.delete(scope) || scopes.size > 0) continue
          all?.delete(id)
          gauge.remove(labels)
        }
      }
    },
  }
}
