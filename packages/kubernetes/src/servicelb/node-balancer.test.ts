import type { Node, Service } from '@carillon/model'
import { describe, expect, it } from 'vitest'
import { balance, endpoints, k3s, type NodeSpec, node, service } from '../test-support/node-balance.ts'
import { NodeBalancer } from './node-balancer.ts'

describe('NodeBalancer', () => {
  it('publishes the IPs of all ready nodes, sorted by family and then numerically', () => {
    const nodes = [node('n10'), node('n9'), node('n2', { ready: 'Unknown' })]
    expect(balance([service('web', { spec: { ipFamilies: ['IPv6', 'IPv4'] } })], nodes)).toEqual({
      web: 'fd00::9 fd00::10 10.0.0.9 10.0.0.10',
    })
  })

  it('prefers external IPs, separately for each family', () => {
    const nodes = [node('n1', { external: ['192.0.2.1'] }), node('n2')]
    expect(balance([service('web', { spec: { ipFamilies: ['IPv4', 'IPv6'] } })], nodes)).toEqual({
      web: '192.0.2.1 fd00::1 fd00::2',
    })
  })

  it('keeps the IPs if no node is ready, as the API server may be partitioned from the nodes', () => {
    const nodes = [node('n1', { ready: 'Unknown' }), node('n2', { ready: 'False' })]
    expect(balance([service('old', { has: ['10.0.0.2'] }), service('new')], nodes)).toEqual({
      old: '10.0.0.2',
      new: 'none of its nodes is ready',
    })
  })

  it('publishes only nodes with a ready endpoint under externalTrafficPolicy Local', () => {
    const local = { spec: { externalTrafficPolicy: 'Local' } }
    const slices = [endpoints('a', ['n1', false], ['n2', true]), endpoints('b', ['n1', false])]
    const services = [service('a', local), service('b', { spec: { ...local.spec, ports: [{ port: 81 }] } })]
    expect(balance(services, [node('n1'), node('n2')], slices)).toEqual({
      a: '10.0.0.2',
      b: 'externalTrafficPolicy is Local, and none of its nodes has a ready endpoint',
    })
  })
})

it('releases the ports of a Service that is being deleted', () => {
  const old = service('a', { has: ['10.0.0.1'] })
  const ending = { ...old, metadata: { ...old.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } }
  const { services } = new NodeBalancer().update({
    services: [ending, service('b')],
    nodes: [node('n1')],
    endpointSlices: [],
  })
  expect(services.get('default/a')).toMatchObject({ state: 'ignored', publish: 'nothing' })
  expect(services.get('default/b')?.addresses).toEqual(['10.0.0.1'])
})

describe('node selection as in K3s ServiceLB', () => {
  it('uses only nodes with enablelb=true if any node has the label', () => {
    const labelled = (value: string): NodeSpec => ({ labels: { [`${k3s}/enablelb`]: value } })
    expect(balance([service('web')], [node('n1', labelled('true')), node('n2')])).toEqual({ web: '10.0.0.1' })
    expect(balance([service('web')], [node('n1', labelled('false')), node('n2')]).web).toContain('enablelb')
  })

  describe('the lbpool label of Services and nodes', () => {
    const inPool = (name: string, port: number, created?: string): Service =>
      service(name, {
        labels: { [`${k3s}/lbpool`]: name },
        spec: { ports: [{ port }] },
        ...(created !== undefined && { created }),
      })
    const poolNodes = (labels: Readonly<Record<string, string>>): readonly Node[] => [
      node('n1', { labels: { ...labels, [`${k3s}/lbpool`]: 'a' } }),
      node('n2', {
        labels: { ...labels, [`lbpool.${k3s}/a`]: 'true', [`lbpool.${k3s}/b`]: 'true' },
      }),
      node('n3', { labels }),
    ]

    it('restricts the nodes if any node has the label enablelb', () => {
      const nodes = poolNodes({ [`${k3s}/enablelb`]: 'true' })
      expect(balance([inPool('a', 1), inPool('b', 2), inPool('c', 3)], nodes)).toEqual({
        a: '10.0.0.1 10.0.0.2',
        b: '10.0.0.2',
        c: expect.stringContaining('no node is in the pool "c"'),
      })
    })

    it('only sets priority without enablelb, so that a Service keeps the IPs that K3s assigned', () => {
      const all = '10.0.0.1 10.0.0.2 10.0.0.3'
      expect(balance([inPool('a', 1), inPool('c', 3)], poolNodes({}))).toEqual({ a: all, c: all })
      const services = [inPool('c', 80), inPool('b', 80, '2026-02-01T00:00:00Z')]
      expect(balance(services, poolNodes({}))).toEqual({ b: '10.0.0.2', c: '10.0.0.1 10.0.0.3' })
    })
  })

  it('excludes tainted nodes, except control plane and cordoned nodes', () => {
    const nodes = [
      node('n1', { taints: [{ key: 'gpu', value: 'yes', effect: 'NoSchedule' }] }),
      node('n2', { taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }] }),
      node('n3', { taints: [{ key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }] }),
    ]
    const tolerating = (name: string, port: number, tolerations: string): Service =>
      service(name, { annotations: { [`${k3s}/tolerations`]: tolerations }, spec: { ports: [{ port }] } })
    const services = [
      service('plain'),
      tolerating('json', 81, '[{"key":"gpu","value":"yes"}]'),
      tolerating('yaml', 82, '- operator: Exists'),
      tolerating('other', 83, '- key: gpu\n  value: "no"'),
    ]
    expect(balance(services, nodes)).toEqual({
      plain: '10.0.0.2 10.0.0.3',
      json: '10.0.0.1 10.0.0.2 10.0.0.3',
      yaml: '10.0.0.1 10.0.0.2 10.0.0.3',
      other: '10.0.0.2 10.0.0.3',
    })
    const [bad] = new NodeBalancer()
      .update({
        services: [tolerating('bad', 80, 'gpu')],
        nodes,
        endpointSlices: [],
      })
      .services.values()
    expect(bad).toMatchObject({
      addresses: ['10.0.0.2', '10.0.0.3'],
      reason: { message: expect.stringContaining('is not a list of tolerations') },
    })
  })
})

describe('port conflicts', () => {
  const nodes = [node('n1'), node('n2')]

  it("are won by the oldest Service, which the other Services' reasons name", () => {
    const services = [service('young', { created: '2026-02-01T00:00:00Z' }), service('old')]
    expect(balance(services, nodes)).toEqual({
      old: '10.0.0.1 10.0.0.2',
      young: 'default/old has TCP/80 on n1, n2: use another port, or other nodes',
    })
  })

  it('are won by a Service that already has the port, even against an older Service', () => {
    const services = [
      service('old'),
      service('young', { created: '2026-02-01T00:00:00Z', has: ['10.0.0.2'] }),
    ]
    expect(balance(services, nodes)).toEqual({ old: '10.0.0.1', young: '10.0.0.2' })
  })

  it('are won by a Service of another class that already has the port', () => {
    const other = service('other', { spec: { loadBalancerClass: 'example.com/lb' }, has: ['10.0.0.2'] })
    expect(balance([other, service('web')], nodes)).toEqual({ web: '10.0.0.1' })
  })

  it('do not occur between different protocols', () => {
    const services = [
      service('tcp', { spec: { ports: [{ port: 53 }] } }),
      service('udp', { spec: { ports: [{ port: 53, protocol: 'UDP' }] } }),
    ]
    expect(balance(services, nodes)).toEqual({ tcp: '10.0.0.1 10.0.0.2', udp: '10.0.0.1 10.0.0.2' })
  })
})

describe('NodeBalancer alongside K3s ServiceLB', () => {
  it('serves only Services with a class, on ports that other Services do not use', () => {
    const loadBalancerClass = 'example.com/nodes'
    const services = [
      service('web', { has: ['10.0.0.1'] }),
      service('own', { spec: { loadBalancerClass }, created: '2025-01-01T00:00:00Z' }),
    ]
    const inputs = { services, nodes: [node('n1'), node('n2')], endpointSlices: [] }
    const balancer = new NodeBalancer({ loadBalancerClass, alsoUnclassed: true })
    const beside = balancer.update({ ...inputs, k3sServes: true })
    expect(beside.services.get('default/own')).toMatchObject({ addresses: ['10.0.0.2'] })
    expect(beside.services.get('default/web')).toMatchObject({ publish: 'asIs', addresses: [] })
    const alone = balancer.update({ ...inputs, k3sServes: false })
    expect(alone.changed).toEqual(['default/web'])
    expect(alone.services.get('default/web')).toMatchObject({ publish: 'addresses', addresses: ['10.0.0.1'] })
  })
})

describe('NodeBalancer.update', () => {
  it('lists the changed Services, and keeps the identity of unchanged assignments', () => {
    const balancer = new NodeBalancer()
    const inputs = {
      services: [service('a'), service('b', { spec: { ports: [{ port: 81 }] } })],
      endpointSlices: [],
    }
    const first = balancer.update({ ...inputs, nodes: [node('n1')] })
    expect(first.changed).toEqual(['default/a', 'default/b'])
    const second = balancer.update({ ...inputs, nodes: [node('n1'), node('n2', { ready: 'False' })] })
    expect(second.changed).toEqual([])
    expect(second.services.get('default/a')).toBe(first.services.get('default/a'))
    const third = balancer.update({ ...inputs, services: inputs.services.slice(0, 1), nodes: [node('n1')] })
    expect([third.changed, third.services.has('default/b')]).toEqual([['default/b'], false])
  })

  it('ignores Services of other classes and types', () => {
    const services = [
      service('other', { spec: { loadBalancerClass: 'example.com/lb' } }),
      service('inner', { spec: { type: 'ClusterIP' } }),
      service('open'),
    ]
    expect(balance(services, [node('n1')])).toEqual({ open: '10.0.0.1' })
  })
})

describe('the annotation load-balancer-source-ranges', () => {
  const annotated = (ranges: string, spec = {}): Service =>
    service('a', {
      annotations: { 'service.beta.kubernetes.io/load-balancer-source-ranges': ranges },
      spec,
      has: ['10.0.0.1'],
    })
  const refusal = expect.stringMatching(/^kube-proxy ignores .* into spec.loadBalancerSourceRanges$/)

  it.each(['10.0.0.0/8', '10.0.0.0/8, ::/0', 'office'])(
    'withdraws the IPs and frees the ports: "%s"',
    ranges => {
      expect(balance([annotated(ranges), service('b')], [node('n1')])).toEqual({ a: refusal, b: '10.0.0.1' })
    },
  )

  it('withdraws the IPs if it restricts one family of a dual-stack Service', () => {
    const dualStack = annotated('0.0.0.0/0,fd00::/8', { ipFamilies: ['IPv4', 'IPv6'] })
    expect(balance([dualStack], [node('n1')])).toEqual({ a: refusal })
  })

  it.each(['', ' ', '0.0.0.0/0', '0.0.0.0/0, ::/0', '10.0.0.0/8, 0.0.0.0/0'])(
    'changes nothing if it admits every client: "%s"',
    ranges => {
      expect(balance([annotated(ranges)], [node('n1')])).toEqual({ a: '10.0.0.1' })
    },
  )

  it('changes nothing if the spec has ranges', () => {
    const copied = annotated('10.0.0.0/8', { loadBalancerSourceRanges: ['10.0.0.0/8'] })
    expect(balance([copied], [node('n1')])).toEqual({ a: '10.0.0.1' })
  })
})
