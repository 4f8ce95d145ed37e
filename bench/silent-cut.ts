import { loadavg } from 'node:os'
import { stderr } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { AnycastLab, forwardingRouters, type HostSpeaker } from '../test/support/peers/anycast/anycast-lab.ts'
import { carillonRun } from '../test/support/peers/anycast/carillon-speakers.ts'
import { addressOf, type Host, hosts, site } from '../test/support/peers/anycast/site.ts'
import type { BenchResult } from './support/result.ts'
import { birdHost } from './support/routed/bird-host.ts'
import { choice, count } from './support/settings.ts'
import { summary } from './support/statistics.ts'

/** Debian packages that Carillon is compared with, or runs beside. */
export const peers = ['bird2', 'frr']

const products: Readonly<Record<string, { readonly speaker: HostSpeaker; readonly bfd?: boolean }>> = {
  Carillon: { speaker: carillonRun({ top: { rankRoutes: true } }) },
  'BIRD with BFD': { speaker: birdHost({ bfd: true, reconnectsSoon: true }), bfd: true },
  'BIRD with a hold time of 3 s': { speaker: birdHost({ holdTimeSeconds: 3, reconnectsSoon: true }) },
}

/**
 * Measures for how long a router keeps forwarding to a host whose switch port drops all frames. Compares `rankRoutes` with BIRD on
 * the hosts.
 *
 * Settings: `CARILLON_BENCH_RUNS` (3), `CARILLON_BENCH_ROUTERS` (all).
 */
export async function run(): Promise<BenchResult[]> {
  const results: BenchResult[] = []
  for (const router of choice('CARILLON_BENCH_ROUTERS', forwardingRouters))
    for (const [product, { speaker, bfd = false }] of Object.entries(products)) {
      await using lab = await AnycastLab.build('cut', { router, bfd })
      await lab.startSpeakers(speaker)
      const times: number[] = []
      for (let i = 0; i < count('CARILLON_BENCH_RUNS', 3); i++)
        times.push(await measureCut(lab, hosts[i % hosts.length] as Host))
      stderr.write(`${product} behind ${router}: ${times.join(', ')} ms\n`)
      const note = `load average ${loadavg()[0]?.toFixed(1)}`
      results.push({ name: `behind ${router.toUpperCase()}`, product, unit: 'ms', note, ...summary(times) })
    }
  return results
}

/** The time from the cut until the router's kernel has a route without the host. */
async function measureCut(lab: AnycastLab, host: Host): Promise<number> {
  const monitor = lab.launch(lab.router.host, ['ip', '-oneline', 'monitor', 'route'], { name: 'monitor' })
  const isWithoutHost = (line: string): boolean =>
    line.startsWith(`${site.vip} `) && !line.includes(`via ${addressOf(host)} `)
  const changed = new Promise<number>(resolve =>
    monitor.child.stdout?.on('data', (chunk: Buffer) => {
      if (chunk.toString().split('\n').some(isWithoutHost)) resolve(performance.now())
    }),
  )
  // BFD negotiates its rate after a session has returned. The random part varies the phase of the timers.
  await pause(4000 + 1000 * Math.random())

  await lab.disconnect(host)
  const cutAt = performance.now()
  await lab.waitForNextHops(hosts.filter(other => other !== host))
  const ms = Math.round((await changed) - cutAt)

  await lab.stop('monitor')
  await lab.reconnect(host)
  await lab.waitForNextHops(hosts, { withinMs: 180_000 })
  return ms
}
