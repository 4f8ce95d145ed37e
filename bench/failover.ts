import { env, stderr } from 'node:process'
import { serfDetection } from './support/detection.ts'
import {
  type Failover,
  FailoverLab,
  type Family,
  type Fault,
  families,
  faults,
} from './support/failover-lab.ts'
import type { BenchResult } from './support/result.ts'
import { choice, count } from './support/settings.ts'
import { busyCarillon, carillon, keepalived, type SpeakerKind } from './support/speakers.ts'
import { largest, median, summary } from './support/statistics.ts'

const kinds = [
  carillon('fast'),
  busyCarillon(),
  keepalived(0.1),
  carillon('fastest'),
  keepalived(0.01),
  carillon('lan'),
  keepalived(1),
]
const faultsOfSerf = ['cut', 'killed'] as const

/** Debian packages that Carillon is compared with. */
export const peers = ['keepalived', 'serf']

/** Settings from the environment; see `run`. */
const plan = {
  runs: () => count('CARILLON_BENCH_RUNS', 5),
  nodes: () => choice('CARILLON_BENCH_NODES', ['2', '3', '5'], ['2', '3']).map(Number),
  speakers: () => {
    const names = kinds.map(({ name }) => name)
    const published = names.filter(name => name !== 'lan')
    return choice('CARILLON_BENCH_SPEAKERS', [...names, 'serf'], published).filter(installed)
  },
  faults: () => choice('CARILLON_BENCH_FAULTS', faults, ['cut', 'stopped']),
  families: () => choice('CARILLON_BENCH_FAMILIES', ['4', '6'], ['4']).map(Number) as readonly Family[],
}

function installed(speaker: string): boolean {
  const [program = ''] = speaker.split(' ')
  const missing = (env.CARILLON_MISSING ?? '').split(',').includes(program)
  if (missing) stderr.write(`${program} is not installed; skipping it\n`)
  return !missing
}

const faultLabels: Readonly<Record<Fault, string>> = {
  cut: 'link cut',
  unplugged: 'link down',
  killed: 'kill -9',
  frozen: 'freeze',
  stopped: 'SIGTERM',
  returned: 'rejoin',
  other: 'standby restarts',
}

interface Cell {
  readonly kind: SpeakerKind
  readonly nodes: number
  readonly fault: Fault
  readonly family: Family
  readonly runs: readonly Failover[]
}

/**
 * Measures the downtime that a client, probing every 5 ms, sees when the owner of a VIP fails, and the memory of a pair with default settings.
 *
 * Settings: `CARILLON_BENCH_RUNS` per combination (5), and the comma-separated lists `CARILLON_BENCH_NODES` (2,3),
 * `_SPEAKERS` (all but `lan` and `serf`), `_FAULTS` (cut,stopped) and `_FAMILIES` (4).
 */
export async function run(): Promise<BenchResult[]> {
  const [speakers, sizes] = [plan.speakers(), plan.nodes()]
  const wanted = kinds.filter(({ name }) => speakers.includes(name))
  const inSequence = async (selected: readonly SpeakerKind[]): Promise<Cell[]> => {
    const cells: Cell[] = []
    for (const kind of selected) for (const nodes of sizes) cells.push(...(await measure(kind, nodes)))
    return cells
  }
  const concurrent = [
    inSequence(wanted.filter(kind => !isSlow(kind) && !isBusy(kind))),
    inSequence(wanted.filter(isSlow)),
    speakers.includes('serf') ? measureSerf(sizes) : [],
  ] as const
  // If one sequence fails, the others must still remove their hosts.
  await Promise.allSettled(concurrent)
  const [sensitive, slow, serf] = await Promise.all(concurrent)
  const cells = [...sensitive, ...slow]
  // Busy speakers saturate the CPU, so they run alone, and on at most three hosts.
  for (const kind of wanted.filter(isBusy)) cells.push(...(await measure(kind, Math.min(3, largest(sizes)))))
  const results = [...cells.map(resultOf), ...serf]
  for (const kind of wanted.filter(hasDefaults)) results.push(await measureMemory(kind))
  return results
}

/** A kind with timers of 100 ms or more that mostly waits. It can run alongside another kind without interference. */
const isSlow = ({ name }: SpeakerKind): boolean => ['lan', 'keepalived 1', 'keepalived 0.1'].includes(name)
const isBusy = ({ name }: SpeakerKind): boolean => name === 'fast busy'
const hasDefaults = ({ name }: SpeakerKind): boolean => ['fast', 'keepalived 1'].includes(name)

async function measureMemory(kind: SpeakerKind): Promise<BenchResult> {
  await using lab = await FailoverLab.build(kind, 2, [4])
  return {
    name: 'memory (RSS)',
    product: productOf(kind),
    ...summary(await lab.residentMemory()),
    unit: 'MB',
  }
}

async function measure(kind: SpeakerKind, nodes: number): Promise<Cell[]> {
  const selectedFamilies = families.filter(family => plan.families().includes(family))
  // A handover involves no failure detection, so it is measured once for each product, on the fewest hosts.
  const skipsHandover = isBusy(kind) || nodes > Math.min(...plan.nodes())
  const selectedFaults = plan.faults().filter(fault => fault !== 'stopped' || !skipsHandover)
  if (selectedFaults.length === 0) return []
  const cells = selectedFaults.flatMap(fault =>
    selectedFamilies.map(family => ({ kind, nodes, fault, family, runs: [] as Failover[] })),
  )
  await using lab = await FailoverLab.build(kind, nodes, selectedFamilies)
  for (let i = 1; i <= plan.runs(); i++) {
    for (const fault of selectedFaults) {
      const from = performance.now()
      const seen = await lab.run(fault)
      for (const cell of cells) {
        const failover = cell.fault === fault ? seen.get(cell.family) : undefined
        if (failover) cell.runs.push(failover)
      }
      const downtimes = [...seen]
        .map(([family, { gapMs }]) => `IPv${family} ${Math.round(gapMs)} ms`)
        .join(', ')
      const seconds = ((performance.now() - from) / 1000).toFixed(1)
      stderr.write(
        `${faultLabels[fault]}, ${nodes} nodes, ${kind.name}: ${downtimes} (run ${i}, ${seconds} s)\n`,
      )
    }
  }
  return cells
}

function productOf({ name, isCarillon }: SpeakerKind): string {
  if (!isCarillon) return name
  return name === 'fast' || name === 'fast busy' ? 'Carillon' : `Carillon ${name}`
}

function resultOf(cell: Cell): BenchResult {
  const { kind, nodes, fault, family, runs } = cell
  return {
    name: `${faultLabels[fault]}, IPv${family}, ${nodes} hosts${isBusy(kind) ? ', busy cores' : ''}`,
    product: productOf(kind),
    ...summary(runs.map(({ gapMs }) => gapMs)),
    unit: 'ms',
    note: note(cell),
  }
}

/** Formats the details of a cell as `median (maximum)` pairs. */
function note({ runs, fault }: Cell): string {
  const pair = (values: readonly number[]): string =>
    values.length === 0 ? 'never' : `${Math.round(median(values))} (${Math.round(largest(values))})`
  const seen = `lost ${pair(runs.map(({ lost }) => lost))}`
  // All answers must come from the same owner.
  if (fault === 'returned' || fault === 'other') return seen
  const others = runs.flatMap(({ otherMs }) => (otherMs === undefined ? [] : [otherMs]))
  const parts = [
    seen,
    `other after ${pair(others)}${others.length < runs.length ? ` in ${others.length} of ${runs.length}` : ''}`,
    `changes ${pair(runs.map(({ changes }) => changes))}`,
  ]
  if (fault === 'killed' || fault === 'frozen') {
    const double = runs.filter(({ answering = 0 }) => answering > 1).length
    parts.push(`two answer after 40 flushes in ${double} of ${runs.length}`)
  }
  return parts.join(', ')
}

async function measureSerf(sizes: readonly number[]): Promise<BenchResult[]> {
  const results: BenchResult[] = []
  for (const nodes of sizes) {
    for (const fault of faultsOfSerf) {
      if (!plan.faults().includes(fault)) continue
      const found = await serfDetection(fault, nodes, plan.runs())
      const first = found.map(({ firstMs }) => firstMs)
      const last = found.map(({ lastMs }) => lastMs)
      results.push({
        name: `${faultLabels[fault]}, ${nodes} hosts: failure detected`,
        product: 'serf',
        ...summary(first),
        unit: 'ms',
        note: `by the last host after ${Math.round(median(last))} (${Math.round(largest(last))})`,
      })
      stderr.write(`${faultLabels[fault]}, ${nodes} nodes, serf: ${first.map(Math.round).join(' ')} ms\n`)
    }
  }
  return results
}
