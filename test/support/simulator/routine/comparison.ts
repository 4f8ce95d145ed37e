import type { Finding } from './judge/finding.ts'
import { countHarm } from './report.ts'

/** Timing alone changes how often a bug repeats within a seed, so only a multiple of the baseline's count is significant. */
const significantFactor = 2

/** Whether a run breaks a rule that the baseline keeps, or breaks a rule more than twice as often. */
export function isWorse(findings: readonly Finding[], baseline: readonly Finding[]): boolean {
  const before = countHarm(baseline)
  return [...countHarm(findings)].some(([rule, count]) => count > significantFactor * (before.get(rule) ?? 0))
}
