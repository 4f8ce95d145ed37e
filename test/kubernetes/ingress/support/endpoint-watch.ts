import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import type { KubernetesCluster } from '../../../support/cluster/cluster.ts'
import { eventually } from '../../../support/eventually.ts'

/** Prints a slice's Service, and then `terminating` of each endpoint. */
const format = 'jsonpath={.metadata.ownerReferences[0].name} {.endpoints[*].conditions.terminating}{"\\n"}'

/** Notes when the EndpointSlice of each Service first shows that one of its Pods ends. */
export class EndpointWatch implements Disposable {
  /** By the Service's name, as `Date.now()`. */
  readonly endedAt = new Map<string, number>()
  /** The endpoints that each Service had at the start, none of which was terminating. */
  readonly #replicas = new Map<string, number>()
  readonly #kubectl: ChildProcess

  private constructor(cluster: KubernetesCluster) {
    this.#kubectl = cluster.startKubectl('get', 'endpointslices', '--watch', '-o', format)
    createInterface(this.#kubectl.stdout as Readable).on('line', line => this.#read(line))
  }

  /** Resolves once the watch has listed these Services. */
  static async start(cluster: KubernetesCluster, services: readonly string[]): Promise<EndpointWatch> {
    const watch = new EndpointWatch(cluster)
    await eventually('the EndpointSlices', () => services.every(name => watch.#replicas.has(name)), Boolean)
    return watch
  }

  #read(line: string): void {
    const [service = '', ...terminating] = line.split(' ')
    const running = terminating.filter(value => value === 'false').length
    const replicas = this.#replicas.get(service) ?? running
    this.#replicas.set(service, replicas)

    // A Pod that exits quickly may leave the slice without ever being listed as terminating.
    const hasEnded = terminating.includes('true') || running < replicas
    if (hasEnded && !this.endedAt.has(service)) this.endedAt.set(service, Date.now())
  }

  [Symbol.dispose](): void {
    this.#kubectl.kill()
  }
}
