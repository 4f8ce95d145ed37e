import { Cluster } from './cluster.ts'
import { changesOf, handoverMs } from './deadlines.ts'
import type { Change, History } from './history.ts'
import type { Finding } from './judge/finding.ts'
import { judge } from './judge/judge.ts'
import type { Scenario, Step } from './scenario.ts'
import { currentVersion, type NextVersion } from './versions.ts'
import { isPossible } from './world.ts'

/** The pause between steps that do not overlap. It outlasts a handover, so that a wrong result is judged. */
const pauseMs = 3 * handoverMs

/** The run continues this long after the last deadline. That outlasts the 3 s for which speakers tolerate differing lists. */
const aftermathMs = 3500

export interface Run {
  readonly history: History
  readonly findings: readonly Finding[]
  /** The steps and logs, each after its time in seconds. */
  readonly lines: readonly string[]
}

function msUntilSettled({ now }: Cluster, changes: readonly Change[]): number {
  return Math.max(0, ...changes.map(change => change.to - now))
}

async function waitFor(step: Step, cluster: Cluster, changes: readonly Change[]): Promise<void> {
  const { site } = cluster
  await site.run(step.afterMs ?? msUntilSettled(cluster, changes) + pauseMs)
  if (step.kind === 'start')
    await site.until(`${step.node} has stopped`, 30_000, () => !site.node(step.node).process)
}

/** A stop cancels the timer of the node's hold-down. */
function isCancelled({ action, from }: Change, step: Step, now: number): boolean {
  return step.kind === 'stop' && action.kind === 'endHoldDown' && action.node === step.node && from > now
}

/** Runs a scenario, and judges its history. */
export async function play(
  scenario: Scenario,
  nextVersion: NextVersion = () => currentVersion,
  hasLogs = false,
): Promise<Run> {
  const cluster = new Cluster(scenario, nextVersion, hasLogs)
  const { site, recorder, trace } = cluster
  await cluster.form()

  let changes: Change[] = []
  for (const step of scenario.steps) {
    if (!isPossible(cluster.world, step))
      throw new TypeError(`the step ${JSON.stringify(step)} is impossible`)
    await waitFor(step, cluster, changes)
    changes = changes.filter(change => !isCancelled(change, step, cluster.now))
    changes.push(...changesOf(step, cluster.now, cluster.world, scenario))
    cluster.perform(step)
  }
  changes.sort((a, b) => a.from - b.from)

  await site.run(msUntilSettled(cluster, changes) + aftermathMs)
  const resolvedAt = cluster.now
  recorder.client.resolve()
  await site.run(pauseMs)

  const { observations } = recorder
  const history: History = { scenario, changes, observations, resolvedAt, endedAt: cluster.now }
  const errors = trace.violations.map(
    ({ at, message }): Finding => ({ rule: 'error', address: '', at: 1000 * at, message }),
  )
  return { history, findings: [...errors, ...judge(history)], lines: trace.lines }
}
