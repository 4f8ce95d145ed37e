import { expect, it } from 'vitest'
import {
  ad,
  assigned,
  bgpAd,
  type ClusterSketch,
  config,
  four,
  inputs,
  node,
  peer,
  service,
  slice,
} from '../test-support/plan-fixtures.ts'
import type { NodeConditions } from './node-conditions.ts'
import { plan } from './planner.ts'
import { causeText, describeUnannounced } from './unannounced.ts'

/** Why no node announces each address of the Service `web`. */
function reasonsIn(
  sketch: ClusterSketch,
  inabilities?: ReadonlyMap<string, NodeConditions>,
): readonly string[] {
  const planned = plan({ ...inputs(sketch), ...(inabilities && { inabilities }) })
  const web = planned.services.get('default/web')
  return (web?.unannounced ?? []).map(address => {
    const why = web && describeUnannounced(planned, web, address, causeText)
    return `${address} ${why?.because}: ${why?.message}`
  })
}

const pair = { 'default/web': assigned('192.168.1.240', '2001:db8::1') }
const tor = peer('tor')
const without = (name: string): NodeConditions => ({
  unable: {},
  without: { ipv4: new Set([name]), ipv6: new Set([name]) },
})

it('reports nothing for an address that is announced by any protocol', () => {
  expect(reasonsIn({})).toEqual([])
  expect(reasonsIn({ config: config({ first: { bgp: [bgpAd()] } }, [tor]) })).toEqual([])
  const aggregate = config({ first: { bgp: [bgpAd({ aggregationLength: 24 })] } }, [tor])
  expect(reasonsIn({ config: aggregate })).toEqual([])
  expect(reasonsIn({ assigned: { 'default/web': { state: 'pending', addresses: [] } as never } })).toEqual([])
})

it.each<[string, ClusterSketch, string]>([
  ['no advertisement', { config: config({ first: [] }) }, 'selects pool "first"'],
  ['no pool', { config: config({}) }, 'ipNotAllowed'],
  ['no endpoint', { slices: [] }, 'noEndpoints'],
  [
    'a Local Service whose Pods are not ready',
    {
      services: [service('web', { local: true })],
      slices: [slice('web', [{ node: 'node-a', ready: false }])],
    },
    'no endpoint of the Service can serve',
  ],
  [
    'an advertisement for other nodes',
    { config: config({ first: [ad({ nodes: ['a=b'] })] }) },
    'noMatchingAdvertisement',
  ],
  ['no peer', { config: config({ first: { bgp: [bgpAd()] } }) }, 'noPeer'],
  [
    'peers of other nodes',
    { config: config({ first: { bgp: [bgpAd()] } }, [peer('x', { nodes: ['a=b'] })]) },
    'BGP',
  ],
  [
    'nodes that are excluded',
    { nodes: four.map(name => node(name, {}, { NetworkUnavailable: 'True' })) },
    'NetworkUnavailable',
  ],
])('reports %s as the cause', (_, sketch, text) => {
  const [reason = '', ...others] = reasonsIn(sketch)
  expect(others).toEqual([])
  expect(reason).toContain('no node announces 192.168.1.240: ')
  expect(reason).toContain(text)
})

it('names an interface that no node has, and the unannounced address of a pair', () => {
  const odd = { config: config({ first: [ad({ interfaces: ['nosuch0'] })] }), assigned: pair }
  const all = new Map(four.map(name => [name, without('nosuch0')]))
  expect(reasonsIn(odd, all)).toEqual(
    ['192.168.1.240', '2001:db8::1'].map(
      address =>
        `${address} cannotAnnounce: no node can announce ${address} by layer2: node "node-a" cannot use nosuch0`,
    ),
  )
  const noIPv6 = new Map(four.map(name => [name, { unable: { ipv6: 'NDP is off' }, without: {} }]))
  expect(reasonsIn({ assigned: pair }, noIPv6)).toEqual([
    '2001:db8::1 cannotAnnounce: no node can announce 2001:db8::1 by layer2: node "node-a" says: NDP is off',
  ])
  expect(reasonsIn({ assigned: pair, config: config({ first: { bgp: [bgpAd()] } }, [tor]) })).toEqual([
    '2001:db8::1 noPeer: no node announces 2001:db8::1: no BGP session carries IPv6',
  ])
})

it('names the node and its taint if the only Pod of a Local Service is on a node without a speaker', () => {
  const edge = node('edge')
  const taints = [{ key: 'dedicated', value: 'ingress', effect: 'NoSchedule' }]
  const [reason] = reasonsIn({
    nodes: [node('node-a'), { ...edge, spec: { ...edge.spec, taints } }],
    alive: ['node-a'],
    services: [service('web', { local: true })],
    slices: [slice('web', ['edge'])],
  })
  expect(reason).toContain(
    'node "edge" has a Pod of the Service, but no running speaker; the node has the taint dedicated',
  )
})
