import { expect, it } from 'vitest'
import { testKubernetesScenariosIn } from '../../support/memory/kubernetes-scenarios.ts'
import { simulate } from '../../support/memory/simulate.ts'

it('the Kubernetes seeds pass', () => {
  const { stdout, stderr } = simulate('1-40', '--kubernetes', '--json', '--jobs=1', '--replay-every=18')

  expect(stderr).toContain('of 40 seeds')
  expect(stdout).toBe('')
})

testKubernetesScenariosIn('long-scenarios')
