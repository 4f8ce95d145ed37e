import { describe, expect, it } from 'vitest'
import type { KubeObject } from '../client/object.ts'
import { node, service } from '../test-support/node-balance.ts'
import { HostPorts, hostPortPods } from './host-ports.ts'
import { NodeBalancer } from './node-balancer.ts'

const nodes = [node('n1'), node('n2')]

describe('a host port of a Pod', () => {
  interface PodOptions {
    readonly on?: string
    readonly spec?: object
    readonly ports?: readonly object[]
    readonly labels?: Readonly<Record<string, string>>
    readonly phase?: string
  }
  const pod = (name: string, options: PodOptions = {}): KubeObject => {
    const {
      on = 'n1',
      spec = {},
      ports = [{ containerPort: 8080, hostPort: 80 }],
      labels = {},
      phase,
    } = options
    return {
      metadata: { name, namespace: 'default', labels },
      spec: { nodeName: on, containers: [{ name: 'a' }, { name: 'b', ports }], ...spec },
      status: { phase: phase ?? 'Running' },
    }
  }
  /** The IPs of `web` or why it has none, and whether there is a reason. */
  const beside = (pods: readonly KubeObject[], web = service('web')): string => {
    const kept = pods.map(hostPortPods.transform).filter(one => one !== undefined)
    const hostPorts = new HostPorts(kept)
    const found = new NodeBalancer().update({ services: [web], nodes, endpointSlices: [], hostPorts })
    const { addresses = [], reason } = found.services.get('default/web') ?? {}
    return [...addresses, ...(reason ? [reason.message] : [])].join(' ')
  }
  const all = '10.0.0.1 10.0.0.2'

  it('excludes the node, even if the Service was already published there', () => {
    const why = 'Pod default/proxy has TCP/80 on n1: use another port, or other nodes'
    expect(beside([pod('proxy')])).toBe(`10.0.0.2 ${why}`)
    expect(beside([pod('proxy')], service('web', { has: ['10.0.0.1'] }))).toBe(`10.0.0.2 ${why}`)
  })

  it('includes container ports with hostNetwork', () => {
    const ports = [{ containerPort: 80 }]
    expect(beside([pod('proxy', { ports, spec: { hostNetwork: true } })])).toContain('Pod default/proxy')
    expect(beside([pod('proxy', { ports })])).toBe(all)
  })

  it('does not conflict for another protocol, on 127.0.0.1, or if the Pod has terminated', () => {
    const port = { containerPort: 80, hostPort: 80 }
    const pods = [
      pod('udp', { ports: [{ ...port, protocol: 'UDP' }] }),
      pod('inner', { ports: [{ ...port, hostIP: '127.0.0.1' }] }),
      pod('done', { phase: 'Succeeded' }),
    ]
    expect(beside(pods)).toBe(all)
    expect(beside([pod('outer', { ports: [{ ...port, hostIP: '10.0.0.1' }] })])).toContain('default/outer')
  })

  it('does not conflict if the Service selects the Pod, or the Pod is a load balancer proxy', () => {
    const selector = { app: 'proxy' }
    const labels = { ...selector, more: 'x' }
    expect(beside([pod('proxy', { labels })], service('web', { spec: { selector } }))).toBe(all)
    expect(beside([pod('other')], service('web', { spec: { selector } }))).toContain('default/other')
    expect(beside([pod('svclb-old-1a2b3c4d-x2x4z')])).toBe(all)
    expect(
      beside([pod('node-proxy-old-default-6d4b7', { labels: { name: 'node-proxy-old-default' } })]),
    ).toBe(all)
    expect(beside([pod('node-proxy-own')])).toContain('default/node-proxy-own')
  })
})
