import type { RegistryMetric } from '@carillon/runtime/unstable'

const linesPerChunk = 200

const escaped = (text: string): string => text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
const quoted = (value: string | number): string => `"${escaped(String(value)).replaceAll('"', '\\"')}"`

/** A metric in the text format of Prometheus. It comes in chunks, because thousands of VIPs would take megabytes. */
export function* metricText(metric: RegistryMetric): Generator<string> {
  const { name, help, type, labelNames } = metric
  let lines = [`# HELP ${name} ${escaped(help)}\n`, `# TYPE ${name} ${type}\n`]
  for (const { metricName = name, labels, value } of metric.samples()) {
    const names = 'le' in labels ? ['le', ...labelNames] : labelNames
    const pairs = names.map(label => `${label}=${quoted(labels[label] ?? '')}`)
    const selector = pairs.length === 0 ? '' : `{${pairs.join(',')}}`
    lines.push(`${metricName}${selector} ${value}\n`)
    if (lines.length < linesPerChunk) continue
    yield lines.join('')
    lines = []
  }
  yield lines.join('')
}
