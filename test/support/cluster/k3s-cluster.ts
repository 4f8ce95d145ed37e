import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execute, type LabNet, type Outcome } from '@carillon/cli/unstable'
import { eventually } from '../../support/eventually.ts'
import { k3sManifests, k3sProgram } from '../../support/k3s.ts'
import { installFlannelCni } from './flannel.ts'
import { KubeadmHosts } from './kubeadm.ts'
import { ScenarioCluster } from './scenario-cluster.ts'
import { addressesOf, clusterCidr } from './segment.ts'

const first = 'n1'
const kubectl = '/var/lib/kubectl'
/** The K3s server flag that the guide recommends with Carillon. */
export const withoutServiceLB = '--disable=servicelb'
/** The directory from which the K3s kubelet reads its configuration and static Pods. */
export const agentFolder = '/var/lib/rancher/k3s/agent'

const pidFile = '/run/k3s.pid'
/** Emulates the systemd unit, which restarts K3s. K3s exits when it loses a leader election, for example on an isolated host. */
const service = `echo $$ >${pidFile}; while :; do "$@"; sleep 5; done`

/**
 * The Pod network: the lab's static routes, or the default of K3s, which is flannel with VXLAN and the NetworkPolicy
 * controller.
 */
export type K3sNetwork = 'routed' | 'flannel'

/** K3s on hosts that have containerd; n1 is the first server. */
export class K3sCluster extends ScenarioCluster implements AsyncDisposable {
  readonly hosts: KubeadmHosts
  readonly nodes: readonly string[]
  readonly #program: string
  readonly #network: K3sNetwork

  private constructor(hosts: KubeadmHosts, nodes: readonly string[], program: string, network: K3sNetwork) {
    super()
    this.hosts = hosts
    this.nodes = nodes
    this.#program = program
    this.#network = network
  }

  /**
   * Starts hosts, without K3s.
   *
   * @param nodes the hosts on which Pods run
   */
  static async on(
    names: readonly string[],
    nodes: readonly string[] = names,
    network: K3sNetwork = 'routed',
  ): Promise<K3sCluster> {
    const program = k3sProgram()
    const hosts = await KubeadmHosts.start(names, network === 'flannel' ? 'none' : 'bridge')
    for (const name of names) {
      const folder = `${agentFolder}/etc/kubelet.conf.d`
      await hosts.run(name, 'mkdir', ['-p', folder, `${agentFolder}/pod-manifests`])
      hosts.write(name, `${folder}/99-lab.conf`, JSON.stringify(hosts.kubeletSettings(name)))
    }
    const roles = '/var/lib/rancher/k3s/server/manifests'
    await hosts.run(first, 'mkdir', ['-p', roles])
    for (const file of ['ccm.yaml', 'rolebindings.yaml'])
      hosts.write(first, `${roles}/${file}`, readFileSync(join(k3sManifests(), file), 'utf8'))
    // K3s acts as kubectl when it is invoked by that name.
    await hosts.run(first, 'ln', ['--symbolic', program, kubectl])
    return new K3sCluster(hosts, nodes, program, network)
  }

  get net(): LabNet {
    return this.hosts.net
  }

  addressOf(name: string): string {
    return this.hosts.addressOf(name)
  }

  cut(host: string, cut: boolean): Promise<void> {
    return this.hosts.cut(host, cut)
  }

  protected runKubectl(args: readonly string[], input?: string): Promise<Outcome> {
    const access = [
      `--kubeconfig=${this.hosts.path(first, '/etc/rancher/k3s/k3s.yaml')}`,
      `--server=https://${this.addressOf(first)}:6443`,
    ]
    const words = ['netns', 'exec', this.net.namespace('client'), this.hosts.path(first, kubectl)]
    return execute('ip', [...words, ...access, ...args], input)
  }

  /** Starts a K3s server. Resolves when its API server responds and the node can run Pods. */
  async startServer(name: string, ...options: readonly string[]): Promise<void> {
    await this.#start(name, 'server', [
      `--cluster-cidr=${clusterCidr}`,
      '--service-cidr=10.43.0.0/16,fd43::/112',
      // These hosts have no add-on images.
      '--disable=coredns,local-storage,metrics-server,traefik',
      ...(this.#network === 'flannel' ? [] : ['--flannel-backend=none', '--disable-network-policy']),
      '--disable-helm-controller',
      ...options,
    ])
    await this.serves(this.addressOf(name))
    await this.#joins(name)
  }

  /** Starts a K3s agent. Resolves when the node can run Pods. */
  async startAgent(name: string): Promise<void> {
    await this.#start(name, 'agent', [`--server=https://${this.addressOf(first)}:6443`])
    await this.#joins(name)
  }

  /** Waits until the node is Ready and initialized by the cloud controller; K3s schedules no Pods there before. */
  async #joins(name: string): Promise<void> {
    if (this.#network === 'flannel') await installFlannelCni(this.hosts, name, agentFolder)
    await eventually(`${name} to join`, async () => {
      const path = 'jsonpath={.spec.providerID} {.status.conditions[?(@.type=="Ready")].status}'
      const { stdout } = await this.runKubectl(['get', 'node', name, '-o', path])
      return stdout === `k3s://${name} True` || undefined
    })
  }

  async #start(name: string, role: 'server' | 'agent', options: readonly string[]): Promise<void> {
    const { containerRuntimeEndpoint } = this.hosts.kubeletSettings(name)
    const own = [
      `--node-name=${name}`,
      `--node-ip=${addressesOf(11 + this.hosts.names.indexOf(name)).join()}`,
      '--token=secret',
      `--container-runtime-endpoint=${containerRuntimeEndpoint}`,
    ]
    // With flannel, K3s requires the CNI plugins on its PATH.
    const inBackground =
      'PATH=$PATH:/usr/lib/cni setsid sh -c "$0" sh "$@" >>/var/lib/rancher/k3s/log 2>&1 </dev/null &'
    const words = [this.#program, role, ...own, ...options]
    await this.hosts.run(name, 'sh', ['-c', inBackground, service, ...words])
  }

  /** Kills K3s on a host. It restarts after five seconds, and its Pods keep running. */
  kill(name: string): Promise<void> {
    return this.hosts.signal(name, 'KILL', this.#program)
  }

  /** Stops the K3s service on a host. Resolves when K3s has exited; its Pods keep running. */
  async stop(name: string): Promise<void> {
    const untilGone = `kill $(cat ${pidFile}); while pkill -TERM --full "^$0 "; do sleep 0.2; done`
    await this.hosts.run(name, 'sh', ['-c', untilGone, this.#program])
  }

  /**
   * Resolves when an API server is up at the address. K3s responds with 503 while starting, then with 401 to
   * a client without a certificate.
   */
  async serves(address: string): Promise<void> {
    await eventually(`an API server at ${address}`, async () => {
      const curlArgs = ['--silent', '--insecure', '--max-time', '2', `https://${address}:6443/readyz`]
      return (await this.net.exec('client', 'curl', curlArgs)).stdout.includes('"code": 401') || undefined
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.hosts[Symbol.asyncDispose]()
  }
}
