import type { Family } from '@carillon/runtime'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Assignment } from '../allocation/assignment.ts'
import type { AnnouncerRole, PeerRoute } from '../announcer.ts'
import { ResourceCompiler } from '../compile/resource-compiler.ts'
import type { EndpointSlice } from '../resources/endpoint-slice.ts'
import type { Node } from '../resources/node.ts'
import {
  type AdSpec,
  ad,
  assigned,
  bgpAd,
  type ClusterSketch,
  config,
  four,
  inputs,
  node,
  type PeerSpec,
  peer,
  service,
  slice,
} from '../test-support/plan-fixtures.ts'
import { planResults } from '../test-support/plan-results.ts'
import { bgpOracle } from '../test-support/reference-bgp-plan.ts'
import { referencePlan } from '../test-support/reference-planner.ts'
import { describeInvalid, describePlan, type ServiceDocument } from './describe.ts'
import { explain } from './explain.ts'
import { bestRivals } from './layer2/rival.ts'
import type { NodeConditions } from './node-conditions.ts'
import type { Layer2Announcement, Plan, PlannedAnnouncement } from './plan.ts'
import type { PlanInputs } from './plan-inputs.ts'
import { Planner, plan } from './planner.ts'
import { latestProtocolVersion } from './protocol-version.ts'

/** `node-a speaks, node-b notOwner, …` for a Service. */
function verdicts(planned: Plan, key = 'default/web'): string {
  const planFor = planned.services.get(key)
  return [...planned.nodes.keys()]
    .sort()
    .map(name => {
      const verdict = planFor?.verdict(name)
      return `${name} ${verdict?.speak ? 'speaks' : verdict?.because}`
    })
    .join(', ')
}

const ownerOf = (planned: Plan, key = 'default/web'): string | undefined => planned.services.get(key)?.owner
const isLayer2 = (one: PlannedAnnouncement): one is Layer2Announcement => one.protocol === 'layer2'
const onLayer2 = (planned: Plan, key = 'default/web'): readonly Layer2Announcement[] =>
  planned.services.get(key)?.announcements.filter(isLayer2) ?? []
const places = (planned: Plan, key: string): string[] =>
  onLayer2(planned, key).map(({ address, node }) => `${address} by ${node}`)

const excludeLabel = 'node.kubernetes.io/exclude-from-external-load-balancers'

describe('the owner of a Service', () => {
  it('is first in the failover order, and all other nodes report notOwner', () => {
    const planned = plan(inputs())
    expect(verdicts(planned)).toBe('node-a speaks, node-b notOwner, node-c notOwner, node-d notOwner')
    expect(planned.services.get('default/web')?.succession()).toEqual([
      'node-a',
      'node-d',
      'node-c',
      'node-b',
    ])
    expect(planned.advertisementsFor('node-a', 'one')).toEqual([
      { address: '192.168.1.240', services: ['default/web'], options: { interfaces: 'all' } },
    ])
    expect(planned.advertisementsFor('node-b', 'one')).toEqual([])
  })

  it('does not exist while no endpoint is ready', () => {
    const waiting = plan(inputs({ slices: [slice('web', [{ node: 'node-a', ready: false }])] }))
    expect(verdicts(waiting)).toBe(four.map(name => `${name} noEndpoints`).join(', '))
    expect(plan(inputs({ slices: [] })).services.get('default/web')?.announcements).toEqual([])
    expect(explain(waiting, 'default/web')?.succession).toEqual([])
  })

  it.each([
    ['says nothing about being ready', {}, true],
    ['is ready', { ready: true }, true],
    ['is not ready', { ready: false }, false],
    ['terminates but still serves', { ready: false, serving: true }, true],
    ['neither is ready nor serves', { ready: false, serving: false }, false],
  ])('counts an endpoint that %s', (_, conditions, counts) => {
    const planned = plan(inputs({ slices: [slice('web', [{ node: 'node-c', ...conditions }])] }))
    expect(ownerOf(planned)).toBe(counts ? 'node-a' : undefined)
  })

  it('depends only on EndpointSlices of the same name and namespace', () => {
    expect(ownerOf(plan(inputs({ slices: [slice('web', ['node-a'], 'elsewhere')] })))).toBeUndefined()
    expect(ownerOf(plan(inputs({ slices: [slice('web2', ['node-a'])] })))).toBeUndefined()
    expect(
      ownerOf(plan(inputs({ slices: [slice('web', []), slice('web', ['node-b'], 'default', 2)] }))),
    ).toBe('node-a')
  })

  it('is a node with a local endpoint where externalTrafficPolicy is Local', () => {
    const planned = plan(
      inputs({
        services: [service('web', { local: true })],
        slices: [slice('web', ['node-b', { node: 'node-a', ready: false }, 'node-c'])],
      }),
    )
    expect(verdicts(planned)).toBe(
      'node-a noLocalEndpoints, node-b notOwner, node-c speaks, node-d noLocalEndpoints',
    )
  })

  describe('with the policy Local and a terminating Pod on node-c', () => {
    const rollout = inputs({
      services: [service('web', { local: true })],
      slices: [slice('web', ['node-b', { node: 'node-c', ready: false, serving: true }])],
    })
    const ownerWith = (more: Partial<PlanInputs>) =>
      plan({ ...rollout, ...more }).services.get('default/web')?.owner

    it('is the node with the ready Pod, and node-c is its standby', () => {
      expect(verdicts(plan(rollout))).toContain('node-b speaks, node-c terminatingEndpoints')
      expect(plan(rollout).services.get('default/web')?.succession()).toEqual(['node-b', 'node-c'])
    })

    it('is the node with the ready Pod, even in hold-down or against a sticky owner', () => {
      const [address = ''] = plan(rollout).addresses.keys()
      expect(ownerWith({ held: new Set(['node-b']) })).toBe('node-b')
      expect(ownerWith({ incumbents: new Map([[address, 'node-c']]) })).toBe('node-b')
    })

    it('is node-c if the other node is down, or if a speaker has the rule of MetalLB', () => {
      expect(ownerWith({ alive: new Set(['node-a', 'node-c']) })).toBe('node-c')
      expect([ownerWith({ rules: 1 }), ownerWith({ rules: 8 })]).toEqual(['node-c', 'node-c'])
    })
  })

  it('is a node that an advertisement includes', () => {
    const nodes = [
      node('node-a'),
      node('node-b', { zone: 'x' }),
      node('node-c', { zone: 'y' }),
      node('node-d'),
    ]
    const planned = plan(inputs({ nodes, config: config({ first: [ad({ nodes: ['zone=x', 'zone=y'] })] }) }))
    expect(verdicts(planned)).toBe(
      'node-a noMatchingAdvertisement, node-b notOwner, node-c speaks, node-d noMatchingAdvertisement',
    )
  })

  it('does not exist where no advertisement matches the labels of the Service', () => {
    const planned = plan(inputs({ config: config({ first: [ad({ services: ['app=db'] })] }) }))
    expect(verdicts(planned)).toBe(four.map(name => `${name} noMatchingAdvertisement`).join(', '))
  })

  it('is never a node with an unavailable network or the exclusion label, unless the label is ignored', () => {
    const exclude = { 'node.kubernetes.io/exclude-from-external-load-balancers': '' }
    const nodes = [
      node('node-a', exclude),
      node('node-b'),
      node('node-c', {}, { NetworkUnavailable: 'False', Ready: 'False' }),
      node('node-d', {}, { NetworkUnavailable: 'True' }),
    ]
    expect(verdicts(plan(inputs({ nodes })))).toBe(
      'node-a nodeLabeledExcludeBalancers, node-b notOwner, node-c speaks, node-d nodeNetworkUnavailable',
    )
    expect(ownerOf(plan(inputs({ nodes, ignoreExcludeLb: true })))).toBe('node-a')
  })

  it('follows Kubernetes for deleted nodes, FQDN endpoints and the label value false', () => {
    const leaving = (name: string): Node => {
      const taints = [{ key: 'ToBeDeletedByClusterAutoscaler', value: '1766', effect: 'NoSchedule' }]
      return { ...node(name), spec: { unschedulable: false, taints } }
    }
    const deleted = node('node-d')
    const nodes = [
      leaving('node-a'),
      node('node-b', { [excludeLabel]: 'false' }),
      node('node-c', { [excludeLabel]: 'no' }),
      { ...deleted, metadata: { ...deleted.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } },
    ]
    const world = inputs({ nodes })
    expect(verdicts(plan(world))).toBe(
      'node-a nodeToBeDeleted, node-b speaks, node-c nodeLabeledExcludeBalancers, node-d nodeToBeDeleted',
    )
    const names = { ...slice('web', ['node-b']), addressType: 'FQDN' }
    const planner = new Planner()
    const named = inputs({ nodes, slices: [names] })
    expect(ownerOf(planner.update(named))).toBeUndefined()
    // Protocol version 1 ignores these rules.
    expect(verdicts(planner.update({ ...named, rules: 1 }))).toBe(
      'node-a speaks, node-b nodeLabeledExcludeBalancers, node-c nodeLabeledExcludeBalancers, node-d notOwner',
    )
  })

  it('does not exist once the address belongs to a node', () => {
    const planner = new Planner()
    const world = inputs()
    expect(ownerOf(planner.update(world))).toBe('node-a')
    const planned = planner.update({ ...world, nodeAddresses: new Map([['192.168.1.240', 'node-b']]) })
    expect(verdicts(planned)).toBe(four.map(name => `${name} addressOfNode`).join(', '))
    expect(planned.changed).toEqual(['default/web'])
    expect(planned.advertisementsFor('node-a', 'one')).toEqual([])
    expect(ownerOf(planner.update(world))).toBe('node-a')
  })

  it('announces the other address of a pair that contains a node address', () => {
    const planned = plan(
      inputs({
        assigned: { 'default/web': assigned('192.168.1.240', 'fd00::1') },
        nodeAddresses: { '192.168.1.240': 'node-b' },
      }),
    )
    expect(places(planned, 'default/web')).toEqual(['fd00::1 by node-a'])
    expect(verdicts(planned)).toBe('node-a speaks, node-b notOwner, node-c notOwner, node-d notOwner')
  })

  it('has a preferred standby only among the candidates with the highest score', () => {
    const orderWith = (node: string, backup: string, held: readonly string[] = []) =>
      plan({ ...inputs(), claimants: new Map([['192.168.1.240', { node, backup }]]), held: new Set(held) })
        .services.get('default/web')
        ?.succession()
    expect(orderWith('node-c', 'node-b')).toEqual(['node-c', 'node-b', 'node-a', 'node-d'])
    expect(orderWith('node-c', 'node-b', ['node-b'])).toEqual(['node-c', 'node-a', 'node-d', 'node-b'])
    // The preferred owner precedes its backup once both have the highest score.
    expect(orderWith('node-c', 'node-b', ['node-b', 'node-c', 'node-d'])?.slice(0, 2)).toEqual([
      'node-a',
      'node-c',
    ])
  })

  it('is an alive member', () => {
    const planned = plan(inputs({ alive: ['node-b', 'node-c'] }))
    expect(verdicts(planned)).toBe('node-a notAlive, node-b notOwner, node-c speaks, node-d notAlive')
  })

  it('is never a member without a Node object in Kubernetes', () => {
    const world: ClusterSketch = { nodes: [node('node-b')], alive: ['node-a', 'node-b'] }
    expect(verdicts(plan(inputs(world)))).toBe('node-a noMatchingAdvertisement, node-b speaks')
  })

  it('can be any member in standalone mode, matched by its hostname', () => {
    const world: ClusterSketch = { nodes: [], alive: four, standalone: true, slices: [] }
    expect(ownerOf(plan(inputs(world)))).toBe('node-a')
    const onD = config({ first: [ad({ nodes: ['kubernetes.io/hostname=node-d'] })] })
    expect(ownerOf(plan(inputs({ ...world, config: onD })))).toBe('node-d')
    const local = [service('web', { local: true })]
    expect(ownerOf(plan(inputs({ ...world, services: local })))).toBe('node-a')
    expect(ownerOf(plan(inputs({ ...world, services: local, slices: [slice('web', ['node-b'])] })))).toBe(
      'node-b',
    )
  })

  it('prefers nodes by the weights of all matching advertisements that include them', () => {
    const nodes = [
      node('node-a'),
      node('node-b', { disk: 'fast', zone: 'x' }),
      node('node-c', { zone: 'x' }),
      node('node-d', { disk: 'fast', zone: 'y' }),
    ]
    const ads = [
      ad({ name: 'all', prefer: [[10, 'disk=fast']] }),
      // node-d is not in zone x: this advertisement's preference for it does not count.
      ad({ name: 'x', nodes: ['zone=x'], prefer: [[5, '*']] }),
      ad({ name: 'other', services: ['app=db'], prefer: [[100, '*']] }),
    ]
    const planned = plan(inputs({ nodes, config: config({ first: ads }) }))
    expect(
      planned.services
        .get('default/web')
        ?.standings()
        .map(({ node, score }) => `${node} ${score}`),
    ).toEqual(['node-b 15', 'node-d 10', 'node-c 5', 'node-a 0'])
    expect(ownerOf(planned)).toBe('node-b')
  })

  it('does not exist while the Service has no address, with a reason', () => {
    const verdict = (assignment: Assignment): unknown =>
      plan(inputs({ assigned: { 'default/web': assignment } }))
        .services.get('default/web')
        ?.verdict('node-a')
    const none = { addresses: [], publish: 'nothing' } as const
    const ignored = { code: 'otherClass', message: 'the class is other' } as const
    const full = { code: 'AllocationFailed', message: 'the pool is full' } as const
    expect(verdict({ ...none, state: 'pending', reason: full })).toEqual({
      speak: false,
      because: 'noIPAllocated',
    })
    expect(verdict({ ...none, state: 'ignored', reason: ignored })).toEqual({
      speak: false,
      because: 'otherClass',
    })
    expect(verdict({ ...assigned('10.0.0.1'), pool: 'gone' })).toEqual({
      speak: false,
      because: 'ipNotAllowed',
    })
  })
})

describe('interfaces', () => {
  const nodes = [node('node-a', { zone: 'x' }), node('node-d')]

  it('are the union over all advertisements that select the Service and the node', () => {
    const ads = [
      ad({ name: 'one', interfaces: ['eth1', 'eth0'] }),
      ad({ name: 'two', nodes: ['zone=x'], interfaces: ['eth2', 'eth0'] }),
      ad({ name: 'three', services: ['app=db'] }),
    ]
    const planned = plan(inputs({ nodes, config: config({ first: ads }) }))
    const web = planned.services.get('default/web')
    expect(onLayer2(planned)[0]?.interfaces).toEqual(['eth0', 'eth1', 'eth2'])
    expect(web?.interfaces('node-d')).toEqual(['eth0', 'eth1'])
  })

  it('are all interfaces if any such advertisement names none', () => {
    const ads = [ad({ name: 'one', interfaces: ['eth0'] }), ad({ name: 'two', nodes: ['zone=x'] })]
    const web = plan(inputs({ nodes, config: config({ first: ads }) })).services.get('default/web')
    expect(web?.interfaces('node-a')).toBe('all')
    expect(web?.interfaces('node-d')).toEqual(['eth0'])
  })

  it('follow a label of the owner without a new election', () => {
    const planner = new Planner()
    const ads = [
      ad({ name: 'one', interfaces: ['eth0'] }),
      ad({ name: 'two', nodes: ['zone=x'], interfaces: ['eth9'] }),
    ]
    const world = inputs({ nodes: [node('node-a'), node('node-d')], config: config({ first: ads }) })
    expect(onLayer2(planner.update(world))[0]?.interfaces).toEqual(['eth0'])
    const after = planner.update({ ...world, snapshot: { ...world.snapshot, nodes } })
    expect(onLayer2(after)[0]?.interfaces).toEqual(['eth0', 'eth9'])
    expect(after.changed).toEqual(['default/web'])
  })
})

describe('an address that several Services share', () => {
  const share = { 'metallb.io/allow-shared-ip': 'key' }
  const two: ClusterSketch = {
    services: [service('b', { annotations: share }), service('a', { annotations: share })],
    slices: [slice('a', ['node-a']), slice('b', ['node-b'])],
    assigned: { 'default/b': assigned('192.168.1.240'), 'default/a': assigned('192.168.1.240') },
  }

  it('is announced once, for all of them', () => {
    expect(plan(inputs(two)).advertisementsFor('node-a', 'one')).toEqual([
      { address: '192.168.1.240', services: ['default/a', 'default/b'], options: { interfaces: 'all' } },
    ])
  })

  it('stays announced while any of the Services has endpoints', () => {
    const planned = plan(inputs({ ...two, slices: [slice('b', ['node-b'])] }))
    expect(planned.advertisementsFor('node-a', 'one')[0]?.services).toEqual(['default/b'])
    expect(planned.services.get('default/a')?.announcements).toEqual([])
    expect(planned.addresses.get('192.168.1.240')?.services).toEqual(['default/a', 'default/b'])
  })

  it('is not announced on layer 2 through an advertisement with serviceSelectors, whatever the value of the annotation', () => {
    for (const name of ['metallb.io/allow-shared-ip', 'metallb.universe.tf/allow-shared-ip']) {
      const services = [service('web', { labels: { app: 'web' }, annotations: { [name]: '' } })]
      const planned = plan(inputs({ services, config: config({ first: [ad({ services: ['app=web'] })] }) }))
      expect(verdicts(planned)).toBe(four.map(node => `${node} sharedIPWithServiceSelector`).join(', '))
    }
  })

  // MetalLB elects by the first address of a Service: here 10.20.30.1 for the pair and fc00:… for the other.
  const pairAndSingle: ClusterSketch = {
    services: [service('a-single'), service('pair')],
    slices: [slice('pair', ['node-a']), slice('a-single', ['node-a'])],
    assigned: {
      'default/pair': assigned('10.20.30.1', 'fc00:f853:ccd:e799::1'),
      'default/a-single': assigned('fc00:f853:ccd:e799::1'),
    },
  }

  it("has one owner even if the Services' elections disagree, and the pair stays together", () => {
    const planned = plan(inputs(pairAndSingle))
    expect(places(planned, 'default/pair')).toEqual([
      '10.20.30.1 by node-b',
      'fc00:f853:ccd:e799::1 by node-b',
    ])
    expect(places(planned, 'default/a-single')).toEqual(['fc00:f853:ccd:e799::1 by node-b'])
    expect(verdicts(planned, 'default/a-single')).toContain('node-b speaks, node-c notOwner, node-d notOwner')
    expect(ownerOf(planned, 'default/a-single')).toBe('node-d')
    expect(planned.addresses.get('fc00:f853:ccd:e799::1')?.decidedBy).toBe('default/pair')
  })

  it('follows the remaining election when the deciding Service loses its endpoints', () => {
    const planned = plan(inputs({ ...pairAndSingle, slices: [slice('a-single', ['node-a'])] }))
    expect(places(planned, 'default/a-single')).toEqual(['fc00:f853:ccd:e799::1 by node-d'])
  })
})

describe('a pair of addresses', () => {
  it('is announced by the node elected for the first of them', () => {
    const planned = plan(
      inputs({ assigned: { 'default/web': assigned('fc00:f853:ccd:e799::1', '10.20.30.1') } }),
    )
    expect(places(planned, 'default/web')).toEqual([
      '10.20.30.1 by node-d',
      'fc00:f853:ccd:e799::1 by node-d',
    ])
    expect(planned.advertisementsFor('node-d', 'one').map(({ address }) => address)).toEqual([
      '10.20.30.1',
      'fc00:f853:ccd:e799::1',
    ])
  })
})

describe('the description of a plan', () => {
  it('lists Services by namespace and name, with announcing and non-announcing nodes', () => {
    const message = 'it is of type ClusterIP'
    const document = describePlan(
      plan(
        inputs({
          services: [service('web'), service('z', { namespace: 'a' })],
          nodes: [node('node-b'), node('node-a')],
          alive: ['node-a'],
          assigned: {
            'default/web': assigned('192.168.1.240'),
            'a/z': {
              state: 'ignored',
              addresses: [],
              publish: 'nothing',
              reason: { code: 'notLoadBalancer', message },
            },
          },
        }),
      ),
    )
    expect(document).toEqual({
      services: [
        {
          namespace: 'a',
          name: 'z',
          state: 'ignored',
          addresses: [],
          pool: null,
          reason: { code: 'notLoadBalancer', message },
          announcements: [],
          silent: [],
        },
        {
          namespace: 'default',
          name: 'web',
          state: 'assigned',
          addresses: ['192.168.1.240'],
          pool: 'first',
          reason: null,
          announcements: [
            { protocol: 'layer2', address: '192.168.1.240', node: 'node-a', interfaces: 'all' },
          ],
          silent: [{ protocol: 'layer2', node: 'node-b', because: 'notAlive' }],
        },
      ],
      pools: [],
      problems: [],
    })
  })

  it('lists no silent nodes for a protocol that does not advertise the pool', () => {
    const document = describePlan(plan(inputs({ config: config({ first: [] }) })))
    expect(document.services[0]).toMatchObject({ state: 'assigned', announcements: [], silent: [] })
  })

  it('contains only problems for an invalid configuration', () => {
    const problem = { severity: 'error', kind: 'IPAddressPool', name: 'p', field: '', message: 'no' } as const
    expect(describeInvalid([problem])).toEqual({ services: [], pools: [], problems: [problem] })
  })
})

describe('an explanation', () => {
  it('lists the checks of each node, and why each candidate outranks the next', () => {
    const nodes = [
      node('node-a', {}, { NetworkUnavailable: 'True' }),
      node('node-b', { disk: 'fast' }),
      node('node-c'),
      node('node-d'),
    ]
    const told = explain(
      plan(inputs({ nodes, config: config({ first: [ad({ prefer: [[7, 'disk=fast']] })] }) })),
      'default/web',
    )
    expect(told?.succession.map(({ node, score, aheadBy }) => [node, score, aheadBy])).toEqual([
      ['node-b', 7, 'score'],
      ['node-d', 0, 'digest'],
      ['node-c', 0, undefined],
    ])
    expect(told?.nodes[0]).toEqual({
      protocol: 'layer2',
      node: 'node-a',
      verdict: { speak: false, because: 'nodeNetworkUnavailable' },
      meaning: {
        sentence: 'the node has the condition NetworkUnavailable',
        advice: 'check its CNI plugin',
      },
      gates: [
        { gate: 'notAlive', passed: true },
        { gate: 'noEndpoints', passed: true },
        { gate: 'sharedIPWithServiceSelector', passed: true },
        { gate: 'noMatchingAdvertisement', passed: true },
        { gate: 'nodeNetworkUnavailable', passed: false },
      ],
    })
    expect(told?.nodes[1]?.gates.at(-1)).toEqual({ gate: 'notOwner', passed: true })
    expect(told?.nodes[2]?.gates.at(-1)).toEqual({ gate: 'notOwner', passed: false })
  })

  it('is undefined for an unknown Service', () => {
    expect(explain(plan(inputs()), 'default/none')).toBeUndefined()
  })
})

describe('Planner', () => {
  it('returns the same plan for the same inputs, and the same lists for unaffected nodes', () => {
    const planner = new Planner()
    const world: ClusterSketch = {
      services: [service('web'), service('db')],
      slices: [slice('web', ['node-a']), slice('db', ['node-a'])],
      assigned: { 'default/web': assigned('192.168.1.240'), 'default/db': assigned('192.168.1.241') },
    }
    const first = inputs(world)
    const one = planner.update(first)
    expect(one.changed).toEqual(['default/db', 'default/web'])
    const two = planner.update(first)
    expect(two.changed).toEqual([])
    expect(planner.update({ ...first })).toBe(two)

    const [a, d] = ['node-a', 'node-d'].map(name => two.advertisementsFor(name, 'one'))
    const endpointSlices = [first.snapshot.endpointSlices[0] as EndpointSlice]
    const three = planner.update({ ...first, snapshot: { ...first.snapshot, endpointSlices } })
    expect(three.changed).toEqual(['default/db'])
    expect(three.advertisementsFor('node-a', 'one')).toBe(a)
    expect(three.advertisementsFor('node-d', 'one')).toEqual([])
    // The previous plan is unchanged.
    expect(two.advertisementsFor('node-d', 'one')).toBe(d)
    expect(ownerOf(two, 'default/db')).toBe('node-d')
  })

  it('handles an allocation that is mutated in place', () => {
    const planner = new Planner()
    const first = inputs()
    planner.update(first)
    const live = first.allocation.services as Map<string, Assignment>
    live.set('default/web', assigned('10.20.30.2'))
    expect(places(planner.update({ ...first, allocation: { ...first.allocation } }), 'default/web')).toEqual([
      '10.20.30.2 by node-c',
    ])
  })

  it('handles an alive set that is mutated in place', () => {
    const planner = new Planner()
    const alive = new Set(four)
    const world = { ...inputs(), alive }
    expect(ownerOf(planner.update(world))).toBe('node-a')
    alive.delete('node-a')
    expect(ownerOf(planner.update(world))).toBe('node-d')
  })

  it('moves addresses only to a joining node, and only from a leaving node', () => {
    const names = Array.from({ length: 9 }, (_, i) => `host-${i}`)
    const keys = Array.from({ length: 300 }, (_, i) => `s${i}`)
    const world = inputs({
      nodes: names.map(name => node(name)),
      services: keys.map(name => service(name)),
      slices: keys.map(name => slice(name, ['host-0'])),
      assigned: Object.fromEntries(
        keys.map((name, i) => [`default/${name}`, assigned(`10.0.${i >> 8}.${i & 255}`)]),
      ),
    })
    const planner = new Planner()
    const owners = (alive: readonly string[]): (string | undefined)[] => {
      const planned = planner.update({ ...world, alive: new Set(alive) })
      const fresh = plan({ ...world, alive: new Set(alive) })
      for (const name of names)
        expect(planned.advertisementsFor(name, 'one')).toEqual(fresh.advertisementsFor(name, 'one'))
      return keys.map(name => ownerOf(planned, `default/${name}`))
    }
    const eight = owners(names.slice(0, 8))
    const nine = owners(names)
    expect(nine).toContain('host-8')
    expect(nine.filter((owner, i) => owner !== eight[i] && owner !== 'host-8')).toEqual([])
    const without = owners(names.filter(name => name !== 'host-3'))
    expect(
      without.map((owner, i) => (nine[i] === 'host-3' ? owner !== 'host-3' : owner === nine[i])),
    ).not.toContain(false)
    expect(owners(names)).toEqual(nine)
    // Enough changes for lists to be sorted again.
    expect(new Set(owners(['host-1', 'host-2']))).toEqual(new Set(['host-1', 'host-2']))
    expect(new Set(owners(['host-2']))).toEqual(new Set(['host-2']))
    expect(owners([])).toEqual(keys.map(() => undefined))
    expect(owners(names)).toEqual(nine)
  })
})

// A small cluster in which everything can change.
const nodeNames = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6']
const serviceNames = ['s1', 's2', 's3', 's4']
const vips = ['10.0.0.1', '10.0.0.2', 'fd00::1', 'fd00::2']
const flags = fc.boolean()
const some = (texts: readonly string[]): fc.Arbitrary<string[]> => fc.subarray([...texts])

const anyNode = fc
  .tuple(
    fc.constantFrom(...nodeNames),
    fc.constantFrom('x', 'y'),
    fc.constantFrom('True', 'False'),
    fc.constantFrom(undefined, undefined, '', 'false'),
    fc.constantFrom<readonly string[]>([], [], ['ToBeDeletedByClusterAutoscaler'], ['other']),
    fc.constantFrom(undefined, undefined, '2026-01-01T00:00:00Z'),
  )
  .map(([name, zone, down, excluded, taints, deletionTimestamp]) => {
    const label = excluded === undefined ? {} : { [excludeLabel]: excluded }
    const made = node(name, { zone, ...label }, { NetworkUnavailable: down })
    return {
      ...made,
      metadata: { ...made.metadata, ...(deletionTimestamp && { deletionTimestamp }) },
      spec: { ...made.spec, taints: taints.map(key => ({ key, effect: 'NoSchedule' })) },
    }
  })
const anyService = fc
  .tuple(fc.constantFrom(...serviceNames), flags, flags, fc.constantFrom('web', 'db'))
  .map(([name, local, shared, app]) =>
    service(name, {
      local,
      labels: { app },
      annotations: shared ? { 'metallb.io/allow-shared-ip': 'k' } : {},
    }),
  )
const anySlice = fc
  .tuple(
    fc.constantFrom(...serviceNames),
    some(nodeNames),
    some(nodeNames),
    flags,
    fc.constantFrom<string[]>([], ['10.9.0.1']),
    fc.constantFrom('IPv4', 'IPv4', 'FQDN'),
  )
  .map(([name, hosts, terminating, ready, addresses, addressType]) => ({
    ...slice(
      name,
      hosts.map(host => ({
        node: host,
        addresses,
        ...(terminating.includes(host) ? { ready: false, serving: true } : { ready }),
      })),
    ),
    addressType,
  }))
// Every field must be generated here, or its incremental update is never compared with a fresh plan.
const anyAd = fc
  .record<Required<AdSpec>>({
    name: fc.constantFrom('ad1', 'ad2', 'ad3'),
    nodes: fc.subarray(['zone=x', 'zone=y']),
    services: fc.oneof({ weight: 3, arbitrary: fc.constant([]) }, fc.constant(['app=web'])),
    interfaces: some(['eth0', 'eth1']),
    prefer: fc.array(fc.tuple(fc.integer({ min: 1, max: 3 }), fc.constantFrom('*', 'zone=x')), {
      maxLength: 2,
    }),
  })
  .map(ad)
const anyAssignment: fc.Arbitrary<Assignment> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.shuffledSubarray(vips, { minLength: 1, maxLength: 4 }).map(list => assigned(...list)),
  },
  fc.constant<Assignment>({ state: 'pending', addresses: [], publish: 'nothing' }),
)

const anyBgpAd = fc
  .record({
    name: fc.constantFrom('bgp1', 'bgp2', 'bgp3'),
    nodes: fc.subarray(['zone=x', 'zone=y']),
    services: fc.oneof({ weight: 2, arbitrary: fc.constant([]) }, fc.constant(['app=web'])),
    aggregationLength: fc.constantFrom(24, 32, 32),
    aggregationLengthV6: fc.constantFrom(64, 128, 128),
    localPref: fc.constantFrom(0, 0, 0, 100),
    communities: some(['large:1:2:3', '65000:1', '65000:2']),
    peers: fc.oneof(fc.constant([]), some(['p1', 'p2', 'p3'])),
  })
  .map(bgpAd)
const anyPeer = fc
  .tuple(
    fc.constantFrom('p1', 'p2', 'p3'),
    fc.constantFrom<PeerSpec>({}, { peerAddress: 'fd00::9' }, { interface: 'eth0' }),
    fc.subarray(['zone=x', 'zone=y']),
    flags,
  )
  .map(([name, spec, nodes, dualStackAddressFamily]) =>
    peer(name, { ...spec, nodes, dualStackAddressFamily }),
  )
const anyConfig = fc
  .record({
    layer2: fc.uniqueArray(anyAd, { maxLength: 3, selector: ({ name }) => name }),
    bgp: fc.uniqueArray(anyBgpAd, { maxLength: 3, selector: ({ name }) => name }),
    peers: fc.uniqueArray(anyPeer, { maxLength: 3, selector: ({ name }) => name }),
    families: fc.constantFrom<readonly Family[]>([4], [4, 6]),
  })
  .map(({ layer2, bgp, peers, families }) => config({ first: { layer2, bgp, families } }, peers))

/** Subnets with the first address of each family. */
const near = [`${vips[0]}/28`, `${vips.find(vip => vip.includes(':'))}/64`]

const anyInability: fc.Arbitrary<NodeConditions> = fc.constantFrom<NodeConditions>(
  { unable: {}, without: {} },
  { unable: { ipv4: 'broken' }, without: {} },
  { unable: {}, without: { ipv4: new Set(['eth0']), ipv6: new Set(['eth0']) } },
  { unable: {}, without: {}, lost: new Set([`${vips[0]}/32`]) },
  { unable: {}, without: { ipv4: new Set(['eth0']) }, subnets: new Set() },
  { unable: {}, without: {}, subnets: new Set(near) },
  { unable: {}, without: {}, subnets: new Set(near.slice(0, 1)), lost: new Set([`${vips[1]}/32`]) },
  { unable: {}, without: {}, last: true },
  { unable: {}, without: {}, unserved: new Map([[`${vips[0]}-${vips[0]}`, 'refuses connections']]) },
  {
    unable: {},
    without: {},
    unserved: new Map(vips.map(address => [`${address}-${address}`, 'refuses connections'])),
  },
  { unable: { ipv4: 'drained', ipv6: 'drained', bgp: 'drained' }, without: {}, drained: true as const },
)

type Edit = (world: PlanInputs) => PlanInputs

function upsert<Item extends { readonly metadata: { readonly name: string } }>(
  list: readonly Item[],
  item: Item,
): Item[] {
  const rest = list.filter(other => other.metadata.name !== item.metadata.name)
  const at = list.findIndex(other => other.metadata.name === item.metadata.name)
  return at < 0 ? [...rest, item] : rest.toSpliced(at, 0, item)
}

const inSnapshot = (edit: (snapshot: PlanInputs['snapshot']) => Partial<PlanInputs['snapshot']>): Edit => {
  return world => ({ ...world, snapshot: { ...world.snapshot, ...edit(world.snapshot) } })
}

const anyEdit: fc.Arbitrary<Edit> = fc.oneof(
  anyNode.map(item => inSnapshot(({ nodes }) => ({ nodes: upsert(nodes, item) }))),
  anyService.map(item => inSnapshot(({ services }) => ({ services: upsert(services, item) }))),
  anySlice.map(item =>
    inSnapshot(({ endpointSlices }) => ({ endpointSlices: upsert(endpointSlices, item) })),
  ),
  fc
    .constantFrom(...nodeNames)
    .map(name =>
      inSnapshot(({ nodes }) => ({ nodes: nodes.filter(({ metadata }) => metadata.name !== name) })),
    ),
  fc
    .constantFrom(...serviceNames)
    .map(name =>
      inSnapshot(({ services }) => ({ services: services.filter(({ metadata }) => metadata.name !== name) })),
    ),
  fc.tuple(fc.constantFrom(...serviceNames), anyAssignment).map(
    ([name, assignment]): Edit =>
      world => ({
        ...world,
        allocation: {
          ...world.allocation,
          services: new Map([...world.allocation.services, [`default/${name}`, assignment]]),
        },
      }),
  ),
  anyConfig.map(
    (chosen): Edit =>
      world => ({ ...world, config: chosen }),
  ),
  fc.option(some(nodeNames), { nil: undefined }).map(
    (alive): Edit =>
      world => ({ ...world, alive: alive && new Set(alive) }),
  ),
  some(nodeNames).map(
    (held): Edit =>
      world => ({ ...world, held: new Set(held) }),
  ),
  some(vips).map(
    (addresses): Edit =>
      world => ({ ...world, nodeAddresses: new Map(addresses.map(address => [address, 'n1'])) }),
  ),
  fc.dictionary(fc.constantFrom(...nodeNames), anyInability).map(
    (said): Edit =>
      world => ({ ...world, inabilities: new Map(Object.entries(said)) }),
  ),
  some(nodeNames).map(
    (apart): Edit =>
      world => ({ ...world, apart: new Set(apart) }),
  ),
  fc
    .dictionary(
      fc.constantFrom(...vips),
      fc.record({ node: fc.constantFrom(...nodeNames), backup: fc.constantFrom(...nodeNames) }),
    )
    .map(
      (claimed): Edit =>
        world => ({ ...world, claimants: new Map(Object.entries(claimed)) }),
    ),
  fc.option(fc.dictionary(fc.constantFrom(...vips), fc.constantFrom(...nodeNames)), { nil: undefined }).map(
    (owners): Edit =>
      ({ incumbents: _, ...world }) => ({
        ...world,
        ...(owners && { incumbents: new Map(Object.entries(owners)) }),
      }),
  ),
  flags.map(
    (spread): Edit =>
      world => ({ ...world, spread }),
  ),
  fc.dictionary(fc.constantFrom(...serviceNames), fc.constantFrom('one', 'two')).map(groups =>
    inSnapshot(({ services }) => ({
      services: services.map(before => {
        const { metadata } = before
        const group = groups[metadata.name] ?? ''
        if (group === (metadata.annotations['carillon.io/sync-group'] ?? '')) return before
        const annotations = { ...metadata.annotations, 'carillon.io/sync-group': group }
        return { ...before, metadata: { ...metadata, annotations } }
      }),
    })),
  ),
  flags.map(
    (isIsolated): Edit =>
      world => ({ ...world, isIsolated }),
  ),
  flags.map(
    (simple): Edit =>
      world => ({ ...world, simple }),
  ),
  fc.constantFrom(1, 2, 3, latestProtocolVersion).map(
    (rules): Edit =>
      world => ({ ...world, rules }),
  ),
  flags.map(
    (standalone): Edit =>
      world => ({ ...world, standalone }),
  ),
  flags.map(
    (ignoreExcludeLb): Edit =>
      world => ({ ...world, ignoreExcludeLb }),
  ),
)

const initial = inputs({
  nodes: nodeNames.map(name => node(name, { zone: 'x' })),
  services: serviceNames.map(name => service(name)),
  slices: serviceNames.map(name => slice(name, ['n1', 'n2'])),
  assigned: Object.fromEntries(
    serviceNames.map((name, i) => [`default/${name}`, assigned(vips[i] as string)]),
  ),
  config: config({ first: { layer2: [ad()], bgp: [bgpAd()] } }, [peer('p1')]),
})

it('gives each announcer role the addresses of its advertisements', () => {
  const planned = plan({ ...initial, alive: new Set(['n1', 'n2']) })
  const told = (role: AnnouncerRole): readonly string[] =>
    ['n1', 'n2'].map(name =>
      planned
        .advertisementsFor(name, role)
        .map(({ address }) => address)
        .join(),
    )
  const [all, prefixes] = [
    [...planned.addresses.keys()].sort(),
    told({ speakers: 'each', advertises: 'bgp' }),
  ]
  expect(told({ speakers: 'each', advertises: 'layer2' })).toEqual([all.join(), all.join()])
  expect(prefixes[0]).toBe(prefixes[1])
  for (const [advertises, of] of [['layer2', all] as const, ['bgp', prefixes[0]?.split(',')] as const]) {
    const owned = told({ speakers: 'one', advertises }).flatMap(text => text.split(',').filter(Boolean))
    expect(owned.sort()).toEqual(of?.toSorted())
  }
})

it('tells announcers that run on every node which node is elected', () => {
  const planned = plan({ ...initial, alive: new Set(['n1', 'n2']) })
  const elected = (name: string): readonly string[] =>
    planned
      .advertisementsFor(name, { speakers: 'each', advertises: 'layer2' })
      .flatMap(({ address, options }) => (options.elected === true ? address : []))
  for (const name of ['n1', 'n2'])
    expect(elected(name)).toEqual(planned.advertisementsFor(name, 'one').map(({ address }) => address))
})

/** Everything that a plan can return. */
function everything(planned: Plan): unknown {
  const keys = [...planned.services.keys()].sort()
  return {
    document: describePlan(planned),
    explained: keys.map(key => explain(planned, key)),
    lists: nodeNames.map(name => planned.advertisementsFor(name, 'one')),
    routes: nodeNames.map(name => planned.advertisementsFor(name, 'each')),
  }
}

/** The properties of a Service whose change is reported. */
const look = (entry: ServiceDocument | undefined): unknown =>
  entry && { ...entry, silent: [], announcements: entry.announcements.filter(isLayer2) }

describe('over any sequence of edits', () => {
  it('matches a fresh planner, and reports the changed Services', () => {
    fc.assert(
      fc.property(fc.array(fc.array(anyEdit, { minLength: 1, maxLength: 3 }), { maxLength: 12 }), rounds => {
        const planner = new Planner()
        let world = initial
        const before = planner.update(world)
        let shown = new Map(
          describePlan(before).services.map(entry => [`${entry.namespace}/${entry.name}`, entry]),
        )
        for (const name of nodeNames) {
          before.advertisementsFor(name, 'one')
          before.advertisementsFor(name, 'each')
        }
        for (const edits of rounds) {
          for (const edit of edits) world = edit(world)
          const after = planner.update(world)
          expect(everything(after)).toEqual(everything(plan(world)))
          const next = new Map(
            describePlan(after).services.map(entry => [`${entry.namespace}/${entry.name}`, entry]),
          )
          for (const key of new Set([...shown.keys(), ...next.keys()])) {
            if (JSON.stringify(look(shown.get(key))) !== JSON.stringify(look(next.get(key))))
              expect(after.changed).toContain(key)
          }
          shown = next
        }
      }),
      { numRuns: 200 },
    )
  })

  it('has the owners, reasons and standby lists of the reference planner', () => {
    fc.assert(
      fc.property(fc.array(fc.array(anyEdit, { minLength: 1, maxLength: 3 }), { maxLength: 12 }), rounds => {
        const planner = new Planner()
        const winners = () => planner.winners()
        let world = initial
        for (const [round, edits] of rounds.entries()) {
          for (const edit of edits) world = edit(world)
          // The standby list is cached for one node, and is not read after every plan.
          const nodes = round % 3 === 1 ? [] : ['n2']
          const actual = {
            plan: planner.update(world),
            winners,
            standbyAddresses: planner.successions.bind(planner),
          }
          const expected = referencePlan({
            ...world,
            specs: new ResourceCompiler().update(world),
            nodes: world.snapshot.nodes,
            pools: world.allocation.pools,
          })
          expect(planResults(actual, nodes)).toEqual(planResults(expected, nodes))
        }
      }),
      { numRuns: 300 },
    )
  })

  it("predicts each node's addresses after an owner fails", () => {
    fc.assert(
      fc.property(fc.array(fc.array(anyEdit, { maxLength: 4 }), { maxLength: 4 }), rounds => {
        const planner = new Planner()
        let world: PlanInputs = { ...initial, alive: new Set(nodeNames) }
        for (const edits of rounds) {
          // Only the current owners are sticky, because each node publishes the addresses that it holds.
          const { incumbents: _, ...edited } = edits.reduce((so, edit) => edit(so), world)
          const alive = edited.alive ?? new Set(nodeNames)
          world = { ...edited, alive }
          const { addresses, services: planned } = planner.update(world)
          for (const owner of alive) {
            const afterwards = plan({ ...world, alive: new Set([...alive].filter(name => name !== owner)) })
            for (const heir of nodeNames) {
              const told = planner.successions(heir).filter(({ after }) => after === owner)
              const gets = afterwards
                .advertisementsFor(heir, 'one')
                .filter(({ address }) => addresses.get(address)?.node === owner)
              // For a shared address, another Service may decide after the failure, which requires a replan.
              // So does a sync group on a node that may have a link down.
              const needsReplan = (key = ''): boolean =>
                world.inabilities?.has(heir) === true &&
                planned.get(key)?.placement.electedBy?.includes('/') === true
              const ofOne = ({ services }: { readonly services: readonly string[] }): boolean =>
                services.length === 1 && !needsReplan(services[0])
              expect(told.map(({ advertisement }) => advertisement).filter(ofOne)).toEqual(
                expect.arrayContaining(
                  gets.filter(({ address }) => ofOne(addresses.get(address) ?? { services: [] })),
                ),
              )
              expect(gets.map(({ address }) => address)).toEqual(
                expect.arrayContaining(told.map(({ advertisement: { address } }) => address)),
              )
            }
          }
        }
      }),
      { numRuns: 100 },
    )
  })

  it('gives each address to the second name of its failover order when the owner fails', () => {
    fc.assert(
      fc.property(fc.array(anyEdit, { maxLength: 12 }), edits => {
        const { incumbents: _, ...edited } = edits.reduce((so, edit) => edit(so), initial)
        const alive = edited.alive ?? new Set(nodeNames)
        const planned = plan({ ...edited, alive })
        for (const { address, node: owner, services } of planned.addresses.values()) {
          const [key = '', other] = services
          const service = planned.services.get(key)
          // For a shared address, or several of one family, another election may decide after the failure.
          if (owner === undefined || other !== undefined || service?.addresses.length !== 1) continue
          const order = service.succession()
          const afterwards = plan({ ...edited, alive: new Set([...alive].filter(name => name !== owner)) })
          expect([owner, afterwards.addresses.get(address)?.node]).toEqual([order[0], order[1]])
          expect(explain(planned, key)?.succession.map(({ node }) => node)).toEqual(order)
          expect(planned.standbyFor(address) === undefined).toBe(order.length === 1)
        }
      }),
      { numRuns: 100 },
    )
  })

  it('names the real successor on every node while their lists differ', () => {
    const anyList = fc.record({ missing: some(serviceNames), preferred: some(nodeNames) })
    const anyRollout = fc.record({
      edits: fc.array(anyEdit, { maxLength: 4 }),
      lists: fc.tuple(anyList, anyList, anyList),
      listOfNode: fc.tuple(...nodeNames.map(() => fc.nat(2))),
      spread: flags,
      stickyOwner: fc.option(fc.constantFrom(...nodeNames), { freq: 2 }),
    })
    fc.assert(
      fc.property(anyRollout, ({ edits, lists, listOfNode, spread, stickyOwner }) => {
        const preferring = { ...initial, config: config({ first: [ad({ prefer: [[10, 'disk=fast']] })] }) }
        const { incumbents: _, ...world } = edits.reduce<PlanInputs>((so, edit) => edit(so), preferring)
        const alive = [...(world.alive ?? nodeNames)]
        const views = lists.map(({ missing, preferred }, list) => ({
          ...world,
          spread,
          apart: new Set(nodeNames.filter((_, i) => listOfNode[i] !== list)),
          snapshot: {
            ...world.snapshot,
            services: world.snapshot.services.filter(({ metadata }) => metadata.name !== missing[0]),
            nodes: nodeNames.map(name =>
              node(name, { zone: 'x', disk: preferred.includes(name) ? 'fast' : 'slow' }),
            ),
          },
        }))
        // As in a speaker, each group of nodes replays the elections of the other groups.
        const electAll = (shared: Partial<PlanInputs>) => {
          const winners = views.map(view => {
            const planner = new Planner()
            planner.update({ ...view, ...shared })
            return planner.winners()
          })
          return views.map((view, list) => {
            const planner = new Planner()
            const rivals = bestRivals(winners.toSpliced(list, 1))
            return { planner, planned: planner.update({ ...view, ...shared, rivals }) }
          })
        }
        const incumbents = new Map(stickyOwner && !spread ? vips.map(vip => [vip, stickyOwner]) : [])
        const before = electAll({ alive: new Set(alive), incumbents })
        const complete = plan(world)

        for (const owner of alive) {
          const after = electAll({ alive: new Set(alive.filter(name => name !== owner)) })
          for (const [list, { planner, planned }] of before.entries())
            for (const { address, node, decidedBy = '' } of planned.addresses.values()) {
              // For a shared address, another Service may decide after the failure.
              if (node !== owner || complete.addresses.get(address)?.services.length !== 1) continue
              const service = planned.services.get(decidedBy)
              const successor = after[list]?.planned.addresses.get(address)?.node
              expect(planned.standbyFor(address)).toBe(successor)
              if (successor && service?.addresses.length === 1)
                expect(service.succession()[1]).toBe(successor)

              // A sync group waits for a new plan on a node that may have a link down.
              if (service?.syncGroup && world.inabilities) continue
              const group = nodeNames.filter((_, i) => listOfNode[i] === list)
              const standsBy = (name: string): boolean =>
                planner.successions(name).some(({ advertisement }) => advertisement.address === address)
              expect(group.filter(standsBy)).toEqual(group.filter(name => name === successor))
            }
        }
      }),
      { numRuns: 200 },
    )
  })

  it('names a node with another configuration as the standby, if no other is left', () => {
    const [owner = ''] = nodeNames
    const alone = { ...initial, alive: new Set([owner]) }
    const [planned] = [...plan(alone).addresses.values()].filter(({ node }) => node === owner)
    const { address = '', decidedBy = '' } = planned ?? {}
    const rivalled = plan({ ...alone, rivals: new Map([[address, { node: 'edited', score: -1, head: 0 }]]) })
    expect(rivalled.services.get(decidedBy)?.succession()).toEqual([owner, 'edited'])
    expect(rivalled.standbyFor(address)).toBe('edited')
  })

  it('matches the reference BGP plan, overall and per node', () => {
    fc.assert(
      fc.property(fc.array(anyEdit, { maxLength: 12 }), edits => {
        const world = edits.reduce((so, edit) => edit(so), initial)
        const planned = plan(world)
        const expected = bgpOracle(world)
        const sums = new Map<string, { readonly route: PeerRoute; readonly services: string[] }>()
        for (const { namespace, name, announcements, silent } of describePlan(planned).services) {
          const key = `${namespace}/${name}`
          expect({
            announcements: announcements.filter(({ protocol }) => protocol === 'bgp'),
            silent: silent
              .filter(({ protocol }) => protocol === 'bgp')
              .map(({ node, because }) => `${node} ${because}`),
          }).toEqual(expected.get(key))
          for (const one of expected.get(key)?.announcements ?? []) {
            const { protocol: _, prefix, node, ...route } = one
            const id = `${node} ${prefix} ${route.peer}`
            const sum = sums.get(id) ?? { route, services: [] as string[] }
            sums.set(id, sum)
            sum.services.push(key)
          }
        }
        for (const node of nodeNames) {
          const routes = planned
            .advertisementsFor(node, 'each')
            .flatMap(({ address, services, options }) =>
              options.peers.map(route => [`${node} ${address} ${route.peer}`, { route, services }] as const),
            )
          expect(routes.map(([id]) => id).sort()).toEqual(
            [...sums.keys()].filter(id => id.startsWith(`${node} `)).sort(),
          )
          for (const [id, { route, services }] of routes) {
            expect(route).toEqual(sums.get(id)?.route)
            expect(services).toEqual(expect.arrayContaining(sums.get(id)?.services ?? []))
          }
        }
      }),
      { numRuns: 300 },
    )
  })

  // With the second seed, the first of a Service's several addresses belongs to a node.
  it.each([{}, { seed: 157_716 }])(
    'puts the owner first in the failover order, and never gives an address two owners (%j)',
    parameters => {
      fc.assert(
        fc.property(fc.array(anyEdit, { maxLength: 12 }), edits => {
          const world = edits.reduce((so, edit) => edit(so), initial)
          const planned = plan(world)
          const nodes = new Map<string, string>()
          for (const service of planned.services.values()) {
            expect(service.owner).toBe(service.succession()[0])
            for (const { address, node } of service.announcements.filter(isLayer2)) {
              expect(nodes.get(address) ?? node).toBe(node)
              expect(world.nodeAddresses?.has(address) ?? false).toBe(false)
              nodes.set(address, node)
            }
          }
        }),
        parameters,
      )
    },
  )

  it('lists silent nodes in a brief description only for unannounced Services', () => {
    fc.assert(
      fc.property(fc.array(anyEdit, { maxLength: 12 }), edits => {
        const planned = plan(edits.reduce((so, edit) => edit(so), initial))
        const whole = describePlan(planned)
        const services = whole.services.map(one =>
          one.announcements.length === 0 ? one : { ...one, silent: [] },
        )
        expect(describePlan(planned, [], { brief: true })).toEqual({ ...whole, services })
      }),
    )
  })

  it('computes the same plan regardless of object order', () => {
    fc.assert(
      fc.property(fc.array(anyEdit, { maxLength: 12 }), edits => {
        const world = edits.reduce((so, edit) => edit(so), initial)
        const { snapshot, allocation } = world
        const mirrored: PlanInputs = {
          ...world,
          alive: world.alive && new Set([...world.alive].reverse()),
          allocation: { ...allocation, services: new Map([...allocation.services].reverse()) },
          snapshot: {
            ...snapshot,
            nodes: snapshot.nodes.toReversed(),
            services: snapshot.services.toReversed(),
            endpointSlices: snapshot.endpointSlices.toReversed(),
          },
        }
        expect(everything(plan(mirrored))).toEqual(everything(plan(world)))
      }),
    )
  })
})
