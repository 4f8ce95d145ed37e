import { readFileSync } from 'node:fs'
import { KubeApiServer, type NewObject } from '@carillon/test-apiserver'
import { beforeEach, expect, it } from 'vitest'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { GuideShell } from './support/guide-shell.ts'

const page = readFileSync(new URL('../../../docs/migrating/from-k3s.md', import.meta.url), 'utf8')
const blocks = [...page.matchAll(/^ *```sh\n(.*?)^ *```$/gms)].map(([, body = '']) => body)
const [install = '', clean = '', free = ''] = blocks
const back = /\*\*Rollback:\*\* `(.*?)`/.exec(page)?.[1] ?? ''

const finalizer = 'service.kubernetes.io/load-balancer-cleanup'

const daemonSet = (name: string, labels: Record<string, string>): NewObject => ({
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name, namespace: 'kube-system', labels },
  spec: {
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers: [{ name, image: 'x' }] } },
  },
})

const service = (name: string, ...finalizers: string[]): NewObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'default', finalizers },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
})

beforeEach(context => context.skip(noClusterPrograms !== undefined, noClusterPrograms))

it('the clean-up commands remove only the DaemonSets and finalizers of K3s ServiceLB', async () => {
  await using server = await KubeApiServer.start()
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  const objects = [
    daemonSet('svclb-web-0a1b2c3d', { 'svccontroller.k3s.cattle.io/nodeselector': 'false' }),
    daemonSet('other', {}),
    service('web', finalizer),
    service('both', finalizer, 'example.com/other'),
    service('plain'),
  ]
  for (const object of objects) await server.store.create(object)
  await reader.run(clean)
  expect((await reader.run('kubectl -n kube-system get daemonsets -o name')).trim()).toBe(
    'daemonset.apps/other',
  )
  await reader.run(free)
  const left = "kubectl get services -o 'jsonpath={.items[*].metadata.finalizers}'"
  expect((await reader.run(left)).trim()).toBe('["example.com/other"]')
  await reader.run('kubectl delete service web --timeout=3m')
})

it('the guide installs carillon servicelb and uninstalls it again', async () => {
  await using server = await KubeApiServer.start()
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  const deployments = 'kubectl get deployments --all-namespaces -o name'
  await reader.run(install)
  expect((await reader.run(deployments)).trim()).toBe('deployment.apps/carillon-servicelb')
  await reader.run(back)
  expect((await reader.run(deployments)).trim()).toBe('')
})
