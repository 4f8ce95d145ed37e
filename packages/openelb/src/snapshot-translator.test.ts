import {
  Allocator,
  collect,
  emptySnapshot,
  parseResource,
  type Service,
  type Snapshot,
} from '@carillon/model'
import { parseConfig } from '@carillon/model/unstable'
import type { UnknownRecord } from '@carillon/runtime/unstable'
import { expect, it } from 'vitest'
import { SnapshotTranslator } from './index.ts'

const eip = (name: string, spec: object, metadata: object = {}): UnknownRecord => ({
  metadata: { name, ...metadata },
  spec: { protocol: 'layer2', interface: 'eth0', ...spec },
})
const isDefault = { annotations: { 'eip.openelb.kubesphere.io/is-default-eip': 'true' } }

interface Given {
  readonly namespace?: string
  readonly ip?: string
  readonly annotations?: object
  readonly spec?: object
  readonly port?: number
}
const service = (name: string, given: Given = {}): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: {
    name,
    namespace: given.namespace ?? 'default',
    annotations: { 'lb.kubesphere.io/v1alpha1': 'openelb', ...given.annotations },
  },
  spec: {
    type: 'LoadBalancer',
    clusterIPs: ['10.96.0.1'],
    ports: [{ port: given.port ?? 80 }],
    ...given.spec,
  },
  ...(given.ip === undefined ? {} : { status: { loadBalancer: { ingress: [{ ip: given.ip }] } } }),
})
const asksFor = (address: string): object => ({ 'eip.openelb.kubesphere.io/v1alpha1': address })
const asksForPool = (name: string): object => ({ 'eip.openelb.kubesphere.io/v1alpha2': name })
const pool = (name: string, addresses: string): object => ({
  apiVersion: 'metallb.io/v1beta1',
  kind: 'IPAddressPool',
  metadata: { name, namespace: 'metallb-system' },
  spec: { addresses: [addresses] },
})

const stored = (objects: readonly object[], previous: Snapshot = emptySnapshot): Snapshot =>
  collect(
    objects.flatMap(object => parseResource(object)?.resource ?? []),
    [],
    previous,
  )

const translator = (process: 'controller' | 'speaker' = 'controller'): SnapshotTranslator =>
  new SnapshotTranslator({ namespace: 'metallb-system', process })

/** Tracks the addresses that Services get across updates. */
class Cluster {
  readonly translator = translator()
  readonly #allocator = new Allocator({})

  addresses(snapshot: Snapshot, eips: readonly UnknownRecord[]): Readonly<Record<string, string>> {
    const translated = this.translator.translate(snapshot, [eips])
    const { services, namespaces } = translated
    const { services: found } = this.#allocator.update({
      services,
      namespaces,
      config: parseConfig(translated).config,
    })
    return Object.fromEntries([...found].map(([key, { addresses }]) => [key.split('/')[1], addresses.join()]))
  }
}

it('keeps assigned and shared addresses, and honours OpenELB annotations on new Services', () => {
  const eips = [eip('lan', { address: '192.0.2.0/28' }), eip('shared', { address: '198.51.100.0/28' })]
  const services = [
    service('named', { ip: '192.0.2.5', annotations: asksForPool('lan') }),
    service('fixed', { ip: '198.51.100.7', annotations: asksFor('198.51.100.7') }),
    service('beside', { ip: '198.51.100.7', spec: { loadBalancerIP: '198.51.100.7' }, port: 81 }),
    service('new', { annotations: asksForPool('shared') }),
    service('joins', { annotations: asksFor('192.0.2.5'), port: 82 }),
    service('plain'),
  ]
  expect(new Cluster().addresses(stored(services), eips)).toEqual({
    named: '192.0.2.5',
    fixed: '198.51.100.7',
    beside: '198.51.100.7',
    new: '198.51.100.0',
    joins: '192.0.2.5',
    plain: '',
  })
})

it('keeps a shared address for Services on different nodes', () => {
  const local = (app: string): object => ({ externalTrafficPolicy: 'Local', selector: { app } })
  const asks = { ip: '192.0.2.5', annotations: asksFor('192.0.2.5') }
  const services = [
    service('a', { ...asks, spec: local('a') }),
    service('b', { ...asks, spec: local('b'), port: 81 }),
  ]
  const eips = [eip('lan', { address: '192.0.2.0/28' })]
  expect(new Cluster().addresses(stored(services), eips)).toEqual({ a: '192.0.2.5', b: '192.0.2.5' })
})

it('moves a Service that requests another address, and uses the Eip status for a Service without a status', () => {
  const eips = [eip('lan', { address: '192.0.2.0/28' }, isDefault)]
  const used = { ...eips[0], status: { used: { '192.0.2.9': 'default/lost' } } }
  const cluster = new Cluster()
  expect(
    cluster.addresses(stored([service('web', { ip: '192.0.2.5' }), service('lost')]), [
      used as UnknownRecord,
    ]),
  ).toEqual({ web: '192.0.2.5', lost: '192.0.2.9' })
  const moved = service('web', { ip: '192.0.2.5', annotations: asksFor('192.0.2.7') })
  expect(cluster.addresses(stored([moved]), eips)).toEqual({ web: '192.0.2.7' })
})

it('auto-assigns from pools without rules only if OpenELB already did', () => {
  const eips = [
    eip('a', { address: '192.0.2.0/28', protocol: 'bgp' }),
    eip('b', { address: '198.51.100.0/28' }),
  ]
  const old = service('old', { ip: '192.0.2.5' })
  const layer2 = service('new', { annotations: { 'protocol.openelb.kubesphere.io/v1alpha1': 'layer2' } })
  expect(new Cluster().addresses(stored([layer2]), eips)).toEqual({ new: '' })
  const cluster = new Cluster()
  expect(cluster.addresses(stored([old, layer2]), eips)).toEqual({ old: '192.0.2.5', new: '198.51.100.0' })
  const unmarked = service('unmarked', { annotations: { 'lb.kubesphere.io/v1alpha1': 'other' } })
  expect(cluster.addresses(stored([unmarked]), eips)).toEqual({ unmarked: '' })
})

it('a disabled pool keeps its Services and rejects all new requests', () => {
  const eips = [eip('lan', { address: '192.0.2.0/28', disable: true })]
  const services = [
    service('old', { ip: '192.0.2.5', annotations: asksForPool('lan') }),
    service('named', { annotations: asksForPool('lan') }),
    service('fixed', { annotations: asksFor('192.0.2.7') }),
  ]
  expect(new Cluster().addresses(stored(services), eips)).toEqual({ old: '192.0.2.5', named: '', fixed: '' })
})

it('assigns only the requested address to a dual-stack Service', () => {
  const spec = { clusterIPs: ['10.96.0.1', 'fd00::1'], ipFamilyPolicy: 'RequireDualStack' }
  const services = [service('web', { annotations: asksFor('2001:db8::5'), spec })]
  const eips = [eip('six', { address: '2001:db8::/64' })]
  expect(new Cluster().addresses(stored(services), eips)).toEqual({ web: '2001:db8::5' })
})

it('a namespaced pool accepts explicit requests from other namespaces, and the default Eip can change', () => {
  const bound = eip('bound', { address: '192.0.2.0/28', namespaces: ['shop'] })
  const first = eip('first', { address: '198.51.100.0/28' }, isDefault)
  const second = eip('second', { address: '203.0.113.0/28' })
  const services = [
    service('web', { namespace: 'shop' }),
    service('guest', { annotations: asksForPool('bound') }),
    service('other', { namespace: 'elsewhere' }),
  ]
  const cluster = new Cluster()
  const before = cluster.addresses(stored(services), [bound, first, second])
  expect(before).toEqual({ guest: '192.0.2.0', other: '198.51.100.0', web: '192.0.2.1' })
  const marked = eip('second', { address: '203.0.113.0/28' }, isDefault)
  const next = [...services.slice(0, 2), service('other', { namespace: 'elsewhere', ip: '198.51.100.0' })]
  expect(
    cluster.addresses(stored([...next, service('late')]), [
      bound,
      eip('first', { address: '198.51.100.0/28' }),
      marked,
    ]),
  ).toEqual({ ...before, late: '203.0.113.0' })
})

it('prefers the MetalLB object on a name collision', () => {
  const eips = [eip('lan', { address: '192.0.2.0/28' }), eip('other', { address: '198.51.100.0/28' })]
  const { pools, l2Advertisements } = translator().translate(stored([pool('lan', '203.0.113.0/28')]), [eips])
  expect(pools.map(({ metadata, spec }) => [metadata.name, spec.addresses.join()])).toEqual([
    ['lan', '203.0.113.0/28'],
    ['other', '198.51.100.0/28'],
  ])
  expect(l2Advertisements.map(({ spec }) => spec)).toMatchObject([
    { ipAddressPools: ['lan'], interfaces: ['eth0'] },
    { ipAddressPools: ['other'] },
  ])
})

it('prefers MetalLB annotations to OpenELB annotations', () => {
  const eips = [eip('lan', { address: '192.0.2.0/28' })]
  const both = { ...asksFor('192.0.2.5'), 'metallb.io/loadBalancerIPs': '192.0.2.6' }
  const spec = { loadBalancerClass: 'example.com/other' }
  const services = stored([service('web', { annotations: both }), service('foreign', { spec })])
  expect(new Cluster().addresses(services, eips)).toEqual({ web: '192.0.2.6', foreign: '' })
})

it('keeps an address from another load balancer, unless MetalLB assigned it', () => {
  const none = { 'lb.kubesphere.io/v1alpha1': '' }
  const given = { ...none, 'metallb.io/ip-allocated-from-pool': 'gone' }
  const services = stored([
    service('foreign', { annotations: none, ip: '203.0.113.9' }),
    service('pooled', { annotations: none, ip: '198.51.100.3' }),
    service('metallb', { annotations: given, ip: '203.0.113.8' }),
    pool('p', '198.51.100.0/28'),
  ])
  const translated = translator().translate(services, [[eip('lan', { address: '192.0.2.0/28' })]])
  const { services: found } = new Allocator({}).update({
    services: translated.services,
    namespaces: [],
    config: parseConfig(translated).config,
  })
  expect(
    [...found].map(([key, { publish, addresses }]) => [key, publish, addresses.join()]).toSorted(),
  ).toEqual([
    ['default/foreign', 'asIs', ''],
    ['default/metallb', 'addresses', '198.51.100.0'],
    ['default/pooled', 'addresses', '198.51.100.3'],
  ])
})

it('keeps the node IPs of a node-proxy Service', () => {
  const annotations = { 'node-proxy.openelb.kubesphere.io/type': 'daemonset' }
  const services = stored([service('web', { annotations, ip: '10.0.0.1' })])
  const eips = [eip('lan', { address: '192.0.2.0/28' }, isDefault)]
  const [translated] = translator().translate(services, [eips]).services
  expect(translated?.spec.loadBalancerClass).toBe('node-proxy.openelb.kubesphere.io')
  expect(new Cluster().addresses(services, eips)).toEqual({ web: '' })
})

it('keeps the last valid version of an invalid Eip until it is deleted', () => {
  const one = translator()
  const addresses = (eips: readonly UnknownRecord[]): readonly unknown[] => {
    const { pools, problems } = one.translate(emptySnapshot, [eips])
    return [
      pools.map(({ spec }) => spec.addresses.join()),
      problems
        .filter(({ severity }) => severity === 'error')
        .map(({ kind, name, field }) => [kind, name, field]),
    ]
  }
  const valid = eip('lan', { address: '192.0.2.0/28' })
  expect(addresses([valid])).toEqual([['192.0.2.0/28'], []])
  const wrong = eip('lan', { address: '192.0.2.0/99' })
  expect(addresses([wrong])).toEqual([['192.0.2.0/28'], [['Eip', 'lan', 'spec.address']]])
  expect(one.statuses(new Map())).toMatchObject([{ name: 'lan', status: { poolSize: 16 } }])
  expect(addresses([])).toEqual([[], []])
  expect(addresses([wrong])).toEqual([[], [['Eip', 'lan', 'spec.address']]])
})

it('stops auto-assigning from an Eip that is being deleted', () => {
  const metadata = { ...isDefault, deletionTimestamp: '2026-01-01T00:00:00Z' }
  const services = stored([service('old', { ip: '192.0.2.5' }), service('new')])
  const eips = [eip('lan', { address: '192.0.2.0/28' }, metadata)]
  expect(new Cluster().addresses(services, eips)).toEqual({ old: '192.0.2.5', new: '' })
})

const conf = { metadata: { name: 'default' }, spec: { as: 65001 } }
const peer = (spec: object, metadata: object = {}): UnknownRecord => ({
  metadata: { name: 'tor', ...metadata },
  spec: { conf: { peerAs: 65002, neighborAddress: '192.0.2.99', authPassword: 'correct horse' }, ...spec },
})

it('keeps the password of a BgpPeer out of problems, and keeps the last valid version of an invalid peer', () => {
  const one = translator('speaker')
  const read = (bgpPeers: readonly UnknownRecord[]): ReturnType<typeof parseConfig> =>
    parseConfig(one.translate(emptySnapshot, [[], [conf], bgpPeers]))
  const first = read([peer({})])
  expect(first.config.peers).toMatchObject([{ name: 'tor', peerAsn: 65002, password: 'correct horse' }])
  expect(first.problems).toEqual([])
  const broken = read([peer({ conf: { authPassword: 'correct horse', neighborAddress: 'tor', peerAs: 1 } })])
  expect(broken.config.peers).toEqual(first.config.peers)
  expect(broken.problems).toMatchObject([
    { severity: 'error', kind: 'BgpPeer', message: 'is not an IP address: keeping the last valid version' },
  ])
  expect(JSON.stringify(broken.problems)).not.toContain('horse')
  const deleted = peer({}, { deletionTimestamp: '2026-01-01T00:00:00Z' })
  expect(read([deleted]).config.peers).toEqual([])
})

it('preserves the identity of unchanged objects, and maps translated Services to their originals', () => {
  const one = translator()
  const web = service('web', { annotations: asksForPool('lan') })
  const first = stored([web, service('mail'), pool('p', '203.0.113.0/28')])
  const lan = eip('lan', { address: '192.0.2.0/28' })
  const lists = [[lan], [conf], [peer({})]]
  const before = one.translate(first, lists)
  // Only the status has changed.
  const later = [[{ ...lan, status: { usage: 1 } }], ...lists.slice(1)]
  const same = one.translate(first, later)
  for (const list of Object.keys(before) as (keyof Snapshot)[]) expect(same[list]).toBe(before[list])
  const [mail, translated] = before.services as [Service, Service]
  expect(one.originalOf(translated)).toBe(first.services[1])
  const changed = { ...first, services: [first.services[0] as Service, { ...first.services[1] } as Service] }
  const next = one.translate(changed, later)
  expect([next.services[0], next.pools]).toEqual([mail, before.pools])
  expect(next.services[0]).toBe(mail)
  expect(next.pools).toBe(before.pools)
})
