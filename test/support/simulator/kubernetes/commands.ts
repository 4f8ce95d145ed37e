// The commands of `npm run simulate` for Kubernetes seeds. Each returns whether it has passed.
import { type Range, runRange } from '../workers.ts'
import type { KubernetesJob, KubernetesResult } from './job.ts'
import { playKubernetes } from './play.ts'
import { type KubernetesScenario, toJson } from './scenario.ts'
import { shrink } from './shrink.ts'

export async function replay(scenario: KubernetesScenario, hasLogs: boolean): Promise<boolean> {
  const { timeline, violations } = await playKubernetes(scenario, hasLogs)
  console.log([toJson(scenario), ...timeline].join('\n'))
  return violations.length === 0
}

export async function printShrunk(
  scenario: KubernetesScenario,
  wanted: string | undefined,
): Promise<boolean> {
  const { violations } = await playKubernetes(scenario)
  const violation = violations.find(({ invariant }) => invariant === (wanted ?? invariant))
  if (!violation) throw new TypeError(`the scenario does not violate ${wanted ?? 'an invariant'}`)
  console.log(toJson(await shrink(scenario, violation.invariant)))
  return true
}

export async function run(range: Range, job: KubernetesJob, isJson: boolean): Promise<boolean> {
  let played = 0
  let failed = 0
  await runRange<KubernetesResult>(range, job, result => {
    const { scenario, violations } = result
    played++
    if (violations.length === 0) return

    failed++
    const texts = violations.map(({ invariant, message }) => `${invariant} (${message})`)
    console.log(isJson ? JSON.stringify(result) : `seed ${scenario.seed}: ${texts.join(', ')}`)
  })

  const { user, system } = process.cpuUsage()
  const rate = played / ((user + system) / 1e6)
  console[isJson ? 'error' : 'log'](
    `${failed} of ${played} seeds failed; ${rate.toFixed(1)} seeds per CPU second`,
  )
  return failed === 0
}
