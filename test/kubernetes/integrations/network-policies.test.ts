// This test compiles kube-router and reboots nodes, which takes minutes.
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { KubernetesCluster } from '../../support/cluster/cluster.ts'
import {
  enableDirectReturn,
  streamPort as port,
  streamServers,
  streamService,
} from '../../support/cluster/direct-return.ts'
import { configuration } from '../../support/cluster/objects.ts'
import { clientAddresses } from '../../support/cluster/segment.ts'
import { eventually } from '../../support/eventually.ts'
import { kubeRouter } from '../../support/kube-router.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { broken, streamsWhile } from '../../support/lab/streams.ts'

const overlay = fileURLToPath(new URL('../../../deploy/kustomize/overlays/l2-only', import.meta.url))
const programs = ['go', 'kubernetes', 'containerd', '/usr/lib/cni/bridge', 'conntrack', 'ipset']

/** A NetworkPolicy that admits only clients in `cidr` to the stream servers. */
const policy = (cidr: string): object => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'stream', namespace: 'default' },
  spec: {
    podSelector: { matchLabels: { app: 'stream' } },
    policyTypes: ['Ingress'],
    ingress: [{ from: [{ ipBlock: { cidr } }] }],
  },
})

describeLab('direct server return with NetworkPolicies', programs, () => {
  let cluster: KubernetesCluster
  let to = ''

  const enforce = (node: string): void =>
    cluster.run(
      node,
      kubeRouter(),
      '--run-firewall=true',
      '--run-router=false',
      '--run-service-proxy=false',
      `--hostname-override=${node}`,
      `--kubeconfig=${cluster.kubeconfig()}`,
      '--service-cluster-ip-range=10.96.0.0/16',
      '--health-port=0',
    )
  const isServed = (): Promise<true> =>
    eventually('the client to reach all Pods with its source IP preserved', async () => {
      const seen = await streamsWhile(cluster.net, { to, port }, async () => {})
      const all = new Set(seen.flatMap(({ servers }) => servers)).size === cluster.nodes.length
      return (all && seen.every(({ client }) => client === clientAddresses[0])) || undefined
    })

  beforeAll(async () => {
    // The first compile takes longer than a test may.
    kubeRouter()
    cluster = await KubernetesCluster.start(['iptables', 'nftables', 'iptables'])
    await cluster.kubectl('apply', '-k', overlay)
    const objects = [
      configuration('IPAddressPool', 'lan', {
        addresses: ['10.89.0.200-10.89.0.219', 'fd89::200-fd89::219'],
      }),
      configuration('L2Advertisement', 'lan', { ipAddressPools: ['lan'] }),
      streamServers,
      streamService({ 'carillon.io/direct-return': 'true' }),
    ]
    await eventually('the webhooks to admit the objects', () =>
      cluster.apply(...objects).catch(() => undefined),
    )
    await enableDirectReturn(cluster)
    to = await eventually(
      'an address',
      async () =>
        (await cluster.kubectl('get', 'service', 'stream', '-o', 'jsonpath={..ingress[0].ip}')) || undefined,
    )
    await isServed()
  })
  afterAll(() => cluster?.[Symbol.asyncDispose]())

  it('admits only the clients that the NetworkPolicy allows', async () => {
    for (const node of cluster.nodes) enforce(node)
    await cluster.apply(policy('10.89.0.99/32'))
    await eventually(
      'no Pod to answer',
      async () =>
        (await streamsWhile(cluster.net, { to, port }, async () => {})).every(
          ({ servers }) => servers.length === 0,
        ) || undefined,
    )
    await cluster.apply(policy(`${clientAddresses[0]}/32`))
    await isServed()
    const open = await streamsWhile(cluster.net, { to, port }, async () => {})
    expect(broken(open)).toEqual([])
  })

  it('a rolling drain and reboot breaks only the connections to Pods on the rebooted node', async () => {
    for (const node of cluster.nodes) {
      const all = await streamsWhile(cluster.net, { to, port }, async () => {
        await cluster.kubectl('cordon', node)
        await cluster.kubectl(
          'delete',
          'pods',
          '-l',
          'app=stream',
          '--field-selector',
          `spec.nodeName=${node}`,
        )
        await cluster.reboot(node)
        await cluster.kubectl('uncordon', node)
      })
      expect(
        broken(all, 2000).filter(({ servers }) => !servers.includes(node)),
        node,
      ).toEqual([])
      enforce(node)
      await isServed()
    }
  })
})
