import type { Fault, Interval } from './fault.ts'
import type { History } from './history.ts'
import { type Comparison, clients } from './observation.ts'
import { totalMs } from './outages.ts'
import { products } from './products.ts'

/** Formats milliseconds as seconds with two decimals. */
export const seconds = (ms: number): string => (ms / 1000).toFixed(2)

const span = ({ from, to }: Interval): string => `${seconds(from)}-${seconds(to)}`

/** Describes the topology of a history, such as `3 hosts, sticky`. */
export const describeTopology = ({ hosts, isSticky }: History): string =>
  `${hosts.length} hosts${isSticky ? ', sticky' : ''}`

/** Describes a fault, such as `1.20-4.50 s link cut n1`. */
export function describeFault(fault: Fault): string {
  const share = fault.lossPercent === undefined ? '' : ` ${fault.lossPercent} %`
  return `${span(fault)} s ${fault.kind}${share} ${fault.hosts.join('+')}`
}

/** Lists the faults of a history, and the outages of each product on the same time axis. */
export function report({ history, observations }: Comparison): string {
  const outageLines = products.flatMap(product => {
    const { outages, splitBrain } = observations[product]
    const line = (label: string, intervals: readonly Interval[]): string =>
      `${product.padEnd(15)}${label.padEnd(13)}${seconds(totalMs(intervals)).padStart(6)} s`
    return [
      ...clients.map(client => [line(client, outages[client]), ...outages[client].map(span)].join('  ')),
      line('two owners', splitBrain),
    ]
  })
  const lines = [...history.faults.map(describeFault), ...outageLines]
  return `seed ${history.seed}: ${describeTopology(history)}\n${lines.map(line => `  ${line}\n`).join('')}`
}
