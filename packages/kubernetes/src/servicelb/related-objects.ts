import { CarillonError, type Clock, type Logger } from '@carillon/runtime'
import type { Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import type { ResourceType } from '../client/resource-type.ts'
import type { ObjectSelection } from '../source/informer.ts'
import { ObjectSource } from '../source/object-source.ts'

/** Dependencies of `RelatedObjects`. */
export interface RelatedContext {
  readonly client: Client
  readonly clock: Clock
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log: Logger
  /** Called when the objects have changed. */
  readonly changed: () => void
}

/** Which objects to watch, and which fields to keep. */
export interface RelatedKind<Item extends KubeObject> {
  readonly type: ResourceType
  readonly select?: ObjectSelection
  /** Reduces an object to the relevant fields; undefined drops the object. */
  readonly transform: (object: KubeObject) => Item | undefined
  /** The warning to log if the RBAC permission to read the objects is missing. */
  readonly forbiddenWarning: string
}

/**
 * Watches optional objects that supplement Services, nodes and endpoints. Without the RBAC permission, as
 * with the roles of an older version, the list is empty.
 */
export class RelatedObjects<Item extends KubeObject> implements AsyncDisposable {
  readonly #source: ObjectSource<Item>
  readonly #context: RelatedContext
  readonly #forbiddenWarning: string

  constructor(context: RelatedContext, { forbiddenWarning, ...kind }: RelatedKind<Item>) {
    const { client, clock, random, log } = context
    this.#context = context
    this.#forbiddenWarning = forbiddenWarning
    this.#source = new ObjectSource<Item>({ client, clock, random, log, ...kind, paged: true })
  }

  /** Resolves once the objects have been listed, or the list was forbidden. */
  async start(): Promise<void> {
    const { changed, log } = this.#context
    const refused = new Promise<void>(resolve => {
      this.#source.events.on('source:failed', ({ code, message }) => {
        if (code !== 'API_FORBIDDEN') return
        log.warn({ message }, this.#forbiddenWarning)
        resolve()
      })
    })
    this.#source.events.on('objects:changed', changed)
    const known = this.#source.start().then(changed, (error: unknown) => {
      // A `CarillonError` means that the source was closed before it synced.
      if (!(error instanceof CarillonError)) throw error
    })
    await Promise.race([known, refused])
  }

  current(): readonly Item[] {
    return this.#source.current()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#source[Symbol.asyncDispose]()
  }
}
