import { stderr } from 'node:process'
import { type PatroniFault, PatroniLab, patroniFaults } from '../test/support/lab/patroni-lab.ts'
import type { BenchResult } from './support/result.ts'
import { count } from './support/settings.ts'
import { summary } from './support/statistics.ts'

/** Debian packages that Carillon is compared with, or runs beside. */
export const peers = ['patroni', 'vip-manager']

/**
 * Injects faults into two Patroni clusters at the same time, one for each manager of the VIP.
 *
 * Settings: `CARILLON_BENCH_RUNS` (20) rounds take the faults in turn. `CARILLON_BENCH_SWITCHOVERS` (20) further switchovers follow:
 * they are quick, and vary too widely for a median of a few rounds.
 */
export async function run(): Promise<BenchResult[]> {
  const measurements = [measure('carillon', 'Carillon'), measure('vip-manager', 'vip-manager')]
  // If one fails, the other must still remove its hosts.
  await Promise.allSettled(measurements)
  return (await Promise.all(measurements)).flat()
}

async function measure(manager: 'carillon' | 'vip-manager', product: string): Promise<BenchResult[]> {
  await using lab = await PatroniLab.build(manager)
  const faults: readonly PatroniFault[] = [
    ...Array.from(
      { length: count('CARILLON_BENCH_RUNS', 20) },
      (_, round) => patroniFaults[round % patroniFaults.length] ?? 'switchover',
    ),
    ...Array<PatroniFault>(count('CARILLON_BENCH_SWITCHOVERS', 20)).fill('switchover'),
  ]
  const times = new Map<string, number[]>()
  for (const fault of faults) {
    const ms = await lab.round(fault)
    if (ms !== undefined) times.set(fault, [...(times.get(fault) ?? []), ms])
    stderr.write(
      `${product}, ${fault}: ${ms === undefined ? '-' : Math.round(ms)} ms; two holders for ${lab.twoHoldersMs} ms so far\n`,
    )
  }
  return [
    {
      name: 'time with two holders',
      product,
      value: lab.twoHoldersMs / 1000,
      unit: 's',
      runs: faults.length,
    },
    ...Array.from(times, ([fault, values]) => ({
      name: `${fault}: promotion to first commit`,
      product,
      ...summary(values),
      unit: 'ms',
    })),
  ]
}
