import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Allocator } from '../allocation/allocator.ts'
import { collect } from '../collect.ts'
import { describePlan } from '../ownership/describe.ts'
import { Planner } from '../ownership/planner.ts'
import type { Problem } from '../problem.ts'
import { parseResource } from '../resources/parse.ts'
import type { Resource } from '../resources/resource.ts'
import type { Snapshot } from '../snapshot.ts'
import { ConfigParser, parseConfig } from './parse-config.ts'

interface Written {
  readonly kind: string
  readonly name: string
  readonly spec?: object
  readonly created?: string
  readonly [more: string]: unknown
}

const versions: Readonly<Record<string, string>> = {
  Node: 'v1',
  Service: 'v1',
  Secret: 'v1',
  BGPPeer: 'metallb.io/v1beta2',
}

/** The cluster with these objects; for unreadable ones it has only the problems. */
function holding(objects: readonly Written[]): Snapshot {
  const parsed = objects.map(({ kind, name, created, labels, annotations, ...rest }) => {
    const metadata = { name, labels, annotations, ...(created && { creationTimestamp: created }) }
    return parseResource({ apiVersion: versions[kind] ?? 'metallb.io/v1beta1', kind, metadata, ...rest })
  })
  const resources = parsed.flatMap(one => (one?.resource ? [one.resource as Resource] : []))
  return collect(
    resources,
    parsed.flatMap(one => one?.problems ?? []),
  )
}

/** The nodes and peers that announce each Service. */
function announced(
  snapshot: Snapshot,
  parser = new ConfigParser(),
): Readonly<Record<string, readonly string[]>> {
  const { config, problems } = parser.parse(snapshot)
  const { services, namespaces } = snapshot
  const allocation = new Allocator().update({ services, namespaces, config })
  const plan = new Planner().update({
    snapshot,
    config,
    allocation,
    alive: undefined,
    standalone: true,
    ignoreExcludeLb: false,
  })
  return Object.fromEntries(
    describePlan(plan, problems).services.map(({ name, announcements }) => [
      name,
      announcements.map(one =>
        one.protocol === 'layer2'
          ? `${one.address} by ${one.node}`
          : `${one.prefix} by ${one.node} to ${one.peer}`,
      ),
    ]),
  )
}

/** The distinct objects with errors. */
const errorsOf = (problems: readonly Problem[]): readonly string[] => {
  const errors = problems.filter(({ severity }) => severity === 'error')
  return [...new Set(errors.map(({ kind, name }) => `${kind} ${name}`))]
}

const old = '2026-01-01T00:00:00Z'
const recent = '2026-02-01T00:00:00Z'
const rack = (name: string) => ({ nodeSelectors: [{ matchLabels: { rack: name } }] })
const node = (name: string, labels: Readonly<Record<string, string>>): Written => ({
  kind: 'Node',
  name,
  labels,
})
const nodes = [node('n1', { rack: 'a' }), node('n2', { rack: 'b' }), node('n3', { rack: 'b' })]
const pool = (name: string, addresses: readonly string[], more: object = {}): Written => ({
  kind: 'IPAddressPool',
  name,
  created: old,
  spec: { addresses, ...more },
})
const peer = (name: string, spec: object = {}): Written => ({
  kind: 'BGPPeer',
  name,
  created: old,
  spec: { myASN: 1, peerASN: 2, peerAddress: '10.9.9.1', ...spec },
})
const service = (name: string, ip: string, from: string, request = true): Written => ({
  kind: 'Service',
  name,
  annotations: {
    'metallb.io/ip-allocated-from-pool': from,
    ...(request && { 'metallb.io/address-pool': from }),
  },
  spec: { type: 'LoadBalancer', clusterIPs: ['10.96.0.1'], ports: [{ port: 80 }] },
  status: { loadBalancer: { ingress: [{ ip }] } },
})
const l2: Written = { kind: 'L2Advertisement', name: 'l2', created: old, spec: { ipAddressPools: ['lan'] } }
const bgp: Written = {
  kind: 'BGPAdvertisement',
  name: 'bgp',
  created: old,
  spec: { ipAddressPools: ['routed'] },
}
const cluster: readonly Written[] = [
  ...nodes,
  pool('lan', ['192.168.1.0/28']),
  pool('routed', ['192.168.2.0/28', '192.168.3.0/28']),
  l2,
  bgp,
  peer('tor'),
  service('web', '192.168.1.3', 'lan'),
  service('api', '192.168.2.3', 'routed'),
]

/** Objects that are invalid in that cluster. */
const wrong: readonly (readonly [string, Written])[] = [
  ['a pool without a valid address', pool('bad', ['192.168.1.300'])],
  ['a pool without addresses', pool('bad', [])],
  ['a pool of unreadable structure', pool('bad', ['10.0.0.0/24'], { autoAssign: 'maybe' })],
  [
    'a pool for nobody knows whom',
    pool('bad', ['10.0.0.0/24'], { serviceAllocation: { serviceSelectors: [{ matchLabels: { '-': '' } }] } }),
  ],
  ['a pool that overlaps an older one', { ...pool('a-bad', ['192.168.1.0/24']), created: recent }],
  ['a peer whose BFDProfile is missing', peer('bad', { peerAddress: '10.9.9.2', bfdProfile: 'gone' })],
  [
    'a peer whose Secret is missing',
    peer('bad', { peerAddress: '10.9.9.2', passwordSecret: { name: 'gone' } }),
  ],
  [
    'a peer with a bad selector',
    peer('bad', { peerAddress: '10.9.9.2', nodeSelectors: [{ matchLabels: { '-': '' } }] }),
  ],
  ['a peer that is the session of an older one', { ...peer('a-bad'), created: recent }],
  ['a BFDProfile out of range', { kind: 'BFDProfile', name: 'bad', spec: { receiveInterval: 1 } }],
  [
    'a community that is none',
    { kind: 'Community', name: 'bad', spec: { communities: [{ name: 'x', value: 'y' }] } },
  ],
  [
    'an advertisement for unknown nodes',
    { kind: 'L2Advertisement', name: 'bad', spec: { nodeSelectors: [{ matchLabels: { '-': '' } }] } },
  ],
  [
    'an advertisement with an unknown community',
    { kind: 'BGPAdvertisement', name: 'bad', spec: { communities: ['gone'] } },
  ],
  [
    'an advertisement that is too wide',
    { kind: 'BGPAdvertisement', name: 'bad', spec: { aggregationLength: 8 } },
  ],
  [
    'a local preference against an older one',
    {
      kind: 'BGPAdvertisement',
      name: 'a-bad',
      created: recent,
      spec: { localPref: 7, ipAddressPools: ['routed'] },
    },
  ],
]

describe('an invalid object', () => {
  const before = announced(holding(cluster))

  it('starts from a cluster whose Services are announced', () => {
    expect(before.web).toHaveLength(1)
    expect(before.api).toHaveLength(3)
  })

  it.each(wrong)('is reported, and does not affect Services, also after a restart: %s', (_, object) => {
    const snapshot = holding([...cluster, object])
    expect(errorsOf(parseConfig(snapshot).problems)).toEqual([`${object.kind} ${object.name}`])
    expect(announced(snapshot)).toEqual(before)
    const parser = new ConfigParser()
    parser.parse(holding(cluster))
    expect(announced(snapshot, parser)).toEqual(before)
  })

  it.each(wrong)('does not block other changes: %s', (_, object) => {
    const later = [pool('later', ['192.168.4.1/32']), service('later', '192.168.4.1', 'later')]
    const everywhere: Written = {
      kind: 'L2Advertisement',
      name: 'later',
      spec: { ipAddressPools: ['later'] },
    }
    const parser = new ConfigParser()
    parser.parse(holding([...cluster, object]))
    expect(announced(holding([...cluster, object, ...later, everywhere]), parser).later).toHaveLength(1)
  })

  const edits: readonly (readonly [string, Written])[] = [
    ['a pool whose addresses cannot be read', pool('lan', ['192.168.1.0-28'])],
    ['a pool that has lost its addresses', pool('lan', [])],
    ['a pool of unreadable structure', pool('lan', ['192.168.1.0/28'], { autoAssign: 'maybe' })],
    [
      'a pool with a bad selector',
      pool('lan', ['192.168.1.0/28'], {
        serviceAllocation: { namespaceSelectors: [{ matchLabels: { '-': '' } }] },
      }),
    ],
    [
      'an advertisement with a bad selector',
      { ...l2, spec: { nodeSelectors: [{ matchLabels: { '-': '' } }] } },
    ],
    ['an advertisement with an unknown community', { ...bgp, spec: { communities: ['gone'] } }],
    ['a peer whose BFDProfile is missing', peer('tor', { bfdProfile: 'gone' })],
    ['a peer without an AS number', peer('tor', { peerASN: 0 })],
  ]

  it.each(edits)('falls back to its last valid version: %s', (_, object) => {
    const parser = new ConfigParser()
    parser.parse(holding(cluster))
    const edited = holding([
      ...cluster.filter(one => one.kind !== object.kind || one.name !== object.name),
      object,
    ])
    expect(errorsOf(parser.parse(edited).problems)).toEqual([`${object.kind} ${object.name}`])
    expect(announced(edited, parser)).toEqual(before)
    expect(announced(holding(cluster), parser)).toEqual(before)
  })
})

describe('a Service keeps its address', () => {
  const addresses = (snapshot: Snapshot): readonly string[] => {
    const { services, namespaces } = snapshot
    const { config } = parseConfig(snapshot)
    const found = new Allocator().update({ services, namespaces, config }).services
    return [...found.values()].map(({ addresses: own, pool: from }) => `${own.join()} of ${from}`)
  }

  it.each<readonly [string, readonly Written[]]>([
    ['cannot be read', [pool('lan', ['192.168.1.0-28'])]],
    ['is empty', [pool('lan', [])]],
    ['is of unreadable structure', [pool('lan', ['192.168.1.0/28'], { autoAssign: 'maybe' })]],
    [
      'is for nobody knows whom',
      [
        pool('lan', ['192.168.1.0/28'], {
          serviceAllocation: { serviceSelectors: [{ matchLabels: { '-': '' } }] },
        }),
      ],
    ],
    [
      'lost out in an overlap',
      [{ ...pool('lan', ['192.168.1.0/28']), created: recent }, pool('other', ['192.168.0.0/16'])],
    ],
  ])('after a fresh start, if its pool %s', (_, pools) => {
    const named = service('web', '192.168.1.3', 'lan')
    const unnamed = { ...service('web', '192.168.1.3', 'lan', false) }
    for (const web of [named, unnamed])
      expect(addresses(holding([...pools, web]))).toEqual(['192.168.1.3 of lan'])
    expect(announced(holding([...nodes, ...pools, l2, named])).web).toHaveLength(1)
  })

  it('even if its pool annotation is missing', () => {
    const web = { ...service('web', '192.168.1.3', 'lan', false), annotations: {} }
    expect(addresses(holding([pool('lan', ['192.168.1.0-28']), web]))).toEqual(['192.168.1.3 of lan'])
  })

  it('unless a valid pool no longer contains it', () => {
    expect(
      addresses(holding([pool('lan', ['192.168.5.0/28']), service('web', '192.168.1.3', 'lan')])),
    ).toEqual(['192.168.5.0 of lan'])
  })
})

describe('partial exclusion', () => {
  const entries = (...objects: readonly Written[]): Readonly<Record<string, readonly string[]>> =>
    Object.fromEntries(
      parseConfig(holding(objects)).config.pools.map(one => [one.name, one.entries.map(({ text }) => text)]),
    )

  it('drops only the invalid entry of a pool, or its overlap with an older pool', () => {
    expect(entries(pool('a', ['x', '10.0.0.0/24', '10.0.1.0/33']))).toEqual({ a: ['10.0.0.0/24'] })
    const young = { ...pool('a', ['10.0.0.128-10.0.1.9', '10.0.0.16/28', '10.0.2.0/24']), created: recent }
    expect(entries(young, pool('b', ['10.0.0.0/24']))).toEqual({
      a: ['10.0.1.0-10.0.1.9', '10.0.2.0/24'],
      b: ['10.0.0.0/24'],
    })
  })

  it('drops the newer of two duplicate peers on the nodes that both select', () => {
    const spare = { nodeSelectors: [{ matchLabels: { rack: 'b' } }, { matchLabels: { spare: 'yes' } }] }
    const both = node('n1', { rack: 'a', spare: 'yes' })
    const objects = [{ ...peer('a', spare), created: recent }, peer('b', rack('a')), both, ...nodes.slice(1)]
    const { config, problems, ...rest } = parseConfig(holding(objects))
    expect(rest).toEqual({})
    const on = (labels: Readonly<Record<string, string>>): readonly string[] =>
      config.peers
        .filter(({ nodeSelectors }) => nodeSelectors.some(one => one.matches(labels)))
        .map(({ name }) => name)
    expect(on({ rack: 'a', spare: 'yes' })).toEqual(['b'])
    expect(on({ rack: 'b' })).toEqual(['a'])
    expect(errorsOf(problems)).toEqual(['BGPPeer a'])
  })

  it('drops the newer of two advertisements with conflicting localPref for their common pools and nodes', () => {
    const ad = (name: string, created: string, localPref: number, spec: object): Written => ({
      kind: 'BGPAdvertisement',
      name,
      created,
      spec: { localPref, ...spec },
    })
    const objects = [
      ...cluster.filter(({ kind }) => kind !== 'BGPAdvertisement'),
      ad('a', recent, 100, {}),
      ad('b', old, 200, { ipAddressPools: ['routed'], ...rack('a') }),
    ]
    const { config, problems } = parseConfig(holding(objects))
    expect(errorsOf(problems)).toEqual(['BGPAdvertisement a'])
    const on = (name: string, labels: Readonly<Record<string, string>>): readonly string[] =>
      (config.pools.find(one => one.name === name)?.bgpAdvertisements ?? [])
        .filter(
          ({ nodeSelectors }) => nodeSelectors.length === 0 || nodeSelectors.some(one => one.matches(labels)),
        )
        .map(one => one.name)
    expect([on('routed', { rack: 'a' }), on('routed', { rack: 'b' }), on('lan', { rack: 'a' })]).toEqual([
      ['b'],
      ['a'],
      ['a'],
    ])
    expect(announced(holding(objects)).api).toHaveLength(3)
  })
})

describe('the scope of BGP problems', () => {
  const on = (name: string, ...objects: readonly Written[]): readonly string[] => {
    const snapshot = holding([...nodes, ...objects])
    const labels = snapshot.nodes.find(({ metadata }) => metadata.name === name)?.metadata.labels ?? {}
    const parsed = parseConfig(snapshot)
    expect(parsed.problemsOn(labels)).toBe(parsed.problemsOn(labels))
    return errorsOf(parsed.problemsOn(labels))
  }

  it('is the nodes that a peer or advertisement selects', () => {
    const lost = peer('bad', { bfdProfile: 'gone', ...rack('a') })
    expect([on('n1', lost), on('n2', lost)]).toEqual([['BGPPeer bad'], []])
    const ad: Written = {
      kind: 'BGPAdvertisement',
      name: 'ad',
      spec: { communities: ['gone'], ...rack('b') },
    }
    expect([on('n1', ad), on('n2', ad)]).toEqual([[], ['BGPAdvertisement ad']])
  })

  it('is the nodes on which two peers are duplicates', () => {
    const two = [peer('a'), peer('b', rack('a'))]
    expect([on('n1', ...two), on('n2', ...two)]).toEqual([['BGPPeer b'], []])
  })

  it('is the nodes of the peers that need an invalid object, and these peers are reported too', () => {
    const slow: Written = { kind: 'BFDProfile', name: 'slow', spec: { receiveInterval: 1 } }
    const user = peer('tor', { bfdProfile: 'slow', ...rack('a') })
    expect(on('n1', slow, user)).toEqual(['BFDProfile slow', 'BGPPeer tor'])
    expect(on('n2', slow, user)).toEqual([])
  })

  it('is every node for pools, or if the selected nodes are unknown', () => {
    const lost = peer('bad', { nodeSelectors: [{ matchLabels: { '-': '' } }] })
    expect([on('n1', lost), on('n2', lost)]).toEqual([['BGPPeer bad'], ['BGPPeer bad']])
    expect(on('n2', pool('bad', []))).toEqual(['IPAddressPool bad'])
  })
})

describe('any valid objects with an invalid one', () => {
  const some = <T>(...values: readonly T[]) => fc.subarray([...values], { minLength: 0 })
  const names = ['a', 'b', 'c', 'd']
  const created = fc.constantFrom(old, '2025-06-01T00:00:00Z')
  const valid = fc
    .record({
      served: some(
        ...names.map((name, i) => [
          pool(name, [`192.168.${i}.0/28`, `10.0.${i}.0/24`]),
          service(name, `192.168.${i}.${i + 1}`, name, i % 2 === 0),
        ]),
      ),
      peers: some(
        ...names.map((name, i) =>
          peer(name, { peerAddress: `10.9.9.${i + 1}`, ...(i % 2 ? rack('a') : {}) }),
        ),
      ),
      ads: some<Written>(
        ...names.map((name, i) => ({
          kind: i % 2 ? 'BGPAdvertisement' : 'L2Advertisement',
          name,
          created: old,
          spec: i > 1 ? { ipAddressPools: names.slice(i) } : {},
        })),
      ),
      created,
    })
    .map(({ served, peers, ads, created: at }) =>
      [...nodes, ...served.flat(), ...peers, ...ads].map(one => ({ ...one, created: at })),
    )
  const mistakes = fc.constantFrom(...wrong.map(([, object]) => object))

  it('produce the same announcements as without it, in any order', () => {
    fc.assert(
      fc.property(valid, mistakes, fc.infiniteStream(fc.nat()), (objects, mistake, random) => {
        const added = { ...mistake, created: recent }
        const before = announced(holding(objects))
        const all = [...objects, added]
        const after = announced(holding(all))
        for (const [name, announcements] of Object.entries(before))
          expect(after[name], name).toEqual(expect.arrayContaining([...announcements]))
        const shuffled = all
          .map(object => ({ object, at: random.next().value as number }))
          .sort((a, b) => a.at - b.at)
          .map(({ object }) => object)
        expect(announced(holding(shuffled))).toEqual(after)
        expect(parseConfig(holding(shuffled)).problems).toEqual(parseConfig(holding(all)).problems)
      }),
      { numRuns: 300 },
    )
  })
})
