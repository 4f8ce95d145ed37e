import { type Change, contains, type History, type Period } from '../history.ts'
import { apply, initialWorld, type World } from '../world.ts'

/** Two possible worlds that differ by one pending change. */
export interface Effect {
  readonly change: Change
  readonly before: World
  readonly after: World
}

/**
 * A period in which the same changes are pending. The speakers may have noticed any subset of them, so there is one possible
 * world for each subset. A rule counts as broken only if it is broken in all of these worlds.
 */
export interface Phase extends Period {
  readonly pending: readonly Change[]
  readonly worlds: readonly World[]
  readonly effects: readonly Effect[]
}

function phaseOf(period: Period, initial: World, changes: readonly Change[]): Phase {
  const pending: Change[] = []
  let worlds = [initial]
  for (const change of changes.filter(({ from }) => from <= period.from)) {
    const changed = worlds.map(world => apply(world, change.action))
    if (contains(change, period.from)) {
      pending.push(change)
      worlds.push(...changed)
    } else worlds = changed
  }

  // Each pending change has doubled the list, so bit n of an index is set if that world includes pending change n.
  const effects: Effect[] = []
  for (const [bit, change] of pending.entries())
    for (const [index, before] of worlds.entries()) {
      const after = worlds[index | (1 << bit)] as World
      if (after !== before) effects.push({ change, before, after })
    }
  return { ...period, pending, worlds, effects }
}

/** Divides a history at each start and deadline of a change. */
export function phasesOf({ scenario, changes }: History): readonly Phase[] {
  const initial = initialWorld(scenario)
  const starts = [...new Set([0, ...changes.flatMap(({ from, to }) => [from, to])])].sort((a, b) => a - b)
  return starts.map((from, i) =>
    phaseOf({ from, to: starts[i + 1] ?? Number.POSITIVE_INFINITY }, initial, changes),
  )
}

/** The formation of the cluster counts as a part of the first phase. */
export function phaseAt(phases: readonly Phase[], at: number): Phase {
  return phases.find(phase => at < phase.to) as Phase
}
