import { mkdir, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { execute } from '@carillon/cli/unstable'
import { clusterProgram } from '../../support/cluster-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { KubeLab } from '../lab/kube-lab.ts'
import { bin } from '../lab/speaker-lab.ts'
import { CommandPeer } from './command-peer.ts'
import { type DaemonSet, schedulesOn } from './daemon-sets.ts'
import { elected } from './elected.ts'
import { memberlistPeer } from './memberlist-peer.ts'
import { metallbManifests } from './metallb-manifests.ts'
import { withPort } from './peer.ts'

const deploy = fileURLToPath(new URL('../../../deploy', import.meta.url))
const plainKubectl = fileURLToPath(new URL('../../support/plain-kubectl.sh', import.meta.url))

interface Named {
  readonly kind: string
  readonly metadata: { readonly name: string; readonly labels?: Readonly<Record<string, string>> }
}

type Listed = Named & DaemonSet & { readonly spec: { readonly replicas?: number } }

/**
 * A cluster in network namespaces during a migration from MetalLB. `reconcile` stands in for the Kubernetes
 * controllers and the kubelet, and a Go program with the same wire behaviour stands in for MetalLB's
 * speakers. Commands run as users type them, in a folder that contains `deploy`.
 */
export class MigratingCluster implements AsyncDisposable {
  readonly lab: KubeLab
  readonly addresses: readonly string[]
  readonly #metallbSpeakers = new Map<string, CommandPeer>()

  private constructor(lab: KubeLab, addresses: readonly string[]) {
    this.lab = lab
    this.addresses = addresses
  }

  /** @param addresses the Service IPs whose owners `waitForOwners` checks */
  static async build(
    nodes: readonly string[],
    objects: readonly string[],
    addresses: readonly string[],
  ): Promise<MigratingCluster> {
    const cluster = new MigratingCluster(await KubeLab.build('moving', nodes, objects), addresses)
    const { folder } = cluster.lab.speakers
    await symlink(deploy, join(folder, 'deploy'))
    await writeFile(join(folder, 'metallb-native.yaml'), metallbManifests)
    // There is no kubelet, so `kubectl exec` runs the command in the network namespace of the Pod's node.
    const exec = `ip netns exec ${cluster.lab.speakers.net.namespace('')}"\${pod##*speaker-}" ${process.execPath} ${bin}`
    const program = `#!/bin/sh
case " $* " in
  *" exec "*" -- carillon "*) pod=\${*%% -- *}; shift $(($# - 1)); ${exec} "$1" ;;
  *) exec ip netns exec ${cluster.lab.speakers.net.namespace('client')} env KUBECTL=${clusterProgram('kubectl')} ${plainKubectl} "$@" ;;
esac
`
    await mkdir(join(folder, 'bin'))
    await writeFile(join(folder, 'bin', 'kubectl'), program, { mode: 0o755 })
    return cluster
  }

  /** Runs a shell command and returns its output. Throws if it fails. */
  async run(command: string): Promise<string> {
    const { folder } = this.lab.speakers
    const script = 'cd "$0" && PATH="$0/bin:$PATH" KUBECONFIG="$0/kubeconfig" exec sh -c "$1"'
    const { code, stdout, stderr } = await execute('sh', ['-c', script, folder, command])
    if (code !== 0) throw new Error(`${command} exited with ${code}: ${stderr}`)
    return stdout
  }

  /** Runs commands in order, reconciling Pods after each. Returns the output of each command. */
  async all(...commands: readonly string[]): Promise<readonly string[]> {
    const printed: string[] = []
    for (const command of commands) {
      printed.push(await this.run(command))
      await this.reconcile()
    }
    return printed
  }

  /** Runs exactly the pods that the DaemonSets and Deployments want on the nodes with their labels. */
  async reconcile(): Promise<void> {
    const text = await this.run('kubectl -n metallb-system get nodes,daemonsets,deployments -o json')
    const { items } = JSON.parse(text) as { readonly items: readonly Listed[] }
    const daemons = items.filter(({ kind }) => kind === 'DaemonSet')
    for (const { metadata } of items.filter(({ kind }) => kind === 'Node')) {
      const wanted = daemons.filter(daemon => schedulesOn(daemon, metadata.labels ?? {}))
      const [metallb, carillon] = ['speaker', 'carillon-speaker'].map(name =>
        wanted.find(daemon => daemon.metadata.name === name),
      )
      await this.#place(metadata.name, metallb, carillon)
    }
    const controller = items.find(({ metadata }) => metadata.name === 'carillon-controller')
    const running = this.lab.runs('controller-0')
    if ((controller?.spec.replicas ?? 0) > 0 && !running)
      this.lab.controller(0, '--ml-secret-name', 'memberlist')
    if ((controller?.spec.replicas ?? 0) === 0 && running) await this.lab.end('controller-0')
  }

  /** Force-deletes a Pod object, as the kubelet does once its containers have exited. */
  async #deletePod(pod: string): Promise<void> {
    await this.lab.kubectl('-n', 'metallb-system', 'delete', 'pod', '--grace-period=0', '--force', pod)
  }

  /** Runs the wanted speaker on a node. Both kinds bind port 7946, so the old speaker stops first. */
  async #place(node: string, theirs: DaemonSet | undefined, ours: DaemonSet | undefined): Promise<void> {
    if (theirs && ours) throw new Error(`${node} would run both a MetalLB and a Carillon speaker`)
    const peer = this.#metallbSpeakers.get(node)
    if (!theirs && peer) {
      await peer.stop()
      this.#metallbSpeakers.delete(node)
      await this.#deletePod(`speaker-${node}`)
    }
    if (!ours && this.lab.runs(node)) {
      await this.lab.end(node)
      await this.#deletePod(`carillon-speaker-${node}`)
    }
    if (theirs && !peer) {
      await this.#pod(`speaker-${node}`, node, theirs)
      await this.#startMetallbSpeaker(node)
    }
    if (ours && !this.lab.runs(node)) {
      const name = `carillon-speaker-${node}`
      await this.#pod(name, node, ours)
      this.lab.speaker(node, '--pod-name', name, '--ml-labels', 'app=metallb,component=speaker')
      await eventually(`${node} to start`, async () => (await this.lab.speakers.status(node))?.node)
    }
  }

  async #startMetallbSpeaker(name: string): Promise<void> {
    const { lab } = this
    const address = lab.addressOf(name)
    const data = await lab.mountSecret('memberlist')
    const join = lab.nodes.filter(node => node !== name).map(node => lab.addressOf(node))
    const args = ['-name', name, '-bind', address, '-bare', '-secret', data]
    const others = [...this.#metallbSpeakers.keys(), ...lab.running].length > 0 ? join : []
    for (const other of others) args.push('-join', withPort(other))
    const pipes = { stdio: ['pipe', 'pipe', 'pipe'] as ('pipe' | 'ignore')[] }
    const child = lab.speakers.net.spawn(name, await memberlistPeer(), args, pipes)
    this.#metallbSpeakers.set(name, new CommandPeer(name, { name, address, join }, child))
  }

  async #pod(name: string, node: string, { spec: { template } }: DaemonSet): Promise<void> {
    const text = JSON.stringify({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: 'metallb-system', labels: template.metadata.labels },
      spec: { nodeName: node, hostNetwork: true, containers: [{ name: 'speaker', image: 'speaker' }] },
    })
    await this.lab.apply(text)
    const status = { phase: 'Running', podIP: this.lab.addressOf(node), hostIP: this.lab.addressOf(node) }
    const patch = ['--subresource=status', '--type=merge', '-p', JSON.stringify({ status })]
    await this.run(`kubectl -n metallb-system patch pod ${name} ${patch.map(word => `'${word}'`).join(' ')}`)
  }

  /** The nodes that run a MetalLB speaker (`theirs`) and the nodes that run a Carillon speaker (`ours`). */
  get placement(): { readonly theirs: readonly string[]; readonly ours: readonly string[] } {
    return { theirs: [...this.#metallbSpeakers.keys()].sort(), ours: [...this.lab.running].sort() }
  }

  /** Waits until all speakers elect the same owners, and checks on a sample that Carillon answers ARP only as owner. */
  async waitForOwners(): Promise<void> {
    const { lab, addresses } = this
    const owners = addresses.map(address => elected(address, lab.nodes))
    for (const node of lab.running)
      await eventually(`${node} to elect among all nodes`, async () => {
        const status = await lab.speakers.status(node)
        const found = new Map(status?.services.map(service => [service.addresses[0] ?? '', service.owner]))
        return addresses.every((address, i) => found.get(address) === owners[i]) || undefined
      })
    for (const peer of this.#metallbSpeakers.values())
      await eventually(
        `${peer.name} to elect among all nodes`,
        async () =>
          (await peer.request<readonly string[]>('owners', ...addresses)).join() === owners.join() ||
          undefined,
      )
    const { ours } = this.placement
    const metallbOwned = addresses.find((_, i) => !ours.includes(owners[i] ?? ''))
    const carillonOwned = addresses.find((_, i) => ours.includes(owners[i] ?? ''))
    await Promise.all([
      metallbOwned === undefined ? undefined : lab.waitForNoResponder(metallbOwned),
      carillonOwned === undefined
        ? undefined
        : lab.answeredBy(carillonOwned, node => node === owners[addresses.indexOf(carillonOwned)]),
    ])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const peer of this.#metallbSpeakers.values()) await peer.kill()
    await this.lab[Symbol.asyncDispose]()
  }
}
