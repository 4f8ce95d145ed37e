import { exceptionNames, type Finding, isHarm, type Rule, transientNames } from './judge/finding.ts'
import { type Scenario, vipsOf } from './scenario.ts'

export interface Outcome {
  readonly scenario: Scenario
  readonly findings: readonly Finding[]
}

/** Such as `seed 7 (3 nodes, 40 VIPs, sticky)`. */
export function titleOf(scenario: Scenario): string {
  const { seed, nodes, zones, failing, entries, steps, ...options } = scenario
  const features = [`${nodes.length} nodes`, `${vipsOf(scenario).length} VIPs`]
  if (entries.some(entry => entry.check)) features.push('checks')
  for (const [name, value] of Object.entries(options)) if (value) features.push(name)
  return `seed ${seed} (${features.join(', ')})`
}

/** How often each rule is broken without an allowance. */
export function countHarm(findings: readonly Finding[]): ReadonlyMap<Rule, number> {
  const counts = new Map<Rule, number>()
  for (const { rule } of findings.filter(isHarm)) counts.set(rule, (counts.get(rule) ?? 0) + 1)
  return counts
}

/** Such as `bystander 12, gap 1`. */
export function summaryOf(findings: readonly Finding[]): string {
  return Array.from(countHarm(findings), ([rule, count]) => `${rule} ${count}`).join(', ') || 'no harm'
}

function statisticsOf(outcomes: readonly Outcome[], matches: (finding: Finding) => boolean): string {
  const seeds = outcomes.filter(({ findings }) => findings.some(matches))
  const matching = seeds.flatMap(({ findings }) => findings.filter(matches))
  const longestMs = matching.reduce((longest, { ms = 0 }) => Math.max(longest, ms), 0)
  const counts = `${seeds.length} seeds, ${matching.length} times`
  return longestMs > 0 ? `${counts}, up to ${longestMs} ms` : counts
}

/** The totals of a range of seeds. */
export function* report(outcomes: readonly Outcome[], cpuSeconds: number): Generator<string> {
  for (const rule of countHarm(outcomes.flatMap(({ findings }) => findings)).keys())
    yield `Harm       ${rule}: ${statisticsOf(outcomes, finding => isHarm(finding) && finding.rule === rule)}`
  for (const name of exceptionNames)
    yield `Exception  ${name}: ${statisticsOf(outcomes, ({ allowance }) => allowance === name)}`
  for (const name of transientNames)
    yield `Transient  ${name}: ${statisticsOf(outcomes, ({ allowance }) => allowance === name)}`

  const harmful = outcomes.filter(({ findings }) => findings.some(isHarm))
  yield `${harmful.length} of ${outcomes.length} seeds do harm; ${(cpuSeconds / outcomes.length).toFixed(2)} CPU seconds per seed`
}
