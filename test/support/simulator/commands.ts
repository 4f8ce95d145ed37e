// The commands of `npm run simulate` for fault seeds. Each returns whether it has passed.
import type { FaultJob } from './job.ts'
import { play } from './play.ts'
import { type Outcome, report } from './report.ts'
import { type Scenario, toJson } from './scenario.ts'
import { shrink } from './shrink.ts'
import { type Range, runRange } from './workers.ts'

export async function replay(scenario: Scenario, hasLogs: boolean): Promise<boolean> {
  const { timeline, violations } = await play(scenario, hasLogs)
  console.log([toJson(scenario), ...timeline].join('\n'))
  return violations.length === 0
}

export async function printShrunk(scenario: Scenario, wanted: string | undefined): Promise<boolean> {
  const { violations } = await play(scenario)
  const violation = violations.find(({ invariant }) => invariant === (wanted ?? invariant))
  if (!violation) throw new TypeError(`the scenario does not violate ${wanted ?? 'an invariant'}`)
  console.log(toJson(await shrink(scenario, violation.invariant)))
  return true
}

export async function run(range: Range, job: FaultJob, isJson: boolean): Promise<boolean> {
  const outcomes: Outcome[] = []
  await runRange<Outcome>(range, job, outcome => {
    const { scenario, violations } = outcome
    outcomes.push(outcome)
    if (violations.length === 0) return
    const text = `seed ${scenario.seed}: ${violations.map(({ invariant }) => invariant).join(', ')} (${violations[0]?.message})`
    console.log(isJson ? JSON.stringify({ scenario, violations }) : text)
  })
  const { user, system } = process.cpuUsage()
  console[isJson ? 'error' : 'log'](report(outcomes, (user + system) / 1e6).join('\n'))
  return outcomes.every(({ violations }) => violations.length === 0)
}
