import { existsSync } from 'node:fs'
import { delimiter, isAbsolute, join } from 'node:path'
import { env, stderr } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { birdReceiver, birdSender } from './support/bgp/bird.ts'
import { type Cost, costOf } from './support/bgp/cost.ts'
import { endpoints, until } from './support/bgp/end.ts'
import { frrReceiver, frrSender } from './support/bgp/frr.ts'
import { gobgpSender } from './support/bgp/gobgp.ts'
import { ours } from './support/bgp/ours.ts'
import type { Receiver, ReceiverKind } from './support/bgp/receiver.ts'
import type { Sender, SenderKind } from './support/bgp/sender.ts'
import { bgpUpdate, PacketWatch } from './support/packet-watch.ts'
import type { BenchResult } from './support/result.ts'
import { Segment, type SegmentNode } from './support/segment.ts'
import { choice, count } from './support/settings.ts'
import { median, summary } from './support/statistics.ts'
import { wallClock } from './support/wall-clock.ts'

/** Debian packages that Carillon is compared with. */
export const peers = ['bird2', 'frr', 'gobgpd']

const senders = [ours, birdSender, gobgpSender, frrSender]
const receivers = [birdReceiver, frrReceiver]
const sizes = ['1000', '10000', '100000'] as const

/** Settings from the environment; see `run`. */
const plan = {
  runs: () => count('CARILLON_BENCH_RUNS', 5),
  sizes: () => choice('CARILLON_BENCH_ROUTES', sizes, ['10000']).map(Number),
  senders: () =>
    choice(
      'CARILLON_BENCH_SENDERS',
      senders.map(({ name }) => name),
    ),
  receivers: () =>
    choice(
      'CARILLON_BENCH_RECEIVERS',
      receivers.map(({ name }) => name),
      ['BIRD'],
    ),
}

/** Maximum number of runs with 100,000 routes for the slow senders: all except Carillon and BIRD. */
const SLOW_RUNS = 1
/** Number of single-route changes per run. */
const CHANGES = 10
/** The last of these further rounds counts as warm. Only Carillon and BIRD run them. */
const WARM_ROUNDS = 4
const SESSION_SECONDS = 30
/** Timeout for all routes to arrive. A slower sender gets no result. */
const ROUTES_SECONDS = 60
const CHANGE_SECONDS = 10

interface Change {
  /** Milliseconds until the UPDATE arrives at the receiver's interface. */
  readonly wire: number
  /** Milliseconds until the receiver reports the new route count. */
  readonly held: number
}

/** The times until the receiver has every route, and until it has none again. */
interface Round {
  readonly announceMs: number
  readonly withdrawalMs: number
}

interface RunResult extends Cost {
  readonly warm: Round | undefined
  /** Time from the announce command until the receiver has every route. */
  readonly seconds: number
  /** The same for their withdrawal. */
  readonly withdrawalMs: number
  /** Latencies of adding or withdrawing one route. Measured only with the largest table. */
  readonly changes: readonly Change[]
}

/**
 * Measures how long BIRD and FRR take to receive a large table, the sender's CPU and memory usage, and the
 * latency of one change in the largest table. Carillon is compared with BIRD, GoBGP and FRR as
 * senders.
 *
 * Settings: `CARILLON_BENCH_RUNS` (5), and the comma-separated lists `CARILLON_BENCH_ROUTES` (10000), `_SENDERS`
 * (all) and `_RECEIVERS` (BIRD).
 */
export async function run(): Promise<BenchResult[]> {
  const results: BenchResult[] = []
  for (const receiver of receivers.filter(
    ({ name, command }) => plan.receivers().includes(name) && installed(command),
  ))
    results.push(...(await measureReceiver(receiver)))
  return results
}

function installed(command: string): boolean {
  const folders = isAbsolute(command) ? [''] : [...(env.PATH ?? '').split(delimiter), '/usr/sbin']
  return folders.some(folder => existsSync(join(folder, command)))
}

async function measureReceiver(receiver: ReceiverKind): Promise<BenchResult[]> {
  const results: BenchResult[] = []
  for (const size of plan.sizes()) {
    const runsBySender = await takeTurns(receiver, size)
    for (const [sender, runs] of runsBySender)
      stderr.write(`${size} routes, ${sender.name} to ${receiver.name}: ${describe(runs)}\n`)
    results.push(...rows(receiver, size, runsBySender))
  }
  return results
}

/** Interleaves the runs of the senders, so that background load affects all of them equally. */
async function takeTurns(
  receiver: ReceiverKind,
  size: number,
): Promise<ReadonlyMap<SenderKind, readonly RunResult[]>> {
  const runsBySender = new Map<SenderKind, RunResult[]>()
  for (const sender of senders)
    if (plan.senders().includes(sender.name) && installed(sender.command)) runsBySender.set(sender, [])
  for (let i = 0; i < plan.runs(); i++)
    for (const [sender, runs] of runsBySender) {
      if (size >= 100_000 && i >= SLOW_RUNS && sender !== ours && sender !== birdSender) continue
      try {
        runs.push(await measure(sender, receiver, size))
      } catch (error) {
        // If another implementation fails or times out, drop it and keep measuring the remaining senders.
        if (sender === ours) throw error
        runsBySender.delete(sender)
        stderr.write(`${size} routes, ${sender.name} to ${receiver.name}: ${String(error)}\n`)
      }
    }
  return runsBySender
}

async function measure(sender: SenderKind, receiver: ReceiverKind, size: number): Promise<RunResult> {
  await using segment = await Segment.build('bgp', 2)
  const places = endpoints(segment)
  const from = sender.make(places.sender)
  const to = receiver.make(places.receiver)
  await to.start()
  await from.start()
  await until('a session', SESSION_SECONDS, async () => (await to.established()) || undefined)
  await pause(500)
  const pids = from.processes()
  const before = costOf(pids)
  const began = await from.announce(size)
  const ended = await untilHeld(to, size)
  const { megabytes, cpuSeconds } = costOf(pids)
  const changes = size === Math.max(...plan.sizes()) ? await change(from, to, segment, size) : []
  const withdrawnAt = await from.withdraw(size)
  const withdrawalMs = (await untilHeld(to, 0)) - withdrawnAt
  const rounds = sender === ours || sender === birdSender ? WARM_ROUNDS : 0
  let warm: Round | undefined
  for (let i = 0; i < rounds; i++) warm = await round(from, to, size)
  await from.close()
  return {
    warm,
    withdrawalMs,
    seconds: (ended - began) / 1000,
    megabytes,
    cpuSeconds: cpuSeconds - before.cpuSeconds,
    changes,
  }
}

/** Resolves to the time at which the receiver has this many routes. */
function untilHeld(to: Receiver, routes: number): Promise<number> {
  const holds = async () => ((await to.held()) === routes ? performance.now() : undefined)
  return until(`${routes} routes`, ROUTES_SECONDS, holds, 1)
}

async function round(from: Sender, to: Receiver, size: number): Promise<Round> {
  await pause(300)
  const announcedAt = await from.announce(size)
  const announceMs = (await untilHeld(to, size)) - announcedAt
  await pause(300)
  const withdrawnAt = await from.withdraw(size)
  return { announceMs, withdrawalMs: (await untilHeld(to, 0)) - withdrawnAt }
}

/** Alternately announces and withdraws one route in a full table. */
async function change(
  from: Sender,
  to: Receiver,
  segment: Segment,
  size: number,
): Promise<readonly Change[]> {
  const watch = new PacketWatch(segment, segment.nodes[1] as SegmentNode, 'in', bgpUpdate)
  await watch.ready
  const changes: Change[] = []
  for (let i = 0; i < CHANGES; i++) {
    await pause(50 + Math.random() * 100)
    const announce = i % 2 === 0
    const wanted = size + (announce ? 1 : 0)
    const clockOffset = wallClock() - performance.now()
    const since = await from.change(announce)
    const holds = async () => ((await to.held()) === wanted ? performance.now() : undefined)
    const held = (await until('a change', CHANGE_SECONDS, holds, 1)) - since
    const arrived = await until('the UPDATE packet', CHANGE_SECONDS, async () =>
      watch.first(since + clockOffset),
    )
    changes.push({ wire: arrived - since - clockOffset, held })
  }
  await watch.stop()
  return changes
}

const medianOf = (runs: readonly RunResult[], figure: 'seconds' | 'megabytes' | 'cpuSeconds'): number =>
  median(runs.map(result => result[figure]))

const describe = (runs: readonly RunResult[]): string =>
  `${medianOf(runs, 'seconds').toFixed(3)} s, ${medianOf(runs, 'megabytes').toFixed(0)} MB, ${medianOf(runs, 'cpuSeconds').toFixed(2)} s of CPU time`

function rows(
  receiver: ReceiverKind,
  size: number,
  runsBySender: ReadonlyMap<SenderKind, readonly RunResult[]>,
): BenchResult[] {
  const routes = `${size.toLocaleString('en')} routes to ${receiver.name}`
  return [...runsBySender].flatMap(([sender, runs]) => {
    const product = sender === ours ? 'Carillon' : sender.name
    const changes = runs.flatMap(result => result.changes)
    const series: readonly (readonly [what: string, unit: string, values: readonly number[]])[] = [
      ['until received', 'ms', runs.map(({ seconds }) => 1000 * seconds)],
      ['until withdrawn', 'ms', runs.map(({ withdrawalMs }) => withdrawalMs)],
      ['warm, until received', 'ms', runs.flatMap(({ warm }) => warm?.announceMs ?? [])],
      ['warm, until withdrawn', 'ms', runs.flatMap(({ warm }) => warm?.withdrawalMs ?? [])],
      ['sender memory', 'MB', runs.map(({ megabytes }) => megabytes)],
      ['sender CPU time', 's', runs.map(({ cpuSeconds }) => cpuSeconds)],
      ['one change, until on the wire', 'ms', changes.map(({ wire }) => wire)],
      ['one change, until received', 'ms', changes.map(({ held }) => held)],
    ]
    return series
      .filter(([, , values]) => values.length > 0)
      .map(([what, unit, values]) => ({ name: `${routes}: ${what}`, product, ...summary(values), unit }))
  })
}
