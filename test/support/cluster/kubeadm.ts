import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, delimiter, join } from 'node:path'
import { env } from 'node:process'
import { execute } from '@carillon/cli/unstable'
import { eventually } from '../../support/eventually.ts'
import { kubernetesPrograms } from '../../support/kubernetes-programs.ts'
import { Lab, setUp } from '../lab/lab.ts'
import { cniConfigFile, containerdSocket, importImages, type PodNetworking } from './containerd.ts'
import { addControlGroup, removeControlGroups, systemGroup } from './control-groups.ts'
import { writeImages } from './image.ts'
import { Machine } from './machine.ts'
import { type KubeletSettings, KubernetesNode, type NodeOptions } from './node.ts'
import { addressesOf, clusterCidr, connectNodes, podNetwork, routePodNetworks } from './segment.ts'

const adminConfig = '/etc/kubernetes/admin.conf'
const repository = 'localhost'

/** Emulates the kubelet's systemd unit from the kubeadm packages. */
const kubeletService = `while sleep 1; do
  [ -e /var/lib/kubelet/config.yaml ] && "$@" --config=/var/lib/kubelet/config.yaml \\
    --kubeconfig=/etc/kubernetes/kubelet.conf --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf
done`

/** Hosts for kubeadm, each with containerd and the kubelet service, on one segment with a client. */
export class KubeadmHosts implements AsyncDisposable {
  readonly #lab = new Lab('kubeadm')
  readonly net = this.#lab.net
  readonly names: readonly string[]
  readonly #folder = this.#lab.folder
  readonly #machines = new Map<string, Machine>()
  readonly #nodes = new Map<string, KubernetesNode>()
  readonly #programs = kubernetesPrograms()
  readonly #networking: PodNetworking

  private constructor(names: readonly string[], networking: PodNetworking) {
    this.names = names
    this.#networking = networking
    // A tmpfs makes start-up and teardown faster.
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', this.#folder])
  }

  static async start(names: readonly string[], networking: PodNetworking = 'bridge'): Promise<KubeadmHosts> {
    return setUp(new KubeadmHosts(names, networking), hosts => hosts.#start())
  }

  addressOf(name: string): string {
    return addressesOf(11 + this.names.indexOf(name))[0]
  }

  async #start(): Promise<void> {
    const images = [...(env.CARILLON_E2E_IMAGES?.split(delimiter) ?? []), await this.#images()]
    await connectNodes(this.#lab, this.names)
    if (this.#networking !== 'none') await routePodNetworks(this.#lab, this.names)
    await Promise.all(this.names.map(name => this.#startHost(name, images)))
  }

  /** Builds the control-plane images from the local binaries. */
  async #images(): Promise<string> {
    const kubeadm = join(this.#programs, 'kubeadm')
    const words = ['config', 'images', 'list', '--image-repository', repository]
    const { stdout } = await execute(kubeadm, [...words, '--kubernetes-version', await this.#version()])
    const bin = join(this.#folder, 'image', 'usr', 'local', 'bin')
    mkdirSync(bin, { recursive: true })
    for (const program of ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler']) {
      // Several programs may be links to one binary.
      const binary = realpathSync(join(this.#programs, program))
      cpSync(binary, join(bin, basename(binary)), { force: false })
      if (basename(binary) !== program) symlinkSync(basename(binary), join(bin, program))
    }
    const names = stdout.trim().split('\n')
    return writeImages(join(this.#folder, 'image'), names)
  }

  async #version(): Promise<string> {
    return (await execute(join(this.#programs, 'kubeadm'), ['version', '-o', 'short'])).stdout.trim()
  }

  async #startHost(name: string, images: readonly string[]): Promise<void> {
    const group = this.net.namespace(name)
    const machine = await Machine.start(group, systemGroup(group))
    this.#machines.set(name, machine)
    addControlGroup(group)
    await machine.run('hostname', [name])
    const folder = join(this.#folder, name)
    const options: NodeOptions = {
      name,
      addresses: [this.addressOf(name)],
      podCidrs: podNetwork(this.names.indexOf(name) + 1),
      clusterCidr,
      proxyMode: 'nftables',
      networking: this.#networking,
      folder,
      controlGroup: group,
    }
    const node = new KubernetesNode(machine, options)
    this.#nodes.set(name, node)
    for (const [index, path] of ['/etc', '/var/lib'].entries()) {
      const [upper, work] = ['upper', 'work'].map(part => join(folder, `${part}-${index}`)) as [
        string,
        string,
      ]
      for (const one of [upper, work]) mkdirSync(one)
      const layers = `lowerdir=${path},upperdir=${upper},workdir=${work}`
      await machine.run('mount', ['-t', 'overlay', 'overlay', '-o', layers, path])
    }
    await machine.run('mkdir', ['-p', '/etc/kubernetes/manifests', '/etc/kubernetes/patches'])
    this.write(name, '/etc/kubernetes/patches/kubeletconfiguration.json', JSON.stringify(node.settings))
    await node.startRuntime(images)
    machine.start(join(folder, 'kubelet.log'), 'sh', [
      '-c',
      kubeletService,
      'sh',
      join(this.#programs, 'kubelet'),
      `--hostname-override=${name}`,
      `--node-ip=${this.addressOf(name)}`,
    ])
  }

  /** Returns the path at which a host's file is accessible from outside the host. */
  path(name: string, inside: string): string {
    return this.#machine(name).path(inside)
  }

  /** Writes a file of a host. */
  write(name: string, path: string, content: string): void {
    writeFileSync(this.path(name, path), content)
  }

  /** Sets the CNI configuration of a host's containerd. */
  writeCniConfig(name: string, config: object): void {
    writeFileSync(cniConfigFile(join(this.#folder, name)), JSON.stringify(config))
  }

  #machine(name: string): Machine {
    const machine = this.#machines.get(name)
    if (machine === undefined) throw new Error(`There is no host ${name}`)
    return machine
  }

  /** Imports an image archive into a host's containerd. */
  importImages(name: string, archive: string): Promise<void> {
    return importImages(this.#machine(name), join(this.#folder, name), archive)
  }

  /** Runs a program on a host and returns its stdout. */
  run(name: string, program: string, args: readonly string[], seconds = 60): Promise<string> {
    return this.#machine(name).run(program, args, seconds)
  }

  /** Runs kubeadm on a host, adding the flags for the lab's network and images. Returns its stdout. */
  async kubeadm(name: string, ...words: readonly string[]): Promise<string> {
    const [command = ''] = words
    const joins = [
      `--node-name=${name}`,
      `--apiserver-advertise-address=${this.addressOf(name)}`,
      `--cri-socket=unix://${containerdSocket(join(this.#folder, name))}`,
    ]
    const more: Readonly<Record<string, readonly string[]>> = {
      init: [
        ...joins,
        `--kubernetes-version=${await this.#version()}`,
        `--image-repository=${repository}`,
        `--pod-network-cidr=${clusterCidr}`,
        '--skip-phases=addon',
      ],
      join: joins,
      upgrade: ['--skip-phases=addon'],
    }
    // The preflight checks inspect programs and kernel settings that these hosts share with the test machine.
    const here = ['--patches=/etc/kubernetes/patches', '--ignore-preflight-errors=all']
    const all = [...words, ...here, ...(more[command] ?? [])]
    return this.run(name, join(this.#programs, 'kubeadm'), all, 240)
  }

  /** Runs kubectl as the cluster's administrator on a host. */
  kubectl(name: string, ...args: readonly string[]): Promise<string> {
    return this.run(name, join(this.#programs, 'kubectl'), [`--kubeconfig=${adminConfig}`, ...args])
  }

  /** Sends a signal to all processes of a program on a host. */
  async signal(name: string, signal: string, program: string): Promise<void> {
    await this.run(name, 'pkill', [`-${signal}`, '--full', `^${program} `])
  }

  /** Returns the kubelet configuration for a host. */
  kubeletSettings(name: string): KubeletSettings {
    const node = this.#nodes.get(name)
    if (node === undefined) throw new Error(`There is no host ${name}`)
    return node.settings
  }

  /** Returns the host that holds an address, according to the client's neighbour table. */
  ownerOf(address: string): Promise<string> {
    return eventually(`an owner of ${address}`, async () => {
      const known = await this.net.ipIn('client', 'neigh', 'show', address)
      for (const name of this.names) {
        const [, mac] = /ether (\S+)/.exec(await this.net.ipIn(name, 'link', 'show', 'eth0')) ?? []
        if (mac !== undefined && known.includes(mac)) return name
      }
      return undefined
    })
  }

  /** Disconnects a host from the network, or reconnects it. */
  async cut(name: string, cut: boolean): Promise<void> {
    await (cut ? this.#lab.disconnect(name) : this.#lab.reconnect(name))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const machine of this.#machines.values()) await machine[Symbol.asyncDispose]()
    for (const name of this.names) await removeControlGroups(this.net.namespace(name))
    await execute('umount', ['--lazy', this.#folder])
    await this.#lab[Symbol.asyncDispose]()
  }
}
