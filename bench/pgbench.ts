import { setTimeout as pause } from 'node:timers/promises'
import { hosts, PatroniLab } from '../test/support/lab/patroni-lab.ts'
import type { BenchResult } from './support/result.ts'
import { count } from './support/settings.ts'

/** Debian packages that Carillon runs beside. */
export const peers = ['patroni']

const clients = 20

/**
 * Counts the sessions that break at a leased VIP under a load that saturates the machine. Carillon is restarted on each host meanwhile.
 *
 * Settings: `CARILLON_BENCH_MINUTES` (10).
 */
export async function run(): Promise<BenchResult[]> {
  await using lab = await PatroniLab.build('carillon')
  const minutes = count('CARILLON_BENCH_MINUTES', 10)
  const durationMs = 60_000 * minutes

  const restarts = pause(durationMs / 2).then(() => restartInTurn(lab, durationMs / 10))
  const [{ transactions, aborted }] = await Promise.all([lab.pgbench(clients, durationMs / 1000), restarts])

  const note = `${clients} sessions, ${minutes} minutes`
  return [
    { name: 'transactions', value: transactions, unit: '', note },
    { name: 'broken sessions', value: aborted, unit: '', note },
    { name: 'time with two holders', value: lab.twoHoldersMs / 1000, unit: 's', note },
  ]
}

async function restartInTurn(lab: PatroniLab, intervalMs: number): Promise<void> {
  for (const host of hosts) {
    await lab.restartManager(host)
    await pause(intervalMs)
  }
}
