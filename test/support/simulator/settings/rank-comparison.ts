import { play, type Result } from '../play.ts'
import type { Scenario } from '../scenario.ts'
import type { Violation } from '../trace.ts'

/** The resolution of the downtime. */
const toleranceMs = 100
const timings = 24

const downtimeOf = ({ routedOutagesMs }: Pick<Result, 'routedOutagesMs'>): number =>
  routedOutagesMs.reduce((sum, ms) => sum + ms, 0)

/**
 * Compares the routed downtime of an anycast scenario with and without `rankRoutes`. The option's packets shift
 * all later random numbers, such as those of reconnection timers. So if the first pair of runs differs, further
 * pairs decide: their mean difference must exceed three standard errors.
 */
export async function compareWithoutRanks(
  scenario: Scenario,
  ranked: Pick<Result, 'routedOutagesMs'>,
): Promise<readonly Violation[]> {
  if (scenario.singleOwner || downtimeOf(ranked) <= toleranceMs) return []
  const plain = { ...scenario, rankRoutes: false }
  if (downtimeOf(ranked) <= downtimeOf(await play(plain)) + toleranceMs) return []

  const differences: number[] = []
  for (let seed = 1; seed <= timings; seed++)
    differences.push(
      downtimeOf(await play({ ...scenario, seed })) - downtimeOf(await play({ ...plain, seed })),
    )
  const mean = differences.reduce((sum, ms) => sum + ms) / timings
  const standardError = Math.hypot(...differences.map(ms => ms - mean)) / timings
  if (mean <= Math.max(toleranceMs, 3 * standardError)) return []
  return [
    { invariant: 'worseWithRanks', at: 0, message: `rankRoutes adds ${Math.round(mean)} ms of downtime` },
  ]
}
