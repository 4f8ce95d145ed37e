import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { simulate } from '../../support/memory/simulate.ts'
import { playKubernetes } from '../../support/simulator/kubernetes/play.ts'

const folder = new URL('../../support/simulator/kubernetes/scenarios/', import.meta.url)

it('the Kubernetes seeds pass', () => {
  const { stdout, stderr } = simulate('1-40', '--kubernetes', '--json', '--jobs=1', '--replay-every=18')

  expect(stderr).toContain('of 40 seeds')
  expect(stdout).toBe('')
})

it.each(readdirSync(folder))('the Kubernetes scenario %s passes', async name => {
  const { violations, timeline } = await playKubernetes(
    JSON.parse(readFileSync(new URL(name, folder), 'utf8')),
  )
  expect(violations, timeline.join('\n')).toEqual([])
})
