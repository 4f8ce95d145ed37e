import { availableParallelism } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { AnycastLab } from '../test/support/peers/anycast/anycast-lab.ts'
import { carillonRun } from '../test/support/peers/anycast/carillon-speakers.ts'
import { hosts, site } from '../test/support/peers/anycast/site.ts'
import type { BenchResult } from './support/result.ts'
import { count } from './support/settings.ts'

/** Debian packages that Carillon runs beside. */
export const peers = ['bird2']

const lossPercent = 2

/**
 * Counts how often `rankRoutes` takes a healthy host for dead, while all cores are busy and the hosts lose packets from each other and
 * from the router.
 *
 * Settings: `CARILLON_BENCH_MINUTES` (10, which is also the maximum, because the client uses each port once).
 */
export async function run(): Promise<BenchResult[]> {
  await using lab = await AnycastLab.build('ranks', { router: 'bird' })
  await lab.startSpeakers(carillonRun({ top: { rankRoutes: true } }))
  // A router has its final routes once all hosts have joined, and have added the MED.
  await pause(5000)

  const monitor = lab.launch(lab.router.host, ['ip', '-oneline', 'monitor', 'route'], { name: 'monitor' })
  for (const host of hosts)
    await lab.dropInbound(host, `ip saddr ${site.gateway}/24 numgen random mod 100 < ${lossPercent}`)
  for (let i = 0; i < availableParallelism(); i++)
    lab.launch('client', ['sh', '-c', 'while :; do :; done'], { name: `load ${i}` })

  const minutes = count('CARILLON_BENCH_MINUTES', 10)
  const { broken } = await lab.trafficDuring(() => pause(60_000 * minutes))

  const linesWith = (log: string, text: string): number =>
    log.split('\n').filter(line => line.includes(text)).length
  const logs = hosts.map(host => lab.log(host)).join('\n')
  const counts = {
    'hosts taken for dead': linesWith(logs, 'the host is dead'),
    'changes of the next hops': linesWith(monitor.log, site.vip),
    'broken open connections': broken,
  }
  return Object.entries(counts).map(([name, value]) => ({
    name,
    value,
    unit: '',
    note: `in ${minutes} minutes`,
  }))
}
