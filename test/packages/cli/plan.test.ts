import { describe, expect, it } from 'vitest'
import { type Planned, planOf } from './carillon.ts'
import {
  dual,
  endpoint,
  l2,
  type Manifest,
  namespace,
  node,
  pinned,
  pool,
  service,
  slice,
  v6,
} from './manifests.ts'

/**
 * Summarizes the allocation result of a Service: `10.0.0.1 from a`, `pending NoPools`, `ignored otherClass`,
 * `10.0.0.1 from a but AllocationFailed`.
 */
function summarizeAllocation({ state, addresses, pool, reason }: Planned['services'][number]): string {
  const code = reason?.code ?? ''
  if (state !== 'assigned') return `${state} ${code}`
  return `${addresses.join(' ')} from ${pool}${code === '' ? '' : ` but ${code}`}`
}

const allocationsOf = ({ services }: Planned): Readonly<Record<string, string>> =>
  Object.fromEntries(
    services.map(planned => [
      planned.namespace === 'default' ? planned.name : `${planned.namespace}/${planned.name}`,
      summarizeAllocation(planned),
    ]),
  )

type Row = readonly [
  title: string,
  manifests: readonly Manifest[],
  expected: Readonly<Record<string, string>>,
  ...flags: string[],
]

function testCases(rows: readonly Row[]): void {
  for (const [title, manifests, expected, ...flags] of rows) {
    it(title, async () => {
      const plan = await planOf(manifests, ...flags)
      expect(plan.problems.filter(({ severity }) => severity === 'error')).toEqual([])
      expect(allocationsOf(plan)).toEqual(expected)
      expect(plan.code).toBe(0)
    })
  }
}

const web = (more: Parameters<typeof service>[1] = {}): Manifest => service('web', more)
const asks = (loadBalancerIPs: string, more: object = {}): Manifest =>
  web({ asks: { loadBalancerIPs }, ...more })
const eight = pool('a', ['10.0.0.0/29'])
const twoStacks = pool('both', ['10.0.0.1-10.0.0.2', 'fc00::1-fc00::2'])
const small = (name: string, n: number, spec: object = {}): Manifest => pool(name, [`10.0.${n}.1/32`], spec)
const local = { externalTrafficPolicy: 'Local', selector: { app: 'x' } }

describe('carillon plan: node IPs inside a pool', () => {
  const three = pool('a', ['192.0.2.3-192.0.2.5', 'fc00::3-fc00::5'])
  const nodes = [
    node('work1', { addresses: ['192.0.2.3', 'FC00:0:0::0003'] }),
    node('work2', { addresses: ['::ffff:192.0.2.4'] }),
  ]
  testCases([
    ['skips node IPs when assigning', [three, ...nodes, web()], { web: '192.0.2.5 from a' }],
    [
      'rejects a request for a node IP',
      [three, ...nodes, asks('192.0.2.4')],
      { web: 'pending AllocationFailed' },
    ],
    [
      'a Service that already has a node IP keeps it',
      [three, ...nodes, web({ has: ['192.0.2.3'] })],
      { web: '192.0.2.3 from a but AddressOfNode' },
    ],
  ])

  it('does not announce a node IP, and warns about the pool that contains it', async () => {
    const plan = await planOf([three, l2(), ...nodes, web({ has: ['192.0.2.3'] })], '--standalone')
    const [planned] = plan.services
    expect(planned?.announcements).toEqual([])
    expect(planned?.silent.map(({ node, because }) => `${node} ${because}`)).toEqual([
      'work1 addressOfNode',
      'work2 addressOfNode',
    ])
    expect(planned?.reason?.message).toMatch(/192.0.2.3 of pool "a" is the address of node work1/)
    const held = '192.0.2.3 (node work1), 192.0.2.4 (node work2), fc00::3 (node work1)'
    expect(plan.problems).toMatchObject([
      { severity: 'warning', field: 'spec.addresses', message: expect.stringContaining(held) },
    ])
  })
})

describe('carillon plan: reserved IPs', () => {
  const reserved = {
    ...eight,
    metadata: { name: 'a', annotations: { 'carillon.io/reserved': '10.0.0.0=default/web, nonsense' } },
  }
  const rows: readonly Row[] = [
    [
      'assigns a reserved IP to its Service, not to a Service that is processed earlier',
      [reserved, service('api'), web()],
      { api: '10.0.0.1 from a', web: '10.0.0.0 from a' },
    ],
    [
      'rejects a request for an IP that is reserved for another Service',
      [reserved, service('api', { asks: { loadBalancerIPs: '10.0.0.0' } })],
      { api: 'pending AllocationFailed' },
    ],
  ]
  testCases([
    ...rows,
    ...rows.map(([title, ...rest]): Row => [`${title}, in standalone mode`, ...rest, '--standalone']),
  ])
})

describe('carillon plan: pools with carillon.io/prefix-of', () => {
  const home = {
    ...pool('home', ['::1:0/112']),
    metadata: { name: 'home', annotations: { 'carillon.io/prefix-of': 'eth0' } },
  }
  const six = { clusterIPs: v6 }
  const before = service('api', { ...six, has: ['2001:db8:1::1:7', '2001:db8:2::1:7'] })
  testCases([
    [
      'assigns only the suffix if no assigned IP reveals the prefix',
      [home, web(six)],
      { web: '::1:0 from home' },
    ],
    [
      'uses the prefixes of the IPs that other Services of the pool have',
      [home, before, web(six)],
      {
        api: '2001:db8:1::1:7 2001:db8:2::1:7 from home',
        web: '2001:db8:1::1:0 2001:db8:2::1:0 from home',
      },
    ],
  ])
})

describe('carillon plan: Service type and class', () => {
  testCases([
    ['assigns an IP to a LoadBalancer Service', [eight, web()], { web: '10.0.0.0 from a' }],
    [
      'ignores a NodePort Service',
      [eight, web({ spec: { type: 'NodePort' } })],
      { web: 'ignored notLoadBalancer' },
    ],
    [
      'ignores a Service of another loadBalancerClass',
      [eight, web({ spec: { loadBalancerClass: 'x' } })],
      { web: 'ignored otherClass' },
    ],
    [
      'assigns an IP to a Service whose class matches --lb-class',
      [eight, web({ spec: { loadBalancerClass: 'x' } })],
      { web: '10.0.0.0 from a' },
      '--lb-class',
      'x',
    ],
    [
      'ignores a Service without a class if --lb-class is set',
      [eight, web()],
      { web: 'ignored otherClass' },
      '--lb-class',
      'x',
    ],
    [
      'does not assign an IP that a Service of another class holds',
      [small('a', 0), web({ spec: { loadBalancerClass: 'x' }, has: ['10.0.0.1'] }), service('new')],
      { web: 'ignored otherClass', new: 'pending AllocationFailed' },
    ],
  ])
})

describe('carillon plan: pending Services', () => {
  testCases([
    ['a Service is pending if there is no pool', [web()], { web: 'pending NoPools' }],
    [
      'a headless Service is pending',
      [eight, web({ clusterIPs: ['None'] })],
      { web: 'pending NoClusterIPs' },
    ],
    [
      'a Service with an invalid cluster IP is pending',
      [eight, web({ clusterIPs: ['what'] })],
      { web: 'pending NoClusterIPs' },
    ],
    [
      'a Service is pending if the pool is full',
      [small('a', 0), service('first', { has: ['10.0.0.1'] }), web()],
      { first: '10.0.0.1 from a', web: 'pending AllocationFailed' },
    ],
    [
      'a Service is pending if it requests an unknown pool',
      [eight, web({ asks: { 'address-pool': 'b' } })],
      { web: 'pending AllocationFailed' },
    ],
    [
      'a Service is pending if it requests an IP outside all pools',
      [eight, asks('10.1.0.1')],
      { web: 'pending AllocationFailed' },
    ],
    [
      'a Service is pending if it requests IPs from two pools',
      [eight, pool('b', ['fc00::/120']), asks('10.0.0.1,fc00::1', { clusterIPs: dual })],
      { web: 'pending AllocationFailed' },
    ],
    [
      'a Service is pending if the pool of the requested IP excludes its namespace',
      [pinned('a', ['10.0.0.0/29'], { namespaces: ['other'] }), asks('10.0.0.1')],
      { web: 'pending AllocationFailed' },
    ],
    [
      'a Service is pending if it requests an IP of the wrong family',
      [eight, asks('10.0.0.1', { clusterIPs: v6 })],
      { web: 'pending FamilyMismatch' },
    ],
    [
      'a dual-stack Service is pending if it requests only one IP',
      [twoStacks, asks('10.0.0.1', { clusterIPs: dual })],
      { web: 'pending FamilyMismatch' },
    ],
    [
      'a Service is pending if the requested IP is in use',
      [eight, service('first', { has: ['10.0.0.1'] }), asks('10.0.0.1')],
      { first: '10.0.0.1 from a', web: 'pending AllocationFailed' },
    ],
    [
      'a RequireDualStack Service with one cluster IP is pending',
      [twoStacks, web({ spec: { ipFamilyPolicy: 'RequireDualStack' } })],
      { web: 'pending NotEnoughClusterIPs' },
    ],
    [
      'a Service is pending if no pool has its IP family',
      [eight, web({ clusterIPs: v6 })],
      { web: 'pending AllocationFailed' },
    ],
    [
      'a Service is pending if it sets both loadBalancerIP and the loadBalancerIPs annotation',
      [eight, asks('10.0.0.1', { spec: { loadBalancerIP: '10.0.0.1' } })],
      { web: 'pending LoadBalancerFailed' },
    ],
    [
      'a Service is pending if it requests a malformed IP',
      [eight, asks('ten')],
      { web: 'pending LoadBalancerFailed' },
    ],
    [
      'a Service is pending if it requests two IPs of the same family',
      [eight, asks('10.0.0.1,10.0.0.2', { clusterIPs: dual })],
      { web: 'pending LoadBalancerFailed' },
    ],
    [
      'a Service is pending if the requested IP is not in the requested pool',
      [
        eight,
        small('b', 1),
        asks('10.0.1.1', { asks: { loadBalancerIPs: '10.0.1.1', 'address-pool': 'a' } }),
      ],
      { web: 'pending AllocationFailed' },
    ],
  ])
})

describe('carillon plan: requested IPs and pools', () => {
  testCases([
    ['assigns the IP requested by annotation', [eight, asks('10.0.0.5')], { web: '10.0.0.5 from a' }],
    [
      'assigns the IP requested by spec.loadBalancerIP',
      [eight, web({ spec: { loadBalancerIP: '10.0.0.5' } })],
      { web: '10.0.0.5 from a' },
    ],
    [
      'accepts a non-canonical IPv6 address',
      [twoStacks, asks('FC00:0::0002', { clusterIPs: v6 })],
      { web: 'fc00::2 from both' },
    ],
    [
      'accepts the legacy metallb.universe.tf annotation prefix',
      [eight, web({ asks: { 'metallb.universe.tf/loadBalancerIPs': '10.0.0.5' } })],
      { web: '10.0.0.5 from a' },
    ],
    [
      'assigns from the requested pool',
      [eight, small('b', 1), web({ asks: { 'address-pool': 'b' } })],
      { web: '10.0.1.1 from b' },
    ],
    [
      'assigns from a requested pool that has autoAssign false',
      [eight, small('b', 1, { autoAssign: false }), web({ asks: { 'address-pool': 'b' } })],
      { web: '10.0.1.1 from b' },
    ],
    [
      'keeps two requested IPs in the requested order',
      [twoStacks, asks('fc00::1,10.0.0.1', { clusterIPs: dual })],
      { web: 'fc00::1 10.0.0.1 from both' },
    ],
    [
      'serves a request for a specific IP before automatic assignments',
      [small('a', 0), service('any'), service('asker', { asks: { loadBalancerIPs: '10.0.0.1' } })],
      { any: 'pending AllocationFailed', asker: '10.0.0.1 from a' },
    ],
  ])
})

describe('carillon plan: pool order', () => {
  const rule = (priority?: number, more: object = {}): object => ({
    ...(priority === undefined ? {} : { priority }),
    namespaces: ['default'],
    ...more,
  })
  testCases([
    [
      'picks the first pool by name if priorities are equal',
      [small('b', 1), small('a', 0), web()],
      { web: '10.0.0.1 from a' },
    ],
    [
      'prefers a pool with matching serviceAllocation rules',
      [small('a', 0), pinned('b', ['10.0.1.1/32'], rule()), web()],
      { web: '10.0.1.1 from b' },
    ],
    [
      'prefers the pool with the lower priority number',
      [pinned('a', ['10.0.0.1/32'], rule(20)), pinned('b', ['10.0.1.1/32'], rule(10)), web()],
      { web: '10.0.1.1 from b' },
    ],
    [
      'ranks priority 0 last',
      [pinned('a', ['10.0.0.1/32'], rule(0)), pinned('b', ['10.0.1.1/32'], rule(100)), web()],
      { web: '10.0.1.1 from b' },
    ],
    [
      'falls back to an unrestricted pool when the matching pools are full',
      [small('z', 9), pinned('b', ['10.0.1.1/32'], rule()), service('first', { has: ['10.0.1.1'] }), web()],
      { first: '10.0.1.1 from b', web: '10.0.9.1 from z' },
    ],
    [
      'does not fall back to a pool whose serviceAllocation does not match',
      [
        small('a', 0),
        pinned('b', ['10.0.1.1/32'], { namespaces: ['other'] }),
        service('first', { has: ['10.0.0.1'] }),
        web(),
      ],
      { first: '10.0.0.1 from a', web: 'pending AllocationFailed' },
    ],
    [
      'matches a pool by namespace labels',
      [
        small('a', 0),
        namespace('default', { team: 'x' }),
        pinned('b', ['10.0.1.1/32'], { namespaceSelectors: [{ matchLabels: { team: 'x' } }] }),
        web(),
      ],
      { web: '10.0.1.1 from b' },
    ],
    [
      'requires both the namespace and the Service labels to match',
      [
        small('a', 0),
        pinned('b', ['10.0.1.1/32'], {
          namespaces: ['default'],
          serviceSelectors: [{ matchLabels: { a: 'b' } }],
        }),
        web(),
      ],
      { web: '10.0.0.1 from a' },
    ],
  ])
})

describe('carillon plan: dual-stack Services', () => {
  const prefer = { ipFamilyPolicy: 'PreferDualStack' }
  const require = { ipFamilyPolicy: 'RequireDualStack' }
  const six = pool('six', ['fc00:6::1/128'])
  testCases([
    [
      'assigns both families from one pool, IPv4 first',
      [twoStacks, web({ clusterIPs: dual, spec: require })],
      { web: '10.0.0.1 fc00::1 from both' },
    ],
    [
      'never combines IPs from two pools',
      [small('a', 4), six, web({ clusterIPs: dual, spec: require })],
      { web: 'pending AllocationFailed' },
    ],
    [
      'PreferDualStack picks a dual-stack pool over an earlier single-stack pool',
      [small('a', 4), twoStacks, web({ clusterIPs: dual, spec: prefer })],
      { web: '10.0.0.1 fc00::1 from both' },
    ],
    [
      'PreferDualStack falls back to the primary family',
      [small('a', 4), six, web({ clusterIPs: dual, spec: prefer })],
      { web: '10.0.4.1 from a' },
    ],
    [
      'a Service that changed its IP family gets an IP of the new family',
      [twoStacks, web({ clusterIPs: v6, has: ['10.0.0.2'] })],
      { web: 'fc00::1 from both' },
    ],
  ])
})

describe('carillon plan: IP sharing', () => {
  const shared = (name: string, key: string, more: Parameters<typeof service>[1] = {}): Manifest =>
    service(name, { ...more, asks: { 'allow-shared-ip': key, loadBalancerIPs: '10.0.0.1', ...more.asks } })
  const singleIpPool = small('a', 0)
  const both = { x: '10.0.0.1 from a', y: '10.0.0.1 from a' }
  const refused = { x: '10.0.0.1 from a', y: 'pending AllocationFailed' }
  testCases([
    [
      'Services with the same key and different ports share an IP',
      [singleIpPool, shared('x', 'k'), shared('y', 'k', { ports: ['TCP/443'] })],
      both,
    ],
    [
      'Services with the same port cannot share an IP',
      [singleIpPool, shared('x', 'k'), shared('y', 'k')],
      refused,
    ],
    [
      'Services with different keys cannot share an IP',
      [singleIpPool, shared('x', 'k'), shared('y', 'l', { ports: ['TCP/443'] })],
      refused,
    ],
    [
      'Local Services with different selectors cannot share an IP',
      [
        singleIpPool,
        shared('x', 'k', { spec: local }),
        shared('y', 'k', { ports: ['TCP/443'], spec: { ...local, selector: { app: 'y' } } }),
      ],
      refused,
    ],
    [
      'a Local and a Cluster Service cannot share an IP',
      [singleIpPool, shared('x', 'k', { spec: local }), shared('y', 'k', { ports: ['TCP/443'] })],
      refused,
    ],
    [
      'the first Service keeps an IP that two Services hold without a sharing key',
      [eight, service('x', { has: ['10.0.0.1'] }), service('y', { has: ['10.0.0.1'] })],
      { x: '10.0.0.1 from a', y: '10.0.0.0 from a' },
    ],
  ])
})

describe('carillon plan: changes to a Service that has an IP', () => {
  const withAddress = (more: Parameters<typeof service>[1] = {}): Manifest =>
    web({ has: ['10.0.0.3'], ...more })
  const other = service('other', { has: ['10.0.0.5'] })
  testCases([
    ['keeps the IP if nothing changed', [eight, withAddress()], { web: '10.0.0.3 from a' }],
    [
      'moves to a newly requested IP that is free',
      [eight, withAddress({ asks: { loadBalancerIPs: '10.0.0.6' } })],
      { web: '10.0.0.6 from a' },
    ],
    [
      'keeps the current IP if the newly requested IP is in use',
      [eight, other, withAddress({ asks: { loadBalancerIPs: '10.0.0.5' } })],
      { other: '10.0.0.5 from a', web: '10.0.0.3 from a but AllocationFailed' },
    ],
    [
      'keeps the current IP if the request is malformed',
      [eight, withAddress({ asks: { loadBalancerIPs: 'x' } })],
      { web: '10.0.0.3 from a but LoadBalancerFailed' },
    ],
    [
      'assigns another IP if ports on a shared IP conflict',
      [
        eight,
        service('other', { has: ['10.0.0.3'], asks: { 'allow-shared-ip': 'k' } }),
        withAddress({ asks: { 'allow-shared-ip': 'k' } }),
      ],
      { other: '10.0.0.3 from a', web: '10.0.0.0 from a' },
    ],
    [
      'releases the IP of a Service that became a ClusterIP Service',
      [small('a', 0), service('first', { has: ['10.0.0.1'], spec: { type: 'ClusterIP' } }), web()],
      { first: 'ignored notLoadBalancer', web: '10.0.0.1 from a' },
    ],
    [
      'assigns from another pool if the pool was deleted',
      [small('b', 1), withAddress()],
      { web: '10.0.1.1 from b' },
    ],
    [
      'keeps the IP if the pool was renamed',
      [pool('renamed', ['10.0.0.0/29']), withAddress()],
      { web: '10.0.0.3 from renamed' },
    ],
    ['the Service becomes pending if all pools were deleted', [withAddress()], { web: 'pending NoPools' }],
    [
      'restores existing assignments before assigning new IPs',
      [small('a', 0), service('aaa'), web({ has: ['10.0.0.1'] })],
      { aaa: 'pending AllocationFailed', web: '10.0.0.1 from a' },
    ],
  ])
})

describe('carillon plan: pool counters', () => {
  const figures: readonly (readonly [
    string,
    readonly Manifest[],
    readonly [number, number, number, number],
  ])[] = [
    ['counts each assigned IP', [eight, service('x'), service('y')], [2, 0, 6, 0]],
    [
      'counts a shared IP once',
      [
        eight,
        ...['1', '2'].map(n =>
          service(`s${n}`, {
            ports: [`TCP/${n}`],
            asks: { 'allow-shared-ip': 'k', loadBalancerIPs: '10.0.0.1' },
          }),
        ),
      ],
      [1, 0, 7, 0],
    ],
    [
      'avoidBuggyIPs excludes two IPs of a /24',
      [pool('a', ['10.0.0.0/24'], { avoidBuggyIPs: true })],
      [0, 0, 254, 0],
    ],
    ['caps the size of a huge IPv6 block', [pool('a', ['fc00::/64'])], [0, 0, 0, Number.MAX_SAFE_INTEGER]],
  ]
  it.each(figures)('%s', async (_, manifests, [assignedIPv4, assignedIPv6, availableIPv4, availableIPv6]) => {
    const { pools } = await planOf(manifests)
    expect(pools).toEqual([
      { name: pools[0]?.name, assignedIPv4, assignedIPv6, availableIPv4, availableIPv6 },
    ])
  })

  it('sorts pools by name', async () => {
    const { pools } = await planOf([small('b', 1), small('a', 2), small('a-b', 3)])
    expect(pools.map(({ name }) => name)).toEqual(['a', 'a-b', 'b'])
  })
})

const four = ['node-a', 'node-b', 'node-c', 'node-d'].map(name => node(name))
const vip = '10.20.30.1'
const here = pool('p', ['10.20.30.0/24', '192.168.1.240/31', 'fc00:f853:ccd:e799::/120'])
const at = (address: string, more: Parameters<typeof service>[1] = {}): Manifest =>
  service('web', { ...more, asks: { loadBalancerIPs: address, ...more.asks } })
const served = slice('web', [endpoint('node-a')])

/** Summarizes the layer 2 announcements, followed by the reason of each node that does not announce. */
function summarizeAnnouncements({ services }: Planned, name = 'web'): string {
  const planned = services.find(candidate => candidate.name === name)
  const announcements = planned?.announcements.flatMap(found => {
    if (found.protocol !== 'layer2') return []
    const { address, node, interfaces } = found
    return `${address}@${node}${interfaces === 'all' ? '' : `[${interfaces.join(',')}]`}`
  })
  const silent = planned?.silent.map(({ node, because }) => `${node.replace('node-', '')}:${because}`)
  return [...(announcements ?? []), ...(silent ?? [])].join(' ')
}

describe('carillon plan: layer 2 election', () => {
  type ElectionCase = readonly [string, readonly Manifest[], string, ...string[]]
  const silentAll = (because: string): string => ['a', 'b', 'c', 'd'].map(n => `${n}:${because}`).join(' ')
  const only = (...names: readonly string[]): object => ({
    nodeSelectors: names.map(name => ({ matchLabels: { n: name } })),
  })
  const labelled = ['a', 'b', 'c', 'd'].map(n => node(`node-${n}`, { labels: { n } }))
  const prefers = (...pairs: readonly (readonly [number, string])[]): object => ({
    preferredNodeSelectors: pairs.map(([weight, n]) => ({ weight, preference: { matchLabels: { n } } })),
  })
  const localWeb = at(vip, { spec: { externalTrafficPolicy: 'Local' } })
  const rows: readonly ElectionCase[] = [
    [
      'elects node-b for 10.20.30.1',
      [here, l2(), ...four, at(vip), served],
      `${vip}@node-b a:notOwner c:notOwner d:notOwner`,
    ],
    [
      'elects node-c for 10.20.30.2',
      [here, l2(), ...four, at('10.20.30.2'), served],
      '10.20.30.2@node-c a:notOwner b:notOwner d:notOwner',
    ],
    [
      'elects node-a for 192.168.1.240',
      [here, l2(), ...four, at('192.168.1.240'), served],
      '192.168.1.240@node-a b:notOwner c:notOwner d:notOwner',
    ],
    [
      'elects node-d for 192.168.1.241',
      [here, l2(), ...four, at('192.168.1.241'), served],
      '192.168.1.241@node-d a:notOwner b:notOwner c:notOwner',
    ],
    [
      'hashes the canonical form of an IPv6 address and elects node-d',
      [here, l2(), ...four, at('FC00:F853:0CCD:E799:0::1', { clusterIPs: v6 }), served],
      'fc00:f853:ccd:e799::1@node-d a:notOwner b:notOwner c:notOwner',
    ],
    [
      'elects the next node in the failover order when the owner is down',
      [here, l2(), ...four, at(vip), served],
      `${vip}@node-c a:notOwner b:notAlive d:notOwner`,
      '--alive',
      'node-a,node-c,node-d',
    ],
    [
      'elects no node if all nodes are down',
      [here, l2(), ...four, at(vip), served],
      silentAll('notAlive'),
      '--alive',
      '',
    ],
    [
      'no advertisement selects a member without a Node object',
      [here, l2(), node('node-a'), at(vip), served],
      `${vip}@node-a z:noMatchingAdvertisement`,
      '--alive',
      'node-a,node-z',
    ],
    [
      'elects iris2 over iris1',
      [here, l2(), node('iris1'), node('iris2'), at(vip), served],
      `${vip}@iris2 iris1:notOwner`,
    ],
    [
      'does not announce a Service whose only endpoint is not ready',
      [here, l2(), ...four, at(vip), slice('web', [endpoint('node-a', { ready: false })])],
      silentAll('noEndpoints'),
    ],
    [
      'ignores endpoints in another namespace',
      [here, l2(), node('node-a'), at(vip), slice('web', [endpoint('node-a')], { namespace: 'other' })],
      'a:noEndpoints',
    ],
    [
      'lists neither announcements nor reasons without an advertisement',
      [here, ...four, at(vip), served],
      '',
    ],
    [
      'an advertisement selects a pool by name',
      [here, l2({ ipAddressPools: ['p', 'unknown'] }), node('node-a'), at(vip), served],
      `${vip}@node-a`,
    ],
    [
      'an advertisement selects a pool by label',
      [
        pool('p', ['10.20.30.0/24'], {}, { x: 'y' }),
        l2({ ipAddressPoolSelectors: [{ matchLabels: { x: 'y' } }] }),
        node('node-a'),
        at(vip),
        served,
      ],
      `${vip}@node-a`,
    ],
    [
      'an advertisement selects nodes by label',
      [here, l2(only('a', 'd')), ...labelled, at(vip), served],
      `${vip}@node-a b:noMatchingAdvertisement c:noMatchingAdvertisement d:notOwner`,
    ],
    [
      'does not announce a Service that the serviceSelectors do not match',
      [here, l2({ serviceSelectors: [{ matchLabels: { a: 'b' } }] }), node('node-a'), at(vip), served],
      'a:noMatchingAdvertisement',
    ],
    [
      'does not announce a shared IP through an advertisement with serviceSelectors',
      [
        here,
        l2({ serviceSelectors: [{ matchLabels: { a: 'b' } }] }),
        node('node-a'),
        at(vip, { labels: { a: 'b' }, asks: { 'allow-shared-ip': 'k' } }),
        served,
      ],
      'a:sharedIPWithServiceSelector',
    ],
    [
      'skips a node with the NetworkUnavailable condition',
      [
        here,
        l2(),
        node('node-a'),
        node('node-b', { conditions: [{ type: 'NetworkUnavailable', status: 'True' }] }),
        at(vip),
        served,
      ],
      `${vip}@node-a b:nodeNetworkUnavailable`,
    ],
    [
      'skips a node with the exclude-from-external-load-balancers label',
      [
        here,
        l2(),
        node('node-a'),
        node('node-b', { labels: { 'node.kubernetes.io/exclude-from-external-load-balancers': '' } }),
        at(vip),
        served,
      ],
      `${vip}@node-a b:nodeLabeledExcludeBalancers`,
    ],
    [
      'elects an excluded node with --ignore-exclude-lb',
      [
        here,
        l2(),
        node('node-a'),
        node('node-b', { labels: { 'node.kubernetes.io/exclude-from-external-load-balancers': '' } }),
        at(vip),
        served,
      ],
      `${vip}@node-b a:notOwner`,
      '--ignore-exclude-lb',
    ],
    [
      'only nodes with an endpoint are eligible under externalTrafficPolicy Local',
      [here, l2(), ...four, localWeb, slice('web', [endpoint('node-a'), endpoint('node-d')])],
      `${vip}@node-a b:noLocalEndpoints c:noLocalEndpoints d:notOwner`,
    ],
    [
      'sums preference weights across advertisements',
      [
        here,
        l2(prefers([20, 'a'])),
        l2(prefers([15, 'd']), 'l3'),
        l2({ ...prefers([15, 'd']), interfaces: ['eth9'] }, 'l4'),
        ...labelled,
        at(vip),
        served,
      ],
      `${vip}@node-d a:notOwner b:notOwner c:notOwner`,
    ],
    [
      'a preference does not make a node eligible',
      [here, l2({ ...only('a'), ...prefers([100, 'b']) }), ...labelled, at(vip), served],
      `${vip}@node-a b:noMatchingAdvertisement c:noMatchingAdvertisement d:noMatchingAdvertisement`,
    ],
    [
      'uses the union of the interfaces of several advertisements',
      [
        here,
        l2({ interfaces: ['eth1'] }),
        l2({ interfaces: ['eth0', 'eth1'] }, 'l3'),
        node('node-a'),
        at(vip),
        served,
      ],
      `${vip}@node-a[eth0,eth1]`,
    ],
    [
      'uses all interfaces if one advertisement lists none',
      [here, l2({ interfaces: ['eth1'] }), l2({}, 'l3'), node('node-a'), at(vip), served],
      `${vip}@node-a`,
    ],
    [
      'announces both IPs of a dual-stack Service from the owner of the first IP',
      [here, l2(), ...four, at(`${vip},fc00:f853:ccd:e799::1`, { clusterIPs: dual }), served],
      `${vip}@node-b fc00:f853:ccd:e799::1@node-b a:notOwner c:notOwner d:notOwner`,
    ],
    [
      'announces the current IP of a Service whose new request failed',
      [here, l2(), node('node-a'), at('10.1.1.1', { has: [vip] }), served],
      `${vip}@node-a`,
    ],
  ]
  for (const [title, manifests, expected, ...flags] of rows) {
    it(title, async () => {
      const plan = await planOf(manifests, ...flags)
      expect(plan.problems.filter(({ severity }) => severity === 'error')).toEqual([])
      expect(summarizeAnnouncements(plan)).toBe(expected)
    })
  }

  it('puts Services that share an address on one node', async () => {
    const shared = (name: string, port: string): Manifest =>
      service(name, { asks: { loadBalancerIPs: vip, 'allow-shared-ip': 'k' }, ports: [port] })
    const plan = await planOf([
      here,
      l2(),
      ...four,
      shared('x', 'TCP/1'),
      shared('y', 'TCP/2'),
      slice('x', [endpoint('node-a')]),
      slice('y', [endpoint('node-d')]),
    ])
    expect(summarizeAnnouncements(plan, 'x')).toBe(`${vip}@node-b a:notOwner c:notOwner d:notOwner`)
    expect(summarizeAnnouncements(plan, 'y')).toBe(summarizeAnnouncements(plan, 'x'))
  })
})

describe('carillon plan: Services without cluster IPs, as stored in Git', () => {
  const bare = (spec: object = {}, more: Parameters<typeof service>[1] = {}): Manifest =>
    web({ clusterIPs: [], spec, ...more })
  const six = pool('six', ['fc00:6::1/128'])
  const rows: readonly Row[] = [
    ['defaults to IPv4 if the pool has IPv4', [twoStacks, bare()], { web: '10.0.0.1 from both' }],
    ['defaults to IPv6 if the pool is IPv6-only', [six, bare()], { web: 'fc00:6::1 from six' }],
    ['follows spec.ipFamilies', [twoStacks, bare({ ipFamilies: ['IPv6'] })], { web: 'fc00::1 from both' }],
    [
      'assigns both families for PreferDualStack',
      [twoStacks, bare({ ipFamilyPolicy: 'PreferDualStack' })],
      { web: '10.0.0.1 fc00::1 from both' },
    ],
  ]
  const onHosts: readonly Row[] = [
    [
      'infers the family from the requested IP',
      [twoStacks, bare({}, { asks: { loadBalancerIPs: 'fc00::2' } })],
      { web: 'fc00::2 from both' },
    ],
    ['keeps the IP in the status', [twoStacks, bare({}, { has: ['fc00::2'] })], { web: 'fc00::2 from both' }],
  ]
  testCases([
    ...rows,
    ...[...rows, ...onHosts].map(
      ([title, manifests, expected]): Row => [
        `${title}, in standalone mode`,
        manifests,
        expected,
        '--standalone',
      ],
    ),
    [
      'assumes the IP family of the cluster even if another family is requested',
      [twoStacks, bare({}, { asks: { loadBalancerIPs: 'fc00::2' } })],
      { web: 'pending FamilyMismatch' },
    ],
  ])

  it.each([[], ['--standalone']])(
    'assumes endpoints on every node if there are no EndpointSlices: %j',
    async (...flags) => {
      for (const externalTrafficPolicy of ['Cluster', 'Local'])
        expect(
          summarizeAnnouncements(
            await planOf([here, l2(), ...four, at(vip, { spec: { externalTrafficPolicy } })], ...flags),
          ),
        ).toBe(`${vip}@node-b a:notOwner c:notOwner d:notOwner`)
    },
  )

  it.each([[], ['--standalone']])(
    'elects among the --alive nodes if there are no Node objects: %j',
    async (...flags) => {
      const plan = await planOf([here, l2(), at(vip)], '--alive', 'node-a,node-b', ...flags)
      expect(summarizeAnnouncements(plan)).toBe(`${vip}@node-b a:notOwner`)
    },
  )

  it('honours EndpointSlices in standalone mode', async () => {
    const plan = await planOf(
      [here, l2(), node('node-a'), at(vip), slice('web', [endpoint('node-a', { ready: false })])],
      '--standalone',
    )
    expect(summarizeAnnouncements(plan)).toBe('a:noEndpoints')
  })
  it('a member without a Node object gets the kubernetes.io/hostname label', async () => {
    const selected = l2({ nodeSelectors: [{ matchLabels: { 'kubernetes.io/hostname': 'node-c' } }] })
    const plan = await planOf([here, selected, at(vip)], '--standalone', '--alive', 'node-b,node-c')
    expect(summarizeAnnouncements(plan)).toBe(`${vip}@node-c b:noMatchingAdvertisement`)
  })
  it('a member with a Node object has only the labels of that object', async () => {
    const selected = l2({ nodeSelectors: [{ matchLabels: { 'kubernetes.io/hostname': 'node-c' } }] })
    const plan = await planOf([here, selected, node('node-c'), at(vip)], '--standalone', '--alive', 'node-c')
    expect(summarizeAnnouncements(plan)).toBe('c:noMatchingAdvertisement')
  })
})
