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

interface Product {
  readonly product: string
  readonly speaker: HostSpeaker
  readonly bfd?: boolean
}

const products: readonly Product[] = [
  { product: 'Carillon', speaker: carillonRun({ top: { rankRoutes: true } }) },
  { product: 'BIRD with BFD', speaker: birdHost({ bfd: true, reconnectsSoon: true }), bfd: true },
  {
    product: 'BIRD with a hold time of 3 s',
    speaker: birdHost({ holdTimeSeconds: 3, reconnectsSoon: true }),
  },
]

type Router = (typeof forwardingRouters)[number]

const sessions = ['eBGP', 'iBGP'] as const

/**
 * Measures for how long a router keeps forwarding to a host whose switch port drops all frames. Compares `rankRoutes` with BIRD on
 * the hosts.
 *
 * Settings: `CARILLON_BENCH_RUNS` (5), `CARILLON_BENCH_ROUTERS` (all), `CARILLON_BENCH_SESSIONS` (eBGP,iBGP).
 */
export async function run(): Promise<BenchResult[]> {
  const results: BenchResult[] = []
  for (const session of choice('CARILLON_BENCH_SESSIONS', sessions))
    for (const router of choice('CARILLON_BENCH_ROUTERS', forwardingRouters)) {
      // The labs mostly wait, so the three products run at the same time.
      const measurements = products.map((product, i) => measure(`cut${i}`, router, session, product))
      // If one fails, the others must still remove their hosts.
      await Promise.allSettled(measurements)
      results.push(...(await Promise.all(measurements)))
    }
  return results
}

async function measure(
  labName: string,
  router: Router,
  session: (typeof sessions)[number],
  { product, speaker, bfd = false }: Product,
): Promise<BenchResult> {
  await using lab = await AnycastLab.build(labName, { router, bfd, isInternal: session === 'iBGP' })
  await lab.startSpeakers(speaker)

  const times: number[] = []
  for (let i = 0; i < count('CARILLON_BENCH_RUNS', 5); i++)
    times.push(await measureCut(lab, hosts[i % hosts.length] as Host))

  const name = `behind ${router.toUpperCase()}, ${session}`
  stderr.write(`${product} ${name}: ${times.join(', ')} ms\n`)
  return { name, product, unit: 'ms', note: `load average ${loadavg()[0]?.toFixed(1)}`, ...summary(times) }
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
  // Gossip takes an outage of a fraction of a second for a lossy path, and waits longer for that host in the next minute.
  await pause(1000)
  await lab.reconnect(host)
  await lab.waitForNextHops(hosts, { withinMs: 180_000 })
  return ms
}
