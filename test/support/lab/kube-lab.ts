import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { clusterProgram } from '../../support/cluster-programs.ts'
import { eventually, type WaitOptions } from '../../support/eventually.ts'
import { accounts, shippedRoles } from '../api-server/shipped-roles.ts'
import { setUp } from './lab.ts'
import { SpeakerLab, type SpeakerLabOptions } from './speaker-lab.ts'

const apiServer = fileURLToPath(new URL('../programs/api-server.mjs', import.meta.url))

/** The namespace of Carillon in the cluster. */
export const system = 'metallb-system'

/** Manifests of objects in Carillon's own namespace. */
export const inSystem = (text: string): string =>
  text
    .replaceAll('metadata: { name:', `metadata: { namespace: ${system}, name:`)
    .replaceAll(/"metadata":\{(?="name")/g, `"metadata":{"namespace":"${system}",`)

/** Manifests of objects in the namespace `default`. */
export const inDefault = (text: string): string =>
  text.replaceAll('metadata:\n  name:', 'metadata:\n  namespace: default\n  name:')

/** The Pod of a speaker, through which its peers discover it. */
export const pod = (name: string, address: string): string => `---
apiVersion: v1
kind: Pod
metadata: { name: ${name}, namespace: ${system}, labels: { component: speaker } }
spec: { containers: [{ name: speaker, image: carillon }] }
status: { phase: Running, podIP: ${address} }
`

/**
 * A Kubernetes cluster in network namespaces. The test API server and the controllers run on the client host,
 * and a speaker runs on each node. Controllers and speakers are the real program, with the shipped roles.
 */
export class KubeLab implements AsyncDisposable {
  readonly speakers: SpeakerLab
  readonly nodes: readonly string[]
  #macs: ReadonlyMap<string, string> | undefined

  private constructor(speakers: SpeakerLab, nodes: readonly string[]) {
    this.speakers = speakers
    this.nodes = nodes
  }

  /** Resolves when the API server holds `objects`; nothing else runs yet. */
  static async build(
    name: string,
    nodes: readonly string[],
    objects: readonly string[],
    options: Pick<SpeakerLabOptions, 'gossip'> = {},
  ): Promise<KubeLab> {
    return setUp(
      new KubeLab(await SpeakerLab.build(name, { nodes, manifests: '', ...options }), nodes),
      async lab => {
        const { folder } = lab.speakers
        await mkdir(join(folder, 'secret'))
        await writeFile(join(folder, 'secret', 'secretkey'), 'A'.repeat(22))
        const all = [
          `---\napiVersion: v1\nkind: Namespace\nmetadata: { name: ${system} }\n`,
          ...shippedRoles().map(role => `---\n${JSON.stringify(role)}\n`),
          ...nodes.map(node => pod(`speaker-${node}`, lab.addressOf(node))),
          ...objects,
        ]
        const file = join(folder, 'objects.yaml')
        await writeFile(file, all.join(''))
        lab.#start('api', 'client', apiServer, '10.77.0.1', folder, file, ...Object.values(accounts))
        const ready = (): true | undefined => existsSync(join(folder, 'kubeconfig')) || undefined
        await eventually('the API server to start', ready)
      },
    )
  }

  /** Whether a process is running. `name` is `controller-<number>` or a node name. */
  runs(name: string): boolean {
    return this.speakers.isRunning(name)
  }

  /** Address of a node. */
  addressOf(node: string): string {
    return this.speakers.address(node)
  }

  /** Names of the nodes on which a speaker runs. */
  get running(): readonly string[] {
    return this.nodes.filter(node => this.runs(node))
  }

  log(name: string): string {
    return this.speakers.log(name)
  }

  /** Starts a controller on the client host. Its number, from 0, determines its HTTP port. */
  controller(number: number, ...args: readonly string[]): void {
    const own = ['--http', `127.0.0.1:${7480 + number}`, '--webhook-mode', 'disabled']
    this.#start(
      `controller-${number}`,
      'client',
      this.speakers.program,
      'controller',
      ...this.#accessAs(accounts.controller),
      ...own,
      ...args,
    )
  }

  /** Starts the speaker of a node. */
  speaker(node: string, ...args: readonly string[]): void {
    const own = ['--node-name', node, '--pod-name', `speaker-${node}`, '--ml-labels', 'component=speaker']
    const gossip = ['--ml-bindaddr', this.addressOf(node), ...this.speakers.gossipFlags]
    const secret = ['--ml-secret-key-path', join(this.speakers.folder, 'secret')]
    this.#start(
      node,
      node,
      this.speakers.program,
      'speaker',
      ...this.#accessAs(accounts.speaker),
      ...own,
      ...gossip,
      ...secret,
      ...args,
    )
  }

  /** The flags that replace the environment of a speaker Pod for `carillon doctor`. */
  doctorFlags(node: string): readonly string[] {
    const key = join(this.speakers.folder, 'secret', 'secretkey')
    return ['--gossip-bind', `${this.addressOf(node)}:7946`, '--gossip-key-file', key]
  }

  /** Stops `controller-<number>` or the speaker of a node, and returns its exit code. */
  async end(name: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    if (!this.runs(name)) throw new Error(`${name} does not run`)
    return this.speakers.stop(name, signal)
  }

  /** Waits for the gossip Secret and mounts it for speakers started later, as the kubelet does. Returns its text. */
  async mountSecret(name: string): Promise<string> {
    const args = ['get', 'secret', name, '-n', system, '-o', 'jsonpath={.data.secretkey}']
    const data = await eventually(
      `the Secret ${name}`,
      async () => (await this.kubectl(...args).catch(() => '')) || undefined,
    )
    const text = Buffer.from(data, 'base64').toString()
    await writeFile(join(this.speakers.folder, 'secret', 'secretkey'), text)
    return text
  }

  /** The leader according to the Lease, as `controller-<number>`. Waits while `except` holds the Lease. */
  async leader({ except, ...options }: WaitOptions & { readonly except?: string } = {}): Promise<string> {
    const lease = ['get', 'lease', 'carillon-controller', '-n', system]
    return eventually(
      'a controller to become the leader',
      async () => {
        const holder = await this.kubectl(...lease, '-o', 'jsonpath={.spec.holderIdentity}').catch(() => '')
        const names = [...this.speakers.processes.keys()].filter(
          name => name.startsWith('controller-') && name !== except && this.runs(name),
        )
        return holder === '' ? undefined : names.find(name => this.log(name).includes(holder))
      },
      options,
    )
  }

  /** Takes the API server down: open connections are closed, and new connections are refused. */
  async apiDown(): Promise<void> {
    await this.#signalApi('SIGUSR2', 'down')
  }

  /** Brings the API server back with all its objects. Does nothing if it is up. */
  async apiUp(): Promise<void> {
    await this.#signalApi('SIGHUP', 'up')
  }

  async #signalApi(signal: NodeJS.Signals, answer: string): Promise<void> {
    const offset = this.log('api').length
    this.speakers.signal('api', signal)
    await eventually(`the API server to be ${answer}`, () =>
      this.log('api').includes(`${answer}\n`, offset) ? true : undefined,
    )
  }

  /** Runs kubectl on the client host. Throws with stderr on failure. */
  async kubectl(...args: readonly string[]): Promise<string> {
    const config = join(this.speakers.folder, 'kubeconfig')
    const program = clusterProgram('kubectl')
    const { stdout, stderr, code } = await this.speakers.client(program, '--kubeconfig', config, ...args)
    if (code !== 0) throw new Error(stderr)
    return stdout.trim()
  }

  /** Applies manifests with `kubectl apply`. */
  async apply(...text: readonly string[]): Promise<void> {
    const file = join(this.speakers.folder, 'more.yaml')
    await writeFile(file, text.join(''))
    await this.kubectl('apply', '--validate=false', '-f', file)
  }

  /** Sets the Ready condition of a Node. Kubernetes sets `Unknown` when the kubelet stops reporting. */
  async ready(node: string, status: 'True' | 'False' | 'Unknown'): Promise<void> {
    const object = JSON.parse(await this.kubectl('get', 'node', node, '-o', 'json'))
    const conditions = [{ type: 'Ready', status, reason: 'Lab', message: '' }]
    const file = join(this.speakers.folder, 'node.json')
    await writeFile(file, JSON.stringify({ ...object, status: { ...object.status, conditions } }))
    await this.kubectl('replace', '--raw', `/api/v1/nodes/${node}/status`, '-f', file)
  }

  /** The addresses in the status of a Service. */
  async addresses(service: string): Promise<readonly string[]> {
    const path = 'jsonpath={.status.loadBalancer.ingress[*].ip}'
    return (await this.kubectl('get', 'service', service, '-o', path)).split(' ').filter(Boolean)
  }

  /** Waits until a Service has `count` LoadBalancer IPs. */
  waitForAddresses(service: string, count = 1): Promise<readonly string[]> {
    return eventually(`${service} to have ${count} addresses`, async () => {
      const all = await this.addresses(service)
      return all.length === count ? all : undefined
    })
  }

  /** Which nodes answer for an address, by ARP or by neighbour discovery. */
  async answering(address: string): Promise<readonly string[]> {
    const { speakers, nodes } = this
    this.#macs ??= new Map(
      await Promise.all(nodes.map(async name => [await speakers.mac(name), name] as const)),
    )
    const responders = await (address.includes(':') ? speakers.ndisc(address) : speakers.arping(address))
    return responders.map(mac => this.#macs?.get(mac) ?? mac)
  }

  /** Waits until exactly one node answers for an address, and `accept` accepts it. */
  answeredBy(address: string, accept: (node: string) => boolean = () => true): Promise<string> {
    return eventually(`exactly one node to answer for ${address}`, async () => {
      const [name, ...others] = await this.answering(address)
      return name !== undefined && others.length === 0 && accept(name) ? name : undefined
    })
  }

  /** Waits until no host answers for an address. */
  async waitForNoResponder(address: string): Promise<void> {
    await eventually(`no host to answer for ${address}`, async () =>
      (await this.answering(address)).length === 0 ? true : undefined,
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.speakers[Symbol.asyncDispose]()
  }

  #accessAs(account: string): readonly string[] {
    return ['--kubeconfig', join(this.speakers.folder, `${account}.kubeconfig`), '--namespace', system]
  }

  #start(name: string, host: string, ...args: readonly string[]): void {
    this.speakers.launch(host, [process.execPath, ...args], { name })
  }
}
