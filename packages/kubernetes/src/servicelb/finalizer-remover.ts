import type { ClassOptions, Node, Snapshot } from '@carillon/model'
import { serviceKey } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { StatusPatcher } from '../writers/status-patcher.ts'
import { type Task, WriteQueue, type WriterOptions } from '../writers/write-queue.ts'
import { Writer } from '../writers/writer.ts'
import { type RelatedContext, RelatedObjects } from './related-objects.ts'

/** The finalizer of K3s ServiceLB and of cloud controllers. */
const cleanupFinalizer = 'service.kubernetes.io/load-balancer-cleanup'

/**
 * Grace period before a finalizer is removed, in milliseconds: a controller adds its finalizer before
 * anything else shows that it serves the Service.
 */
const graceMs = 10_000

/**
 * Whether a cloud controller labelled the node; K3s and RKE2 set the same label. Removing a cloud
 * controller's finalizer would leak its load balancer.
 */
const isCloudNode = ({ metadata: { labels } }: Node): boolean =>
  !['k3s', 'rke2', undefined].includes(labels['node.kubernetes.io/instance-type'])

const keyOf = ({ metadata: { namespace, name } }: KubeObject): string => `${namespace}/${name}`

/**
 * Removes the finalizer that a disabled load balancer left behind. Without its controller, the Service could
 * never be deleted.
 */
export class FinalizerRemover extends Writer {
  readonly #services: RelatedObjects<KubeObject>
  readonly #queue: WriteQueue<undefined>
  readonly #patcher: StatusPatcher
  readonly #clock: Clock
  readonly #servesUnclassed: boolean
  /** Cancels the grace period of each Service, by `namespace/name`. */
  readonly #graceTimers = new Map<string, () => void>()

  constructor(options: WriterOptions & RelatedContext & ClassOptions) {
    const queue = new WriteQueue<undefined>({
      ...options,
      name: 'finalizers',
      write: task => this.#write(task),
    })
    super(queue)
    const { clock, loadBalancerClass = '', alsoUnclassed = false } = options
    this.#clock = clock
    this.#servesUnclassed = loadBalancerClass === '' || alsoUnclassed
    // The permission to patch `services/status` also covers the metadata.
    this.#patcher = new StatusPatcher(options.client, resourceTypes.services)
    this.#queue = queue
    this.#services = new RelatedObjects<KubeObject>(options, {
      type: resourceTypes.services,
      select: { metadataOnly: true },
      transform: ({ metadata: { namespace = '', name = '', uid = '', resourceVersion = '', finalizers } }) =>
        finalizers?.includes(cleanupFinalizer)
          ? { metadata: { namespace, name, uid, resourceVersion, finalizers } }
          : undefined,
      forbiddenWarning: 'may not read Services',
    })
  }

  /** Resolves when the finalizers are known. */
  async start(): Promise<void> {
    await this.#services.start()
  }

  /** @param k3sServes whether K3s ServiceLB is running, in which case it removes its own finalizer */
  reconcile({ services, nodes }: Pick<Snapshot, 'services' | 'nodes'>, k3sServes: boolean): void {
    const found = this.#services.current()
    const isOwned = found.length === 0 || k3sServes || !this.#servesUnclassed || nodes.some(isCloudNode)
    const classed = new Set(
      isOwned ? [] : services.filter(({ spec }) => spec.loadBalancerClass).map(serviceKey),
    )
    this.#scheduleRemovals(new Set(isOwned ? [] : found.map(keyOf).filter(key => !classed.has(key))))
  }

  /** Pauses writing, and resets all grace periods. */
  override hold(): void {
    this.#scheduleRemovals(new Set())
    super.hold()
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    this.hold()
    await Promise.all([super[Symbol.asyncDispose](), this.#services[Symbol.asyncDispose]()])
  }

  /** Starts the grace period for these Services, and cancels it for all other Services. */
  #scheduleRemovals(orphaned: ReadonlySet<string>): void {
    for (const [key, cancel] of this.#graceTimers) {
      if (orphaned.has(key)) continue
      cancel()
      this.#graceTimers.delete(key)
      this.#queue.drop(key)
    }
    for (const key of orphaned) {
      if (this.#graceTimers.has(key)) continue
      const cancel = this.#clock.after(graceMs, () => this.#queue.add(key, undefined))
      this.#graceTimers.set(key, cancel)
    }
  }

  async #write({ key, signal }: Task<undefined>): Promise<boolean> {
    const service = this.#services.current().find(item => keyOf(item) === key)
    if (!service) return false
    const { namespace, name = '', resourceVersion, finalizers = [] } = service.metadata
    const remaining = finalizers.filter(item => item !== cleanupFinalizer)
    const metadata = { resourceVersion, finalizers: remaining }
    await this.#patcher.patch({ namespace, name }, { metadata } as KubeObject, { signal })
    return true
  }
}
