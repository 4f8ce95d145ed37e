import { Buffer } from 'node:buffer'
import {
  BgpSessionStateWriter,
  Controller,
  EventRecorder,
  KubernetesSource,
  LeaderElection,
  SecretCertificates,
  ServiceBgpStatusWriter,
  ServiceL2StatusWriter,
  webhookConfiguration,
} from '@carillon/kubernetes'
import { managedAnnotation } from '@carillon/kubernetes/unstable'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { installedDefinitions, KubeFixture } from '../../support/api-server/kube-fixture.ts'
import { until } from '../../support/api-server/until.ts'

const open: AsyncDisposable[] = []
function keep<T extends AsyncDisposable>(one: T): T {
  open.push(one)
  return one
}

let fixture: KubeFixture
beforeEach(async () => {
  fixture = keep(await KubeFixture.begin({}, ['bgppeers']))
})
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

const namespace = 'metallb-system'
const metallb = 'metallb.io/v1beta1'

function common() {
  const { client, clock, random, log, metrics } = fixture
  return { client, namespace, clock, random, log, metrics }
}

/** Stores an object and its status as another program would. Returns the stored object. */
async function store({ status, ...object }: Json): Promise<Json> {
  const created = await fixture.server.store.create(object)
  return status
    ? fixture.server.store.updateStatus({ ...object, metadata: created.metadata, status })
    : created
}

const reread = ({ apiVersion, kind, metadata }: Json): Promise<Json> =>
  fixture.server.store.get<Json>({ apiVersion, kind, namespace: metadata.namespace, name: metadata.name })

async function expectUnchanged(objects: readonly Json[]): Promise<void> {
  expect(await Promise.all(objects.map(reread))).toEqual(objects)
}

describe('Controller and foreign objects', () => {
  const service = (name: string, spec: object, status?: object, metadata: object = {}): Promise<Json> =>
    store({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name, namespace: 'default', ...metadata },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec },
      status,
    })

  /** Runs a controller until it has assigned an IP to this Service, and has nothing left to write. */
  async function assign(own: Json): Promise<Json> {
    const source = keep(
      new KubernetesSource({ ...common(), kinds: ['services', 'namespaces', 'pools', 'nodes'] }),
    )
    const election = keep(new LeaderElection({ ...common(), name: 'carillon-controller', identity: 'one' }))
    const controller = keep(new Controller({ ...common(), source, election }))
    await controller.start()
    await until(async () => (await reread(own)).status?.loadBalancer?.ingress, fixture.clock, 20)
    await until(() => controller.status().writers.every(({ pending }) => pending === 0), fixture.clock, 20)
    return reread(own)
  }

  it('leaves the Services of other load balancers unchanged, even with a MetalLB pool annotation', async () => {
    await fixture.pool('first')
    const ingress = (entry: object): object => ({ loadBalancer: { ingress: [entry] } })
    const annotations = { 'metallb.io/ip-allocated-from-pool': 'first' }
    const noPool = { annotations: { 'metallb.io/address-pool': 'missing' } }
    const foreign = [
      await service('metallb', { loadBalancerClass: 'metallb.io/other' }, ingress({ ip: '192.0.2.7' }), {
        annotations,
      }),
      await service(
        'cloud',
        { loadBalancerClass: 'example.com/cloud' },
        ingress({ hostname: 'lb.example.com' }),
      ),
      await service('unclassed-ip', {}, ingress({ ip: '198.51.100.1' }), noPool),
      await service('unclassed-hostname', {}, ingress({ hostname: 'lb.example.com' }), noPool),
    ]
    await assign(await service('web', {}))
    await expectUnchanged(foreign)
  })

  it('preserves foreign conditions, annotations and finalizers on a Service that it manages', async () => {
    await fixture.pool('first')
    const metadata = {
      annotations: { 'example.com/ip-allocated-from-pool': 'theirs' },
      finalizers: ['service.kubernetes.io/load-balancer-cleanup'],
    }
    const conditions = [
      {
        type: 'DNSReady',
        status: 'True',
        reason: 'Published',
        message: '',
        lastTransitionTime: '2025-01-01T00:00:00Z',
      },
    ]
    const assigned = await assign(await service('web', {}, { conditions }, metadata))
    expect(assigned).toMatchObject({ metadata, status: { conditions } })
  })

  it('leaves Nodes, and the pools and ConfigurationStates of another installation, unchanged', async () => {
    await fixture.pool('first')
    await store({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'other' } })
    const state = (name: string, where: string): Promise<Json> =>
      store({
        apiVersion: metallb,
        kind: 'ConfigurationState',
        metadata: { name, namespace: where, labels: { 'metallb.io/component-type': 'controller' } },
      })
    const foreign = [
      await store({
        apiVersion: metallb,
        kind: 'IPAddressPool',
        metadata: { name: 'first', namespace: 'other' },
        spec: { addresses: ['192.0.2.0/24'] },
        status: { assignedIPv4: 9, assignedIPv6: 0, availableIPv4: 247, availableIPv6: 0 },
      }),
      await state('controller', 'other'),
      await state('controller-2', namespace),
      await store({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-a' } }),
    ]
    await assign(await service('web', {}))
    await expectUnchanged(foreign)
  })
})

describe('speaker writers and foreign objects', () => {
  /** A status object with the labels and the kind of name that MetalLB gives it. */
  const ofMetallb = (kind: string, name: string, node: string, serviceName: string): Promise<Json> =>
    store({
      apiVersion: metallb,
      kind,
      metadata: {
        name,
        namespace,
        labels: {
          'metallb.io/node': node,
          'metallb.io/service-name': serviceName,
          'metallb.io/service-namespace': 'default',
        },
      },
      status: { node, serviceName, serviceNamespace: 'default' },
    })

  const count = async (apiVersion: string, kind: string): Promise<number> =>
    (await fixture.server.store.list({ apiVersion, kind, namespace })).length

  it('deletes no ServiceL2Status of MetalLB, for its own node or a failed one', async () => {
    const foreign = [
      await ofMetallb('ServiceL2Status', 'l2-x7k2p', 'node-a', 'other'),
      await ofMetallb('ServiceL2Status', 'l2-b9r4t', 'node-b', 'web'),
    ]
    const writer = keep(new ServiceL2StatusWriter({ ...common(), node: 'node-a' }))
    writer.reconcile(new Map([['default/web', { interfaces: 'all', after: ['node-b'] }]]))
    await writer.idle()
    await expectUnchanged(foreign)
    expect(await count(metallb, 'ServiceL2Status')).toBe(3)
  })

  it('deletes no ServiceBGPStatus of MetalLB', async () => {
    const foreign = await ofMetallb('ServiceBGPStatus', 'bgp-x7k2p', 'node-a', 'other')
    const writer = keep(new ServiceBgpStatusWriter({ ...common(), node: 'node-a' }))
    writer.reconcile(new Map([['default/web', ['router']]]))
    await writer.idle()
    writer.reconcile(new Map())
    await writer.idle()
    await expectUnchanged([foreign])
    expect(await count(metallb, 'ServiceBGPStatus')).toBe(1)
  })

  it('deletes no copy of a BGPSessionState', async () => {
    const [apiVersion, kind] = ['carillon.io/v1alpha1', 'BGPSessionState']
    const labels = { 'carillon.io/node': 'node-a', 'carillon.io/peer': 'router' }
    const foreign = await store({
      apiVersion,
      kind,
      metadata: { name: 'node-a-router-copy', namespace, labels },
    })
    const writer = keep(new BgpSessionStateWriter({ ...common(), node: 'node-a' }))
    writer.reconcile([{ peer: 'router', bgpStatus: 'Established', since: fixture.clock.date() }])
    await writer.idle()
    writer.reconcile([])
    await until(() => writer.status().pending === 0, fixture.clock, 100)
    await expectUnchanged([foreign])
    expect(await count(apiVersion, kind)).toBe(1)
  })

  it('counts a repeated event in its own Event, not in an identical Event from MetalLB', async () => {
    const about = { apiVersion: 'v1', kind: 'Service', namespace: 'default', name: 'web', uid: 'u' }
    const text = { type: 'Normal', reason: 'nodeAssigned', message: 'announcing from node "node-a"' } as const
    const component = 'metallb-speaker'
    const foreign = await store({
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: 'web.17f2a9c3d4e5b601', namespace: 'default' },
      involvedObject: about,
      source: { component },
      count: 7,
      ...text,
    })
    const recorder = keep(new EventRecorder({ ...common(), component }))
    for (let i = 0; i < 2; i++) {
      recorder.record({ about, ...text })
      await until(() => recorder.status().pending === 0, fixture.clock, 100)
    }
    await expectUnchanged([foreign])
    const events = await fixture.server.store.list<Json>({
      apiVersion: 'v1',
      kind: 'Event',
      namespace: 'default',
    })
    expect(events.map((event: Json) => event.count).toSorted()).toEqual([2, 7])
  })
})

describe('CA bundle injection and foreign objects', () => {
  const caBundle = Buffer.from('the CA of another program').toString('base64')
  const inNamespace = (where: string): Json => webhookConfiguration({ namespace: where })
  const trusting = (webhook: Json): Json => ({
    ...webhook,
    clientConfig: { ...webhook.clientConfig, caBundle },
  })

  it('leaves the webhooks of MetalLB in another namespace unchanged', async () => {
    const configuration = inNamespace('other')
    const definition: Json = installedDefinitions().find(
      ({ metadata }) => metadata?.name === 'bgppeers.metallb.io',
    )
    const { conversion } = definition.spec
    conversion.webhook = trusting(conversion.webhook)
    conversion.webhook.clientConfig.service.namespace = 'other'
    const foreign = [
      await store({ ...configuration, webhooks: configuration.webhooks.map(trusting) }),
      await store(definition),
    ]
    await keep(new SecretCertificates(common())).start()
    await expectUnchanged(foreign)
  })

  it.each([true, false])('preserves a webhook that another program added; managed: %s', async managed => {
    const configuration = inNamespace(namespace)
    const added = { ...trusting(inNamespace('policy').webhooks[0]), name: 'policy.example.com' }
    const stored = await store({
      ...configuration,
      metadata: { ...configuration.metadata, annotations: { [managedAnnotation]: String(managed) } },
      webhooks: [added, ...configuration.webhooks],
    })
    const certificates = keep(new SecretCertificates(common()))
    await certificates.start()
    await certificates.failOpen()
    const { webhooks } = await reread(stored)
    expect(webhooks).toContainEqual(stored.webhooks[0])
    const own = webhooks.filter(
      ({ clientConfig }: Json) => ![undefined, caBundle].includes(clientConfig.caBundle),
    )
    expect(own).toHaveLength(configuration.webhooks.length)
  })
})
