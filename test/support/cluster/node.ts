import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { containerdSocket, type PodNetworking, startContainerd } from './containerd.ts'
import type { Machine } from './machine.ts'

/** The kube-proxy mode. `ipvs` is emulated: Service IPs are bound to kube-ipvs0, and iptables forwards the traffic. */
export type ProxyMode = 'iptables' | 'nftables' | 'ipvs'

const ipvsAddresses = fileURLToPath(new URL('ipvs-addresses.mjs', import.meta.url))

export interface NodeOptions {
  readonly name: string
  readonly addresses: readonly string[]
  /** The node's Pod CIDRs. */
  readonly podCidrs: readonly string[]
  readonly clusterCidr: string
  readonly proxyMode: ProxyMode
  readonly networking?: PodNetworking
  /** Directory for all files that the node writes. */
  readonly folder: string
  /** Name of the parent cgroup of the node's Pods. */
  readonly controlGroup: string
}

/** The kubelet configuration for a lab node. */
const kubeletSettings = ({ folder, controlGroup }: NodeOptions) => ({
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  cgroupDriver: 'cgroupfs',
  cgroupRoot: `/${controlGroup}`,
  cgroupsPerQOS: false,
  enforceNodeAllocatable: [],
  // Also run on kernels with cgroup v1.
  failCgroupV1: false,
  failSwapOn: false,
  containerRuntimeEndpoint: `unix://${containerdSocket(folder)}`,
  podLogsDir: join(folder, 'pods'),
  volumePluginDir: join(folder, 'volume-plugins'),
  resolvConf: '/dev/null',
  // Avoid evictions when the test machine's disk is nearly full.
  evictionHard: { 'memory.available': '50Mi', 'nodefs.available': '1%', 'imagefs.available': '1%' },
  nodeStatusUpdateFrequency: '5s',
  // Report an unchanged status at the default interval. Without this, every status update would be reported.
  nodeStatusReportFrequency: '5m',
})

/** The fields of a kubelet's configuration that a node sets. */
export type KubeletSettings = ReturnType<typeof kubeletSettings>

/** The containerd, kubelet and kube-proxy of one node. */
export class KubernetesNode {
  readonly #machine: Machine
  readonly #options: NodeOptions

  constructor(machine: Machine, options: NodeOptions) {
    this.#machine = machine
    this.#options = options
    for (const name of ['pods', 'static-pods']) mkdirSync(this.#file(name), { recursive: true })
  }

  #file(name: string): string {
    return join(this.#options.folder, name)
  }

  #write(name: string, content: object): string {
    const path = this.#file(name)
    writeFileSync(path, JSON.stringify(content))
    return path
  }

  /** The node's kubelet configuration. */
  get settings(): KubeletSettings {
    return kubeletSettings(this.#options)
  }

  /** Starts containerd and imports the image archives. */
  startRuntime(images: readonly string[]): Promise<void> {
    return startContainerd(this.#machine, this.#options, images)
  }

  startKubelet(programs: string, kubeconfig: string): void {
    const { name, addresses } = this.#options
    const settings = this.#write('kubelet.json', {
      ...this.settings,
      authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
      authorization: { mode: 'AlwaysAllow' },
      staticPodPath: this.#file('static-pods'),
    })
    this.#machine.start(this.#file('kubelet.log'), join(programs, 'kubelet'), [
      `--config=${settings}`,
      `--kubeconfig=${kubeconfig}`,
      `--hostname-override=${name}`,
      `--node-ip=${addresses.join(',')}`,
      `--root-dir=${this.#file('kubelet')}`,
      `--cert-dir=${this.#file('certificates')}`,
    ])
  }

  startProxy(programs: string, kubeconfig: string): void {
    const { name, clusterCidr, proxyMode } = this.#options
    const settings = this.#write('kube-proxy.json', {
      apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
      kind: 'KubeProxyConfiguration',
      clientConnection: { kubeconfig },
      clusterCIDR: clusterCidr,
      mode: proxyMode === 'ipvs' ? 'iptables' : proxyMode,
      hostnameOverride: name,
      conntrack: { maxPerCore: 0, min: 0 },
    })
    this.#machine.start(this.#file('kube-proxy.log'), join(programs, 'kube-proxy'), [`--config=${settings}`])
    if (proxyMode === 'ipvs')
      this.#machine.start(this.#file('kube-ipvs0.log'), process.execPath, [
        ipvsAddresses,
        join(programs, 'kubectl'),
        kubeconfig,
      ])
  }
}
