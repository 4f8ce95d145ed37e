import { randomBytes } from 'node:crypto'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { KubeadmHosts } from '../../support/cluster/kubeadm.ts'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin } from '../../support/lab/speaker-lab.ts'

const address = '10.89.0.240'
const planes = ['p1', 'p2', 'p3'] as const
const worker = 'w1'
/** An API server needs 2 s to detect that its etcd member hangs, and etcd needs another 2 s to elect a new leader. */
const watchMs = 4000
/** An owner with a slow API server keeps the VIP for up to 8 s more; see docs/kubernetes/control-plane.md. */
const failoverMs = watchMs + 8000

describeLab('control-plane VIP with kubeadm', ['kubernetes', 'containerd', '/usr/lib/cni/bridge'], () => {
  let hosts: KubeadmHosts

  const owner = (): Promise<string> => hosts.ownerOf(address)
  const isReady = (name: string, server = '127.0.0.1'): Promise<unknown> =>
    eventually(`${name} to reach a ready API server at ${server}`, async () => {
      const words = ['--silent', '--insecure', '--max-time', '1', `https://${server}:6443/readyz`]
      return (await hosts.net.exec(name, 'curl', words)).stdout === 'ok' || undefined
    })
  /** Injects a failure on the VIP's owner, and checks that another host takes over. */
  const expectFailover = async (
    what: string,
    fault: (owner: string) => unknown,
    recover?: (owner: string) => unknown,
  ): Promise<void> => {
    const at = await owner()
    await fault(at)
    await eventually(`${what}: the VIP to fail over`, owner, now => now !== at, { withinMs: failoverMs })
    await isReady('client', address)
    await recover?.(at)
    // An isolated host keeps the VIP until it has rejoined. Its own connections to the VIP hang after that.
    await eventually(
      `${what}: ${at} to release the VIP`,
      () => hosts.net.ipIn(at, 'address', 'show', 'lo'),
      addresses => !addresses.includes(`${address}/`),
      { withinMs: watchMs },
    )
    await isReady(at)
  }

  let starts = 0
  /** Changes the static Pod's manifest so that the kubelet restarts the API server at once, without crash-loop back-off. */
  const restartApiServer = async (name: string): Promise<void> => {
    const label = `s/^    component: kube-apiserver/&\\n    start: "${++starts}"/`
    const manifest = '/etc/kubernetes/manifests/kube-apiserver.yaml'
    await hosts.run(name, 'sed', ['-i', '-e', '/^    start:/d', '-e', label, manifest])
  }

  beforeAll(async () => {
    hosts = await KubeadmHosts.start([...planes, worker])
  })
  afterAll(() => hosts?.[Symbol.asyncDispose]())

  it('the steps of the guide create a cluster whose nodes join through the VIP', async () => {
    const key = '/etc/carillon/gossip.key'
    const all = planes.map(name => hosts.addressOf(name)).join()
    const words = [bin, 'control-plane', '--address', address, '--hosts', all, '--gossip-key-file', key]
    const { stdout: pod } = await hosts.net.exec('client', execPath, words)
    const secret = randomBytes(24).toString('base64')
    for (const name of planes) {
      await hosts.run(name, 'mkdir', ['/etc/carillon'])
      hosts.write(name, key, secret)
      hosts.write(name, '/etc/kubernetes/manifests/carillon-control-plane.yaml', pod)
    }
    const [first, ...others] = planes
    const endpoint = `${address}:6443`
    const output = await hosts.kubeadm(first, 'init', '--control-plane-endpoint', endpoint, '--upload-certs')
    const [asPlane = [], asWorker = []] = [...output.matchAll(/kubeadm (join (?:.+\\\n)+.+)/g)].map(
      ([, command = '']) => command.trim().split(/[\s\\]+/),
    )
    for (const name of others) await hosts.kubeadm(name, ...asPlane)
    await hosts.kubeadm(worker, ...asWorker)
    expect(await hosts.run(worker, 'cat', ['/etc/kubernetes/kubelet.conf'])).toContain(`https://${endpoint}`)
    await eventually('all nodes to be ready', async () => {
      const nodes = await hosts.kubectl(first, 'get', 'nodes', '--no-headers')
      return nodes.match(/ Ready /g)?.length === hosts.names.length || undefined
    })
    await isReady('client', address)
  }, 600_000)

  it('the VIP fails over when the API server or etcd fails, or the host is isolated', async () => {
    const signal = (name: string, program: string) => (at: string) => hosts.signal(at, name, program)
    await expectFailover('API server killed', signal('KILL', 'kube-apiserver'), restartApiServer)
    await expectFailover('API server stopped', signal('TERM', 'kube-apiserver'), async at => {
      // The API server may wait up to a minute for its watches to close.
      await hosts.signal(at, 'KILL', 'kube-apiserver').catch(() => {})
      await restartApiServer(at)
    })
    await expectFailover(
      'API server hangs',
      signal('STOP', 'kube-apiserver'),
      signal('CONT', 'kube-apiserver'),
    )
    await expectFailover('etcd member hangs', signal('STOP', 'etcd'), signal('CONT', 'etcd'))
    await expectFailover(
      'host cut off',
      at => hosts.cut(at, true),
      at => hosts.cut(at, false),
    )
  }, 300_000)

  it('the VIP serves the client after each step of a rolling kubeadm upgrade', async () => {
    const map = ['configmap', 'kubeadm-config', '--namespace=kube-system']
    const { data } = JSON.parse(await hosts.kubectl('p1', 'get', ...map, '-o', 'json')) as {
      readonly data: { readonly ClusterConfiguration: string }
    }
    const settings = 'apiServer:\n  extraArgs:\n  - {name: v, value: "1"}'
    const ClusterConfiguration = data.ClusterConfiguration.replace(/^apiServer:.*$/m, settings)
    const patch = JSON.stringify({ data: { ClusterConfiguration } })
    await hosts.kubectl('p1', 'patch', ...map, '--patch', patch)
    for (const name of planes) {
      await hosts.kubeadm(name, 'upgrade', 'node')
      await isReady(name)
      await isReady('client', address)
    }
  }, 600_000)

  it('the VIP stays on its host when all API servers hang', async () => {
    for (const name of planes) await hosts.signal(name, 'STOP', 'kube-apiserver')
    await pause(watchMs)
    const last = await owner()
    await pause(watchMs)
    expect(await owner()).toBe(last)
  })
})
