import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Speaker, systemClock } from '@carillon/core'
import { RecordingLogger, RecordingMetrics } from '@carillon/core/testing'
import { Controller, connect, KubernetesSource, LeaderElection } from '@carillon/kubernetes'
import { expect, inject, it, onTestFinished } from 'vitest'
import { Api } from '../../support/api-server/api.ts'
import { define } from '../../support/api-server/define.ts'
import type { Json } from '../../support/api-server/json.ts'
import { definitions } from '../../support/api-server/kube-fixture.ts'
import { startRealCluster } from '../../support/api-server/real-cluster.ts'
import { accounts, shippedRoles } from '../../support/api-server/shipped-roles.ts'
import { startSpeaker } from '../../support/api-server/speaker.ts'
import { TcpProxy } from '../../support/api-server/tcp-proxy.ts'
import { eventually } from '../../support/eventually.ts'

const namespace = 'metallb-system'
const services = '/api/v1/namespaces/default/services'
const own = `/apis/metallb.io/v1beta1/namespaces/${namespace}`

/** Below the minimum watch timeout of four minutes, and below the periodic repair of pool statuses. */
const soon = { withinMs: 45_000 }

it('controllers and speakers follow a restored etcd, also once its revision has passed the lost one', async () => {
  const keep = <T extends AsyncDisposable>(one: T): T => {
    onTestFinished(async () => one[Symbol.asyncDispose]())
    return one
  }
  const cluster = await startRealCluster(inject('realCluster')?.folder ?? '', ['10.96.0.0/16'])
  onTestFinished(cluster.stop)
  const folder = mkdtempSync(join(tmpdir(), 'carillon-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const api = new Api(cluster.access)
  const world = async (account: string, port = new URL(cluster.access.url).port) => {
    const tokens = `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`
    const { status } = await api.post(tokens, { spec: {} })
    const config = JSON.parse(cluster.kubeconfig())
    config.clusters[0].cluster.server = `https://127.0.0.1:${port}`
    config.users[0].user.token = status.token
    const kubeconfig = join(folder, `${account}-${port}`)
    writeFileSync(kubeconfig, JSON.stringify(config))
    const client = keep((await connect({ kubeconfig })).client)
    const [log, metrics] = [new RecordingLogger(), new RecordingMetrics()]
    return { client, namespace, clock: systemClock, random: Math.random, log, metrics } as const
  }
  const service = (name: string): Promise<Json> =>
    api.post(services, { metadata: { name }, spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } })
  const revision = async (): Promise<number> => Number((await api.get(services)).metadata.resourceVersion)
  let fillers = 0
  const growTo = async (wanted: number): Promise<void> => {
    for (let left = wanted - (await revision()); left > 0; left--)
      await api.post('/api/v1/namespaces/default/configmaps', { metadata: { name: `filler-${fillers++}` } })
  }
  const agrees = async (speaker: Speaker, wanted: Record<string, string>): Promise<void> => {
    const planned = (): string =>
      [...(speaker.plan?.addresses ?? [])]
        .map(([ip, { services }]) => `${services} ${ip}`)
        .sort()
        .join()
    const text = Object.entries(wanted)
      .map(([name, ip]) => `default/${name} ${ip}`)
      .sort()
      .join()
    await eventually(`the plan of ${speaker.node}`, planned, now => now === text, soon)
  }

  await api.post('/api/v1/namespaces', { metadata: { name: namespace } })
  for (const object of shippedRoles()) {
    const group = object.apiVersion === 'v1' ? '/api/v1' : `/apis/${object.apiVersion}`
    const scope = object.metadata?.namespace === undefined ? '' : `/namespaces/${namespace}`
    await api.post(`${group}${scope}/${String(object.kind).toLowerCase()}s`, object)
  }
  await Promise.all(definitions().map(definition => define(api, definition)))
  const create = (kind: string, spec: object): Promise<Json> =>
    api.post(`${own}/${kind.toLowerCase()}s`, {
      apiVersion: 'metallb.io/v1beta1',
      kind,
      metadata: { name: 'lan' },
      spec,
    })
  await create('IPAddressPool', { addresses: ['192.0.2.240/28'] })
  await create('L2Advertisement', {})
  const common = await world(accounts.controller)
  for (const identity of ['a', 'b']) {
    const source = keep(
      new KubernetesSource({ ...common, kinds: ['services', 'namespaces', 'pools', 'nodes'] }),
    )
    const election = keep(new LeaderElection({ ...common, name: 'carillon-controller', identity }))
    await keep(new Controller({ ...common, source, election })).start()
  }
  const proxy = keep(await TcpProxy.to(cluster.access.url))
  const direct = await startSpeaker(await world(accounts.speaker), 'direct', keep)
  const late = await startSpeaker(await world(accounts.speaker, new URL(proxy.url).port), 'late', keep)
  await service('web')
  await agrees(direct, { web: '192.0.2.240' })
  await service('shop')
  const backedUp = { web: '192.0.2.240', shop: '192.0.2.241' }
  await agrees(direct, backedUp)
  cluster.backUp()

  await growTo((await revision()) + 100)
  await api.delete(`${services}/web`)
  const shop = await api.get(`${services}/shop`)
  await api.put(`${services}/shop`, { ...shop, spec: { ...shop.spec, loadBalancerIP: '192.0.2.240' } })
  await service('lost')
  for (const speaker of [direct, late]) await agrees(speaker, { shop: '192.0.2.240', lost: '192.0.2.242' })
  const lostRevision = await revision()
  proxy.cut()
  await cluster.restore()

  await service('new')
  // Clients may still use the IP of the lost Service, so that IP is not reused yet.
  const restored = { ...backedUp, new: '192.0.2.243' }
  await agrees(direct, restored)
  const assigned = async (): Promise<number> =>
    (await api.get(`${own}/ipaddresspools/lan`)).status?.assignedIPv4
  await eventually('the pool status', assigned, count => count === 3, soon)
  await growTo(lostRevision + 20)
  proxy.restore()
  await agrees(late, restored)
  const { items } = await api.get(services)
  const published = items.flatMap(({ metadata, status }: Json) =>
    (status.loadBalancer.ingress ?? []).map(({ ip }: Json) => [metadata.name, ip]),
  )
  expect(Object.fromEntries(published)).toEqual(restored)
})
