import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import type { V1Pod } from '@kubernetes/client-node'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { builtImages, KubernetesCluster } from '../../support/cluster/cluster.ts'
import { buildExampleImage } from '../../support/cluster/example-image.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'

const example = fileURLToPath(new URL('../../../examples/custom-controller/', import.meta.url))
const programs = ['kubernetes', 'containerd', '/usr/lib/cni/bridge', 'conntrack', 'curl', 'arping', 'ss']
const server = `require('node:http').createServer((_, response) => response.end(process.argv[1])).listen(8080)`
const nodes = ['n1', 'n2', 'n3']
const apps = Array.from({ length: 40 }, (_, i) => ({ name: `app-${i}`, address: `10.89.0.${200 + i}` }))
/** Four objects share each workload, which keeps the number of Pods low. */
const workloadOf = (i: number): string => `workload-${i % 10}`
const workloads = [...new Set(apps.map((_, i) => workloadOf(i)))]
const minutes = (count: number): number => count * 60_000

const deployment = (name: string, replicas: number, podSpec: object = {}): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'default' },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: {
        hostNetwork: true,
        containers: [{ name: 'app', image: 'localhost/pause:1' }],
        terminationGracePeriodSeconds: 1,
        ...podSpec,
      },
    },
  },
})

const floatingIp = (i: number): object => ({
  apiVersion: 'example.org/v1',
  kind: 'FloatingIP',
  metadata: { name: apps[i]?.name },
  spec: { address: apps[i]?.address, pods: { namespace: 'default', labels: { app: workloadOf(i) } } },
})

describeLab('the controller of the tutorial, whose VIPs follow Pods', programs, () => {
  let cluster: KubernetesCluster
  let folder: string | undefined
  const nodesByMac = new Map<string, string>()

  const list = async <Item>(kind: string): Promise<readonly Item[]> =>
    JSON.parse(await cluster.kubectl('get', kind, '-o', 'json')).items

  async function arpResponders(address: string): Promise<string> {
    const { stdout } = await cluster.net.exec('client', 'arping', ['-b', '-w', '1', '-I', 'eth0', address])
    const macs = [...stdout.toLowerCase().matchAll(/\[([\da-f:]{17})\]/g)].map(([, mac = '']) => mac)
    return [...new Set(macs.map(mac => nodesByMac.get(mac) ?? mac))].join()
  }

  /** The differences between the ready Pods, the statuses and the wire. */
  async function mismatches(podCount: number, running: readonly string[]): Promise<readonly string[]> {
    const all = await list<V1Pod>('pods')
    const pods = all.filter(({ spec }) => running.includes(spec?.nodeName ?? ''))
    const isSettled = ({ metadata, status }: V1Pod) =>
      !metadata?.deletionTimestamp && status?.containerStatuses?.[0]?.ready
    if (all.length !== podCount || !pods.every(isSettled))
      return [`${pods.filter(isSettled).length} of ${all.length} Pods are ready`]
    const objects = await list<{ metadata: { name: string }; status?: { node?: string } }>('floatingips')
    const responders = await Promise.all(apps.map(({ address }) => arpResponders(address)))
    return apps.flatMap(({ name }, i) => {
      const eligible = pods
        .filter(pod => pod.metadata?.labels?.app === workloadOf(i))
        .map(pod => pod.spec?.nodeName)
      const inStatus = objects.find(({ metadata }) => metadata.name === name)?.status?.node ?? ''
      const isPlaced = eligible.length === 0 ? responders[i] === '' : eligible.includes(responders[i])
      return isPlaced && inStatus === responders[i]
        ? []
        : `${name}: Pods on ${eligible}, ARP ${responders[i]}, status ${inStatus}`
    })
  }

  const expectOnPods = (podCount: number, running = nodes) =>
    eventually(
      'each VIP to be on a node with a ready Pod, or on none',
      () => mismatches(podCount, running).catch(error => [String(error)]),
      found => found.length === 0,
    )

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'carillon-example-'))
    const [base = '', ...others] = builtImages()
    const name = 'docker.io/library/floating-ip-controller:1'
    const image = await buildExampleImage({ example, name, base, folder })
    cluster = await KubernetesCluster.start(['iptables', 'nftables', 'iptables'], {
      images: [image, ...others],
    })
    for (const node of nodes) {
      cluster.run(node, execPath, '-e', server, node)
      const [link] = JSON.parse(await cluster.net.ipIn(node, '-j', 'link', 'show', 'eth0'))
      nodesByMac.set(link.address, node)
    }
  })
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]()
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true })
  })

  it('puts 40 VIPs on the nodes of their Pods', async () => {
    await cluster.kubectl('apply', '-f', join(example, 'crd.yaml'), '-f', join(example, 'deploy.yaml'))
    const key = `--from-literal=key=${randomBytes(32).toString('base64')}`
    await cluster.kubectl('create', 'secret', 'generic', 'gossip', key, '--namespace', 'floating-ip')
    await eventually('the CRD to be served', () =>
      cluster.apply(...apps.map((_, i) => floatingIp(i))).catch(() => undefined),
    )
    await cluster.apply(...workloads.map(name => deployment(name, 1)))
    await expectOnPods(10)
  })

  it('withdraws the VIPs of workloads that are scaled to zero, and serves them again', async () => {
    await cluster.kubectl('scale', 'deployment', '--all', '--replicas=0')
    await expectOnPods(0)
    const ready = cluster
      .kubectl('wait', '--for=jsonpath={.status.readyReplicas}=1', 'deployment/workload-0', '--timeout=60s')
      .then(() => performance.now())
    const poll = `until curl --silent --max-time 0.05 http://${apps[0]?.address}:8080/; do sleep 0.01; done`
    const served = cluster.net
      .exec('client', 'timeout', ['25', 'sh', '-c', poll])
      .then(({ code }) => ({ code, at: performance.now() }))
    await cluster.kubectl('scale', 'deployment', 'workload-0', '--replicas=1')
    const { code, at } = await served
    expect(code).toBe(0)
    process.stdout.write(
      `the first request was served ${Math.round(at - (await ready))} ms after kubectl saw the Pod ready\n`,
    )
    await cluster.kubectl('scale', 'deployment', '--all', '--replicas=1')
    await expectOnPods(10)
  })

  it('follows two Pods on one node, and a rollout to another node', async () => {
    for (const nodeName of ['n2', 'n3']) {
      await cluster.apply(deployment('workload-0', 2, { nodeName }))
      await cluster.kubectl('rollout', 'status', 'deployment/workload-0')
      await expectOnPods(11)
      expect(await arpResponders(apps[0]?.address ?? '')).toBe(nodeName)
    }
  })

  it('does not move the VIPs of a failed node to nodes without their Pods', async () => {
    await cluster.cut('n3', true)
    await expectOnPods(11, ['n1', 'n2']).finally(() => cluster.cut('n3', false))
    await expectOnPods(11)
  })

  it('follows the Pods after etcd is restored from a backup, and the nodes restart in turn', {
    timeout: minutes(8),
  }, async () => {
    await cluster.backUpEtcd()
    // Each write raises the revision, and the deletion makes the controllers publish it.
    for (let round = 0; round < 8; round++)
      await cluster.kubectl('label', 'floatingips', '--all', '--overwrite', `round=${round}`)
    await cluster.kubectl('delete', 'floatingips', 'app-1', 'app-2', 'app-3')
    await eventually(
      'a deleted VIP to be withdrawn',
      () => arpResponders(apps[1]?.address ?? ''),
      found => found === '',
    )
    await cluster.reboot('n1', { restoresEtcd: true })
    for (const node of ['n2', 'n3']) await cluster.reboot(node)
    await expectOnPods(11)
  })
})
