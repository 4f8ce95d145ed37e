import { expect, it } from 'vitest'
import { collect } from '../collect.ts'
import { parseConfig } from '../config/parse-config.ts'
import { parseResource } from '../resources/parse.ts'
import type { Resource } from '../resources/resource.ts'
import { Allocator } from './allocator.ts'

const key = 'metallb.io/allow-shared-ip'

interface Sketch {
  readonly share?: string
  readonly label?: string
  readonly port: number
  readonly policy?: 'Local' | 'Cluster'
  readonly ip?: string
}

/** Why Service `b` has no address while `a` holds the pool's only address. */
function reason(a: Sketch, b: Sketch): string {
  const service = (name: string, { share, label, port, policy, ip }: Sketch) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name,
      ...(label && { labels: { [key]: label } }),
      annotations: { ...(share && { [key]: share }), ...(ip && { 'metallb.io/loadBalancerIPs': ip }) },
    },
    spec: {
      type: 'LoadBalancer',
      clusterIP: '10.96.0.1',
      externalTrafficPolicy: policy ?? 'Cluster',
      ports: [{ port }],
    },
    ...(name === 'a' && { status: { loadBalancer: { ingress: [{ ip: '192.0.2.10' }] } } }),
  })
  const pool = {
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'lan' },
    spec: { addresses: ['192.0.2.10/32'] },
  }
  const resources = [pool, service('a', a), service('b', b)].map(
    object => parseResource(object)?.resource as Resource,
  )
  const snapshot = collect(resources, [])
  const { config } = parseConfig(snapshot)
  const found = new Allocator().update({ ...snapshot, config }).services.get('default/b')
  expect(found?.addresses).toEqual([])
  return found?.reason?.message ?? ''
}

const ways = [
  ['where it asks for the address', '192.0.2.10'],
  ['where the pool is full', undefined],
] as const

it.each(ways)('names the conflicting traffic policy, %s', (_, ip) => {
  const text = reason(
    { share: 'dns', port: 443 },
    { share: 'dns', port: 53, policy: 'Local', ...(ip && { ip }) },
  )
  expect(text).toContain(
    '192.0.2.10 is in use by Service default/a, whose externalTrafficPolicy leads to other Pods',
  )
  expect(text).not.toContain('port')
})

it.each(ways)('names the conflicting port, %s', (_, ip) => {
  const text = reason({ share: 'dns', port: 53 }, { share: 'dns', port: 53, ...(ip && { ip }) })
  expect(text).toContain('192.0.2.10 is in use by Service default/a with the same port TCP/53')
  expect(text).not.toContain('externalTrafficPolicy')
})

it.each(ways)('points out a sharing key that is set as a label, %s', (_, ip) => {
  const text = reason({ label: 'dns', port: 53 }, { label: 'dns', port: 54, ...(ip && { ip }) })
  expect(text).toContain(`${key} ${ip ? 'is a label of Services default/b and default/a' : 'an annotation'}`)
})

it('names a different sharing key', () => {
  expect(reason({ share: 'web', port: 80 }, { share: 'dns', port: 53, ip: '192.0.2.10' })).toContain(
    'which shares it as "web" and not as "dns"',
  )
  expect(reason({ share: 'web', port: 80 }, { share: 'dns', port: 53 })).toContain('shared as "dns"')
})

it('lists all conflicts at once', () => {
  const ip = '192.0.2.10'
  const text = reason({ share: 'web', port: 53 }, { port: 53, policy: 'Local', ip })
  expect(text).toContain(`give this Service the same ${key}`)
  expect(text).toContain('give both the policy Cluster')
  expect(text).toContain('with the same port TCP/53')
})
