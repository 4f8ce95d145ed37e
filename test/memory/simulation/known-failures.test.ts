import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { playKubernetes } from '../../support/simulator/kubernetes/play.ts'
import { play } from '../../support/simulator/play.ts'

const folder = new URL('../../support/simulator/known-failures/', import.meta.url)

it.each(readdirSync(folder))(
  'the known failure %s still fails; otherwise move it to scenarios',
  async name => {
    const scenario = JSON.parse(readFileSync(new URL(name, folder), 'utf8'))
    const { violations, timeline } = await (scenario.kubernetes ? playKubernetes : play)(scenario)
    expect(
      violations.map(({ invariant }) => invariant),
      timeline.join('\n'),
    ).toContain(scenario.violates)
  },
)
