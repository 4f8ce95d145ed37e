import type { Node, Service } from '@carillon/model'
import { serviceKey } from '@carillon/model/unstable'
import type { Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { StatusPatcher } from '../writers/status-patcher.ts'
import { type Task, WriteQueue, type WriterOptions } from '../writers/write-queue.ts'
import { Writer } from '../writers/writer.ts'
import { nodeProxyAnnotations, nodeProxyType } from './node-proxy.ts'

type Annotations = Readonly<Record<string, string | null>>

/** Minimum interval between writes to one Service, in milliseconds: a running OpenELB writes the same annotations. */
const intervalMs = 10_000

const hasAnnotations = ({ metadata }: Service, wanted: Annotations): boolean =>
  Object.entries(wanted).every(([key, value]) => (metadata.annotations[key] ?? null) === value)

/** Maintains OpenELB's node-proxy annotations, from which users' scripts read the node IPs of a Service. */
export class AnnotationWriter extends Writer {
  readonly #queue: WriteQueue<Annotations>
  readonly #patcher: StatusPatcher
  #services: ReadonlyMap<string, Service> = new Map()

  constructor(options: WriterOptions & { readonly client: Client }) {
    const queue = new WriteQueue<Annotations>({
      ...options,
      name: 'annotations',
      intervalMs,
      write: task => this.#write(task),
    })
    super(queue)
    this.#queue = queue
    this.#patcher = new StatusPatcher(options.client, resourceTypes.services)
  }

  /**
   * @param nodesOf the nodes whose IPs a Service publishes. Undefined if another controller publishes them,
   * or if a status write is pending, which an annotation change would delay
   */
  reconcile(services: readonly Service[], nodesOf: (service: Service) => readonly Node[] | undefined): void {
    const before = this.#services
    const proxied = services.filter(service => nodeProxyType(service) !== undefined)
    this.#services = new Map(proxied.map(service => [serviceKey(service), service]))
    for (const key of before.keys()) if (!this.#services.has(key)) this.#queue.drop(key)
    for (const [key, service] of this.#services) {
      const nodes = nodesOf(service)
      const wanted = nodes && nodeProxyAnnotations(nodes)
      if (wanted && !hasAnnotations(service, wanted)) this.#queue.add(key, wanted)
      else this.#queue.drop(key)
    }
  }

  async #write({ key, desired, signal }: Task<Annotations>): Promise<boolean> {
    const service = this.#services.get(key)
    if (!service || hasAnnotations(service, desired)) return false
    const { namespace, name } = service.metadata
    const patch: KubeObject = { metadata: { annotations: desired } }
    // The permission to patch `services/status` also covers the metadata.
    await this.#patcher.patch({ namespace, name }, patch, { signal })
    return true
  }
}
