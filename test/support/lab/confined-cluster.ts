import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { NewObject } from '@carillon/test-apiserver'
import { stringify } from 'yaml'
import { clusterProgram } from '../../support/cluster-programs.ts'
import { eventually } from '../../support/eventually.ts'
import type { Container } from './container.ts'
import { Kubelet, type Placed, podObject, type Template } from './kubelet.ts'
import { setUp } from './lab.ts'
import { node } from './manifests.ts'
import { SpeakerLab } from './speaker-lab.ts'

const namespace = 'metallb-system'
const program = fileURLToPath(new URL('../programs/secured-api-server.mjs', import.meta.url))

/** The Pod template of the named workload. */
export function template(objects: readonly NewObject[], kind: string, name: string): Template {
  const found = objects.find(object => object.kind === kind && object.metadata?.name === name)
  if (found === undefined) throw new Error(`there is no ${kind} ${name}`)
  return (found.spec as { readonly template: Template }).template
}

/** The EndpointSlice of the webhook Service. */
const webhooks = (address: string): NewObject =>
  ({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name: 'webhooks',
      namespace,
      labels: { 'kubernetes.io/service-name': 'metallb-webhook-service' },
    },
    addressType: address.includes(':') ? 'IPv6' : 'IPv4',
    endpoints: [{ addresses: [address], conditions: { ready: true } }],
    ports: [{ name: 'webhooks', port: 9443 }],
  }) as NewObject

export interface ConfinedClusterOptions {
  /** Address of the API server, one of the client's. */
  readonly api: string
  /** The ranges for the cluster IPs of Services. */
  readonly serviceCidrs: readonly string[]
  /** Objects that are applied before any Pod starts. */
  readonly objects: readonly NewObject[]
  readonly controller: Placed
  readonly speakers: readonly Placed[]
  /** Whether no host has an IPv4 address. @default false */
  readonly onlyIpv6?: boolean
}

/**
 * Three nodes, and a client host that runs an API server with TLS and RBAC. The controller and the speakers
 * run in containers with the security context and the service account of their manifests.
 */
export class ConfinedCluster implements AsyncDisposable {
  readonly lab: SpeakerLab
  readonly folder: string
  /** By Pod name. */
  readonly containers = new Map<string, Container>()
  readonly #kubelet: Kubelet

  private constructor(lab: SpeakerLab, api: string) {
    this.lab = lab
    this.folder = lab.folder
    this.#kubelet = new Kubelet(lab.net, lab.folder, api)
  }

  /** Resolves when every pod is ready. */
  static async build(name: string, options: ConfinedClusterOptions): Promise<ConfinedCluster> {
    const lab = await SpeakerLab.build(name, { manifests: '' })
    return setUp(new ConfinedCluster(lab, options.api), cluster => cluster.#start(options))
  }

  async #start({ controller, speakers, ...options }: ConfinedClusterOptions): Promise<void> {
    const { lab } = this
    if (options.onlyIpv6 === true)
      for (const host of ['client', ...lab.nodes])
        await lab.net.ipIn(host, '-4', 'address', 'flush', 'dev', 'eth0')
    const pods = [controller, ...speakers]
    await this.#startApi(options, [...options.objects, webhooks(controller.address), ...pods.map(podObject)])
    await this.#run(controller)
    const secret = await this.kubectl(['-n', namespace, 'get', 'secret', 'memberlist', '-o', 'json'])
    const { data } = JSON.parse(secret) as { readonly data: Readonly<Record<string, string>> }
    await Promise.all(speakers.map(pod => this.#run(pod, { memberlist: data })))
  }

  async #startApi(
    { api, serviceCidrs }: Pick<ConfinedClusterOptions, 'api' | 'serviceCidrs'>,
    objects: readonly NewObject[],
  ): Promise<void> {
    const { lab, folder } = this
    const file = join(folder, 'objects.yaml')
    const nodes = lab.nodes.map(name => node(name)).join('')
    await writeFile(file, `${objects.map(object => `---\n${stringify(object)}`).join('')}${nodes}`)
    const accounts = ['carillon-controller', 'carillon-speaker', 'prometheus']
    const args = [program, api, folder, file, serviceCidrs.join(), namespace, ...accounts]
    const server = lab.launch('client', [process.execPath, ...args])
    const runs = (): true | undefined => existsSync(join(folder, 'kubeconfig')) || undefined
    await eventually('the API server to start', runs).catch(error => {
      throw new Error(`${error.message}\n${server.log}`)
    })
  }

  async #run(
    pod: Placed,
    secrets: Readonly<Record<string, Readonly<Record<string, string>>>> = {},
  ): Promise<void> {
    const container = this.lab.use(this.#kubelet.run(pod, secrets))
    this.containers.set(pod.name, container)
    const ready = async (): Promise<true | undefined> => (await this.#kubelet.ready(pod)) || undefined
    await eventually(`${pod.name} to be ready`, ready).catch(error => {
      throw new Error(`${error.message}\n${container.log}`)
    })
  }

  /** The container of a pod. */
  container(pod: string): Container {
    const found = this.containers.get(pod)
    if (found === undefined) throw new Error(`there is no pod ${pod}`)
    return found
  }

  /** Runs kubectl on the API server's host, with `text` as the `-f` file. Throws with stderr on failure. */
  async kubectl(args: readonly string[], text = ''): Promise<string> {
    const file = join(this.folder, 'input.yaml')
    await writeFile(file, text)
    const config = join(this.folder, 'kubeconfig')
    const all = ['--kubeconfig', config, ...args, ...(text === '' ? [] : ['-f', file])]
    return this.lab.run('client', clusterProgram('kubectl'), ...all)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.lab[Symbol.asyncDispose]()
  }
}
