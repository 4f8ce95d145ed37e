import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { playKubernetes } from '../../support/simulator/kubernetes/play.ts'

const folder = new URL('../../support/simulator/kubernetes/scenarios/', import.meta.url)

it.each(readdirSync(folder))('the Kubernetes scenario %s passes', async name => {
  const { violations, timeline } = await playKubernetes(
    JSON.parse(readFileSync(new URL(name, folder), 'utf8')),
  )
  expect(violations, timeline.join('\n')).toEqual([])
})
