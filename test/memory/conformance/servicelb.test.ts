import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FakeClock, RecordingLogger } from '@carillon/core/testing'
import { connect, KubernetesSource, LeaderElection, resourceTypes } from '@carillon/kubernetes'
import { ServiceLB, serviceLBKinds } from '@carillon/kubernetes/servicelb'
import { KubeApiServer } from '@carillon/test-apiserver'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Json } from '../../support/api-server/json.ts'
import { kustomized } from '../../support/api-server/kustomize.ts'
import { ServiceLBFixture } from '../../support/api-server/node-addresses.ts'
import { standBy } from '../../support/api-server/standby.ts'
import { until } from '../../support/api-server/until.ts'
import { noClusterPrograms } from '../../support/cluster-programs.ts'

const open: AsyncDisposable[] = []
afterEach(async () => {
  for (const one of open.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

const namespace = 'carillon-system'

/** Lists each `verb resource` pair that the roles grant, in the format of the request log. */
const granted = (objects: readonly Json[]): readonly string[] =>
  objects.flatMap(({ kind, rules }) =>
    kind !== 'Role' && kind !== 'ClusterRole'
      ? []
      : rules.flatMap(({ apiGroups: [group], resources, verbs }: Json) =>
          resources.flatMap((resource: string) =>
            verbs.map((verb: string) => `${verb} ${resource}${group === '' ? '' : `.${group}`}`),
          ),
        ),
  )

/** Runs ServiceLB under the manifests' ServiceAccount, with one node and one Service, until the Service has an IP. */
async function runAs(objects: readonly Json[], log = new RecordingLogger()): Promise<KubeApiServer> {
  const server = await KubeApiServer.start({ authorize: true })
  open.push(server)
  await server.store.apply(objects)
  const status = {
    addresses: [{ type: 'InternalIP', address: '10.0.0.1' }],
    conditions: [{ type: 'Ready', status: 'True' }],
  }
  await server.store.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' }, status })
  await server.store.create({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web', namespace: 'default' },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  })
  const folder = mkdtempSync(join(tmpdir(), 'carillon-'))
  const kubeconfig = join(folder, 'kubeconfig')
  writeFileSync(
    kubeconfig,
    server.kubeconfig({ token: server.serviceAccountToken(namespace, 'carillon-servicelb') }),
  )
  const { client } = await connect({ kubeconfig })
  rmSync(folder, { recursive: true })
  const common = { client, namespace, clock: new FakeClock(), random: () => 0.5, log }
  const source = new KubernetesSource({ ...common, kinds: serviceLBKinds })
  const election = new LeaderElection({ ...common, name: 'carillon-servicelb', identity: 'one' })
  const one = new ServiceLB({ ...common, source, election })
  open.push(client, source, election, one)
  await one.start()
  const { requests } = server
  await until(
    () => requests.writes('services/status') > 0 && requests.count('create', 'events') > 0,
    common.clock,
  )
  await until(() => requests.count('update', 'leases.coordination.k8s.io') > 0, common.clock, 20)
  await standBy(server, client, { namespace, name: 'carillon-servicelb' })
  return server
}

describe('ServiceLB RBAC', () => {
  beforeEach(context => context.skip(noClusterPrograms !== undefined, noClusterPrograms))

  it('the manifests grant exactly the permissions that ServiceLB uses', async () => {
    const objects = kustomized('overlays/servicelb')
    const { requests } = await runAs(objects)
    const requested = requests.all().map(({ verb, resource }) => `${verb} ${resource}`)
    // Events are patched only when they repeat.
    expect([...new Set([...requested, 'patch events'])].toSorted()).toEqual(
      [...new Set(granted(objects))].toSorted(),
    )
  })

  it("works without access to Pods and DaemonSets, as with the first release's role, and logs warnings", async () => {
    const later = ['pods', 'daemonsets']
    const objects = kustomized('overlays/servicelb').map((object: Json) =>
      object.kind === 'ClusterRole'
        ? { ...object, rules: object.rules.filter(({ resources }: Json) => !later.includes(resources[0])) }
        : object,
    )
    const log = new RecordingLogger()
    await runAs(objects, log)
    const warnings = log.lines.filter(({ level }) => level === 'warn').map(({ message }) => message)
    for (const kind of ['Pods', 'DaemonSets'])
      expect(warnings).toContainEqual(expect.stringContaining(`may not read ${kind}`))
  })
})

describe('ServiceLB status updates', () => {
  it('tracks the nodes, replaces a stale status, and continues under a new leader', async () => {
    const cluster = await ServiceLBFixture.begin()
    open.push(cluster)
    const { fixture } = cluster
    await cluster.addNode('n1', '10.0.0.1')
    await fixture.service('web')
    // A stale IP of a node that no longer exists.
    await fixture.client.patch(
      resourceTypes.services,
      { namespace: 'default', name: 'web', subresource: 'status' },
      { status: { loadBalancer: { ingress: [{ ip: '10.0.0.9' }] } } },
    )
    const one = await cluster.run('one')
    await until(async () => (await cluster.of('web')) === '10.0.0.1', fixture.clock)
    await cluster.addNode('n2', '10.0.0.2')
    await until(async () => (await cluster.of('web')) === '10.0.0.1 10.0.0.2', fixture.clock)
    const two = await cluster.run('two')
    await one[Symbol.asyncDispose]()
    expect(await cluster.of('web')).toBe('10.0.0.1 10.0.0.2')
    await until(() => two.status().leader.leading, fixture.clock)
    await cluster.addNode('n3', '10.0.0.3')
    await until(async () => (await cluster.of('web')) === '10.0.0.1 10.0.0.2 10.0.0.3', fixture.clock)
  })

  it('honours the tolerations annotation of a Service', async () => {
    const cluster = await ServiceLBFixture.begin()
    open.push(cluster)
    const { clock, server } = cluster.fixture
    await cluster.addNode('n1', '10.0.0.1')
    await cluster.addNode('n2', '10.0.0.2', { taints: [{ key: 'gpu', value: 'yes', effect: 'NoSchedule' }] })
    const create = (name: string, port: number, tolerations: string): Promise<unknown> =>
      server.store.create({
        apiVersion: 'v1',
        kind: 'Service',
        metadata: {
          name,
          namespace: 'default',
          annotations: { 'svccontroller.k3s.cattle.io/tolerations': tolerations },
        },
        spec: { type: 'LoadBalancer', ports: [{ port }] },
      })
    await create('plain', 80, '')
    await create('tolerant', 81, '- operator: Exists')
    await cluster.run()
    await until(async () => (await cluster.of('plain')) === '10.0.0.1', clock)
    await until(async () => (await cluster.of('tolerant')) === '10.0.0.1 10.0.0.2', clock)
  })

  it('omits a node while a Pod uses the port as a hostPort', async () => {
    const cluster = await ServiceLBFixture.begin()
    open.push(cluster)
    const { clock, server, client } = cluster.fixture
    await cluster.addNode('n1', '10.0.0.1')
    await cluster.addNode('n2', '10.0.0.2')
    await cluster.fixture.service('web')
    const one = await cluster.run()
    await until(async () => (await cluster.of('web')) === '10.0.0.1 10.0.0.2', clock)
    const ports = [{ containerPort: 8080, hostPort: 80 }]
    const containers = [{ name: 'proxy', image: 'proxy', ports }]
    const metadata = { name: 'proxy', namespace: 'default' }
    await server.store.create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec: { nodeName: 'n1', containers, terminationGracePeriodSeconds: 0 },
    })
    await until(async () => (await cluster.of('web')) === '10.0.0.2', clock)
    expect(one.status().services[0]?.reason).toContain('Pod default/proxy has TCP/80 on n1')
    await client.delete(resourceTypes.pods, metadata)
    await until(async () => (await cluster.of('web')) === '10.0.0.1 10.0.0.2', clock)
  })
})
