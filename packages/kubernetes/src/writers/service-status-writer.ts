import type { Assignment, Service } from '@carillon/model'
import { annotationPrefix, deprecatedPrefix, formerAnnotation, serviceKey } from '@carillon/model/unstable'
import { diffLists, sameList } from '@carillon/runtime/unstable'
import type { Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { CompetingWrites } from './competing-writes.ts'
import { asNewAs } from './resource-version.ts'
import { StatusPatcher } from './status-patcher.ts'
import { type Task, WriteQueue, type WriterOptions } from './write-queue.ts'
import { Writer } from './writer.ts'

/** The annotation that names the pool of a Service's addresses, without its prefix. */
const poolAnnotation = 'ip-allocated-from-pool'

const annotation = annotationPrefix + poolAnnotation
const oldAnnotation = deprecatedPrefix + poolAnnotation

/** Addresses and pool as a Service's status and annotation have them. */
interface Published {
  readonly addresses: readonly string[]
  readonly pool: string | undefined
  /** The previous IPs of a pending Service, so that it can be assigned the same IPs again. */
  readonly former: string | undefined
}

interface DesiredState extends Published {
  readonly service: Service
}

/** A completed write, remembered until the source has caught up with its version. */
interface Written extends Published {
  readonly version: string
}

interface Compared {
  readonly key: string
  /** Null: not compared yet. */
  assignment: Assignment | undefined | null
}

/** Options of a `ServiceStatusWriter`. */
export interface ServiceStatusOptions extends WriterOptions {
  readonly client: Client
  /** The resource version of a Service of the snapshot; see `KubernetesSource.versionOf`. */
  readonly versionOf: (service: Service) => string | undefined
  /** Called when another load balancer keeps writing these IPs to the Service, and this writer stops writing its status. */
  readonly left?: (service: Service, addresses: readonly string[]) => void
  /**
   * Concurrent writes.
   * @default 16
   */
  readonly concurrency?: number
}

/** Minimum interval between writes to one Service, in milliseconds, in case another controller writes the same field. */
const intervalMs = 250

const same = (a: Published, b: Published): boolean =>
  a.pool === b.pool && a.former === b.former && sameList(a.addresses, b.addresses)

const publishedBy = ({ metadata, status }: Service): Published => ({
  addresses: status.loadBalancer.ingress.map(({ ip }) => ip),
  pool: metadata.annotations[annotation],
  former: metadata.annotations[formerAnnotation],
})

/** The state to publish; undefined if the status must be left unchanged. */
function wanted({ state, publish, addresses, pool }: Assignment, present: Published): Published | undefined {
  if (publish === 'asIs') return undefined
  if (publish === 'addresses') return { addresses, pool, former: undefined }
  const former = state === 'pending' ? present.addresses.join() || present.former : undefined
  return { addresses: [], pool, former }
}

/**
 * Publishes the assignments of Services: the IPs in the status and the pool in an annotation, in one write.
 * Writes only differences, and uses the snapshot's resource version as a precondition, so that a Service that
 * changed in the meantime is allocated again.
 */
export class ServiceStatusWriter extends Writer {
  readonly #options: ServiceStatusOptions
  readonly #queue: WriteQueue<DesiredState>
  readonly #patcher: StatusPatcher
  readonly #written = new Map<string, Written>()
  readonly #competingWrites: CompetingWrites
  /** The Services of the last snapshot with the assignment that they were compared to. */
  readonly #compared = new Map<Service, Compared>()
  readonly #current = new Map<string, Service>()
  #services: readonly Service[] = []

  constructor(options: ServiceStatusOptions) {
    const queue = new WriteQueue<DesiredState>({
      ...options,
      name: 'service-status',
      concurrency: options.concurrency ?? 16,
      intervalMs,
      write: task => this.#write(task),
    })
    super(queue)
    this.#queue = queue
    this.#options = options
    this.#competingWrites = new CompetingWrites(options.clock)
    this.#patcher = new StatusPatcher(options.client, resourceTypes.services)
  }

  /**
   * Publishes the assignments of the Services of a snapshot. Services without an assignment are left alone.
   *
   * @param changed `namespace/name` of the Services whose assignment may differ from the last call; avoids
   * comparing all Services
   */
  reconcile(
    services: readonly Service[],
    assignments: ReadonlyMap<string, Assignment>,
    changed?: readonly string[],
  ): void {
    const reconcile = (service: Service): void => this.#reconcile(service, assignments)
    if (changed) {
      diffLists(this.#services, services).added.forEach(reconcile)
      for (const key of changed) {
        const service = this.#current.get(key)
        if (service) reconcile(service)
      }
    } else services.forEach(reconcile)
    this.#services = services
    if (this.#current.size > services.length) this.#removeMissing(new Set(services))
  }

  override hold(): void {
    super.hold()
    this.#written.clear()
    this.#compared.clear()
    this.#current.clear()
    this.#services = []
  }

  #reconcile(service: Service, assignments: ReadonlyMap<string, Assignment>): void {
    const compared = this.#compared.get(service) ?? this.#add(service)
    const assignment = assignments.get(compared.key)
    if (assignment === compared.assignment) return
    compared.assignment = assignment
    if (assignment) this.#compare(compared.key, service, assignment)
    else this.#queue.drop(compared.key)
  }

  #add(service: Service): Compared {
    const compared: Compared = { key: serviceKey(service), assignment: null }
    const before = this.#current.get(compared.key)
    if (before) this.#compared.delete(before)
    this.#current.set(compared.key, service)
    this.#compared.set(service, compared)
    return compared
  }

  #removeMissing(present: ReadonlySet<Service>): void {
    for (const [key, service] of this.#current) {
      if (present.has(service)) continue
      this.#current.delete(key)
      this.#compared.delete(service)
      this.#written.delete(key)
      this.#competingWrites.forget(key)
      this.#queue.drop(key)
    }
  }

  #compare(key: string, service: Service, assignment: Assignment): void {
    const present = this.#present(key, service)
    const want = wanted(assignment, present)
    if (!want || same(want, present) || this.#shouldYield(key, service, want, present)) this.#queue.drop(key)
    else this.#queue.add(key, { ...want, service })
  }

  /** Whether to yield to another load balancer that overwrites the IPs after every write. */
  #shouldYield(key: string, service: Service, want: Published, present: Published): boolean {
    if (present.addresses.length === 0 || sameList(want.addresses, present.addresses)) return false
    const decision = this.#competingWrites.replaced(key, want.addresses.join())
    if (decision === 'now') this.#options.left?.(service, present.addresses)
    return decision !== 'no'
  }

  /** The published state: this writer's last write if the source has not seen it yet, otherwise the Service's status. */
  #present(key: string, service: Service): Published {
    const written = this.#written.get(key)
    if (!written) return publishedBy(service)
    const version = this.#options.versionOf(service)
    if (version === undefined || !asNewAs(version, written.version)) return written
    this.#written.delete(key)
    return publishedBy(service)
  }

  async #write({ key, desired, signal }: Task<DesiredState>): Promise<boolean> {
    const { service, addresses, pool, former } = desired
    if (same(desired, this.#present(key, service))) return false
    const { namespace, name, annotations } = service.metadata
    const resourceVersion = this.#options.versionOf(service)
    const patch: KubeObject = {
      metadata: {
        ...(resourceVersion === undefined ? {} : { resourceVersion }),
        annotations: {
          [annotation]: pool ?? null,
          ...(former !== undefined || formerAnnotation in annotations
            ? { [formerAnnotation]: former ?? null }
            : {}),
          ...(oldAnnotation in annotations ? { [oldAnnotation]: null } : {}),
        },
      },
      status: {
        loadBalancer: {
          ingress: addresses.length === 0 ? null : addresses.map(ip => ({ ip, ipMode: 'VIP' })),
        },
      },
    }
    const object = await this.#patcher.patch({ namespace, name }, patch, { signal })
    const version = object.metadata.resourceVersion
    if (addresses.length > 0) this.#competingWrites.wrote(key, addresses.join())
    const current = this.#current.get(key)
    // The watch may have delivered this version before the response arrived.
    if (version !== undefined && current && !asNewAs(this.#options.versionOf(current) ?? '', version))
      this.#written.set(key, { addresses, pool, former, version })
    return true
  }
}
