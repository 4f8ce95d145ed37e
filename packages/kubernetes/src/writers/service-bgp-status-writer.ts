import { sameList } from '@carillon/runtime/unstable'
import { resourceTypes } from '../client/resource-type.ts'
import { labelValue } from './labels.ts'
import type { ServiceStatusObjectsOptions } from './service-l2-status-writer.ts'
import { ServiceStatusObject, serviceKeyOf, statusObjectName } from './service-status-object.ts'
import { type StatusObject, StatusObjects } from './status-objects.ts'
import { Writer } from './writer.ts'

type Published = ServiceStatusObject<readonly string[]>

const describe = (peers: readonly string[]): object => ({ peers })

/** Publishes to which BGP peers this node announces each Service: a ServiceBGPStatus for each. */
export class ServiceBgpStatusWriter extends Writer {
  readonly #node: string
  readonly #objects: StatusObjects
  readonly #published = new Map<string, Published>()

  constructor(options: ServiceStatusObjectsOptions) {
    const objects = new StatusObjects(options, {
      type: resourceTypes.serviceBgpStatuses,
      name: 'service-bgp-status',
      labelSelector: `metallb.io/node=${labelValue(options.node)}`,
      isOwn: (name, labels) => name === statusObjectName('bgp', options.node, serviceKeyOf(labels)),
    })
    super(objects)
    this.#node = options.node
    this.#objects = objects
  }

  /**
   * Makes the objects of this node match these: names of peers, by `namespace/name` of the Service. A Service
   * without peers has no object.
   */
  reconcile(announced: ReadonlyMap<string, Iterable<string>>): void {
    const gone = [...this.#published.keys()].filter(key => !announced.has(key))
    this.change(new Map([...announced, ...gone.map(key => [key, []] as const)]))
  }

  /** Updates the peers of these Services only. */
  change(announced: ReadonlyMap<string, Iterable<string>>): void {
    const objects = new Map<string, StatusObject | undefined>()
    for (const [key, names] of announced) {
      const peers: readonly string[] = [...new Set(names)].sort()
      const before = this.#published.get(key)
      if (peers.length === 0) {
        if (before) objects.set(before.name, undefined)
        this.#published.delete(key)
      } else if (!before || !sameList(before.detail, peers)) {
        const published = new ServiceStatusObject('bgp', this.#node, key, peers, describe)
        this.#published.set(key, published)
        objects.set(published.name, published)
      }
    }
    this.#objects.change(objects)
  }
}
