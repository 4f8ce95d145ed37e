import { loadavg } from 'node:os'
import { stderr } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import {
  AnycastLab,
  type AnycastOptions,
  forwardingRouters,
  type HostSpeaker,
  type Traffic,
} from '../test/support/peers/anycast/anycast-lab.ts'
import { carillonRun } from '../test/support/peers/anycast/carillon-speakers.ts'
import type { BenchResult } from './support/result.ts'
import { birdHost } from './support/routed/bird-host.ts'
import { events, type RoutedEvent, type SessionOptions } from './support/routed/events.ts'
import { choice, count } from './support/settings.ts'
import { summary } from './support/statistics.ts'

/** Debian packages that Carillon is compared with, or runs beside. */
export const peers = ['bird2', 'frr']

type RouterKind = AnycastOptions['router']

const speakers: Readonly<Record<string, (session: SessionOptions) => HostSpeaker>> = {
  Carillon: session => carillonRun({ peer: session }),
  BIRD: birdHost,
}

/**
 * Counts the new connections that fail and the open connections that break, at a client behind a router that balances a VIP over three
 * hosts. Compares `carillon run` with BIRD and a health script of the same period and thresholds.
 *
 * A change of the next hops also rehashes connections to healthy hosts. FRR orders the next hops as their routes arrive, so each
 * host's share varies between runs, and a restart of FRR breaks between none and all of the open connections.
 *
 * Settings: `CARILLON_BENCH_RUNS` (1), `CARILLON_BENCH_EVENTS` and `CARILLON_BENCH_ROUTERS` (all).
 */
export async function run(): Promise<BenchResult[]> {
  const names = choice(
    'CARILLON_BENCH_EVENTS',
    events.map(({ name }) => name),
  )
  const results: BenchResult[] = []
  for (const event of events.filter(({ name }) => names.includes(name)))
    for (const router of choice('CARILLON_BENCH_ROUTERS', forwardingRouters))
      for (const [name, speakerWith] of Object.entries(speakers)) {
        const product = `${name} behind ${router.toUpperCase()}`
        results.push(...(await measure(event, router, speakerWith(event.session ?? {}), product)))
      }
  return results
}

async function measure(
  event: RoutedEvent,
  router: RouterKind,
  speaker: HostSpeaker,
  product: string,
): Promise<BenchResult[]> {
  const runs: Traffic[] = []
  while (runs.length < count('CARILLON_BENCH_RUNS', 1)) {
    const traffic = await playInNewLab(event, router, speaker)
    stderr.write(`${event.name}, ${product}: ${JSON.stringify(traffic)}\n`)
    runs.push(traffic)
  }

  const common = { product, unit: '', note: `load average ${loadavg()[0]?.toFixed(1)}` }
  return [
    { name: `${event.name}: failed`, ...common, ...summary(runs.map(({ lost, reset }) => lost + reset)) },
    { name: `${event.name}: broken`, ...common, ...summary(runs.map(({ broken }) => broken)) },
  ]
}

async function playInNewLab(event: RoutedEvent, router: RouterKind, speaker: HostSpeaker): Promise<Traffic> {
  await using lab = await AnycastLab.build('routed', { router, bfd: event.session?.bfd ?? false })
  await lab.startSpeakers(speaker)
  // The random part varies the phase of the keepalive and BFD timers.
  await pause(1000 + 3000 * Math.random())
  return await lab.trafficDuring(() => event.play(lab, speaker))
}
