import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Cluster, startCluster } from '../../support/api-server/cluster.ts'
import type { Json } from '../../support/api-server/json.ts'

let cluster: Cluster
let services: string

beforeAll(async () => {
  cluster = await startCluster()
  services = `/api/v1/namespaces/${await cluster.namespace()}/services`
})
afterAll(() => cluster[Symbol.asyncDispose]())

const service = (name: string, spec: object): Json => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec },
})

const made = (name: string, spec: object = {}): Promise<Json> =>
  cluster.api.post(services, service(name, spec))

/** Asserts that a Service request is rejected as Invalid, and returns each cause as `field: message`. */
async function refused(method: string, path: string, body: unknown): Promise<readonly string[]> {
  const { code, body: answer } = await cluster.api.request(method, path, { body })
  expect([code, answer.reason, answer.details.kind]).toEqual([422, 'Invalid', 'Service'])
  return answer.details.causes.map((cause: Json) => `${cause.field}: ${cause.message}`)
}

describe('Service creation', () => {
  it('assigns a cluster IP and applies defaults', async context => {
    cluster.since(22, context)
    const { spec, status } = await made('plain')
    expect(spec).toEqual({
      type: 'ClusterIP',
      selector: { app: 'plain' },
      clusterIP: expect.stringMatching(/^10\.96\.\d+\.\d+$/),
      clusterIPs: [spec.clusterIP],
      ipFamilies: ['IPv4'],
      ipFamilyPolicy: 'SingleStack',
      internalTrafficPolicy: 'Cluster',
      ports: [{ port: 80, protocol: 'TCP', targetPort: 80 }],
      sessionAffinity: 'None',
    })
    expect(status).toEqual({ loadBalancer: {} })
  })

  it('allocates node ports for a LoadBalancer unless allocateLoadBalancerNodePorts is false', async () => {
    const { spec } = await made('balanced', { type: 'LoadBalancer' })
    expect(spec).toMatchObject({ allocateLoadBalancerNodePorts: true, externalTrafficPolicy: 'Cluster' })
    expect(spec.ports[0].nodePort).toBeGreaterThanOrEqual(30000)
    expect(spec.ports[0].nodePort).toBeLessThanOrEqual(32767)
    const without = await made('portless', { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false })
    expect(without.spec.ports[0]).not.toHaveProperty('nodePort')
  })

  it('allocates a healthCheckNodePort for externalTrafficPolicy Local', async () => {
    const { spec } = await made('local', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' })
    expect(spec.healthCheckNodePort).toBeGreaterThanOrEqual(30000)
  })

  it('supports headless and ExternalName Services', async () => {
    const headless = await made('headless', { clusterIP: 'None' })
    expect(headless.spec).toMatchObject({ clusterIP: 'None', clusterIPs: ['None'], ipFamilies: ['IPv4'] })
    const outside = await made('outside', {
      type: 'ExternalName',
      externalName: 'example.com',
      ports: undefined,
    })
    expect(outside.spec).not.toHaveProperty('clusterIP')
    expect(outside.spec).not.toHaveProperty('ipFamilies')
  })

  it('in an IPv4 cluster, PreferDualStack gets one family, and RequireDualStack and IPv6 are rejected', async () => {
    const { spec } = await made('prefers', { ipFamilyPolicy: 'PreferDualStack' })
    expect([spec.ipFamilies, spec.clusterIPs.length]).toEqual([['IPv4'], 1])
    expect(
      await refused('POST', services, service('requires', { ipFamilyPolicy: 'RequireDualStack' })),
    ).toEqual([
      expect.stringMatching(
        /^spec\.ipFamilyPolicy: Invalid value: "RequireDualStack": .* not configured for dual.stack services/,
      ),
    ])
    expect(await refused('POST', services, service('six', { ipFamilies: ['IPv6'] }))).toEqual([
      expect.stringMatching(/^spec\.ipFamilies\[0\]: Invalid value: .* not configured on (this )?cluster/),
    ])
  })

  it('rejects a cluster IP or node port that is in use, until it is released', async () => {
    const { spec } = await made('first', { type: 'NodePort' })
    const { clusterIP } = spec
    const { nodePort } = spec.ports[0]
    expect(await refused('POST', services, service('second', { clusterIP }))).toEqual([
      expect.stringContaining('provided IP is already allocated'),
    ])
    const ports = [{ port: 80, nodePort }]
    expect(await refused('POST', services, service('third', { type: 'NodePort', ports }))).toEqual([
      expect.stringContaining('provided port is already allocated'),
    ])
    await cluster.api.delete(`${services}/first`)
    expect((await made('fourth', { type: 'NodePort', clusterIP, ports })).spec).toMatchObject({
      clusterIP,
      ports,
    })
  })
})

describe('Service updates', () => {
  it('an update that omits the cluster IP and node ports preserves them', async context => {
    cluster.since(23, context)
    const { spec } = await made('kept', { type: 'LoadBalancer' })
    const again = await cluster.api.put(`${services}/kept`, service('kept', { type: 'LoadBalancer' }))
    expect(again.spec.clusterIP).toBe(spec.clusterIP)
    expect(again.spec.ports).toEqual(spec.ports)
  })

  it('the cluster IP and loadBalancerClass are immutable', async context => {
    cluster.since(22, context)
    const balanced = await made('immutable', { type: 'LoadBalancer', loadBalancerClass: 'example.com/a' })
    const other = (spec: object): Json => ({ ...balanced, spec: { ...balanced.spec, ...spec } })
    expect(
      await refused(
        'PUT',
        `${services}/immutable`,
        other({ clusterIP: '10.96.200.200', clusterIPs: ['10.96.200.200'] }),
      ),
    ).toContainEqual(
      expect.stringMatching(/^spec\.clusterIPs\[0\]: Invalid value: .*: may not change once set$/),
    )
    expect(
      await refused('PUT', `${services}/immutable`, other({ loadBalancerClass: 'example.com/b' })),
    ).toEqual(['spec.loadBalancerClass: Invalid value: "example.com/b": may not change once set'])
  })

  it('changing the type clears the fields and status of the old type', async context => {
    cluster.since(23, context)
    const balanced = await made('typed', { type: 'LoadBalancer', loadBalancerClass: 'example.com/a' })
    await cluster.api.put(`${services}/typed/status`, {
      ...balanced,
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
    })
    const plain = await cluster.api.patch(`${services}/typed`, 'merge', { spec: { type: 'ClusterIP' } })
    expect(plain.status).toEqual({ loadBalancer: {} })
    expect(plain.spec.clusterIP).toBe(balanced.spec.clusterIP)
    for (const field of ['loadBalancerClass', 'allocateLoadBalancerNodePorts', 'externalTrafficPolicy'])
      expect(plain.spec).not.toHaveProperty(field)
    expect(plain.spec.ports[0]).not.toHaveProperty('nodePort')
  })
})

describe('Service status', () => {
  it('only the subresource writes the status, and ipMode defaults to VIP', async context => {
    cluster.since(30, context)
    const balanced = await made('status', { type: 'LoadBalancer' })
    const ingress = [{ ip: '192.0.2.7' }, { hostname: 'example.com' }]
    const status = { loadBalancer: { ingress } }
    const ignored = await cluster.api.put(`${services}/status`, { ...balanced, status })
    expect(ignored.status).toEqual({ loadBalancer: {} })
    const written = await cluster.api.put(`${services}/status/status`, {
      ...ignored,
      metadata: { ...ignored.metadata, annotations: { carried: 'along' } },
      spec: { ...ignored.spec, externalTrafficPolicy: 'Local' },
      status,
    })
    expect(written.status.loadBalancer.ingress).toEqual([
      { ip: '192.0.2.7', ipMode: 'VIP' },
      { hostname: 'example.com' },
    ])
    expect(written.spec.externalTrafficPolicy).toBe('Cluster')
    expect(written.metadata.annotations).toEqual({ carried: 'along' })
  })

  it('rejects ingress entries unless the type is LoadBalancer', async context => {
    cluster.since(29, context)
    const plain = await made('unbalanced')
    const status = { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } }
    expect(await refused('PUT', `${services}/unbalanced/status`, { ...plain, status })).toEqual([
      "status.loadBalancer.ingress: Forbidden: may only be used when `spec.type` is 'LoadBalancer'",
    ])
  })

  it('rejects an invalid ingress IP', async () => {
    const balanced = await made('modes', { type: 'LoadBalancer' })
    const status = { loadBalancer: { ingress: [{ ip: 'somewhere' }] } }
    expect(await refused('PUT', `${services}/modes/status`, { ...balanced, status })).toEqual([
      expect.stringMatching(
        /^status\.loadBalancer\.ingress\[0\]\.ip: Invalid value: "somewhere": must be a valid IP address/,
      ),
    ])
  })
})
