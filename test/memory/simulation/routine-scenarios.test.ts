import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { isHarm } from '../../support/simulator/routine/judge/finding.ts'
import { play } from '../../support/simulator/routine/play.ts'
import { timelineOf } from '../../support/simulator/routine/timeline.ts'

const folder = new URL('../../support/simulator/routine/scenarios/', import.meta.url)

it.each(readdirSync(folder))('the routine work in %s does no harm', async name => {
  const run = await play(JSON.parse(readFileSync(new URL(name, folder), 'utf8')))
  expect(run.findings.filter(isHarm), timelineOf(run, undefined).join('\n')).toEqual([])
})
