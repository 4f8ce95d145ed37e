import { setTimeout as sleep } from 'node:timers/promises'
import { type HostAddress, HostMonitor, KeyFile, Keyring } from '@carillon/gossip'
import { type KubernetesSource, PodFailover, resourceTypes, type WriterStatus } from '@carillon/kubernetes'
import type { Node } from '@carillon/model'
import type { Clock, Logger, Metrics } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { systemNetwork } from '@carillon/sockets'
import type { ControllerOptions } from '../command-line/flags/in-cluster.ts'
import { parseClass } from './classes.ts'
import { gossipPortOf } from './gossip-port.ts'
import { isReady } from './is-ready.ts'
import type { Access } from './pod.ts'
import { secretFile } from './secret-file.ts'

interface FailoverContext extends Access {
  readonly source: KubernetesSource
  readonly clock: Clock
  readonly random: () => number
  readonly log: Logger
  readonly metrics: Metrics
}

/** Poll intervals for the gossip key in milliseconds: normally, and while the key is missing. */
const keyPollMs = 60_000
const missingKeyMs = 1000

/** The gossip address of the speaker on each node. */
const hostsOf = (nodes: readonly Node[], port: number): readonly HostAddress[] =>
  nodes.flatMap(({ metadata: { name }, status: { addresses } }) => {
    const address = addresses.find(({ type }) => type === 'InternalIP')?.address
    return address === undefined ? [] : [{ name, at: { address, port } }]
  })

/** Runs Pod failover, which takes the Pods of failed nodes out of service, once the gossip key is available. */
export class FailoverProcess implements AsyncDisposable {
  readonly #options: ControllerOptions
  readonly #context: FailoverContext
  readonly #port: number
  readonly #stop = new AbortController()
  readonly #resources: AsyncDisposable[] = []
  #monitor: HostMonitor | undefined
  #failover: PodFailover | undefined

  /** Throws `USAGE`. */
  constructor(options: ControllerOptions, context: FailoverContext) {
    this.#options = options
    this.#context = context
    this.#port = gossipPortOf(options.mlBindport)
  }

  /** Never rejects: without Pod failover, Kubernetes does the same, only more slowly. */
  async start(): Promise<void> {
    const { podFailover, mlSecretName } = this.#options
    const { log } = this.#context
    if (podFailover === 'none') return
    if (mlSecretName === undefined) {
      log.info({}, 'Pod failover is disabled: --ml-secret-name is missing')
      return
    }
    try {
      await this.#open(mlSecretName, podFailover)
    } catch (error) {
      if (!this.#stop.signal.aborted) log.warn({ err: error }, 'Pod failover failed to start')
    }
  }

  /** For the status of the process. */
  status(): { readonly hosts: object; readonly writer: WriterStatus } | undefined {
    const monitor = this.#monitor
    if (!monitor || !this.#failover) return undefined
    const hosts = { known: [...monitor.known()], silent: [...monitor.silent()], dead: [...monitor.dead()] }
    return { hosts, writer: this.#failover.status() }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    this.#context.source.events.off('snapshot:changed', this.#syncHosts)
    await Promise.allSettled(this.#resources.splice(0).map(part => part[Symbol.asyncDispose]()))
  }

  async #open(secret: string, scope: 'load-balancers' | 'all'): Promise<void> {
    const { clock, random, log, metrics, client, source } = this.#context
    const { gossipLabel: label, lbClass } = this.#options
    const keyring = new Keyring()
    const key = await this.#openKey(secret, keyring)
    if (!key || !this.#track(key)) return
    const network = systemNetwork()
    const monitor = await HostMonitor.open({
      network,
      clock,
      random,
      log,
      keyring,
      isConnected: () => source.answers(),
      // MetalLB's timers.
      fallbackProfile: 'lan',
      ...definedFields({ label }),
    })
    if (!this.#track(monitor)) return
    this.#monitor = monitor
    const common = { clock, random, log, metrics, client, source, ...parseClass(lbClass) }
    const failover = new PodFailover({ ...common, hosts: monitor, scope })
    this.#track(failover)
    this.#failover = failover
    source.events.on('snapshot:changed', this.#syncHosts)
    this.#syncHosts()
    failover.start()
  }

  /** Registers a resource for disposal. If already stopped, disposes of it and returns false. */
  #track(part: AsyncDisposable): boolean {
    const { aborted } = this.#stop.signal
    if (aborted) void part[Symbol.asyncDispose]()
    else this.#resources.push(part)
    return !aborted
  }

  /** Retries until a controller has created the Secret. Undefined if stopped first. */
  async #openKey(name: string, keyring: Keyring): Promise<KeyFile | undefined> {
    const { client, namespace, log } = this.#context
    const { signal } = this.#stop
    const read = async (): Promise<Uint8Array> => {
      const { data } = await client.get(resourceTypes.secrets, { namespace, name }, { signal })
      return Buffer.from((data as Readonly<Record<string, string>> | undefined)?.[secretFile] ?? '', 'base64')
    }
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        return await KeyFile.open({
          path: `Secret ${name}`,
          keyring,
          format: 'metallb',
          pollMs: keyPollMs,
          log,
          read,
        })
      } catch (error) {
        if (signal.aborted) break
        if (failures === 10) log.warn({ err: error }, 'Pod failover is waiting for the gossip key')
        await sleep(missingKeyMs * Math.min(failures + 1, 30), undefined, { signal }).catch(() => {})
      }
    }
    return undefined
  }

  readonly #syncHosts = (): void => {
    const monitor = this.#monitor
    if (!monitor) return
    const { nodes } = this.#context.source.current()
    // Once Kubernetes marks a dead node NotReady, it handles the Pods. Dropping the host and adding it again
    // resets its state in the monitor.
    const dead = monitor.dead()
    const isHandledByKubernetes = (node: Node): boolean =>
      dead.has(node.metadata.name) && !isReady(node.status.conditions)
    if (nodes.some(isHandledByKubernetes))
      monitor.follow(
        hostsOf(
          nodes.filter(node => !isHandledByKubernetes(node)),
          this.#port,
        ),
      )
    monitor.follow(hostsOf(nodes, this.#port))
  }
}
