import type { ServiceStatus } from '@carillon/core'
import type { PlannedAnnouncement } from '@carillon/model'
import { expect, it } from 'vitest'
import { describeDrain, withoutNode } from './drain.ts'

const layer2 = (address: string, node: string): PlannedAnnouncement => ({
  protocol: 'layer2',
  address,
  node,
  interfaces: 'all',
})

const bgp = (prefix: string, node: string): PlannedAnnouncement => ({
  protocol: 'bgp',
  prefix,
  node,
  peer: 'tor',
  localPref: 0,
  communities: [],
})

const service = (
  name: string,
  addresses: readonly string[],
  announcements: readonly PlannedAnnouncement[],
  succession: readonly string[] = [],
): ServiceStatus => ({
  namespace: 'default',
  name,
  state: 'assigned',
  addresses,
  pool: 'p',
  reason: null,
  announcements,
  silent: [],
  owner: succession[0] ?? null,
  since: null,
  succession,
})

const drained = (...services: readonly ServiceStatus[]): ReturnType<typeof describeDrain> =>
  describeDrain('a', withoutNode('a', services))

it('moves an address to its standby, and leaves the addresses of other nodes', () => {
  const { addresses, orphans } = drained(
    service('mine', ['10.0.0.1'], [layer2('10.0.0.1', 'a')], ['a', 'c', 'b']),
    service('theirs', ['10.0.0.2'], [layer2('10.0.0.2', 'b')], ['b', 'a']),
  )
  expect(addresses).toEqual([
    { protocol: 'layer2', address: '10.0.0.1', services: ['default/mine'], to: 'c' },
  ])
  expect(orphans).toEqual([])
})

it('keeps a route on the other nodes that announce it', () => {
  const { routes, orphans } = drained(
    service(
      'ecmp',
      ['10.0.0.1'],
      [bgp('10.0.0.1/32', 'a'), bgp('10.0.0.1/32', 'b'), bgp('10.0.0.1/32', 'c')],
    ),
    service('single', ['10.0.0.2'], [bgp('10.0.0.2/32', 'a')]),
  )
  expect(routes).toEqual([
    { protocol: 'bgp', prefix: '10.0.0.1/32', services: ['default/ecmp'], nodes: ['b', 'c'] },
    { protocol: 'bgp', prefix: '10.0.0.2/32', services: ['default/single'], nodes: [] },
  ])
  expect(orphans).toEqual([{ service: 'default/single', address: '10.0.0.2' }])
})

it('does not orphan an address without a layer 2 standby while another node announces a covering prefix', () => {
  const both = [layer2('10.0.0.1', 'a'), bgp('10.0.0.0/24', 'b')]
  expect(drained(service('both', ['10.0.0.1'], both, ['a']))).toMatchObject({
    addresses: [{ to: null }],
    orphans: [],
  })
  const elsewhere = [layer2('10.0.0.1', 'a'), bgp('10.0.1.0/24', 'b')]
  expect(drained(service('both', ['10.0.0.1'], elsewhere, ['a'])).orphans).toHaveLength(1)
})

it('can orphan one family of a dual-stack Service', () => {
  const { orphans } = drained(
    service(
      'dual',
      ['10.0.0.1', 'fd00::1'],
      [bgp('10.0.0.1/32', 'a'), bgp('fd00::1/128', 'a'), bgp('fd00::1/128', 'b')],
    ),
  )
  expect(orphans).toEqual([{ service: 'default/dual', address: '10.0.0.1' }])
})

it('moves a shared address with the Service that decides its election', () => {
  const shared = ['10.0.0.1']
  const { addresses } = drained(
    service('guest', shared, [layer2('10.0.0.1', 'a')], ['b', 'a']),
    service('host', shared, [layer2('10.0.0.1', 'a')], ['a', 'c']),
  )
  expect(addresses).toEqual([
    { protocol: 'layer2', address: '10.0.0.1', services: ['default/guest', 'default/host'], to: 'c' },
  ])
})

it('moves the route of a single owner to its standby', () => {
  const owned = service('db', ['10.0.0.1'], [bgp('10.0.0.1/32', 'a'), layer2('10.0.0.1', 'a')], ['a', 'b'])
  const { routes } = drained({ ...owned, silent: [{ protocol: 'layer2', node: 'b', because: 'notOwner' }] })
  expect(routes).toMatchObject([{ nodes: ['b'], moves: true }])
})
