import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { isHarm } from '../../simulator/routine/judge/finding.ts'
import { play } from '../../simulator/routine/play.ts'
import { timelineOf } from '../../simulator/routine/timeline.ts'

const folder = new URL('../../simulator/routine/scenarios/', import.meta.url)

it.each(readdirSync(folder))('the routine work in %s does no harm', async name => {
  const run = await play(JSON.parse(readFileSync(new URL(name, folder), 'utf8')))
  expect(run.findings.filter(isHarm), timelineOf(run, undefined).join('\n')).toEqual([])
})
