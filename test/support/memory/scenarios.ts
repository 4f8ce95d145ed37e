import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { play } from '../simulator/play.ts'

/** Declares a test for each scenario file in this folder, which is relative to `simulator/scenarios`. */
export function testScenariosIn(folder: string): void {
  const url = new URL(`../simulator/scenarios/${folder}/`, import.meta.url)
  it.each(readdirSync(url).filter(name => name.endsWith('.json')))(
    'the scenario %s violates no invariant, and needs no exception that it does not list',
    async name => {
      const scenario = JSON.parse(readFileSync(new URL(name, url), 'utf8'))
      const { violations, exceptions, timeline } = await play(scenario)
      expect([...violations, ...exceptions], timeline.join('\n')).toEqual(scenario.needs ?? [])
    },
  )
}
