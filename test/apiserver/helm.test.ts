import { expect, it } from 'vitest'
import { GuideShell } from '../docs/support/guide-shell.ts'
import { commands, image } from '../docs/support/kubernetes-guide.ts'
import { snippets } from '../docs/support/snippets.ts'
import { startCluster } from '../kube/support/cluster.ts'
import type { Json } from '../kube/support/json.ts'
import { noClusterPrograms } from '../support/cluster-programs.ts'
import { eventually } from '../support/eventually.ts'

it("the guide's Helm commands install and uninstall the documented image, and another release can then take ownership", async context => {
  context.skip(noClusterPrograms !== undefined, noClusterPrograms)
  await using cluster = await startCluster()
  using reader = new GuideShell(cluster.kubeconfig())
  await reader.run(commands('With Helm'))
  expect(await reader.images()).toEqual([image, image])
  await reader.run(commands('Uninstall'))
  expect(await reader.images()).toEqual([])
  const again = 'helm install another deploy/helm/carillon --namespace metallb-system'
  await expect(reader.run(again)).rejects.toThrow('invalid ownership metadata')
  await reader.run(`${again} --take-ownership`)
  await reader.run(
    'helm upgrade another deploy/helm/carillon --namespace metallb-system --set speaker.spread=true',
  )
  expect(await reader.images()).toHaveLength(2)
  await reader.run('helm uninstall another --namespace metallb-system')
})

const release = 'carillon deploy/helm/carillon --namespace metallb-system'
const pool = (name: string, block: string): string => `--set 'ipAddressPools.${name}.addresses={${block}}'`

/** A cluster without Carillon's CRDs. */
async function freshCluster() {
  const cluster = await startCluster()
  const shell = new GuideShell(cluster.kubeconfig())
  await shell.run('kubectl get namespace metallb-system || kubectl create namespace metallb-system')
  expect(await shell.run('kubectl get crds -o name')).not.toContain('metallb.io')
  const kinds = [
    'v1beta1/ipaddresspools',
    'v1beta1/l2advertisements',
    'v1beta1/bgpadvertisements',
    'v1beta2/bgppeers',
  ]
  const paths = kinds.map(kind => `/apis/metallb.io/${kind.replace('/', '/namespaces/metallb-system/')}`)
  /** The specs of the configuration objects, by kind and name. */
  const objects = async (): Promise<Json> => {
    // The API server responds with 429 until the watch cache of a new CRD is ready.
    const lists = await eventually('the lists', () =>
      Promise.all(paths.map(path => cluster.api.get(path))).catch(() => undefined),
    )
    const items = lists.flatMap(list => list.items)
    return Object.fromEntries(items.map(({ kind, metadata, spec }) => [`${kind} ${metadata.name}`, spec]))
  }
  return {
    api: cluster.api,
    shell,
    objects,
    names: async () => Object.keys(await objects()),
    async [Symbol.asyncDispose]() {
      await shell.run('helm uninstall carillon --namespace metallb-system --ignore-not-found')
      // Otherwise the objects stay in etcd, and reappear with the next CRDs.
      for (const path of paths) await cluster.api.request('DELETE', path)
      shell[Symbol.dispose]()
      await cluster[Symbol.asyncDispose]()
    },
  }
}

it('installs pools from the values on a fresh cluster, prunes them on upgrade, and keeps them on uninstall', async context => {
  context.skip(noClusterPrograms !== undefined, noClusterPrograms)
  await using cluster = await freshCluster()
  const { api, shell, objects, names } = cluster
  const labels = { 'node.kubernetes.io/exclude-from-external-load-balancers': '' }
  await api.post('/api/v1/nodes', { metadata: { name: 'control-plane', labels } })
  const notes = await shell.run(
    `helm install ${release} ${pool('lan', '192.0.2.0/28')} ${pool('old', '192.0.2.16/28')}`,
  )
  expect(notes).toContain('so no node announces IPs')
  expect(await objects()).toMatchObject({
    'IPAddressPool lan': { addresses: ['192.0.2.0/28'] },
    'L2Advertisement carillon': { ipAddressPools: ['lan', 'old'] },
  })
  const pools = '/apis/metallb.io/v1beta1/namespaces/metallb-system/ipaddresspools'
  const own = { metadata: { name: 'own' }, spec: { addresses: ['198.51.100.0/28'] } }
  await api.post(pools, { apiVersion: 'metallb.io/v1beta1', kind: 'IPAddressPool', ...own })
  const { uid } = (await api.get(`${pools}/lan`)).metadata

  const peer = `--set-json 'bgpPeers.router={"myASN":4200000000,"peerASN":64513,"peerAddress":"192.0.2.1"}'`
  const upgrade = `helm upgrade ${release} --set speaker.ignoreExcludeLB=true ${pool('lan', '192.0.2.0/27')}`
  expect(await shell.run(`${upgrade} ${peer}`)).not.toContain('so no node announces IPs')
  const both = ['IPAddressPool lan', 'IPAddressPool own']
  expect(await names()).toEqual([...both, 'BGPAdvertisement carillon', 'BGPPeer router'])
  expect(await api.get(`${pools}/lan`)).toMatchObject({
    metadata: { uid },
    spec: { addresses: ['192.0.2.0/27'] },
  })
  await shell.run(upgrade)
  expect(await names()).toEqual([...both, 'L2Advertisement carillon'])

  await shell.run('helm uninstall carillon --namespace metallb-system')
  expect(await names()).toEqual([...both, 'L2Advertisement carillon'])
  await shell.run(`helm install ${release} ${pool('lan', '192.0.2.0/26')}`)
  expect(await api.get(`${pools}/lan`)).toMatchObject({
    metadata: { uid },
    spec: { addresses: ['192.0.2.0/26'] },
  })
})

it("the README's commands install a pool and announce it on layer 2", async context => {
  context.skip(noClusterPrograms !== undefined, noClusterPrograms)
  await using cluster = await freshCluster()
  const [, , install = ''] = snippets('README.md', 'Quick start')
  // `freshCluster` has created the namespace.
  await cluster.shell.run(install.replace('kubectl create namespace metallb-system\n', ''))
  expect(await cluster.names()).toEqual(['IPAddressPool lan', 'L2Advertisement carillon'])
})

it('installs a pool although the webhooks are registered before any controller runs, also on rollback', async context => {
  context.skip(noClusterPrograms !== undefined, noClusterPrograms)
  await using cluster = await freshCluster()
  const certificates = '--set webhooks.certificates.secretName=carillon-webhooks'
  await cluster.shell.run(`helm install ${release} ${certificates} ${pool('lan', '192.0.2.0/28')}`)
  expect(await cluster.names()).toEqual(['IPAddressPool lan', 'L2Advertisement carillon'])
  await cluster.shell.run('kubectl delete validatingwebhookconfiguration metallb-webhook-configuration')
  await cluster.shell.run(`helm upgrade ${release} ${pool('lan', '192.0.2.0/27')}`)
  await cluster.shell.run('helm rollback carillon 1 --namespace metallb-system')
  expect(await cluster.objects()).toMatchObject({ 'IPAddressPool lan': { addresses: ['192.0.2.0/28'] } })
})
