import { describe, expect, it } from 'vitest'
import { ad, assigned, config, inputs, node, service, slice } from '../../test-support/plan-fixtures.ts'
import { everyAddress, type NodeConditions } from '../node-conditions.ts'
import type { PlanInputs } from '../plan-inputs.ts'
import { Planner, plan } from '../planner.ts'
import { causeText, describeUnannounced } from '../unannounced.ts'

const names = ['a', 'b', 'c']
const vips = { lan: '10.0.0.1', wan: '192.0.2.1', dmz: '10.0.1.1', six: 'fd00::1' }
const all = Object.values(vips)
const subnets = ['10.0.0.0/24', '192.0.2.0/24', '10.0.1.0/24', 'fd00::/64']
const inGroup = (name = 'fw') => ({ annotations: { 'carillon.io/sync-group': name } })
const pair = new Set(['a', 'b'])

type Sketch = NonNullable<Parameters<typeof inputs>[0]>

/** Three hosts, and a sync group of four Services that prefers host a. */
const world = (more: Partial<PlanInputs> = {}, sketch: Sketch = {}): PlanInputs => ({
  ...inputs({
    nodes: names.map(name => node(name, { name })),
    services: Object.keys(vips).map(name => service(name, inGroup())),
    assigned: Object.fromEntries(
      Object.entries(vips).map(([name, vip]) => [`default/${name}`, assigned(vip)]),
    ),
    config: config({ first: [ad({ prefer: [[100, 'name=a']] })] }),
    slices: [],
    standalone: true,
    alive: names,
    ...sketch,
  }),
  ...more,
})
const noPreference: Sketch = { config: config({ first: [ad()] }) }

/** The distinct owners of the addresses. */
function owners(given: PlanInputs, addresses: readonly string[] = all): readonly (string | undefined)[] {
  const planned = plan(given).addresses
  return [...new Set(addresses.map(address => planned.get(address)?.node))]
}

/** The conditions of all hosts, from the subnets and ranges that each has lost. */
const losing = (lost: Readonly<Record<string, readonly string[]>>): Pick<PlanInputs, 'inabilities'> => ({
  inabilities: new Map(
    names.map((name): [string, NodeConditions] => {
      const own = new Set(lost[name])
      return [
        name,
        { unable: {}, without: {}, lost: own, subnets: new Set(subnets.filter(one => !own.has(one))) },
      ]
    }),
  ),
})
const failing = (address: string): string => `${address}-${address}`
const claimedBy = (name: string): Map<string, string> => new Map(all.map(address => [address, name]))

describe('a sync group', () => {
  it('has one owner, except with MetalLB, or across namespaces', () => {
    expect(owners(world({}, noPreference))).toHaveLength(1)
    const services = Object.keys(vips).map(name => service(name))
    const separate = owners(world({}, { ...noPreference, services }))
    expect(separate.length).toBeGreaterThan(1)
    expect(owners(world({ simple: true }, noPreference))).toEqual(separate)
    const { services: planned } = plan(
      world(
        {},
        {
          services: [service('lan', { ...inGroup(), namespace: 'x' })],
          assigned: { 'x/lan': assigned(vips.lan) },
        },
      ),
    )
    expect(planned.get('x/lan')?.placement.electedBy).toBe('x/fw')
  })

  it.each([...subnets, ...all.map(failing)])('fails over as a whole if the owner loses %s', text => {
    for (const sticky of [{}, { incumbents: claimedBy('a') }]) {
      expect(owners(world({ ...losing({}), ...sticky, alive: pair }))).toEqual(['a'])
      expect(owners(world({ ...losing({ a: [text] }), ...sticky, alive: pair }))).toEqual(['b'])
    }
  })

  it('fails over although another member fails on every host', () => {
    const lost = losing({ a: ['10.0.1.0/24', failing(vips.wan)], b: ['10.0.1.0/24'] })
    expect(owners(world({ ...lost, alive: pair, incumbents: claimedBy('a') }))).toEqual(['b'])
  })

  it('stays together if each host has lost another link', () => {
    expect(owners(world({ ...losing({ a: ['10.0.0.0/24'], b: ['192.0.2.0/24'] }), alive: pair }))).toEqual([
      'a',
    ])
  })

  it('prefers a cordoned host to a host with a link down', () => {
    expect(owners(world({ ...losing({ a: ['10.0.0.0/24'], b: everyAddress }), alive: pair }))).toEqual(['b'])
  })

  it('is released by an isolated host only while a link is down', () => {
    const alone = (lost: readonly string[], isIsolated: boolean) =>
      owners(world({ ...losing({ a: lost }), alive: new Set(['a']), isIsolated }))
    expect(alone(['10.0.0.0/24'], true)).toEqual([undefined])
    expect(alone(['10.0.0.0/24'], false)).toEqual(['a'])
    expect(alone([failing(vips.lan), ...everyAddress], true)).toEqual(['a'])
  })

  it('stays on the host that has claimed most of its addresses', () => {
    const incumbents = claimedBy('b').set(vips.lan, 'c')
    expect(owners(world({ incumbents }))).toEqual(['b'])
  })

  it('counts with all its addresses for --spread', () => {
    const singles = [1, 2, 3, 4].map(i => [`s${i}`, `10.0.2.${i}`] as const)
    const members = [...Object.entries(vips), ...singles]
    const given = world(
      { spread: true, alive: pair },
      {
        ...noPreference,
        services: members.map(([name]) => service(name, name in vips ? inGroup() : {})),
        assigned: Object.fromEntries(members.map(([name, vip]) => [`default/${name}`, assigned(vip)])),
      },
    )
    const [owner = '', ...others] = owners(given)
    expect(others).toEqual([])
    expect(plan(given).advertisementsFor(owner, 'one').length).toBeLessThanOrEqual(5)
  })

  it.each([{}, { spread: true }, { incumbents: claimedBy('c') }])(
    'has one standby, which is the next owner: %j',
    more => {
      const planner = new Planner()
      const given = world(more, noPreference)
      const [owner, next] = planner.update(given).services.get('default/wan')?.succession() ?? []
      const alive = new Set(names.filter(name => name !== owner))
      expect(owners({ ...given, alive })).toEqual([next])
      for (const name of names) expect(planner.successions(name)).toHaveLength(name === next ? all.length : 0)
    },
  )

  it('has no fast failover to a host with a link down, which may be the isolated host', () => {
    const planner = new Planner()
    planner.update(world({ ...losing({ b: ['10.0.0.0/24'] }), alive: pair }))
    expect(planner.successions('b')).toEqual([])
  })

  it('includes all addresses of a Service, and the Services and groups that share them', () => {
    const given = world(
      {},
      {
        ...noPreference,
        services: [
          service('lan', inGroup()),
          service('mail'),
          service('dns', inGroup('other')),
          service('ntp', inGroup('other')),
        ],
        assigned: {
          'default/lan': assigned(vips.lan, '10.0.0.2', '10.0.0.3'),
          'default/mail': assigned(vips.lan, vips.six),
          'default/dns': assigned('10.0.0.2'),
          'default/ntp': assigned(vips.wan),
        },
      },
    )
    const { services, addresses } = plan(given)
    expect(owners(given, [...addresses.keys()])).toHaveLength(1)
    for (const { placement } of services.values()) expect(placement.electedBy).toBe('default/fw')
  })

  it('follows local endpoints, and leaves an address unannounced instead of splitting', () => {
    const services = Object.keys(vips).map(name => service(name, { ...inGroup(), local: true }))
    const on = (...nodes: string[][]): PlanInputs =>
      world({}, { services, slices: Object.keys(vips).map((name, i) => slice(name, nodes[i] ?? names)) })
    expect(owners(on(['a', 'c'], ['b', 'c']))).toEqual(['c'])
    const disjoint = plan(on(['a'], ['b']))
    expect(all.map(address => disjoint.addresses.get(address)?.node)).toEqual(['a', undefined, 'a', 'a'])
    const wan = disjoint.services.get('default/wan')
    expect(wan && describeUnannounced(disjoint, wan, vips.wan, causeText)?.because).toBe('syncGroup')
  })
})
