// The commands of `npm run simulate` for routine seeds. Each returns whether it has passed.
import { type Range, runRange } from '../workers.ts'
import { isWorse } from './comparison.ts'
import { playOn, type RoutineJob, type RoutineResult } from './job.ts'
import { isHarm } from './judge/finding.ts'
import { type Outcome, report, summaryOf, titleOf } from './report.ts'
import type { Scenario } from './scenario.ts'
import { shrink } from './shrink.ts'
import { timelineOf } from './timeline.ts'
import { type ClusterKind, clusterKinds } from './versions.ts'

type JobOptions = Pick<RoutineJob, 'scenario' | 'replayEvery'>

export async function replay(
  scenario: Scenario,
  cluster: ClusterKind,
  hasLogs: boolean,
  vip: string | undefined,
): Promise<boolean> {
  const played = await playOn(cluster, scenario, hasLogs)
  console.log(timelineOf(played, vip).join('\n'))
  console.log(`${titleOf(scenario)}: ${summaryOf(played.findings)}`)
  return !played.findings.some(isHarm)
}

export async function printShrunk(
  scenario: Scenario,
  cluster: ClusterKind,
  wanted: string | undefined,
): Promise<boolean> {
  async function brokenRules(candidate: Scenario): Promise<readonly string[]> {
    const { findings } = await playOn(cluster, candidate)
    return findings.filter(isHarm).map(finding => finding.rule)
  }

  const rules = await brokenRules(scenario)
  const rule = wanted ?? rules[0]
  if (!rule || !rules.includes(rule))
    throw new TypeError(`the scenario does not violate ${wanted ?? 'a rule'}`)

  const smallest = await shrink(scenario, async candidate => (await brokenRules(candidate)).includes(rule))
  console.log(JSON.stringify(smallest))
  return true
}

export async function run(
  range: Range,
  options: JobOptions,
  cluster: ClusterKind,
  isJson: boolean,
): Promise<boolean> {
  const job: RoutineJob = { ...options, kind: 'routine', clusters: [cluster] }
  const outcomes: Outcome[] = []
  await runRange<RoutineResult>(range, job, ({ scenario, findings }) => {
    outcomes.push({ scenario, findings: findings[cluster] })
    const harm = findings[cluster].filter(isHarm)
    if (harm.length === 0) return
    console.log(isJson ? JSON.stringify({ scenario, harm }) : `${titleOf(scenario)}: ${summaryOf(harm)}`)
  })

  const { user, system } = process.cpuUsage()
  for (const line of report(outcomes, (user + system) / 1e6)) console[isJson ? 'error' : 'log'](line)
  return !outcomes.some(({ findings }) => findings.some(isHarm))
}

export async function compare(range: Range, options: JobOptions): Promise<boolean> {
  const job: RoutineJob = { ...options, kind: 'routine', clusters: clusterKinds }
  const results: RoutineResult['findings'][] = []
  let worseSeeds = 0
  await runRange<RoutineResult>(range, job, ({ scenario, findings }) => {
    results.push(findings)
    const worse = clusterKinds.filter(cluster => isWorse(findings[cluster], findings.previous))
    if (worse.length === 0) return

    worseSeeds++
    console.log(`${titleOf(scenario)} got worse`)
    for (const cluster of ['previous', ...worse] as const)
      console.log(`  ${cluster}: ${summaryOf(findings[cluster])}`)
  })

  for (const cluster of clusterKinds) {
    const harmful = results.filter(findings => findings[cluster].some(isHarm))
    const worse = results.filter(findings => isWorse(findings[cluster], findings.previous))
    console.log(`${cluster.padEnd(9)} ${harmful.length} seeds do harm, ${worse.length} got worse`)
  }
  console.log(`${worseSeeds} of ${results.length} seeds are worse than on the previous release`)
  return worseSeeds === 0
}
