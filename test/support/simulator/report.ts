import { exceptionNames } from './checkers/exceptions.ts'
import type { FaultTime } from './checkers/fault-time.ts'
import type { Result } from './play.ts'
import { basicFaultKinds, type Scenario } from './scenario.ts'

export interface Outcome extends Omit<Result, 'timeline'> {
  readonly scenario: Scenario
}

/** `name count` for each name, by the number of seeds that have it. */
function tally(perSeed: readonly (readonly string[])[], expected: readonly string[] = []): string {
  const counts = new Map(expected.map(name => [name, 0]))
  for (const names of perSeed)
    for (const name of new Set(names)) counts.set(name, (counts.get(name) ?? 0) + 1)
  return (
    [...counts]
      .sort(([, a], [, b]) => b - a)
      .map(entry => entry.join(' '))
      .join(', ') || 'none'
  )
}

function distribution(valuesMs: readonly number[]): string {
  const sorted = valuesMs.toSorted((a, b) => a - b)
  const at = (share: number): string => `${Math.round(sorted[Math.ceil(share * sorted.length) - 1] ?? 0)} ms`
  return `${sorted.length} outages, median ${at(0.5)}, p90 ${at(0.9)}, p99 ${at(0.99)}, longest ${at(1)}`
}

const profileOf = ({ scenario }: Outcome): string => scenario.profile ?? 'fast'

/** Sums a part of the fault time. Only the default profile counts, because the long faults of the others would outweigh it. */
function sumMs(outcomes: readonly Outcome[], msOf: (time: FaultTime) => number): number {
  const counted = outcomes.filter(outcome => profileOf(outcome) === 'fast')
  return counted.reduce((total, { faultTime }) => total + msOf(faultTime), 0)
}

function percentOf(outcomes: readonly Outcome[], ms: number): string {
  const totalMs = sumMs(outcomes, time => time.totalMs)
  return `${((100 * ms) / (totalMs || 1)).toFixed(1)} %`
}

/** The share of the fault time in which an exception suspends some invariant. */
export function excusedPercent(outcomes: readonly Outcome[]): string {
  const excusedMs = sumMs(outcomes, time => time.excusedMs)
  return percentOf(outcomes, excusedMs)
}

/** The excused share, in total and by exception. */
function excusedShare(outcomes: readonly Outcome[]): string {
  const shares = exceptionNames
    .map(name => ({ name, ms: sumMs(outcomes, ({ byException }) => byException[name] ?? 0) }))
    .sort((a, b) => b.ms - a.ms)
    .map(({ name, ms }) => `${name} ${percentOf(outcomes, ms)}`)
  return `${excusedPercent(outcomes)} of the fault time with the default profile: ${shares.join(', ')}`
}

/** The seeds that would fail without each exception. */
function seedsByException(outcomes: readonly Outcome[]): readonly string[] {
  return exceptionNames.flatMap(name => {
    const seeds = outcomes.flatMap(outcome =>
      outcome.exceptions.includes(name) ? outcome.scenario.seed : [],
    )
    return seeds.length > 0 ? `${name}: ${seeds.sort((a, b) => a - b).join(' ')}` : []
  })
}

/** The summary of a range of seeds. */
export function report(outcomes: readonly Outcome[], cpuSeconds: number): readonly string[] {
  const outagesWith = (profile: string): readonly number[] =>
    outcomes.flatMap(outcome => (profileOf(outcome) === profile ? outcome.outagesMs : []))
  const failed = outcomes.filter(({ violations }) => violations.length > 0)
  const hours = outcomes.reduce((sum, { simulatedMs }) => sum + simulatedMs, 0) / 3_600_000
  return [
    `Faults      ${tally(
      outcomes.map(({ scenario }) => scenario.faults.map(({ kind }) => kind)),
      basicFaultKinds,
    )}`,
    `States      ${tally(outcomes.map(({ states }) => states))}`,
    ...[...new Set(outcomes.map(profileOf))]
      .sort()
      .map(profile => `Downtime    ${profile}: ${distribution(outagesWith(profile))}`),
    `Downtime    routed: ${distribution(outcomes.flatMap(({ routedOutagesMs }) => routedOutagesMs))}`,
    `Excused     ${excusedShare(outcomes)}`,
    ...seedsByException(outcomes).map(line => `Exception   ${line}`),
    `Violations  ${tally(failed.map(({ violations }) => violations.map(({ invariant }) => invariant)))}`,
    `${failed.length} of ${outcomes.length} seeds failed; ${hours.toFixed(1)} simulated hours, ${(outcomes.length / cpuSeconds).toFixed(1)} seeds per CPU second`,
  ]
}
