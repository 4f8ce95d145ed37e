import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { playKubernetes } from '../../support/simulator/kubernetes/play.ts'
import { play } from '../../support/simulator/play.ts'
import { isHarm } from '../../support/simulator/routine/judge/finding.ts'
import { play as playRoutine } from '../../support/simulator/routine/play.ts'
import { timelineOf } from '../../support/simulator/routine/timeline.ts'

const folder = new URL('../../support/simulator/known-failures/', import.meta.url)

interface Replay {
  /** The invariants and rules that are violated without an exception. */
  readonly violated: readonly string[]
  readonly timeline: readonly string[]
}

async function replay(json: string): Promise<Replay> {
  const scenario = JSON.parse(json)
  if (scenario.routine) {
    const run = await playRoutine(scenario)
    const violated = run.findings.filter(isHarm).map(({ rule }) => rule)
    return { violated, timeline: timelineOf(run, undefined) }
  }

  const { violations, timeline } = await (scenario.kubernetes ? playKubernetes : play)(scenario)
  return { violated: violations.map(({ invariant }) => invariant), timeline }
}

it.each(readdirSync(folder))(
  'the known failure %s still fails; otherwise move it to scenarios',
  async name => {
    const json = readFileSync(new URL(name, folder), 'utf8')
    const { violated, timeline } = await replay(json)
    expect(violated, timeline.join('\n')).toContain(JSON.parse(json).violates)
  },
)
