import { Allocator, ConfigParser, type Snapshot } from '@carillon/model'
import { expect, it } from 'vitest'
import { snapshotOf, type Written, write } from '../test-support/configuration.ts'
import { unassignableAddresses } from './unassignable-addresses.ts'

const gateway = '192.0.2.1'

const service = (name: string, annotations: Record<string, string> = {}, ...ips: string[]): Written =>
  ({
    ...write.service(name, ...ips),
    metadata: { name, namespace: 'default', annotations },
    spec: { type: 'LoadBalancer', clusterIPs: ['10.96.0.1'], ports: [{ port: 80 }] },
  }) as Written

const cluster = (...services: readonly Written[]): Snapshot => ({
  ...snapshotOf(write.pool('lan', ['192.0.2.1-192.0.2.9']), ...services),
  usedAddresses: new Map([['192.0.2.2', 'node a']]),
  defaultGateways: new Map([[gateway, 'the default gateway of node a']]),
})

/** The first allocation of a controller that has just started. */
function allocate(snapshot: Snapshot) {
  const { config } = new ConfigParser().parse(snapshot)
  const usedAddresses = unassignableAddresses(snapshot, undefined) ?? new Map()
  return new Allocator().update({ ...snapshot, config, usedAddresses }).services
}

it('skips a default gateway, and the IPs in use on the nodes', () => {
  expect(allocate(cluster(service('web'))).get('default/web')?.addresses).toEqual(['192.0.2.3'])
})

it('refuses a request for a default gateway', () => {
  const services = allocate(cluster(service('web', { 'metallb.io/loadBalancerIPs': gateway })))
  expect(services.get('default/web')).toMatchObject({
    addresses: [],
    reason: { message: expect.stringContaining('in use by the default gateway of node a: ask for another') },
  })
})

it.each([
  ['a pool', { 'metallb.io/ip-allocated-from-pool': 'lan' }],
  ['a request', { 'metallb.io/ip-allocated-from-pool': 'lan', 'metallb.io/loadBalancerIPs': gateway }],
  ['another load balancer', {}],
])('leaves a default gateway to a Service that has it from %s', (_, annotations) => {
  const services = allocate(cluster(service('new'), service('old', annotations, gateway)))
  expect(services.get('default/old')?.addresses).toEqual([gateway])
  expect(services.get('default/new')?.addresses).toEqual(['192.0.2.3'])
})

it('returns the same object while nothing changes, so that the allocator can skip its work', () => {
  const first = unassignableAddresses(cluster(), undefined)
  expect(unassignableAddresses(cluster(service('web')), first)).toBe(first)
})
