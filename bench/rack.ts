import { rackLossDowntimes } from '../test/support/simulator/rack-loss.ts'
import type { BenchResult } from './support/result.ts'
import { count } from './support/settings.ts'
import { quantile, summary } from './support/statistics.ts'

/** Simulates 100 whole speakers that lose a rack `CARILLON_BENCH_RUNS` times (100). Their work takes no simulated time. */
export async function run(): Promise<BenchResult[]> {
  const runs = count('CARILLON_BENCH_RUNS', 100)
  const downtimes = await rackLossDowntimes(100, runs)
  const name = '100 speakers, rack lost: downtime of the worst VIP'
  return [
    { name, ...summary(downtimes), unit: 'ms' },
    { name: `${name}, 99th percentile`, value: quantile(downtimes, 0.99), unit: 'ms', runs },
  ]
}
