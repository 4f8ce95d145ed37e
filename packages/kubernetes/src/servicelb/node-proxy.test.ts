import type { Service } from '@carillon/model'
import { describe, expect, it } from 'vitest'
import { balance, endpoints, k3s, node, type ServiceOptions, service } from '../test-support/node-balance.ts'
import { NodeBalancer } from './node-balancer.ts'

describe('a Service in the node-proxy mode of OpenELB', () => {
  const domain = 'node-proxy.openelb.kubesphere.io'
  const proxied = (type: string, options: ServiceOptions = {}): Service =>
    service('web', {
      ...options,
      annotations: { 'lb.kubesphere.io/v1alpha1': 'openelb', [`${domain}/type`]: type },
    })
  const nodes = ['n1', 'n2', 'n3'].map(name => node(name))
  const excluded = node('n4', { labels: { [`${domain}/exclude-node`]: '' } })

  it('gets the IPs of all nodes that are not excluded, with the type daemonset', () => {
    const limited = node('n5', { labels: { [`${k3s}/enablelb`]: 'true' } })
    expect(balance([proxied('daemonset')], [...nodes, excluded, limited])).toEqual({
      web: '10.0.0.1 10.0.0.2 10.0.0.3 10.0.0.5',
    })
    expect(balance([proxied('daemonset')], [excluded]).web).toContain(`${domain}/exclude-node`)
  })

  it('keeps one node while that node is ready and has the port free, with the type deployment', () => {
    const { web = '' } = balance([proxied('deployment')], [excluded, ...nodes])
    expect(['10.0.0.1', '10.0.0.2', '10.0.0.3']).toContain(web)
    for (const has of ['10.0.0.1', '10.0.0.2', '10.0.0.3'])
      expect(balance([proxied('deployment', { has: [has] })], nodes)).toEqual({ web: has })
    const [, ...others] = nodes
    const gone = [node('n1', { ready: 'False' }), ...others]
    expect(['10.0.0.2', '10.0.0.3']).toContain(
      balance([proxied('deployment', { has: ['10.0.0.1'] })], gone).web,
    )
    const holder = service('holder', { has: ['10.0.0.1', '10.0.0.2'], created: '2025-01-01T00:00:00Z' })
    const ready = endpoints('holder', ['n1', true], ['n2', true])
    const local = { ...holder, spec: { ...holder.spec, externalTrafficPolicy: 'Local' } }
    const apart = balance([local, proxied('deployment')], nodes, [ready])
    expect(apart).toEqual({ holder: '10.0.0.1 10.0.0.2', web: '10.0.0.3' })
  })

  it('prefers an externally reachable node, with the type deployment', () => {
    const outside = node('n9', { external: ['192.0.2.9'] })
    const labelled = node('n8', { labels: { [`${domain}/external-ip-preffered`]: '' } })
    expect(balance([proxied('deployment')], [...nodes, outside])).toEqual({ web: '192.0.2.9' })
    expect(balance([proxied('deployment')], [...nodes, labelled])).toEqual({ web: '10.0.0.8' })
  })

  it('can be selected by a class, without other Services', () => {
    const balancer = new NodeBalancer({ loadBalancerClass: domain })
    const services = [proxied('daemonset'), service('other', { spec: { ports: [{ port: 81 }] } })]
    const found = balancer.update({ services, nodes, endpointSlices: [] })
    expect([...found.services.keys()]).toEqual(['default/web'])
  })
})
