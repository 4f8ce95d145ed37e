/** A failure or recovery that is injected into a running group. */
export type ChaosEvent =
  | 'kill'
  | 'leave'
  | 'freeze'
  | 'thaw'
  | 'alone'
  | 'split'
  | 'silence'
  | 'heal'
  | 'set clock'
  | 'deafen'
  | 'bridge'

const chaosEvents: readonly ChaosEvent[] = [
  'kill',
  'leave',
  'freeze',
  'thaw',
  'alone',
  'split',
  'silence',
  'heal',
  'set clock',
]

/** The default events, and the asymmetric partitions that only a quorum survives. */
export const quorumChaosEvents: readonly ChaosEvent[] = [...chaosEvents, 'deafen', 'bridge']

/** Members that share tasks, in memory or as processes. */
export interface Members {
  readonly names: readonly string[]
  /** The members that have a process, including paused processes. */
  present(): readonly string[]
  start(name: string): Promise<unknown>
  /**
   * Injects an event.
   *
   * - `alone`: isolates `member`. `split`: partitions `member` and `other` together from the rest.
   * - `silence`: drops the packets from `member`, in that direction only. `deafen`: drops the packets to `member`.
   * - `bridge`: `member` reaches only `other`, which reaches all members.
   * - `set clock`: shifts the wall clock of `member` by `ms`.
   */
  happen(what: ChaosEvent, member: string, other: string, ms: number): Promise<unknown>
  /** Lets time pass while the members keep running. */
  pass(ms: number): Promise<unknown>
  /** The tasks with no recent progress. */
  idle(): Promise<readonly string[]>
}

/** How long a task may stall after the last event, in milliseconds. */
const failoverMs = 3000

/** The log of injected events, and the tasks that stalled after them. */
export interface ChaosReport {
  readonly lines: readonly string[]
  readonly faults: readonly string[]
}

/**
 * Injects `events` random events, then heals all failures. The same `random` gives the same sequence in
 * memory and with processes.
 */
export async function runChaos(
  members: Members,
  random: () => number,
  events: number,
  kinds: readonly ChaosEvent[] = chaosEvents,
): Promise<ChaosReport> {
  const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T
  const lines: string[] = []
  const faults: string[] = []
  const frozen = new Set<string>()
  const happen = (what: ChaosEvent, member: string, other: string): Promise<unknown> => {
    if (what === 'thaw') frozen.clear()
    if (what === 'freeze') frozen.add(member)
    lines.push(`${what} ${member} ${other}`)
    return members.happen(what, member, other, Math.round((random() - 0.5) * 20_000))
  }
  await members.pass(3000)
  for (let i = 0; i < events; i++) {
    const present = members.present()
    const running = present.filter(name => !frozen.has(name))
    const [away] = members.names.filter(name => !present.includes(name))
    if (away !== undefined && (random() < 0.3 || running.length < 3)) {
      // Heal first: a new member would be reachable from both sides of a partition.
      await happen('heal', away, away)
      lines.push(`start ${away}`)
      await members.start(away)
    } else if (running.length >= 3) await happen(pick(kinds), pick(running), pick(running))
    const isCalm = random() < 0.5
    await members.pass(isCalm ? failoverMs : random() * 1500)
    if (isCalm)
      for (const task of await members.idle())
        faults.push(`${task} stands still after: ${lines.at(-1)} (${lines.length})`)
  }
  for (const what of ['heal', 'thaw'] as const) await happen(what, '', '')
  await members.pass(20_000)
  return { lines, faults }
}
