import { readFileSync } from 'node:fs'
import { KubeApiServer } from '@carillon/test-apiserver'
import { beforeEach, expect, it } from 'vitest'
import { withComponents } from '../../support/api-server/kustomize.ts'
import { noClusterPrograms } from '../../support/cluster-programs.ts'
import { GuideShell } from './support/guide-shell.ts'
import { commands, image } from './support/kubernetes-guide.ts'

beforeEach(context => context.skip(noClusterPrograms !== undefined, noClusterPrograms))

it('the kustomize commands install the documented image from the root of a checkout', async () => {
  await using server = await KubeApiServer.start()
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  await reader.run(commands('With kustomize'))
  expect(await reader.images()).toEqual([image, image])
  // No Pod runs here, so the commands must not wait.
  const rollouts = await reader.run(commands('Wait for the Pods').replaceAll('\n', ' --watch=false\n'))
  expect(rollouts.trim().split('\n')).toHaveLength(2)
})

it('the example patch adds its flag to the speakers', async () => {
  await using server = await KubeApiServer.start()
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  const page = readFileSync(new URL('../../../docs/kubernetes/install.md', import.meta.url), 'utf8')
  const [, patches = ''] = /```yaml\n(patches:\n.*?)```/s.exec(page) ?? []
  await reader.run(`${commands('With kustomize')}
cat >> my-cluster/kustomization.yaml <<'END'
${patches}END
kubectl apply -k my-cluster`)
  const flags = "jsonpath='{.spec.template.spec.containers[0].args}'"
  expect(await reader.run(`kubectl -n metallb-system get daemonset carillon-speaker -o ${flags}`)).toContain(
    '"--spread"',
  )
})

it('the command for single-node clusters removes the exclude label', async () => {
  await using server = await KubeApiServer.start()
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  const labels = { 'node.kubernetes.io/exclude-from-external-load-balancers': '', rack: 'a' }
  const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'only', labels } }
  await server.store.create(node)
  await reader.run(commands('Prepare the cluster').replaceAll(/^ {2}/gm, ''))
  const found = await server.store.get({ ...node, name: 'only' })
  expect(found?.metadata.labels).toEqual({ rack: 'a' })
})

it('the backup commands can restore a deleted pool', async () => {
  await using server = await KubeApiServer.start()
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  await reader.run(commands('With kustomize'))
  const pool = {
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'lan', namespace: 'metallb-system' },
    spec: { addresses: ['192.0.2.0/28'] },
  }
  await reader.run('kubectl delete validatingwebhookconfiguration metallb-webhook-configuration')
  await server.store.create(pool)
  await reader.run(commands('Back up'))
  await server.store.delete({ ...pool, ...pool.metadata })
  await reader.run('kubectl apply --validate=false -f backup.yaml')
  const found = await server.store.get({ ...pool, ...pool.metadata })
  expect(found?.spec).toMatchObject(pool.spec)
})

it('the key rotation commands add a second gossip key to the Secret', async () => {
  await using server = await KubeApiServer.start()
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  const key = 'k'.repeat(43)
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'memberlist', namespace: 'metallb-system' },
  }
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'metallb-system' } }
  await server.store.create(namespace)
  await server.store.create({ ...secret, stringData: { secretkey: key } })
  const page = readFileSync(new URL('../../../docs/operations/security.md', import.meta.url), 'utf8')
  const [, add = '', , take = '', put = ''] = [...page.matchAll(/```sh\n(.*?)```/gs)].map(([, text]) => text)
  await reader.run(take)
  await reader.run(add)
  await reader.run(put.replace('kubectl apply', 'kubectl apply --validate=false'))
  const found = await server.store.get({ ...secret, ...secret.metadata })
  const lines = Buffer.from((found as unknown as { data: { secretkey: string } }).data.secretkey, 'base64')
    .toString()
    .trimEnd()
    .split('\n')
  expect(lines).toEqual([key, expect.stringMatching(/^.{44}$/)])
})

it('the commands for passwords, tokens and RBAC create the objects that the manifests refer to', async () => {
  await using server = await KubeApiServer.start()
  using reader = new GuideShell(server.kubeconfig(), { plain: true })
  const run = async (name: string, start: string): Promise<void> => {
    const page = readFileSync(new URL(`../../../docs/${name}.md`, import.meta.url), 'utf8')
    const found = page.split('\n').find(line => line.startsWith(`kubectl ${start}`))
    if (found === undefined) throw new Error(`${name}.md has no such command`)
    // The test API server cannot decode the format that `kubectl create` sends.
    await reader.run(`${found} --dry-run=client -o yaml | kubectl apply --validate=false -f -`)
  }
  await server.store.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'metallb-system' } })
  await reader.run('touch token ca.crt')
  await run('kubernetes/address-sources', '-n metallb-system create secret generic ipam')
  await run('network/bgp', '-n metallb-system create secret generic tor')
  await run('operations/monitoring', 'create clusterrolebinding')
  const secret = { apiVersion: 'v1', kind: 'Secret', namespace: 'metallb-system' }
  expect(Object.keys((await server.store.get({ ...secret, name: 'ipam' }))?.data ?? {}).toSorted()).toEqual([
    'ca.crt',
    'token',
  ])
  expect(await server.store.get({ ...secret, name: 'tor' })).toMatchObject({
    type: 'kubernetes.io/basic-auth',
    data: { password: expect.any(String) },
  })
  const binding = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRoleBinding' }
  const { roleRef } = ((await server.store.get({ ...binding, name: 'carillon-metrics-reader' })) ??
    {}) as unknown as { readonly roleRef: { readonly name: string } }
  const roles = withComponents('metrics-secure').map(({ metadata }) => metadata?.name)
  expect(roles).toContain(roleRef.name)
})
