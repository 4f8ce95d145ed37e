import type { BenchResult } from '../result.ts'
import { type Comparison, clients } from './observation.ts'
import { longestMs, totalMs } from './outages.ts'
import { type Product, products, rivals } from './products.ts'
import { describeFault, describeTopology, seconds } from './report.ts'

/** A product loses a history if its total outage exceeds the other product's by more than this, for either client. */
const marginMs = 500

const inSeconds = (ms: number): number => Number(seconds(ms))

/** Returns the totals of each product, then the histories that Carillon wins and loses against each rival. */
export const resultsOf = (comparisons: readonly Comparison[]): BenchResult[] => [
  ...products.flatMap(product => totals(comparisons, product)),
  ...rivals.flatMap(rival => winsAndLosses(comparisons, rival)),
]

function totals(comparisons: readonly Comparison[], product: Product): BenchResult[] {
  const observed = comparisons.map(({ observations }) => observations[product])
  const result = (name: string, ms: number): BenchResult => ({
    name,
    product,
    value: inSeconds(ms),
    runs: comparisons.length,
    unit: 's',
  })
  const outageResults = clients.flatMap(client => {
    const all = observed.flatMap(({ outages }) => outages[client])
    return [
      result(`${client}: total outage`, totalMs(all)),
      result(`${client}: worst outage`, longestMs(all)),
    ]
  })
  return [...outageResults, result('two owners', totalMs(observed.flatMap(({ splitBrain }) => splitBrain)))]
}

function winsAndLosses(comparisons: readonly Comparison[], rival: Product): BenchResult[] {
  const won = comparisons.filter(comparison => excessMs(comparison, rival, 'Carillon') > marginMs)
  const lost = comparisons
    .map(comparison => ({ history: comparison.history, ms: excessMs(comparison, 'Carillon', rival) }))
    .filter(({ ms }) => ms > marginMs)
  const seeds = lost.map(({ history, ms }) => `seed ${history.seed} (${seconds(ms)} s)`)
  const counted = { product: rival, runs: comparisons.length, unit: '' }
  return [
    { name: 'histories that Carillon wins', ...counted, value: won.length },
    {
      name: 'histories that Carillon loses',
      ...counted,
      value: lost.length,
      note: seeds.join(', ') || 'none',
    },
    ...lost.map(({ history, ms }) => ({
      name: `seed ${history.seed}: additional outage with Carillon`,
      product: rival,
      value: inSeconds(ms),
      unit: 's',
      note: `${describeTopology(history)}: ${history.faults.map(describeFault).join('; ')}`,
    })),
  ]
}

/** How much longer the total outage of `product` is than that of `other`, for the client with the larger difference. */
function excessMs({ observations }: Comparison, product: Product, other: Product): number {
  const [own, others] = [observations[product].outages, observations[other].outages]
  return Math.max(...clients.map(client => totalMs(own[client]) - totalMs(others[client])))
}
