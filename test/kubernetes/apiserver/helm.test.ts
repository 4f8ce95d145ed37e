import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { GuideShell } from '../../repository/docs/support/guide-shell.ts'
import { commands, image } from '../../repository/docs/support/kubernetes-guide.ts'
import { snippets } from '../../repository/docs/support/snippets.ts'
import { startCluster } from '../../support/api-server/cluster.ts'
import type { Json } from '../../support/api-server/json.ts'
import { clusterProgram, noClusterPrograms } from '../../support/cluster-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { kubernetesPrograms } from '../../support/kubernetes-programs.ts'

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

/** Runs the chart's Job, if any, with the permissions of its ServiceAccount. This cluster has no kubelet. */
const runJob = `k='kubectl -n metallb-system'; job=$($k get jobs -o 'jsonpath={.items[*].metadata.name}'); [ -n "$job" ] || exit 0
for file in apply.mjs input.json; do $k get configmap $job -o "go-template={{index .data \\"$file\\"}}" > $file; done
printf %s "$($k create token carillon-apply)" > token
cluster() { kubectl config view --flatten -o "jsonpath={.clusters[0].cluster.$1}"; }
cluster certificate-authority-data | base64 -d > ca.crt
KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=$(cluster server | sed 's/.*://') node apply.mjs .`

const helmOf = (major: number): string =>
  major === 3 ? join(kubernetesPrograms(), 'helm') : clusterProgram('helm')

/**
 * Installs the chart of a commit, which stays in the folder `old`. The hooks of 2bc3f564 can run before their
 * CRDs are established, so kubectl creates them.
 */
const installEarlier = (commit: string, major: number, values: string): string => `mkdir old
git -C node_modules/.. archive ${commit}:deploy/helm/carillon | tar -xC old
${helmOf(major)} install carillon old -n metallb-system --no-hooks ${values}
kubectl wait --for condition=Established crd --all
hooks=$(helm get hooks carillon -n metallb-system)
[ -z "$hooks" ] || echo "$hooks" | kubectl ${major === 3 ? 'create' : 'apply --server-side'} --field-manager helm -f -`

/** A cluster without Carillon's CRDs. */
async function freshCluster(major = 4) {
  const cluster = await startCluster()
  const shell = new GuideShell(cluster.kubeconfig(), { helm: helmOf(major) })
  await shell.run('kubectl get namespace metallb-system || kubectl create namespace metallb-system')
  expect(await shell.run('kubectl get crds -o name')).not.toContain('metallb.io')
  const kinds = [
    'v1beta1/ipaddresspools',
    'v1beta1/l2advertisements',
    'v1beta1/bgpadvertisements',
    'v1beta2/bgppeers',
  ]
  const paths = kinds.map(kind => `/apis/metallb.io/${kind.replace('/', '/namespaces/metallb-system/')}`)
  /** A part of each configuration object, by kind and name. */
  const read = async (part: (object: Json) => unknown): Promise<Json> => {
    // The API server responds with 429 until the watch cache of a new CRD is ready.
    const lists = await eventually('the lists', () =>
      Promise.all(paths.map(path => cluster.api.get(path))).catch(() => undefined),
    )
    const items = lists.flatMap(list => list.items)
    return Object.fromEntries(items.map(item => [`${item.kind} ${item.metadata.name}`, part(item)]))
  }
  const objects = () => read(({ spec }) => spec)
  return {
    api: cluster.api,
    shell,
    objects,
    /** An object that was deleted at any time has another UID, or none. */
    uids: () => read(({ metadata }) => metadata.uid),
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

it.for([3, 4])(
  'Helm %i installs pools from the values on a fresh cluster, prunes them on upgrade, and keeps them on uninstall',
  async (major, context) => {
    context.skip(noClusterPrograms !== undefined, noClusterPrograms)
    await using cluster = await freshCluster(major)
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
    await shell.run(`helm install ${release} ${pool('lan', '192.0.2.0/26')}\n${runJob}`)
    expect(await api.get(`${pools}/lan`)).toMatchObject({
      metadata: { uid },
      spec: { addresses: ['192.0.2.0/26'] },
    })
    // The Job's patches do not conflict with a later server-side apply.
    await shell.run(`helm upgrade ${release} ${pool('lan', '192.0.2.0/25')}`)
    expect((await api.get(`${pools}/lan`)).spec.addresses).toEqual(['192.0.2.0/25'])
  },
)

it("the README's commands install a pool and announce it on layer 2", async context => {
  context.skip(noClusterPrograms !== undefined, noClusterPrograms)
  await using cluster = await freshCluster()
  const [install = ''] = snippets('README.md', 'Quick start')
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

describe.skipIf(noClusterPrograms).each([3, 4])('Helm %i', major => {
  const lan = '/apis/metallb.io/v1beta1/namespaces/metallb-system/ipaddresspools/lan'
  const crd = (plural: string) =>
    `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${plural}.metallb.io`
  const [small, large] = ['192.0.2.0/28', '192.0.2.0/27'] as const
  /** Makes the chart a later version, whose pools have a short name. */
  const editCrds = `sed -i 's/^    plural: ipaddresspools/&\\n    shortNames: [later]/' $(find deploy/helm -name '*_ipaddresspools.yaml')`

  it('keeps a pool through rollbacks that time out, because no Pod becomes ready', async () => {
    await using cluster = await freshCluster(major)
    const { api, shell } = cluster
    await shell.run(`helm install ${release} ${pool('lan', small)}`)
    const first = { metadata: { uid: (await api.get(lan)).metadata.uid }, spec: { addresses: [small] } }
    const upgrade = `helm upgrade ${release} ${pool('lan', large)}`
    await expect(shell.run(`${upgrade} --atomic --timeout 2s`)).rejects.toThrow('UPGRADE FAILED')
    expect(await api.get(lan)).toMatchObject(first)
    await shell.run(upgrade)
    expect((await api.get(lan)).spec.addresses).toEqual([large])
    await expect(
      shell.run('helm rollback carillon 1 -n metallb-system --wait --timeout 2s'),
    ).rejects.toThrow()
    expect(await api.get(lan)).toMatchObject(first)
  })

  it('upgrades the CRDs, rolls them back, and reinstalls over them', async () => {
    await using cluster = await freshCluster(major)
    const { api, shell } = cluster
    const state = async () => {
      await shell.run(runJob)
      const [pools, peers] = [await api.get(crd('ipaddresspools')), await api.get(crd('bgppeers'))]
      return [
        pools.spec.names.shortNames?.[0],
        peers.spec.conversion.strategy,
        pools.metadata.ownerReferences?.[0].kind,
      ]
    }
    await shell.run(
      `helm install ${release}\n${editCrds}\nhelm upgrade ${release} --set webhooks.enabled=false,crds.keep=false`,
    )
    expect(await state()).toEqual(['later', 'None', 'ClusterRole'])
    await shell.run('helm rollback carillon 1 -n metallb-system')
    expect(await state()).toEqual([undefined, 'Webhook', undefined])
    await shell.run(`helm uninstall carillon -n metallb-system; helm install ${release}`)
    expect(await state()).toEqual(['later', 'Webhook', undefined])
  })

  it('upgrades a release of 2bc3f564, whose objects are hooks', async () => {
    await using cluster = await freshCluster(major)
    const { api, shell, names } = cluster
    await shell.run(
      installEarlier('2bc3f564', major, `${pool('lan', small)} ${pool('old', '198.51.100.0/28')}`),
    )
    const { uid } = (await api.get(lan)).metadata
    await shell.run(`${editCrds}\nhelm upgrade ${release} ${pool('lan', large)}\n${runJob}`)
    expect(await api.get(lan)).toMatchObject({ metadata: { uid }, spec: { addresses: [large] } })
    expect(await names()).toEqual(['IPAddressPool lan', 'L2Advertisement carillon'])
    expect((await api.get(crd('ipaddresspools'))).spec.names.shortNames).toEqual(['later'])
  })

  describe.each(major === 3 ? [3] : [3, 4])(
    "the upgrade guide's way back to 2bc3f564, installed by Helm %i",
    installer => {
      const [prepare = '', rollback = '', downgrade = ''] = snippets(
        'docs/operations/upgrading.md',
        'Helm releases with pools as hooks',
      )
      const upgrade = `helm upgrade ${release} ${pool('lan', large)}`
      const stepsOf = async (cluster: Awaited<ReturnType<typeof freshCluster>>) => {
        await cluster.shell.run(installEarlier('2bc3f564', installer, pool('lan', small)))
        const uids = await cluster.uids()
        expect(Object.keys(uids)).toEqual(['IPAddressPool lan', 'L2Advertisement carillon'])
        return async (script: string, range: string) => {
          await cluster.shell.run(`${script}\n${runJob}`)
          expect(await cluster.uids(), script).toEqual(uids)
          expect((await cluster.api.get(lan)).spec.addresses, script).toEqual([range])
        }
      }

      it('keeps every object through an automatic and a manual rollback', async () => {
        await using cluster = await freshCluster(major)
        const step = await stepsOf(cluster)
        await step(prepare, small)
        const generations = "kubectl -n metallb-system get ds,deploy -o 'jsonpath={..metadata.generation}'"
        expect(await cluster.shell.run(generations)).toBe('1 1')
        // No Pod becomes ready, so the upgrade fails.
        const automatic = `${upgrade} ${major === 3 ? '--atomic' : '--rollback-on-failure'} --timeout 2s`
        await expect(cluster.shell.run(automatic)).rejects.toThrow('UPGRADE FAILED')
        await step('', small)
        await step(upgrade, large)
        await step(rollback, small)
      })

      it('keeps every object if the release was upgraded without preparation', async () => {
        await using cluster = await freshCluster(major)
        const step = await stepsOf(cluster)
        await step(upgrade, large)
        await step(downgrade, small)
      })
    },
  )

  it('installs as a conditional dependency', async () => {
    await using cluster = await freshCluster(major)
    const parent = {
      apiVersion: 'v2',
      name: 'site',
      version: '1.0.0',
      dependencies: [{ name: 'carillon', version: '*', condition: 'carillon.enabled' }],
    }
    await cluster.shell.run(`mkdir -p site/charts; cp -r deploy/helm/carillon site/charts; echo '${JSON.stringify(parent)}' > site/Chart.yaml
      helm install carillon site -n metallb-system --set 'carillon.enabled=true,carillon.ipAddressPools.lan.addresses={${small}}'`)
    expect(await cluster.names()).toEqual(['IPAddressPool lan', 'L2Advertisement carillon'])
  })

  it('refuses CRDs that another tool has installed, and leaves their specs unchanged', async () => {
    await using cluster = await freshCluster(major)
    await cluster.shell.run(
      'kubectl apply -k deploy/crds; kubectl wait --for condition=Established crd --all',
    )
    const before = await cluster.api.get(crd('ipaddresspools'))
    await expect(cluster.shell.run(`helm install ${release}`)).rejects.toThrow('invalid ownership metadata')
    const after = await cluster.api.get(crd('ipaddresspools'))
    // Helm 4 applies a chart's `crds/` before it checks ownership, which adds their label and annotation.
    expect(after).toEqual(major === 3 ? before : { ...before, metadata: after.metadata })
  })
})

it.skipIf(noClusterPrograms).each(['2bc3f564', '65b9505a'])(
  'Helm 4 changes, adds and removes pools of a release that Helm 3 installed from %s',
  async commit => {
    await using cluster = await freshCluster(4)
    const { shell, objects, uids } = cluster
    await shell.run(
      installEarlier(commit, 3, `${pool('lan', '192.0.2.0/28')} ${pool('old', '198.51.100.0/28')}`),
    )
    const { 'IPAddressPool old': _, ...kept } = await uids()
    // With --reuse-values, the values that later charts have added are missing.
    await shell.run(
      `helm upgrade ${release} --reuse-values --set metrics.enabled=true --dry-run=server > /dev/null`,
    )
    const changes = `${pool('lan', '192.0.2.0/27')} ${pool('new', '203.0.113.0/28')}`
    await shell.run(`helm upgrade ${release} ${changes}\n${runJob}`)
    expect(await shell.run('helm get metadata carillon -n metallb-system')).toContain('client-side apply')
    expect(await objects()).toEqual({
      'IPAddressPool lan': expect.objectContaining({ addresses: ['192.0.2.0/27'] }),
      'IPAddressPool new': expect.objectContaining({ addresses: ['203.0.113.0/28'] }),
      'L2Advertisement carillon': { ipAddressPools: ['lan', 'new'] },
    })
    await shell.run(`helm upgrade ${release} ${pool('lan', '192.0.2.0/26')}\n${runJob}`)
    expect(await objects()).toEqual({
      'IPAddressPool lan': expect.objectContaining({ addresses: ['192.0.2.0/26'] }),
      'L2Advertisement carillon': { ipAddressPools: ['lan'] },
    })
    expect(await uids()).toEqual(kept)
  },
)

it.skipIf(noClusterPrograms)(
  "with kustomize as post-renderer, an uninstall keeps exactly the objects that have the README's annotation",
  async () => {
    // Helm 4 accepts only plugins as post-renderers.
    await using cluster = await freshCluster(3)
    const [values] = snippets('deploy/helm/carillon/README.md', 'GitOps and post-renderers', 'yaml')
    await cluster.shell.run(`mkdir post; echo 'resources: [all.yaml]' > post/kustomization.yaml
      printf '#!/bin/sh\\ncat > post/all.yaml; kubectl kustomize post' > render; chmod +x render
      echo '${values}' | helm install ${release} --post-renderer ./render --values - ${pool('plain', '198.51.100.0/28')}`)
    expect(await cluster.names()).toEqual(['IPAddressPool lan', 'IPAddressPool plain', 'L2Advertisement lan'])
    await cluster.shell.run('helm uninstall carillon -n metallb-system')
    expect(await cluster.names()).toEqual(['IPAddressPool lan', 'L2Advertisement lan'])
  },
)

it.skipIf(noClusterPrograms).each(Array.from({ length: 30 }, (_, i) => [i + 1, 3 + (i % 2)]))(
  'first install %i, with Helm %i, creates the pool after its CRD',
  async (_, major) => {
    await using cluster = await freshCluster(major)
    await cluster.shell.run(`helm install ${release} ${pool('lan', '192.0.2.0/28')}`)
    expect(await cluster.names()).toEqual(['IPAddressPool lan', 'L2Advertisement carillon'])
  },
)
