import { expect, it } from 'vitest'
import { parseResource } from './parse.ts'
import type { Service } from './service.ts'

const read = (spec: object) => {
  const object = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { type: 'LoadBalancer', ...spec },
  }
  const { resource, problems } = parseResource(object) ?? { problems: [] }
  return {
    spec: (resource as Service | undefined)?.spec,
    problems: problems.map(({ severity, field, message }) => `${severity} ${field} ${message}`),
  }
}

it('reads the source ranges and session affinity of a Service', () => {
  const clients = {
    loadBalancerSourceRanges: ['10.0.0.0/8', ' fd00::/8 '],
    sessionAffinity: 'ClientIP',
    sessionAffinityConfig: { clientIP: { timeoutSeconds: 60 } },
  }
  expect(read(clients)).toEqual({ spec: expect.objectContaining(clients), problems: [] })
  const { spec, problems } = read({
    sessionAffinity: 'None',
    loadBalancerSourceRanges: [],
    sessionAffinityConfig: null,
  })
  expect(problems).toEqual([])
  for (const field of Object.keys(clients)) expect(spec).not.toHaveProperty(field)
})
