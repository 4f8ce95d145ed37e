import type { ChildProcess } from 'node:child_process'
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, delimiter, join } from 'node:path'
import { env } from 'node:process'
import { promisify } from 'node:util'
import { execute, type Outcome } from '@carillon/cli/unstable'
import { clusterProgram } from '../../support/cluster-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { kubernetesPrograms } from '../../support/kubernetes-programs.ts'
import { writeKeyFile } from '../lab/gossip-key.ts'
import { Lab, setUp } from '../lab/lab.ts'
import { addControlGroup, removeControlGroups, systemGroup } from './control-groups.ts'
import { ControlPlane } from './control-plane.ts'
import { Machine } from './machine.ts'
import { KubernetesNode, type ProxyMode } from './node.ts'
import { ScenarioCluster } from './scenario-cluster.ts'
import { addressesOf, clusterCidr, connectNodes, podNetwork, routePodNetworks } from './segment.ts'

/** Clears the kernel state that a reboot would: nftables rules, conntrack entries, and all interfaces except lo and eth0. */
const emptyKernel = `nft flush ruleset; conntrack -F
ip -o link | sed 's/^[0-9]*: //; s/[:@].*//' | grep -vxE 'lo|eth0' | xargs -n1 ip link delete`

/** Where kubeadm keeps the settings of kube-proxy. */
const ipvsSettings = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'kube-proxy', namespace: 'kube-system' },
  data: { 'config.conf': 'kind: KubeProxyConfiguration\nmode: ipvs\n' },
}

/** The archives of Carillon's image and the pause image, from the global setup. */
export const builtImages = (): readonly string[] => env.CARILLON_E2E_IMAGES?.split(delimiter) ?? []

/**
 * A Kubernetes cluster with a client and a router on the same segment. Each node runs in its own namespaces:
 * n1 (with the control plane), n2 and so on. By default, every node has Carillon's image.
 */
export class KubernetesCluster extends ScenarioCluster implements AsyncDisposable {
  readonly #lab = new Lab('e2e')
  readonly net = this.#lab.net
  readonly nodes: readonly string[]
  /** The flags that name a gossip key file, which the static Pods of all nodes can mount. */
  readonly keyFlags: readonly string[]
  readonly #modes: readonly ProxyMode[]
  readonly #folder: string
  readonly #machines = new Map<string, Machine>()
  readonly #plane: ControlPlane
  readonly #programs = kubernetesPrograms()

  private constructor(modes: readonly ProxyMode[], monitorGracePeriod: string) {
    super()
    this.#modes = modes
    this.nodes = modes.map((_, index) => `n${index + 1}`)
    this.#folder = env.CARILLON_E2E_FOLDER ?? this.#lab.folder
    // A tmpfs makes start-up and teardown faster.
    if (env.CARILLON_E2E_FOLDER === undefined) execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', this.#folder])
    // The tmpfs hides the key file of the lab.
    this.keyFlags = ['--gossip-key-file', writeKeyFile(this.#folder)]
    const folder = join(this.#folder, 'control-plane')
    this.#plane = new ControlPlane(folder, this.addressOf('n1'), this.nodes, monitorGracePeriod)
  }

  /**
   * @param modes the kube-proxy mode of each node
   * @param monitorGracePeriod time after which Kubernetes marks an unresponsive node NotReady
   * @param images the image archives to import on every node
   */
  static async start(
    modes: readonly ProxyMode[],
    {
      monitorGracePeriod = '20s',
      images = builtImages(),
    }: { readonly monitorGracePeriod?: string; readonly images?: readonly string[] } = {},
  ): Promise<KubernetesCluster> {
    return setUp(new KubernetesCluster(modes, monitorGracePeriod), cluster => cluster.#start(images))
  }

  addressOf(node: string): string {
    return addressesOf(10 + Number(node.slice(1)))[0]
  }

  async #start(archives: readonly string[]): Promise<void> {
    const logs = join(this.#folder, 'logs')
    mkdirSync(logs, { recursive: true })
    await connectNodes(this.#lab, this.nodes)
    await routePodNetworks(this.#lab, this.nodes)
    for (const name of this.nodes) await this.#boot(name)
    const first = this.#machine('n1')
    this.#plane.startServer(first, this.#programs, logs)
    const nodes = await Promise.all(this.nodes.map(name => this.#node(name, archives)))
    await eventually('the API server to be ready', () => this.#isReady())
    this.#plane.startControllers(first, this.#programs, logs)
    for (const [index, node] of nodes.entries()) this.#join(this.nodes[index] ?? '', node)
    await this.#areReady()
    if (this.#modes.includes('ipvs')) await this.apply(ipvsSettings)
  }

  async #boot(name: string): Promise<void> {
    const namespace = this.net.namespace(name)
    this.#machines.set(name, await Machine.start(namespace, systemGroup(namespace)))
  }

  /**
   * Simulates a reboot: kills the node's processes, clears its kernel state and restarts it from disk.
   * Resolves when the node is ready.
   */
  async reboot(name: string, { restoresEtcd = false } = {}): Promise<void> {
    const before = this.#machine(name)
    await before[Symbol.asyncDispose]()
    await removeControlGroups(this.net.namespace(name))
    await this.net.exec(name, 'sh', ['-c', emptyKernel])
    rmSync(join(this.#folder, name, 'state'), { recursive: true, force: true })
    rmSync(join(this.#folder, name, 'ipam'), { recursive: true, force: true })
    await this.#boot(name)
    const machine = this.#machine(name)
    const logs = join(this.#folder, 'logs')
    if (name === 'n1') {
      if (restoresEtcd) this.#plane.restore()
      this.#plane.startServer(machine, this.#programs, logs)
      await eventually('the API server to be ready', () => this.#isReady())
      this.#plane.startControllers(machine, this.#programs, logs)
    }
    this.#join(name, await this.#node(name, []))
    await this.#areReady()
  }

  /** Saves the state of etcd, for a later reboot of n1 with `restoresEtcd`. */
  async backUpEtcd(): Promise<void> {
    const { stdout } = await this.net.exec('n1', 'ss', ['-Hltnp', 'sport', '=', ':2379'])
    const pid = Number(/pid=(\d+)/.exec(stdout)?.[1])
    // The parent, nsenter, stops itself when its child stops.
    const parent = Number(/^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
    process.kill(pid, 'SIGSTOP')
    try {
      this.#plane.backUp()
    } finally {
      for (const stopped of [pid, parent]) process.kill(stopped, 'SIGCONT')
    }
  }

  #join(name: string, node: KubernetesNode): void {
    node.startKubelet(this.#programs, this.#plane.kubeconfig(`system:node:${name}`))
    node.startProxy(this.#programs, this.#plane.kubeconfig('system:kube-proxy'))
  }

  #areReady(): Promise<true> {
    return eventually('all nodes to be ready', async () => {
      const path = '{.items[*].status.conditions[?(@.type=="Ready")].status}'
      const states = await this.kubectl('get', 'nodes', '-o', `jsonpath=${path}`)
      return states.split(' ').filter(state => state === 'True').length === this.nodes.length || undefined
    })
  }

  async #node(name: string, images: readonly string[]): Promise<KubernetesNode> {
    const index = Number(name.slice(1))
    const controlGroup = this.net.namespace(name)
    addControlGroup(controlGroup)
    const node = new KubernetesNode(this.#machine(name), {
      name,
      addresses: addressesOf(10 + index),
      podCidrs: podNetwork(index),
      clusterCidr,
      proxyMode: this.#modes[index - 1] ?? 'iptables',
      // The third node uses a different CNI plugin.
      networking: index === 3 ? 'ptp' : 'bridge',
      folder: join(this.#folder, name),
      controlGroup,
    })
    await node.startRuntime(images)
    return node
  }

  #machine(name: string): Machine {
    const machine = this.#machines.get(name)
    if (machine === undefined) throw new Error(`There is no node ${name}`)
    return machine
  }

  /** Returns the path of the administrator's kubeconfig. */
  kubeconfig(): string {
    return this.#plane.kubeconfig('admin')
  }

  async #isReady(): Promise<true | undefined> {
    const { code } = await this.runKubectl(['get', 'namespace', 'default'])
    return code === 0 || undefined
  }

  protected runKubectl(args: readonly string[], input?: string): Promise<Outcome> {
    const config = this.kubeconfig()
    const words = ['netns', 'exec', this.net.namespace('client'), join(this.#programs, 'kubectl')]
    return execute('ip', [...words, `--kubeconfig=${config}`, ...args], input)
  }

  /** Starts a kubectl that keeps running, such as a watch. The caller kills it. */
  startKubectl(...args: readonly string[]): ChildProcess {
    return this.net.spawn('client', join(this.#programs, 'kubectl'), [
      `--kubeconfig=${this.kubeconfig()}`,
      ...args,
    ])
  }

  /** Runs Helm as the cluster's administrator. Throws if Helm fails. */
  helm(...args: readonly string[]): Promise<void> {
    return this.#helm(clusterProgram('helm'), args)
  }

  helm3(...args: readonly string[]): Promise<void> {
    return this.#helm(join(this.#programs, 'helm'), args)
  }

  async #helm(program: string, args: readonly string[]): Promise<void> {
    const words = ['netns', 'exec', this.net.namespace('client'), program]
    // `--wait` can outlast the timeout of `execute`.
    await promisify(execFile)('ip', [...words, `--kubeconfig=${this.kubeconfig()}`, ...args], {
      timeout: 300_000,
    })
  }

  /** Starts a program on a node. Its output goes to `logs/<program>-<node>`. */
  run(node: string, command: string, ...args: readonly string[]): void {
    this.#machine(node).start(join(this.#folder, 'logs', `${basename(command)}-${node}`), command, args)
  }

  /** Runs the manifest as a static Pod on every node, or removes the Pod if `manifest` is undefined. */
  runStatically(name: string, manifest: string | undefined): void {
    for (const node of this.nodes) {
      const path = join(this.#folder, node, 'static-pods', `${name}.yaml`)
      if (manifest === undefined) rmSync(path)
      else writeFileSync(path, manifest)
    }
  }

  async cut(host: string, cut: boolean): Promise<void> {
    await (cut ? this.#lab.disconnect(host) : this.#lab.reconnect(host))
  }

  /** Isolates all nodes from each other, or reconnects them. The client and the router still reach every node. */
  async partition(isPartitioned: boolean): Promise<void> {
    for (const node of this.nodes) {
      const { bridge, port } = this.#lab.port(node)
      const isolated = isPartitioned ? 'on' : 'off'
      await this.net.ipIn(bridge, 'link', 'set', port, 'type', 'bridge_slave', 'isolated', isolated)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const machine of this.#machines.values()) await machine[Symbol.asyncDispose]()
    for (const name of this.nodes) await removeControlGroups(this.net.namespace(name))
    if (env.CARILLON_E2E_FOLDER === undefined) await execute('umount', ['--lazy', this.#folder])
    await this.#lab[Symbol.asyncDispose]()
  }
}
