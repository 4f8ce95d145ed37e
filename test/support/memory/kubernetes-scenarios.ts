import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { playKubernetes } from '../simulator/kubernetes/play.ts'
import type { KubernetesScenario } from '../simulator/kubernetes/scenario.ts'

const lengthOf = ({ faults }: KubernetesScenario): number => Math.max(...faults.map(({ at, ms }) => at + ms))

/** Declares a test for each file in this folder of `simulator/kubernetes`. Short scenarios run first, so a mutant fails early. */
export function testKubernetesScenariosIn(folder: string): void {
  const url = new URL(`../simulator/kubernetes/${folder}/`, import.meta.url)
  const read = (name: string): KubernetesScenario => JSON.parse(readFileSync(new URL(name, url), 'utf8'))
  const names = readdirSync(url).sort((a, b) => lengthOf(read(a)) - lengthOf(read(b)))

  it.each(names)('the Kubernetes scenario %s passes', async name => {
    const { violations, timeline } = await playKubernetes(read(name))
    expect(violations, timeline.join('\n')).toEqual([])
  })
}
