import { collect, parseResource, type Snapshot } from '@carillon/model'
import { expect, it } from 'vitest'
import { ServiceLimit } from './service-limit.ts'

const pool = {
  apiVersion: 'metallb.io/v1beta1',
  kind: 'IPAddressPool',
  metadata: { name: 'pool', namespace: 'metallb-system' },
  spec: { addresses: ['2001:db8::/64', '192.0.2.0/24'] },
}
const service = (name: string, ips: string) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, annotations: { 'metallb.io/loadBalancerIPs': ips } },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
})
const services = (count: number) =>
  Array.from({ length: count }, (_, i) => service(`s${i}`, `2001:db8::${(i + 1).toString(16)}`))
const snapshotOf = (...objects: readonly object[]): Snapshot =>
  collect(
    objects.flatMap(object => parseResource(object)?.resource ?? []),
    [],
  )
const refusedIn = ({ problems }: Snapshot) => problems.map(({ name }) => name)
const extra = service('a', '2001:db8::ffff')

it('refuses only the Services past 3,000 IPv6 VIPs', () => {
  const limited = new ServiceLimit(undefined).translate(
    snapshotOf(pool, ...services(3001), service('v4', '192.0.2.1')),
  )
  expect(refusedIn(limited)).toEqual(['s3000'])
  expect(limited.services).toHaveLength(3001)
})

it('refuses a new first Service instead of a served Service, until there is room', () => {
  const limit = new ServiceLimit(undefined)
  limit.translate(snapshotOf(pool, ...services(3000)))
  expect(refusedIn(limit.translate(snapshotOf(pool, extra, ...services(3000))))).toEqual(['a'])
  expect(refusedIn(limit.translate(snapshotOf(pool, extra, ...services(2999))))).toEqual([])
})

it('keeps the last version of a Service whose new IPv6 VIP is refused', () => {
  const limit = new ServiceLimit(undefined)
  const before = limit.translate(snapshotOf(pool, service('a', '192.0.2.1'), ...services(3000)))
  const after = limit.translate(snapshotOf(pool, extra, ...services(3000)))
  expect(refusedIn(after)).toEqual(['a'])
  expect(after.services).toEqual(before.services)
})

it('applies the limit to pending Services when their pool is added', () => {
  const limit = new ServiceLimit(undefined)
  limit.translate(snapshotOf(...services(3001)))
  expect(limit.translate(snapshotOf(pool, ...services(3001))).services).toHaveLength(3000)
})
