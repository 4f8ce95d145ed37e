import { CarillonError, type Clock, type Logger, silentLogger, systemClock } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import type { Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import { type ResourceType, resourceName } from '../client/resource-type.ts'
import { Informer, type ObjectSelection } from './informer.ts'
import { ObjectList, type ObjectTransform } from './object-list.ts'
import { Outages } from './outages.ts'
import { reflectorDefaults } from './reflector-state.ts'

/** Options of an `ObjectSource`. */
export interface ObjectSourceOptions {
  readonly client: Client
  /** Any kind that the API server knows, including custom resources. */
  readonly type: ResourceType
  /**
   * Restricts the objects by namespace, label or field.
   * @default all objects of the kind
   */
  readonly select?: ObjectSelection
  /**
   * Reduces each object to the fields that are needed, which saves memory; undefined drops the object. If the
   * result has no resource version, only changes to the remaining fields are reported.
   * @default whole objects
   */
  readonly transform?: ObjectTransform
  /**
   * Lists with paginated consistent reads instead of from the API server's cache. Use it for many large
   * objects, and in only one process per cluster.
   * @default false
   */
  readonly paged?: boolean
  /** @default the system clock */
  readonly clock?: Clock
  /**
   * 0 <= x < 1
   * @default Math.random
   */
  readonly random?: () => number
  readonly log?: Logger
}

/** Events of an `ObjectSource`. */
export interface ObjectSourceEvents<Item extends KubeObject> {
  /** Objects were added, changed or deleted; carries the complete list. */
  'objects:changed': (objects: readonly Item[]) => void
  /** The kind cannot be listed or watched; emitted once per cause. The known objects are kept. */
  'source:failed': (error: CarillonError) => void
}

/**
 * Lists and watches the objects of any kind. While the API server is unreachable, the known objects are kept;
 * after it recovers, only actual changes are reported. Objects are not validated against `Item`.
 */
export class ObjectSource<Item extends KubeObject = KubeObject> implements AsyncDisposable {
  readonly events: EventEmitter<ObjectSourceEvents<Item>> = new EventEmitter()
  readonly #list: ObjectList
  readonly #informer: Informer
  readonly #changes: Debounce
  readonly #outages = new Outages()
  readonly #resource: string
  readonly #log: Logger
  #started: Promise<readonly Item[]> | undefined
  #resolve: ((objects: readonly Item[]) => void) | undefined
  #reject: ((error: CarillonError) => void) | undefined
  #complete = false
  #closed = false

  constructor(options: ObjectSourceOptions) {
    const {
      client,
      type,
      select = {},
      transform,
      paged = false,
      clock = systemClock,
      random = Math.random,
      log = silentLogger,
    } = options
    this.#changes = new Debounce(clock, () => this.events.emit('objects:changed', this.current()))
    this.#log = log
    this.#resource = resourceName(type)
    this.#list = new ObjectList(transform)
    this.#informer = new Informer({
      kind: { type },
      client,
      clock,
      selection: select,
      store: this.#list,
      config: { ...reflectorDefaults, random, paged },
      listener: {
        changed: objects => {
          if (objects > 0) this.#scheduleEvent()
        },
        synced: () => this.#onSynced(),
        failing: (error, attempts) => this.#onFailing(error, attempts),
        recovered: () => this.#onRecovered(),
      },
    })
  }

  /** Resolves once the kind has been listed, waiting for its CRD if necessary. Rejects if the source is closed first. */
  start(): Promise<readonly Item[]> {
    this.#started ??= new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
      this.#informer.start()
    })
    return this.#started
  }

  /** Sorted by namespace and name; the same array while nothing has changed. */
  current(): readonly Item[] {
    return this.#list.items() as readonly Item[]
  }

  /** Lists the kind again, and resolves with objects that include every write made before the call. */
  async refresh(): Promise<readonly Item[]> {
    await this.#informer.refresh()
    if (this.#closed) throw closed(this.#resource)
    return this.current()
  }

  /** Stops watching. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** Stops watching. `start` rejects if it is still pending. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#changes.cancel()
    this.#informer.stop()
    this.#reject?.(closed(this.#resource))
    this.events.removeAllListeners()
  }

  /** Coalesces changes that arrive together into one event. */
  #scheduleEvent(): void {
    if (this.#complete && !this.#closed) this.#changes.within(0)
  }

  #onSynced(): void {
    if (this.#complete) return
    this.#complete = true
    this.#resolve?.(this.current())
  }

  #onFailing(error: CarillonError, attempts: number): void {
    this.#log.debug({ resource: this.#resource, code: error.code, attempts }, 'list or watch failed')
    if (this.#outages.failed(this.#resource, error, attempts, this.#complete))
      this.events.emit('source:failed', error)
  }

  #onRecovered(): void {
    if (this.#outages.recovered(this.#resource))
      this.#log.info({ resource: this.#resource }, 'watching the API server works again')
  }
}

const closed = (resource: string): CarillonError =>
  new CarillonError('API_CANCELLED', `the source of ${resource} was closed`)
