import { expect, it } from 'vitest'
import { simulate } from '../../support/memory/simulate.ts'
import type { KubernetesResult } from '../../support/simulator/kubernetes/job.ts'

it('only the known Kubernetes seeds fail', () => {
  const { stdout, stderr } = simulate('1-40', '--kubernetes', '--json', '--jobs=1', '--replay-every=18')
  const lines = stdout.split('\n').filter(Boolean)
  const failures = lines.map(line => {
    const { scenario, violations }: KubernetesResult = JSON.parse(line)
    return [scenario.seed, violations.map(({ invariant }) => invariant)]
  })

  expect(stderr).toContain('of 40 seeds')
  // Each comment names the scenario in known-failures that has the same cause.
  expect(Object.fromEntries(failures)).toEqual({
    // only-replica-loses-the-api-server
    11: ['abandoned'],
    // restarted-speaker-forgets-its-dead-kube-proxy
    13: ['staysOnBrokenNode'],
    // boot-probe-reaches-only-a-local-pod
    8: ['returnsToBrokenNode'],
    9: ['returnsToBrokenNode'],
    38: ['returnsToBrokenNode'],
  })
})
