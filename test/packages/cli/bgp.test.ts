import { describe, expect, it } from 'vitest'
import { asYaml, carillon, type Planned, planOf, runOnFiles } from './carillon.ts'
import {
  bgp,
  community,
  dual,
  endpoint,
  l2,
  type Manifest,
  node,
  oldPeer,
  peer,
  pool,
  service,
  slice,
  v6,
} from './manifests.ts'

/** Summarizes the BGP announcements by node and peer, followed by the reason of each node that does not announce. */
function summarizeAnnouncements({ services }: Planned, name = 'web'): string {
  const planned = services.find(candidate => candidate.name === name)
  const announcements = planned?.announcements.flatMap(found => {
    if (found.protocol !== 'bgp') return []
    const pref = found.localPref === 0 ? '' : ` pref=${found.localPref}`
    const communities = found.communities.length === 0 ? '' : ` ${found.communities.join(',')}`
    return `${found.prefix}@${found.node}>${found.peer}${pref}${communities}`
  })
  const silent = planned?.silent.flatMap(({ protocol, node, because }) =>
    protocol === 'bgp' ? `${node}:${because}` : [],
  )
  return [...(announcements ?? []), ...(silent ?? [])].join('; ')
}

type Row = readonly [title: string, manifests: readonly Manifest[], expected: string, ...flags: string[]]

function testCases(rows: readonly Row[]): void {
  for (const [title, manifests, expected, ...flags] of rows) {
    it(title, async () => {
      const plan = await planOf(manifests, ...flags)
      expect(plan.problems.filter(({ severity }) => severity === 'error')).toEqual([])
      expect(summarizeAnnouncements(plan)).toBe(expected)
      expect(plan.code).toBe(0)
    })
  }
}

const vip = '10.20.30.1'
const here = pool('p', ['10.20.30.0/24', 'fc00::/120'])
const at = (address: string, more: Parameters<typeof service>[1] = {}): Manifest =>
  service('web', { ...more, asks: { loadBalancerIPs: address, ...more.asks } })
const web = at(vip)
const served = slice('web', [endpoint('a')])
const [a, b, c] = ['a', 'b', 'c'].map(n => node(n, { labels: { n } })) as [Manifest, Manifest, Manifest]
const on = (...names: readonly string[]): object => ({
  nodeSelectors: names.map(n => ({ matchLabels: { n } })),
})
const app = (name: string): object => ({ serviceSelectors: [{ matchLabels: { app: name } }] })
const exclude = { 'node.kubernetes.io/exclude-from-external-load-balancers': '' }
const all = (word: string): string => ['a', 'b'].map(name => `${name}:${word}`).join('; ')
const both = `${vip}/32@a>tor; ${vip}/32@b>tor`

describe('carillon plan: BGP announcing nodes', () => {
  const local = { spec: { externalTrafficPolicy: 'Local' } }
  // If the input has no EndpointSlice at all, every Service is assumed to have endpoints.
  const ofAnother = slice('another', [endpoint('a')])
  testCases([
    [
      'every node announces if the Service has an endpoint on any node',
      [here, bgp(), peer(), a, b, web, served],
      both,
    ],
    [
      'no node announces a Service without endpoints',
      [here, bgp(), peer(), a, b, web, ofAnother],
      all('noEndpoints'),
    ],
    [
      'ignores an endpoint without an address, unlike layer 2',
      [here, bgp(), peer(), a, b, web, slice('web', [{ addresses: [], nodeName: 'a', conditions: {} }])],
      all('noEndpoints'),
    ],
    [
      'counts an endpoint that is serving but not ready',
      [here, bgp(), peer(), a, b, web, slice('web', [endpoint('c', { ready: false, serving: true })])],
      both,
    ],
    [
      'only nodes with an endpoint announce under externalTrafficPolicy Local',
      [here, bgp(), peer(), a, b, at(vip, local), served],
      `${vip}/32@a>tor; b:noLocalEndpoints`,
    ],
    [
      'all nodes report noLocalEndpoints under externalTrafficPolicy Local without endpoints',
      [here, bgp(), peer(), a, b, at(vip, local), ofAnother],
      all('noLocalEndpoints'),
    ],
    [
      'reports notOwner for a node that no advertisement of the pool selects',
      [here, bgp(on('a')), peer(), a, b, web, served],
      `${vip}/32@a>tor; b:notOwner`,
    ],
    [
      'reports noMatchingAdvertisement for a node whose advertisements do not select the Service',
      [here, bgp(on('a')), bgp({ ...on('b'), ...app('db') }, 'db'), peer(), a, b, c, web, served],
      `${vip}/32@a>tor; b:noMatchingAdvertisement; c:notOwner`,
    ],
    [
      'announces a Service that matches the serviceSelectors of an advertisement',
      [here, bgp(app('web')), peer(), a, b, at(vip, { labels: { app: 'web' } }), served],
      both,
    ],
    [
      'a node with the NetworkUnavailable condition does not announce',
      [
        here,
        bgp(),
        peer(),
        a,
        node('b', { conditions: [{ type: 'NetworkUnavailable', status: 'True' }] }),
        web,
        served,
      ],
      `${vip}/32@a>tor; b:nodeNetworkUnavailable`,
    ],
    [
      'a node with the exclude-from-external-load-balancers label does not announce',
      [here, bgp(), peer(), a, node('b', { labels: exclude }), web, served],
      `${vip}/32@a>tor; b:nodeLabeledExcludeBalancers`,
    ],
    [
      'an excluded node announces with --ignore-exclude-lb',
      [here, bgp(), peer(), a, node('b', { labels: exclude }), web, served],
      both,
      '--ignore-exclude-lb',
    ],
    [
      'reports NetworkUnavailable before the exclude label, and the label before missing endpoints',
      [
        here,
        bgp(),
        peer(),
        node('a', { labels: exclude, conditions: [{ type: 'NetworkUnavailable', status: 'True' }] }),
        node('b', { labels: exclude }),
        web,
      ],
      'a:nodeNetworkUnavailable; b:nodeLabeledExcludeBalancers',
    ],
    [
      'reports notAlive for a node that is down, before any other reason',
      [here, bgp(on('a')), peer(), a, b, web, served],
      `${vip}/32@a>tor; b:notAlive`,
      '--alive',
      'a',
    ],
    [
      'no advertisement selects a member without a Node object',
      [here, bgp(), peer(), a, web, served],
      `${vip}/32@a>tor; z:notOwner`,
      '--alive',
      'a,z',
    ],
    [
      'every member announces in standalone mode, even without EndpointSlices',
      [here, bgp(), peer(), at(vip, { clusterIPs: [], ...local })],
      both,
      '--standalone',
      '--alive',
      'a,b',
    ],
    [
      'lists neither announcements nor reasons without a BGPAdvertisement',
      [here, l2(), peer(), a, b, web, served],
      '',
    ],
    [
      'ignores an advertisement for another pool',
      [here, pool('q', ['10.1.0.0/24']), bgp({ ipAddressPools: ['q'] }), peer(), a, b, web, served],
      '',
    ],
    [
      'announces once if a pool is selected both by name and by label',
      [
        pool('p', ['10.20.30.0/24'], {}, { x: 'y' }),
        bgp({ ipAddressPools: ['p'], ipAddressPoolSelectors: [{ matchLabels: { x: 'y' } }] }),
        peer(),
        a,
        b,
        web,
        served,
      ],
      both,
    ],
    ['does not announce a pending Service', [here, bgp(), peer(), a, b, at('10.99.0.1'), served], ''],
  ])
})

describe('carillon plan: BGP peer selection', () => {
  testCases([
    ['reports noPeer if there is no BGPPeer', [here, bgp(), a, b, web, served], all('noPeer')],
    [
      'advertises to every peer, sorted by name',
      [here, bgp(), peer({ peerAddress: '10.9.9.2' }, 'tor-2'), peer({}, 'tor-1'), a, web, served],
      `${vip}/32@a>tor-1; ${vip}/32@a>tor-2`,
    ],
    [
      'advertises only to the peers that the advertisement lists',
      [
        here,
        bgp({ peers: ['tor-2', 'nobody'] }),
        peer({ peerAddress: '10.9.9.2' }, 'tor-2'),
        peer({}, 'tor-1'),
        a,
        web,
        served,
      ],
      `${vip}/32@a>tor-2`,
    ],
    [
      'reports noPeer if none of the listed peers exists',
      [here, bgp({ peers: ['x'] }), peer(), a, b, web, served],
      all('noPeer'),
    ],
    [
      'uses a peer only on the nodes that it selects',
      [here, bgp(), peer(on('a')), a, b, web, served],
      `${vip}/32@a>tor; b:noPeer`,
    ],
    [
      'each rack advertises to its own peer',
      [here, bgp(), peer(on('a'), 'rack-1'), peer(on('b'), 'rack-2'), a, b, web, served],
      `${vip}/32@a>rack-1; ${vip}/32@b>rack-2`,
    ],
    ['advertises to a v1beta1 peer', [here, bgp(), oldPeer({ holdTime: '0s' }), a, b, web, served], both],
    [
      'does not advertise an IPv6 route to an IPv4 peer',
      [here, bgp(), peer(), a, b, at('fc00::1', { clusterIPs: v6 }), served],
      all('noPeer'),
    ],
    [
      'advertises each address family over the sessions of that family',
      [
        here,
        bgp(),
        peer({}, 'four'),
        peer({ peerAddress: 'fd00::1' }, 'six'),
        a,
        at(`${vip},fc00::1`, { clusterIPs: dual }),
        served,
      ],
      `${vip}/32@a>four; fc00::1/128@a>six`,
    ],
    [
      'advertises both families over a session with dualStackAddressFamily',
      [
        here,
        bgp(),
        peer({ dualStackAddressFamily: true }),
        a,
        at(`${vip},fc00::1`, { clusterIPs: dual }),
        served,
      ],
      `${vip}/32@a>tor; fc00::1/128@a>tor`,
    ],
    [
      'advertises both families over an unnumbered session',
      [
        here,
        bgp(),
        peer({ peerAddress: undefined, interface: 'eth0' }),
        a,
        at(`${vip},fc00::1`, { clusterIPs: dual }),
        served,
      ],
      `${vip}/32@a>tor; fc00::1/128@a>tor`,
    ],
    [
      'announces a dual-stack Service even if only one family has a session',
      [here, bgp(), peer(), a, at(`${vip},fc00::1`, { clusterIPs: dual }), served],
      `${vip}/32@a>tor`,
    ],
  ])
})

describe('carillon plan: BGP prefixes and attributes', () => {
  const names = community('names', ['blue', '65000:7'], ['no-export', '65000:8'])
  testCases([
    [
      'advertises the aggregate prefix of each family',
      [
        here,
        bgp({ aggregationLength: 26, aggregationLengthV6: 124 }),
        peer({ dualStackAddressFamily: true }),
        a,
        at('10.20.30.77,fc00::1f', { clusterIPs: dual }),
        served,
      ],
      '10.20.30.64/26@a>tor; fc00::10/124@a>tor',
    ],
    [
      'advertises both an aggregate and the host route',
      [here, bgp({}, 'one'), bgp({ aggregationLength: 24 }, 'net'), peer(), a, web, served],
      `10.20.30.0/24@a>tor; ${vip}/32@a>tor`,
    ],
    [
      'resolves community names, removes duplicates and sorts numerically',
      [
        here,
        bgp({ communities: ['65000:10', 'blue', 'large:65000:1:2', '65000:9', 'blackhole'] }),
        names,
        peer(),
        a,
        web,
        served,
      ],
      `${vip}/32@a>tor large:65000:1:2,65000:7,65000:9,65000:10,65535:666`,
    ],
    [
      'a name defined in a Community overrides the well-known name',
      [here, bgp({ communities: ['no-export', 'local-as'] }), names, peer(), a, web, served],
      `${vip}/32@a>tor 65000:8,65535:65283`,
    ],
    [
      'merges the communities of two advertisements',
      [
        here,
        bgp({ communities: ['65000:2'], localPref: 5 }, 'one'),
        bgp({ communities: ['65000:1', '65000:2'], localPref: 5 }, 'two'),
        peer(),
        a,
        web,
        served,
      ],
      `${vip}/32@a>tor pref=5 65000:1,65000:2`,
    ],
    [
      'each peer gets the communities of the advertisements that select it',
      [
        here,
        bgp({ communities: ['65000:1'] }, 'all'),
        bgp({ communities: ['65000:2'], peers: ['y'] }, 'some'),
        peer({}, 'x'),
        peer({ peerAddress: '10.9.9.2' }, 'y'),
        a,
        web,
        served,
      ],
      `${vip}/32@a>x 65000:1; ${vip}/32@a>y 65000:1,65000:2`,
    ],
    [
      'each node sends the attributes of the advertisements that select it',
      [
        here,
        bgp({ ...on('a'), localPref: 200, communities: ['65000:1'] }, 'first'),
        bgp({ ...on('b'), localPref: 100 }, 'second'),
        peer(),
        a,
        b,
        web,
        served,
      ],
      `${vip}/32@a>tor pref=200 65000:1; ${vip}/32@b>tor pref=100`,
    ],
  ])
})

describe('carillon plan: conflicting local preferences', () => {
  const labelled = at(vip, { labels: { app: 'web' } })
  const one = (spec: object = {}): Manifest => bgp({ localPref: 100, ...app('web'), ...spec }, 'one')
  const two = (spec: object = {}): Manifest => bgp({ localPref: 200, ...spec }, 'two')
  testCases([
    [
      'no node announces a Service whose advertisements conflict',
      [here, one(), two(), peer(), a, b, labelled, served],
      all('conflictingAdvertisements'),
    ],
    [
      'a conflict affects only the nodes that both advertisements select',
      [here, one(on('a')), two(), peer(), a, b, labelled, served],
      `${vip}/32@b>tor pref=200; a:conflictingAdvertisements`,
    ],
    [
      'there is no conflict for a Service that only one advertisement selects',
      [here, one(), two(), peer(), a, b, web, served],
      `${vip}/32@a>tor pref=200; ${vip}/32@b>tor pref=200`,
    ],
    [
      'there is no conflict between advertisements for different peers',
      [
        here,
        one({ peers: ['x'] }),
        two({ peers: ['y'] }),
        peer({}, 'x'),
        peer({ peerAddress: '10.9.9.2' }, 'y'),
        a,
        labelled,
        served,
      ],
      `${vip}/32@a>x pref=100; ${vip}/32@a>y pref=200`,
    ],
    [
      'an unset localPref conflicts with an explicit localPref',
      [here, one(), two({ localPref: 0 }), peer(), a, b, labelled, served],
      all('conflictingAdvertisements'),
    ],
    [
      'reports the conflict before the exclude label of the node',
      [here, one(), two(), peer(), node('a', { labels: exclude }), labelled, served],
      'a:conflictingAdvertisements',
    ],
    [
      'the higher localPref wins when two Services share an IP',
      [
        here,
        one(),
        bgp({ localPref: 300, communities: ['65000:3'], ...app('db') }, 'three'),
        peer(),
        a,
        at(vip, { labels: { app: 'web' }, asks: { 'allow-shared-ip': 'k' }, ports: ['TCP/80'] }),
        service('db', {
          labels: { app: 'db' },
          asks: { loadBalancerIPs: vip, 'allow-shared-ip': 'k' },
          ports: ['TCP/81'],
        }),
        served,
        slice('db', [endpoint('a')]),
      ],
      `${vip}/32@a>tor pref=300 65000:3`,
    ],
  ])
})

describe('carillon plan: BGP output', () => {
  it('sorts announcements by protocol, prefix, node and peer, and lists layer 2 alongside BGP', async () => {
    const { services } = await planOf([here, l2(), bgp(), peer(), a, b, web, served])
    expect(services[0]?.announcements).toEqual([
      { protocol: 'bgp', prefix: `${vip}/32`, node: 'a', peer: 'tor', localPref: 0, communities: [] },
      { protocol: 'bgp', prefix: `${vip}/32`, node: 'b', peer: 'tor', localPref: 0, communities: [] },
      { protocol: 'layer2', address: vip, node: expect.stringMatching(/^[ab]$/), interfaces: 'all' },
    ])
    expect(services[0]?.silent).toMatchObject([{ protocol: 'layer2', because: 'notOwner' }])
  })

  it('prints BGP announcements and reasons in the table', async () => {
    const files = { 'all.yaml': asYaml([here, bgp({ peers: ['tor'] }), peer(), a, b, c, web, served]) }
    const { out } = await runOnFiles(files, 'plan')
    expect(out).toMatch(/^default\/web +assigned +10\.20\.30\.1 +p +bgp a, b, c to tor$/m)
    const nobody = { 'all.yaml': asYaml([here, bgp({ peers: ['x'] }), peer(), a, b, web, served]) }
    const silent = await runOnFiles(nobody, 'plan')
    expect(silent.out).toMatch(/not announced: noPeer \(2\)$/m)
    expect(silent.out).toMatch(/^noPeer: the node has no BGP session that would carry the routes; check /m)
  })

  it('rejects --bgp-password-file without PEER= and does not echo the value', async () => {
    const answer = await carillon('run', '--manifests', '.', '--bgp-password-file', 'secret')
    expect(answer).toMatchObject({ code: 2, err: expect.stringMatching(/expects PEER=FILE/) })
    expect(answer.err).not.toContain('secret')
  })
})
