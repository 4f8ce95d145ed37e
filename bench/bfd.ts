import { type ChildProcess, spawn } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { execPath, stderr } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { CarillonBfd, eventually, SwitchPorts } from './support/bfd-lab.ts'
import { Bfdd, frrInstalled } from './support/bfdd.ts'
import { bfdDowntimes } from './support/bgp/bfd-downtime.ts'
import { bfdDown, PacketWatch } from './support/packet-watch.ts'
import type { BenchResult } from './support/result.ts'
import { exited, Segment, type SegmentNode } from './support/segment.ts'
import { choice, count } from './support/settings.ts'
import { StallMonitor } from './support/stall-monitor.ts'
import { largest, median, summary } from './support/statistics.ts'
import { wallClock } from './support/wall-clock.ts'

/** Debian packages that Carillon is compared with. */
export const peers = ['frr', 'bird2']

const multiplier = 3

/**
 * Measures a client's downtime with BFD, the detection time, and false positives.
 *
 * Detection: a router (FRR, if installed) has one session with FRR and one with Carillon, and its switch port
 * is disabled. Both are timed from that moment to their first packet with the state Down.
 *
 * False positives: FRR monitors FRR and Carillon monitors Carillon, while every core and Carillon's main
 * threads are busy. No link is cut, so every session that goes down is a false positive.
 *
 * Settings: `CARILLON_BENCH_RUNS` (5 cuts), `CARILLON_BENCH_SECONDS` (10 s of monitoring; use 600 for a
 * reliable result), `CARILLON_BENCH_INTERVALS` (`50,10` ms).
 */
export async function run(): Promise<BenchResult[]> {
  const results: BenchResult[] = []
  for (const intervalMs of choice('CARILLON_BENCH_INTERVALS', ['50', '10']).map(Number)) {
    for (const product of ['Carillon', 'BIRD'] as const) {
      const downtimes = await bfdDowntimes(product, intervalMs, count('CARILLON_BENCH_RUNS', 5))
      results.push({
        name: `link cut, ${title(intervalMs)}: downtime`,
        product,
        ...summary(downtimes),
        unit: 'ms',
      })
    }
    results.push(...(await detection(intervalMs)))
    results.push(await falseDowns(intervalMs))
  }
  return results
}

const title = (intervalMs: number): string => `${multiplier} x ${intervalMs} ms`

async function nodes(segment: Segment): Promise<[SegmentNode, SegmentNode, SegmentNode, SegmentNode]> {
  return segment.nodes as [SegmentNode, SegmentNode, SegmentNode, SegmentNode]
}

async function detection(intervalMs: number): Promise<BenchResult[]> {
  await using segment = await Segment.build('bfd', 3)
  const [router, ours, theirs] = await nodes(segment)
  const frr = frrInstalled()
  const ports = new SwitchPorts(segment)
  const watches = [ours, theirs].map(node => new PacketWatch(segment, node, 'out', bfdDown))
  await Promise.all(watches.map(({ ready }) => ready))
  const end = new CarillonBfd(segment, ours, [router.address], { intervalMs, multiplier })
  const both = [ours.address, theirs.address]
  const peers = frr
    ? [
        await Bfdd.start(segment, router, both, intervalMs, multiplier),
        await Bfdd.start(segment, theirs, [router.address], intervalMs, multiplier),
      ]
    : [new CarillonBfd(segment, router, both.slice(0, 1), { intervalMs, multiplier })]
  const [peer, other] = peers
  const up = async (): Promise<boolean> => {
    if (end.count('up') <= end.count('down')) return false
    return peer instanceof Bfdd && other instanceof Bfdd ? (await other.count()).up === 1 : true
  }
  const found: { readonly us: number[]; readonly notified: number[]; readonly them: number[] } = {
    us: [],
    notified: [],
    them: [],
  }
  try {
    for (let i = 0; i < count('CARILLON_BENCH_RUNS', 5); i++) {
      await eventually(`the sessions at ${title(intervalMs)} are up`, up)
      // Wait for the intervals to be negotiated, then cut at a random phase of all timers.
      await pause(1500 + Math.random() * 500)
      const at = ports.cut(router)
      await eventually('the link failure is detected', () =>
        watches.every((watch, i) => watch.first(at) || (!frr && i === 1)),
      )
      const [us, them] = watches.map(watch => (watch.first(at) ?? Number.NaN) - at) as [number, number]
      await eventually('Carillon emits session:down', () =>
        end.events.some(event => event.what === 'down' && event.at > at),
      )
      const notified = end.events.find(event => event.what === 'down' && event.at > at)?.at ?? Number.NaN
      found.us.push(us)
      found.notified.push(notified - at)
      found.them.push(them)
      stderr.write(`${title(intervalMs)}: ours ${us.toFixed(1)} ms, FRR ${them.toFixed(1)} ms\n`)
      ports.restore(router)
    }
  } finally {
    await Promise.all([ports, end, ...watches, ...peers].map(resource => resource.stop()))
  }
  const frrPeer = (values: readonly number[]) => frr && { peer: { name: 'FRR', value: median(values) } }
  const most = frr ? `, FRR's ${Math.round(largest(found.them))}` : ''
  return [
    {
      name: `router cut off, ${title(intervalMs)}: until the Down packet`,
      value: median(found.us),
      unit: 'ms',
      ...frrPeer(found.them),
      note: `max ${Math.round(largest(found.us))}${most}, of ${found.us.length}`,
    },
    {
      name: `router cut off, ${title(intervalMs)}: until the event`,
      value: median(found.notified),
      unit: 'ms',
      note: `max ${Math.round(largest(found.notified))}; the event in the main thread`,
    },
  ]
}

/** Keeps every core busy. */
function startCpuHogs(): ChildProcess[] {
  const forever = 'for (;;);'
  return Array.from({ length: availableParallelism() }, () =>
    spawn(execPath, ['-e', forever], { stdio: 'ignore' }),
  )
}

async function falseDowns(intervalMs: number): Promise<BenchResult> {
  const seconds = count('CARILLON_BENCH_SECONDS', 10)
  await using segment = await Segment.build('bfd', 4)
  const [a, b, c, d] = await nodes(segment)
  const frr = frrInstalled()
  const options = { intervalMs, multiplier, busy: true }
  const ours = [
    new CarillonBfd(segment, a, [b.address], options),
    new CarillonBfd(segment, b, [a.address], options),
  ]
  const theirs = frr
    ? [
        await Bfdd.start(segment, c, [d.address], intervalMs, multiplier),
        await Bfdd.start(segment, d, [c.address], intervalMs, multiplier),
      ]
    : []
  const busy: ChildProcess[] = []
  try {
    await eventually(`the sessions at ${title(intervalMs)} are up`, async () => {
      const counts = await Promise.all(theirs.map(endpoint => endpoint.count()))
      return (
        ours.every(endpoint => endpoint.count('up') > endpoint.count('down')) &&
        counts.every(({ up }) => up === 1)
      )
    })
    // Wait until the intervals are negotiated and Carillon's main threads are busy.
    await pause(4000)
    const downs = async (): Promise<[number, number]> => [
      ours.reduce((sum, endpoint) => sum + endpoint.count('down'), 0),
      (await Promise.all(theirs.map(endpoint => endpoint.count()))).reduce(
        (sum, endpoint) => sum + endpoint.downs,
        0,
      ),
    ]
    busy.push(...startCpuHogs())
    const before = await downs()
    const clock = new StallMonitor()
    const from = wallClock()
    await pause(seconds * 1000)
    const after = await downs()
    await clock.stop()
    const stalls = `the machine was paused ${clock.stallsMs.length} times, for ${Math.round(Math.max(0, ...clock.stallsMs))} ms at most`
    const watched = Math.round((wallClock() - from) / 1000)
    for (const process of busy) process.kill('SIGKILL')
    await pause(500)
    return {
      name: `false downs in ${watched} s, every core busy, ${title(intervalMs)}`,
      value: after[0] - before[0],
      unit: 'downs',
      ...(frr && { peer: { name: 'FRR', value: after[1] - before[1] } }),
      note: `of both ends of one session; our main threads compute, FRR does nothing else; ${stalls}`,
    }
  } finally {
    for (const process of busy) {
      process.kill('SIGKILL')
      await exited(process)
    }
    await Promise.all([...ours, ...theirs].map(endpoint => endpoint.stop()))
  }
}
