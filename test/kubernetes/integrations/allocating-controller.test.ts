import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { builtImages, KubernetesCluster } from '../../support/cluster/cluster.ts'
import { buildExampleImage } from '../../support/cluster/example-image.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'

interface VirtualIP {
  metadata: { name: string }
  status?: { addresses: string[]; node?: string; conditions: { status: string }[] }
}

const example = fileURLToPath(new URL('../../../examples/allocating-controller/', import.meta.url))
const carillon = fileURLToPath(new URL('../../../packages/cli/bin/carillon.js', import.meta.url))
const programs = ['kubernetes', 'containerd', '/usr/lib/cni/bridge', 'conntrack', 'arping', 'ndisc6']
const namespace = ['--namespace', 'virtual-ip']

const range = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, i) => `ip-${from + i}`)
const objects = (names: readonly string[], node?: string) =>
  names.map(name => ({
    apiVersion: 'example.org/v1',
    kind: 'VirtualIP',
    metadata: { name },
    spec: node ? { nodeSelector: { 'kubernetes.io/hostname': node } } : {},
  }))

describeLab('the allocating-controller example as a DaemonSet', programs, () => {
  let cluster: KubernetesCluster
  let folder: string | undefined
  const nodesByMac = new Map<string, string>()

  const list = async (): Promise<VirtualIP[]> =>
    JSON.parse(await cluster.kubectl('get', 'virtualips', '-o', 'json')).items
  const remove = (names: readonly string[]) =>
    cluster.kubectl('delete', 'virtualips', '--wait=false', ...names)

  /** The nodes that answer the client's ARP request or neighbour solicitation. */
  async function responders(address: string): Promise<string> {
    const { stdout } = await (address.includes(':')
      ? cluster.net.exec('client', 'ndisc6', ['--multiple', '--retry=1', address, 'eth0'])
      : cluster.net.exec('client', 'arping', ['-b', '-w', '1', '-I', 'eth0', address]))
    const macs = stdout.toLowerCase().match(/([\da-f]{2}:){5}[\da-f]{2}/g) ?? []
    return [...new Set(macs.map(mac => nodesByMac.get(mac) ?? mac))].join()
  }

  /** The differences between the statuses, lo and the wire. */
  async function mismatches(): Promise<readonly string[]> {
    const all = await list()
    const unready = all.filter(({ status }) => status?.conditions[0]?.status !== 'True')
    if (unready.length > 0) return unready.map(({ status }) => JSON.stringify(status))
    const owners = all.flatMap(
      ({ status }) => status?.addresses.map(address => ({ address, node: status.node })) ?? [],
    )
    const found: string[] = []
    for (const node of cluster.nodes) {
      // Each address of lo has a local route, and the VIPs of a long list have only that.
      const routes = await cluster.net.ipIn(node, 'route', 'show', 'table', 'all', 'type', 'local')
      const onLo = routes.match(/(?<=^local )(10\.89\.1\.|fd89::1:)\w+/gm) ?? []
      const own = owners.flatMap(owner => (owner.node === node ? owner.address : []))
      if (String(onLo.toSorted()) !== String(own.sort())) found.push(`lo of ${node}`)
    }
    while (found.length === 0 && owners.length > 0)
      await Promise.all(
        owners.splice(0, 30).map(async ({ address, node }) => {
          const actual = await responders(address)
          if (actual !== node) found.push(`${address}: answered by ${actual}, not ${node}`)
        }),
      )
    return found
  }
  const converged = () =>
    eventually(
      'every status to match the wire',
      async () => (await pause(1000).then(mismatches)).slice(0, 5),
      ({ length }) => length === 0,
      { withinMs: 180_000 },
    )

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'carillon-example-'))
    const [base = '', ...others] = builtImages()
    const image = await buildExampleImage({
      example,
      name: 'docker.io/library/virtual-ip-controller:1',
      base,
      folder,
    })
    cluster = await KubernetesCluster.start(['iptables', 'iptables', 'iptables'], {
      images: [image, ...others],
    })
    for (const node of cluster.nodes)
      nodesByMac.set(JSON.parse(await cluster.net.ipIn(node, '-j', 'link', 'show', 'eth0'))[0].address, node)
    await cluster.net.ipIn('client', 'route', 'replace', '10.89.1.0/24', 'dev', 'eth0')
    await cluster.kubectl('apply', '-f', join(example, 'crd.yaml'), '-f', join(example, 'deploy.yaml'))
    await cluster.kubectl(
      'create',
      'secret',
      'generic',
      'gossip',
      `--from-literal=key=${randomBytes(32).toString('base64')}`,
      ...namespace,
    )
    await cluster.kubectl(
      'create',
      'configmap',
      'pools',
      '--from-literal=ranges=10.89.1.1-10.89.1.250,fd89::1:0/120',
      ...namespace,
    )
  })
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]()
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true })
  })

  it('converges after 200 objects change while nodes fail and the API server restarts', {
    timeout: 600_000,
  }, async ({ onTestFailed }) => {
    const logs = ['logs', '--selector', 'app=virtual-ip-controller', '--prefix', '--tail=20']
    onTestFailed(
      async () => void process.stderr.write(await cluster.kubectl(...logs, ...namespace).catch(String)),
    )
    await cluster.kubectl('wait', '--for=condition=Established', 'crd', '--all')
    await cluster.apply(...objects(range(0, 100)))
    await converged()
    await cluster.kubectl('wait', '--for=condition=Ready', 'pods', '--all', '--timeout=120s', ...namespace)
    const addressesOf = async (names: readonly string[]) =>
      (await list()).flatMap(({ metadata, status }) =>
        names.includes(metadata.name) ? status?.addresses : [],
      )
    const before = await addressesOf(range(50, 100))

    await cluster.cut('n2', true)
    await remove(range(0, 30))
    await cluster.apply(...objects(range(100, 170)), ...objects(range(50, 70), 'n3'))
    await pause(5000)
    await cluster.cut('n2', false)
    await Promise.all([
      cluster.reboot('n3'),
      remove(range(30, 50)),
      cluster.apply(...objects(range(70, 90), 'n2')),
    ])
    await cluster.apply(...objects(range(170, 250)))
    // n1 runs the API server.
    await cluster.reboot('n1')
    await converged()

    expect(new Set(await addressesOf(range(0, 250))).size).toBe(400)
    expect(await addressesOf(range(50, 100))).toEqual(before)
    const { stdout } = await cluster.net.exec('n2', execPath, [carillon, 'explain', 'ip-50'])
    expect(stdout).toMatch(/^Owner +n3,/m)
  })
})
