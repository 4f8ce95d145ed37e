import { env, execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { memoryOf } from '../test/support/process-memory.ts'
import { eventually } from './support/bfd-lab.ts'
import { Announcements } from './support/kubernetes/announcements.ts'
import { ClusterLab } from './support/kubernetes/cluster-lab.ts'
import type { BenchResult } from './support/result.ts'
import { Segment, type SegmentNode } from './support/segment.ts'
import { count } from './support/settings.ts'
import { bin } from './support/speakers.ts'
import { summary } from './support/statistics.ts'
import { wallClock } from './support/wall-clock.ts'

const smallYoungGeneration = '--max-semi-space-size=1'

/** V8's code cache is valid for one set of flags. The first flag changes no speed, so that no variant has that cache. */
const variants = Object.entries({
  default: ['--stack-trace-limit=11'],
  'small young generation': [smallYoungGeneration],
  'also --max-opt=2': [smallYoungGeneration, '--max-opt=2'],
  'also --max-opt=1': [smallYoungGeneration, '--max-opt=1'],
  'also --max-opt=0': [smallYoungGeneration, '--max-opt=0'],
}).map(([product, flags]) => ({ product, flags }))

type Variant = (typeof variants)[number]

const vips = Array.from({ length: 1000 }, (_, i) => `10.77.${4 + Math.floor(i / 250)}.${1 + (i % 250)}`)
const manyServices = 10_000

/**
 * Compares V8 flags that save memory with what they cost a speaker.
 *
 * Settings: `CARILLON_BENCH_RUNS` (3), and `CARILLON_BENCH_SECONDS` of work before the memory is read (120).
 */
export async function run(): Promise<BenchResult[]> {
  // As in the image and the Debian package.
  env.MALLOC_ARENA_MAX = '1'
  env.MALLOC_MMAP_THRESHOLD_ = '131072'

  const pairs = await inTurns(failOverAndFlood)
  const starts = await startWithManyServices()
  return [
    ...(await memoryAfterWork()),
    ...variants.flatMap(variant => {
      const { product } = variant
      const runs = pairs.get(variant) ?? []
      return [
        {
          name: 'failover of 1,000 VIPs',
          product,
          unit: 'ms',
          ...summary(runs.map(({ failoverMs }) => failoverMs)),
        },
        { name: 'ARP flood: replies', product, unit: '/s', ...summary(runs.map(({ replies }) => replies)) },
        { name: 'start with 10,000 Services', product, unit: 'ms', ...summary(starts.get(variant) ?? []) },
      ]
    }),
  ]
}

/** Interleaves the runs of the variants, so that background load affects all of them equally. */
async function inTurns<T>(
  measure: (variant: Variant) => Promise<T>,
): Promise<ReadonlyMap<Variant, readonly T[]>> {
  const results = new Map(variants.map(variant => [variant, [] as T[]]))
  for (let i = 0; i < count('CARILLON_BENCH_RUNS', 3); i++)
    for (const [variant, runs] of results) runs.push(await measure(variant))
  return results
}

/** Kills the owner of all VIPs, and then floods the new owner with ARP requests. */
async function failOverAndFlood({ flags }: Variant): Promise<{ failoverMs: number; replies: number }> {
  await using segment = await Segment.build('flags', 2)
  const [owner, standby] = segment.nodes as [SegmentNode, SegmentNode]
  const entries = vips.map(address => `  - { address: ${address}, preferredNodes: ${owner.name} }\n`)
  const text = `keyFile: ${segment.keyFile}\npeers: [${owner.address}, ${standby.address}]\nlayer2: { rounds: 1 }\naddresses:\n${entries.join('')}`
  const file = await segment.file('carillon.yaml', text)
  const start = ({ name }: SegmentNode) =>
    segment.spawn(name, [execPath, ...flags, bin, 'run', '--config', file, '--node', name, '--http', 'off'])
  const flood = segment.compile('arp-flood.cc')

  await using wire = await Announcements.listen(segment)
  const allAnnounced = (): Promise<void> =>
    eventually('all VIPs are announced', () => wire.first.size === vips.length)
  const victim = start(owner)
  await allAnnounced()
  start(standby)
  await pause(5000)

  wire.first.clear()
  const killedAt = wallClock()
  victim.kill('SIGKILL')
  await allAnnounced()
  const failoverMs = Math.max(...wire.first.values()) - killedAt
  await wire[Symbol.asyncDispose]()

  await pause(1500)
  const replies = Number(await segment.run('client', flood, '10.77.0.1', vips[0] as string, '2'))
  return { failoverMs, replies }
}

/** The time from the start of a single speaker until it has announced all IPs. */
async function startWithManyServices(): Promise<ReadonlyMap<Variant, readonly number[]>> {
  await using lab = await ClusterLab.build()
  await lab.server(`services ${manyServices}`)
  const user = await lab.user()
  const controller = lab.controller()
  await user.request(`wait ${manyServices}`)
  await lab.end(controller)

  return await inTurns(async ({ flags }) => {
    await using wire = await Announcements.listen(lab.segment)
    const speaker = lab.speaker(true, 0, flags)
    await eventually('every address is announced', () => wire.first.size >= manyServices)
    speaker.process.kill('SIGKILL')
    await lab.end(speaker)
    return Math.max(...wire.first.values()) - speaker.startedAt
  })
}

/** All variants form one cluster. Each second adds a Service, and every ten seconds a speaker is cut off and all are scraped. */
async function memoryAfterWork(): Promise<BenchResult[]> {
  await using lab = await ClusterLab.build(variants.length)
  await lab.server('services 100')
  const user = await lab.user()
  lab.controller()
  const speakers = variants.map(({ product, flags }, i) => ({ product, ...lab.speaker(true, i, flags) }))
  await pause(10_000)

  for (let second = 0; second < count('CARILLON_BENCH_SECONDS', 120); second++) {
    const cut = second % 10 === 0 ? speakers[(second / 10) % speakers.length] : undefined
    if (cut) await lab.segment.disconnect(cut.host)
    await Promise.all([user.request(`make ${second}`), pause(1000)])
    if (!cut) continue
    await lab.segment.reconnect(cut.host)
    for (const speaker of speakers) await lab.metric(speaker, 'carillon_failovers_total')
  }
  return speakers.flatMap(({ product, process }) => {
    const memory = memoryOf(process.pid as number)
    return [
      { name: 'RSS after work', product, unit: 'MB', value: memory.rss },
      { name: 'private memory after work', product, unit: 'MB', value: memory.private },
    ]
  })
}
