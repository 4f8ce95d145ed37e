import { seededRandom } from '@carillon/runtime/testing'
import { type Fault, type FaultKind, faultKinds } from './fault.ts'

/** A topology and its faults. */
export interface History {
  readonly seed: number
  /** Host names, in order of preference. */
  readonly hosts: readonly string[]
  /** True if preemption is disabled: `--sticky` and `nopreempt`. */
  readonly isSticky: boolean
  /** In order of their start. */
  readonly faults: readonly Fault[]
}

type Random = () => number
type Range = readonly [min: number, max: number]

const bursts = 3
const faultsPerBurst = [1, 2, 2, 3]
const recoveryMs: Range = [3000, 5000]

/** Durations below, around and above the failure detection times of the products. */
const durationsMs: readonly Range[] = [
  [100, 600],
  [600, 2000],
  [2000, 6000],
  [3000, 6000],
]

/** Minimum time between two faults of one daemon, so that the daemon runs when it is signalled. */
export const daemonCooldownMs = 2000

const weightedKinds = Object.entries(faultKinds).flatMap(([kind, { weight }]) =>
  Array<FaultKind>(weight).fill(kind as FaultKind),
)

/**
 * Returns the history of a seed: three bursts of up to three faults, which may overlap. Any four consecutive seeds
 * cover two and three hosts, with and without preemption.
 */
export function generateHistory(seed: number): History {
  const random = seededRandom(seed)
  const hosts = ['n1', 'n2', 'n3'].slice(0, 2 + (seed % 2))
  const faults: Fault[] = []
  let burstFrom = 1000
  for (let burst = 0; burst < bursts; burst++) {
    const size = pick(random, faultsPerBurst)
    let burstTo = burstFrom
    for (let i = 0; i < size; i++) {
      const from = between(random, [burstFrom, burstTo + 500])
      const fault = randomFault(random, hosts, from)
      if (faults.some(other => conflicts(fault, other))) continue
      faults.push(fault)
      burstTo = Math.max(burstTo, fault.to)
    }
    burstFrom = burstTo + between(random, recoveryMs)
  }
  return { seed, hosts, isSticky: seed % 4 >= 2, faults: faults.toSorted((a, b) => a.from - b.from) }
}

function randomFault(random: Random, names: readonly string[], from: number): Fault {
  const kind = pick(random, weightedKinds)
  const hosts = randomHosts(random, names, faultKinds[kind].hosts)
  const to = from + between(random, pick(random, durationsMs))
  if (kind !== 'packet loss') return { kind, hosts, from, to }
  return { kind, hosts, from, to, lossPercent: pick(random, [10, 20, 30]) }
}

/** Favors the preferred hosts, because a fault of a standby rarely causes a failover. */
function randomHosts(random: Random, names: readonly string[], count: 1 | 2): string[] {
  const weighted = names.flatMap((name, rank) => Array<string>(3 - rank).fill(name))
  const first = pick(random, weighted)
  if (count === 1) return [first]
  const others = weighted.filter(name => name !== first)
  return [first, pick(random, others)].sort()
}

function conflicts(a: Fault, b: Fault): boolean {
  const signalsDaemons = [a, b].every(({ kind }) => faultKinds[kind].signal !== undefined)
  const isClose = a.from < b.to + daemonCooldownMs && b.from < a.to + daemonCooldownMs
  return signalsDaemons && isClose && a.hosts[0] === b.hosts[0]
}

const between = (random: Random, [min, max]: Range): number => Math.round(min + random() * (max - min))
const pick = <T>(random: Random, items: readonly T[]): T => items[Math.floor(random() * items.length)] as T
