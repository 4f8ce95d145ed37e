import { readFileSync } from 'node:fs'
import { KubeApiServer, type NewObject } from '@carillon/test-apiserver'
import { beforeEach, expect, it } from 'vitest'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { openElbKinds, openElbObject } from '../../support/openelb-kinds.ts'
import { GuideShell } from './support/guide-shell.ts'

const page = readFileSync(new URL('../../../docs/migrating/from-openelb.md', import.meta.url), 'utf8')
const blocks = [...page.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, body = '']) => body)
const [change = '', back = '', free = '', read = '', leave = '', old = ''] = blocks

const group = 'network.kubesphere.io'
const workload = (kind: string, name: string, spec: object): NewObject => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name, namespace: 'openelb-system' },
  spec: {
    ...spec,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { nodeSelector: { disk: 'fast' }, containers: [{ name, image: 'openelb' }] },
    },
  },
})

/** Builds a webhook configuration that rejects every request, because it fails closed and has no backend. */
const webhooks = (kind: string, rule: object): NewObject => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind,
  metadata: { name: 'openelb-admission' },
  webhooks: [
    {
      name: 'validate.eip.network.kubesphere.io',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      failurePolicy: 'Fail',
      clientConfig: { service: { name: 'openelb-controller', namespace: 'openelb-system', path: '/' } },
      rules: [{ operations: ['CREATE', 'UPDATE'], ...rule }],
    },
  ],
})
const eipWebhook = webhooks('ValidatingWebhookConfiguration', {
  apiGroups: [group],
  apiVersions: ['v1alpha2'],
  resources: ['eips'],
})
const serviceWebhook = webhooks('MutatingWebhookConfiguration', {
  apiGroups: [''],
  apiVersions: ['v1'],
  resources: ['services'],
})

const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: {
    name: 'web',
    namespace: 'default',
    finalizers: ['finalizer.lb.kubesphere.io/v1alpha1', 'example.com/other'],
    annotations: { 'lb.kubesphere.io/v1alpha1': 'openelb' },
  },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
}

/** Starts a cluster in which OpenELB has assigned an IP and its webhooks are unreachable. */
async function openElb(...hooks: readonly NewObject[]): Promise<KubeApiServer> {
  const server = await KubeApiServer.start()
  const objects = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'openelb-system' } },
    ...openElbKinds,
    { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-a' } },
    openElbObject('Eip', 'lan', { address: '192.0.2.0/28', protocol: 'layer2', interface: 'eth0' }),
    openElbObject('BgpConf', 'default', { as: 65001 }),
    openElbObject('BgpPeer', 'tor', { conf: { peerAs: 65002, neighborAddress: '192.0.2.99' } }),
    workload('Deployment', 'openelb-controller', { replicas: 1 }),
    workload('Deployment', 'openelb-manager', { replicas: 1 }),
    workload('DaemonSet', 'openelb-speaker', {}),
    service,
  ]
  for (const object of objects) await server.store.create(object)
  await server.store.updateStatus({
    ...service,
    status: { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } },
  })
  for (const hook of hooks) await server.store.create(hook)
  return server
}

const json = async (reader: GuideShell, what: string): Promise<unknown> =>
  JSON.parse((await reader.run(`kubectl get ${what}`)) || 'null')

beforeEach(context => context.skip(noClusterPrograms !== undefined, noClusterPrograms))

const argumentsOf = async (reader: GuideShell): Promise<readonly string[]> =>
  (await Promise.all(
    ['daemonset/carillon-speaker', 'deployment/carillon-controller'].map(name =>
      reader.run(`kubectl -n metallb-system get ${name} -o 'jsonpath={..containers[0].args}'`),
    ),
  )) as readonly string[]

it('the guide migrates from OpenELB and rolls back, with three commands each', async () => {
  await using server = await openElb(eipWebhook)
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  const selector =
    "-n openelb-system daemonset openelb-speaker -o 'jsonpath={.spec.template.spec.nodeSelector}'"
  const replicas = '-n openelb-system deployment openelb-controller -o jsonpath={.spec.replicas}'
  await reader.run(change)
  expect(await json(reader, replicas)).toBe(0)
  expect(await json(reader, selector)).toEqual({ disk: 'fast', 'carillon.io/openelb': 'true' })
  for (const words of await argumentsOf(reader)) expect(words).toContain('--openelb')
  await reader.run(back)
  expect(await json(reader, selector)).toEqual({ disk: 'fast' })
  expect(await json(reader, replicas)).toBe(1)
  expect(await reader.images()).toEqual([])
})

it('after the clean-up, OpenELB blocks no change, its objects can be dropped, and the Service keeps its IP', async () => {
  await using server = await openElb(eipWebhook)
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  const edit = `kubectl patch eips.${group} lan --type=merge -p '{"spec":{"disable":true}}'`
  await expect(reader.run(edit)).rejects.toThrow('openelb')
  await reader.run(change)
  await reader.run(free)
  await reader.run(edit)
  expect(await json(reader, "service web -o 'jsonpath={.metadata.finalizers}'")).toEqual([
    'example.com/other',
  ])
  await reader.run(read)
  // No controller runs in this test, so the webhooks have no backend.
  await reader.run('kubectl delete validatingwebhookconfiguration metallb-webhook-configuration')
  await reader.run(leave)
  expect(await json(reader, "service web -o 'jsonpath={.metadata.annotations}'")).toMatchObject({
    'lb.kubesphere.io/v1alpha1': 'openelb',
    'metallb.io/loadBalancerIPs': '192.0.2.7',
  })
  expect(await json(reader, "service web -o 'jsonpath={.status.loadBalancer.ingress}'")).toMatchObject([
    { ip: '192.0.2.7' },
  ])
  for (const words of await argumentsOf(reader)) expect(words).not.toContain('--openelb')
  expect(await reader.run('kubectl get crd,clusterroles -o name')).not.toMatch(/kubesphere|openelb/)
})

it('with OpenELB 0.5, Services can be changed once its webhook is deleted', async () => {
  await using server = await openElb(eipWebhook, serviceWebhook)
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  await expect(reader.run('kubectl annotate service web a=b')).rejects.toThrow('openelb')
  await reader.run(old)
  await reader.run('kubectl annotate service web a=b')
})
