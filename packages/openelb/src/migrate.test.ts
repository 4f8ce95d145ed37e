import { Allocator, collect, parseResource, type Snapshot } from '@carillon/model'
import { parseConfig } from '@carillon/model/unstable'
import { expect, it } from 'vitest'
import { type Migration, migrate } from './index.ts'

const own = (kind: string, name: string, spec: object, more: object = {}): object => ({
  apiVersion: 'network.kubesphere.io/v1alpha2',
  kind,
  ...more,
  metadata: { name, ...('metadata' in more ? (more.metadata as object) : {}) },
  spec,
})
const eip = (name: string, spec: object, more: object = {}): object => own('Eip', name, spec, more)
const isDefault = { metadata: { annotations: { 'eip.openelb.kubesphere.io/is-default-eip': 'true' } } }

const service = (
  name: string,
  ip?: string,
  {
    annotations = {},
    spec = {},
    namespace = 'default',
  }: { annotations?: object; spec?: object; namespace?: string } = {},
): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: {
    name,
    namespace,
    uid: '7',
    // OpenELB writes the pool in use there.
    labels: { 'eip.openelb.kubesphere.io/v1alpha2': 'a' },
    finalizers: ['finalizer.lb.kubesphere.io/v1alpha1'],
    annotations: { 'lb.kubesphere.io/v1alpha1': 'openelb', ...annotations },
  },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec },
  ...(ip === undefined ? {} : { status: { loadBalancer: { ingress: [{ ip }] } } }),
})
const pool = (name: string): object => ({ 'eip.openelb.kubesphere.io/v1alpha2': name })

const specs = ({ objects }: Migration, kind: string): Readonly<Record<string, unknown>> =>
  Object.fromEntries(objects.filter(one => one.kind === kind).map(one => [one.metadata.name, one.spec]))
const annotationsOf = ({ objects }: Migration, name: string): unknown =>
  objects.find(one => one.kind === 'Service' && one.metadata.name === name)?.metadata.annotations
const errors = ({ notes }: Migration): readonly string[] =>
  notes
    .filter(({ severity }) => severity === 'error')
    .map(({ name, field, message }) => `${name} ${field}: ${message}`)
const fields = ({ notes }: Migration): readonly string[] => notes.map(({ name, field }) => `${name} ${field}`)

function read(result: Migration, more: readonly object[] = []): Snapshot {
  const parsed = [...result.objects, ...more].flatMap(object => parseResource(object) ?? [])
  return collect(
    parsed.flatMap(({ resource }) => resource ?? []),
    parsed.flatMap(({ problems }) => problems),
  )
}

it('assigns but does not announce the addresses of an Eip with the CNI label', () => {
  const labels = { 'openelb.kubesphere.io/cni': 'calico' }
  const result = migrate([
    eip('a', { address: '10.0.0.0/28' }, { metadata: { labels } }),
    eip('l2', { address: '10.0.1.0/28', protocol: 'layer2', interface: 'eth0' }, { metadata: { labels } }),
    eip('b', { address: '10.0.2.0/28' }),
    service('web', '10.0.0.3'),
  ])
  expect(Object.keys(specs(result, 'IPAddressPool'))).toEqual(['a', 'l2', 'b'])
  expect(specs(result, 'BGPAdvertisement')).toEqual({ b: { ipAddressPools: ['b'] } })
  expect(specs(result, 'L2Advertisement')).toEqual({})
  expect(fields(result)).toContain('a metadata.labels["openelb.kubesphere.io/cni"]')
})

it('converts pool addresses to the syntax of MetalLB', () => {
  const result = migrate([
    eip('one', { address: '10.0.0.1' }),
    eip('block', { address: '10.0.1.9/24' }),
    eip('range', { address: '10.0.2.1-10.0.2.9' }),
    eip('six', { address: '2001:db8::9/64' }),
    eip('bad', { address: '10.0.3.0/255.255.255.0' }),
  ])
  const addresses = Object.entries(specs(result, 'IPAddressPool')).map(([name, spec]) => [
    name,
    (spec as { addresses: unknown }).addresses,
  ])
  expect(Object.fromEntries(addresses)).toEqual({
    one: ['10.0.0.1/32'],
    block: ['10.0.1.0/24'],
    range: ['10.0.2.1-10.0.2.9'],
    six: ['2001:db8::/64'],
  })
  expect(errors(result)).toEqual([expect.stringMatching(/^bad spec.address: .*prefix length/)])
})

it('creates the advertisement that matches the protocol', () => {
  const result = migrate([
    eip('l2', { address: '10.0.0.0/28', protocol: 'layer2', interface: 'eth0' }),
    eip('reach', { address: '10.0.1.0/28', protocol: 'layer2', interface: 'can_reach:10.0.0.254' }),
    eip('vip', { address: '10.0.2.0/28', protocol: 'vip', interface: 'eth1' }),
    eip('bgp', { address: '10.0.3.0/28', interface: 'eth0' }),
  ])
  expect(specs(result, 'L2Advertisement')).toEqual({
    l2: { ipAddressPools: ['l2'], interfaces: ['eth0'] },
    reach: { ipAddressPools: ['reach'] },
    vip: { ipAddressPools: ['vip'], interfaces: ['eth1'] },
  })
  expect(specs(result, 'BGPAdvertisement')).toEqual({ bgp: { ipAddressPools: ['bgp'] } })
  expect(fields(result)).toEqual(expect.arrayContaining(['reach spec.interface', 'vip spec.protocol']))
})

it('preserves the priority order, and never writes priority 0', () => {
  const result = migrate([
    eip('last', { address: '10.0.0.0/28', namespaces: ['shop'], priority: 10 }),
    eip('first', { address: '10.0.1.0/28', namespaces: ['shop'], priority: -1 }),
    eip('second', { address: '10.0.2.0/28', namespaceSelector: { team: 'web' } }),
    eip('open', { address: '10.0.3.0/28', priority: -5 }, isDefault),
    eip('named', { address: '10.0.4.0/28' }),
    eip('off', { address: '10.0.5.0/28', namespaces: ['shop'], disable: true }),
  ])
  expect(specs(result, 'IPAddressPool')).toEqual({
    last: { addresses: ['10.0.0.0/28'], serviceAllocation: { priority: 3, namespaces: ['shop'] } },
    first: { addresses: ['10.0.1.0/28'], serviceAllocation: { priority: 1, namespaces: ['shop'] } },
    second: {
      addresses: ['10.0.2.0/28'],
      serviceAllocation: { priority: 2, namespaceSelectors: [{ matchLabels: { team: 'web' } }] },
    },
    open: { addresses: ['10.0.3.0/28'] },
    named: { addresses: ['10.0.4.0/28'], autoAssign: false },
    off: {
      addresses: ['10.0.5.0/28'],
      autoAssign: false,
      serviceAllocation: { priority: 2, namespaces: ['shop'] },
    },
  })
})

it('makes Services request their current address, even from a pool for other namespaces', () => {
  const result = migrate([
    eip('shop', { address: '10.0.0.0/28', namespaces: ['shop'] }),
    eip('old', { address: '10.0.1.0/28' }),
    service('named', '10.0.0.3', { annotations: pool('shop'), namespace: 'blog' }),
    service('moved', '10.0.1.1', { annotations: pool('shop'), namespace: 'blog' }),
    service('field', '10.0.1.2', { spec: { loadBalancerIP: '10.0.1.9' } }),
    service('automatic', '10.0.1.3'),
    service('fresh', undefined, { annotations: { 'eip.openelb.kubesphere.io/v1alpha1': '10.0.1.4' } }),
  ])
  expect(errors(result)).toEqual([])
  expect(annotationsOf(result, 'named')).toMatchObject({
    'metallb.io/address-pool': 'shop',
    'metallb.io/loadBalancerIPs': '10.0.0.3',
  })
  expect(annotationsOf(result, 'moved')).not.toHaveProperty('metallb.io/address-pool')
  expect(annotationsOf(result, 'field')).not.toHaveProperty('metallb.io/loadBalancerIPs')
  expect(specs(result, 'Service').field).toMatchObject({ loadBalancerIP: '10.0.1.2' })
  expect(annotationsOf(result, 'fresh')).toMatchObject({ 'metallb.io/loadBalancerIPs': '10.0.1.4' })
  // Up to version 0.5, Services get addresses of any pool.
  expect(specs(result, 'IPAddressPool').old).toEqual({ addresses: ['10.0.1.0/28'] })
  expect(specs(result, 'IPAddressPool').shop).toMatchObject({
    serviceAllocation: { namespaces: ['shop', 'blog'] },
  })
  expect(read(result).problems).toEqual([])
})

it('strips server-set fields from Services', () => {
  const [written] = migrate([eip('a', { address: '10.0.0.1' }), service('web', '10.0.0.1')]).objects.slice(-1)
  expect(written?.metadata).toEqual({
    name: 'web',
    namespace: 'default',
    labels: { 'eip.openelb.kubesphere.io/v1alpha2': 'a' },
    annotations: { 'lb.kubesphere.io/v1alpha1': 'openelb', 'metallb.io/loadBalancerIPs': '10.0.0.1' },
  })
})

it('keeps the single address of a dual-stack Service', () => {
  const spec = { clusterIPs: ['10.96.0.1', 'fd00::1'], ipFamilyPolicy: 'RequireDualStack' }
  const result = migrate([eip('a', { address: '10.0.0.0/28' }), service('web', '10.0.0.1', { spec })])
  expect(errors(result)).toEqual([])
  expect(fields(result)).toContain('web spec.ipFamilyPolicy')
  expect(annotationsOf(result, 'web')).not.toHaveProperty('metallb.io/loadBalancerIPs')
})

it('uses the Eip status for a Service without a status', () => {
  const used = { status: { used: { '10.0.0.1': 'default/a;default/b' } } }
  const result = migrate([
    eip('a', { address: '10.0.0.0/28' }, used),
    service('a', undefined, { spec: { ports: [{ port: 1 }] } }),
    service('b'),
  ])
  const shared = { 'metallb.io/loadBalancerIPs': '10.0.0.1', 'metallb.io/allow-shared-ip': '10.0.0.1' }
  expect(annotationsOf(result, 'a')).toMatchObject(shared)
  expect(annotationsOf(result, 'b')).toMatchObject(shared)
})

it('warns about Services that are missing from the input', () => {
  const used = { status: { used: { '10.0.0.1': 'default/a;default/b', '10.0.0.2': 'default/c' } } }
  const { notes } = migrate([eip('a', { address: '10.0.0.0/28' }, used), service('a')])
  const message = expect.stringMatching(/default\/b and 1 more/)
  expect(notes).toMatchObject([{ name: 'a', field: 'status.used', message }])
})

it('reports an error with the reason if a Service cannot keep its address', () => {
  const result = migrate([
    eip('a', { address: '10.0.0.0/28' }),
    service('one', '10.0.0.1'),
    service('two', '10.0.0.1'),
    service('outside', '10.0.9.1'),
    service('class', '10.0.0.2', { spec: { loadBalancerClass: 'example.com/lb' } }),
  ])
  expect(errors(result)).toEqual([
    expect.stringMatching(/^two status.loadBalancer: loses 10.0.0.1: .*80/),
    expect.stringMatching(/^outside status.loadBalancer: loses 10.0.9.1: .*in no IPAddressPool/),
    expect.stringMatching(/^class status.loadBalancer: loses 10.0.0.2: .*loadBalancerClass/),
  ])
})

it('skips Services that OpenELB ignores, and warns that Carillon will serve them', () => {
  const other = service('other', '192.0.2.1', { annotations: { 'lb.kubesphere.io/v1alpha1': 'other' } })
  const proxied = service('proxied', undefined, {
    annotations: { 'node-proxy.openelb.kubesphere.io/type': 'daemonset' },
  })
  const result = migrate([other, proxied, service('inside', undefined, { spec: { type: 'ClusterIP' } })])
  expect(result.objects).toEqual([])
  expect(fields(result)).toEqual([
    'other spec.loadBalancerClass',
    'proxied metadata.annotations["node-proxy.openelb.kubesphere.io/type"]',
  ])
})

it('keeps the AS numbers, timers and password of a peer', () => {
  const result = migrate([
    own('BgpConf', 'default', { as: 65001, routerId: '192.0.2.1', listenPort: 17900 }),
    own('BgpConf', 'other', { as: 65009 }),
    own('BgpPeer', 'tor', {
      conf: { peerAs: 65002, neighborAddress: '192.0.2.9', authPassword: 'secret', localAs: 65003 },
      ebgpMultihop: { enabled: true, multihopTtl: 5 },
      timers: { config: { holdTime: '30', keepaliveInterval: '10', connectRetry: 'soon' } },
      transport: { passiveMode: true, remotePort: 1790 },
      afiSafis: [{ config: { family: { afi: 'AFI_IP6' } } }],
    }),
    own('BgpPeer', 'down', { conf: { peerAs: 65002, neighborAddress: '192.0.2.8', adminDown: true } }),
    own('BgpPeer', 'empty', {}),
  ])
  expect(specs(result, 'BGPPeer')).toEqual({
    tor: {
      myASN: 65001,
      localASN: 65003,
      peerASN: 65002,
      peerAddress: '192.0.2.9',
      peerPort: 1790,
      holdTime: '30s',
      keepaliveTime: '10s',
      passwordSecret: { name: 'tor-password' },
      dualStackAddressFamily: true,
      ebgpMultiHop: true,
      routerID: '192.0.2.1',
    },
  })
  expect(result.objects.find(({ kind }) => kind === 'Secret')).toMatchObject({
    metadata: { name: 'tor-password', namespace: 'metallb-system' },
    stringData: { password: 'secret' },
  })
  expect(parseConfig(read(result)).config.peers).toMatchObject([{ password: 'secret', passive: true }])
  expect(fields(result)).toEqual([
    'other metadata.name',
    'default spec.listenPort',
    'tor spec.ebgpMultihop.multihopTtl',
    'tor spec.timers.config.connectRetry',
    'down spec.conf.adminDown',
    'empty spec.conf.neighborAddress',
  ])
})

it('creates one peer per rack AS number, limited to the nodes of that rack', () => {
  const racks = { as: 65000, asPerRack: { leaf1: 65001, leaf2: 65002 } }
  const rack = 'openelb.kubesphere.io/rack'
  const conf = { peerAs: 65100, neighborAddress: '192.0.2.9' }
  const items = [
    own('BgpConf', 'default', racks),
    own('BgpPeer', 'all', { conf }),
    own('BgpPeer', 'one', {
      conf: { ...conf, neighborAddress: '192.0.2.8' },
      nodeSelector: { matchLabels: { [rack]: 'leaf1' } },
    }),
  ]
  const result = migrate([{ apiVersion: 'v1', kind: 'List', items }])
  expect(result.notes).toEqual([])
  const { peers, problems } = { ...parseConfig(read(result)).config, ...parseConfig(read(result)) }
  expect(problems).toEqual([])
  const asOf = (name: string, labels: object): readonly number[] =>
    peers
      .filter(peer => peer.name.startsWith(name))
      .filter(
        peer =>
          peer.nodeSelectors.length === 0 || peer.nodeSelectors.some(one => one.matches(labels as never)),
      )
      .map(peer => peer.myAsn)
  expect(asOf('all', { [rack]: 'leaf1' })).toEqual([65001])
  expect(asOf('all', { [rack]: 'leaf2' })).toEqual([65002])
  expect(asOf('all', { [rack]: 'leaf3' })).toEqual([65000])
  expect(asOf('all', {})).toEqual([65000])
  expect(asOf('one', { [rack]: 'leaf1' })).toEqual([65001])
  expect(asOf('one', { [rack]: 'leaf2' })).toEqual([])
})

it('reports an object in place of a timer or a rack, also if its keys are the names of methods', () => {
  const odd = { toString: 0, valueOf: 0 }
  const conf = { peerAs: 65100, neighborAddress: '192.0.2.9' }
  const inRacks = { key: 'openelb.kubesphere.io/rack', operator: 'In', values: [odd, 'leaf1'] }
  const result = migrate([
    own('BgpConf', 'default', { as: 65000 }),
    own('BgpPeer', 'timer', { conf, timers: { config: { holdTime: odd } } }),
    own('BgpPeer', 'rack', {
      conf: { ...conf, neighborAddress: '192.0.2.8' },
      nodeSelector: { matchExpressions: [inRacks, { key: 'edge', operator: 'Exists' }] },
    }),
  ])
  expect(specs(result, 'BGPPeer').timer).toEqual({ myASN: 65000, peerASN: 65100, peerAddress: '192.0.2.9' })
  expect(result.notes[0]).toMatchObject({
    field: 'spec.timers.config.holdTime',
    message: expect.stringContaining('{"toString":0,"valueOf":0}'),
  })
  expect(fields(result)).toEqual([
    'timer spec.timers.config.holdTime',
    'rack spec.nodeSelector',
    'rack spec.nodeSelectors[0].matchExpressions[0].values[0]',
  ])
})

it('assigns new Services from the pools that OpenELB prefers', () => {
  const shop = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels: { team: 'web' } } }
  const result = migrate([
    eip('b-later', { address: '10.0.0.0/28', namespaces: ['shop'], priority: 1 }),
    eip('z-first', { address: '10.0.1.0/28', namespaceSelector: { team: 'web' } }),
    eip('rest', { address: '10.0.2.0/28' }, isDefault),
    shop,
  ])
  const fresh = [service('new', undefined, { namespace: 'shop' }), service('new')]
  const snapshot = read(result, [shop, ...fresh])
  const { config } = parseConfig(snapshot)
  const { services } = new Allocator({ standalone: true }).update({ ...snapshot, config })
  expect(services.get('shop/new')?.pool).toBe('z-first')
  expect(services.get('default/new')?.pool).toBe('rest')
})
