import type { Resource, Snapshot } from '@carillon/model'
import { CarillonError, type Clock, type Logger } from '@carillon/runtime'
import type { Client } from '../client/client.ts'
import { ObjectStore } from '../source/object-store.ts'
import { type KindName, watchedKinds } from '../source/watched-kind.ts'
import { configLists } from './kinds.ts'

/** Options of a `LatestSnapshot`. */
export interface LatestSnapshotOptions {
  readonly client: Client
  readonly namespace: string
  /** The watched snapshot, which supplies every kind that is not listed here or whose list fails. */
  readonly current: () => Snapshot
  /**
   * Whether an object of the watched snapshot is stored as this kind, rather than translated from another
   * project's object.
   * @default all are stored
   */
  readonly isStored?: (list: KindName, object: Resource) => boolean
  readonly clock: Clock
  readonly log: Logger
  /** Timeout in milliseconds; the watched snapshot is used after it. */
  readonly timeoutMs: number
}

/** How long Secrets are not listed again after a 403, in milliseconds: denials raise alerts in many audit logs. */
const refusedMs = 60_000

/** The lists that are read from the namespace of Carillon; they are short. */
const configKinds: readonly KindName[] = [...Object.values(configLists), 'secrets']

interface ReadList {
  readonly list: KindName
  readonly items: readonly Resource[]
  readonly problems: Snapshot['problems']
}

/** Without permission to list Secrets any of them may exist, so a missing one is no error. */
const secretsUnknown: ReadList = {
  list: 'secrets',
  items: [],
  problems: [
    {
      severity: 'error',
      kind: 'Secret',
      name: '',
      field: '',
      message: 'the Secrets of this namespace may not be listed',
    },
  ],
}

/**
 * Builds a snapshot whose configuration and Secrets are listed at the time of the request. A watch lags by
 * milliseconds, which is too much to validate the second of two objects that are applied together. There may
 * be thousands of Nodes, so only their metadata is listed, and only while the watched snapshot has none.
 */
export class LatestSnapshot {
  readonly #options: LatestSnapshotOptions
  readonly #stores = new Map<KindName, ObjectStore>()
  #refusedUntil = Number.NEGATIVE_INFINITY

  constructor(options: LatestSnapshotOptions) {
    this.#options = options
  }

  async read(): Promise<Snapshot> {
    const { clock, timeoutMs, current } = this.#options
    const stop = new AbortController()
    const cancel = clock.after(timeoutMs, () => stop.abort())
    try {
      const known = current()
      const wanted: readonly KindName[] = known.nodes.length === 0 ? [...configKinds, 'nodes'] : configKinds
      const read = await Promise.all(wanted.map(list => this.#list(list, stop.signal)))
      const lists = read.filter(result => result !== undefined)
      const kinds = new Set(lists.map(({ list }) => watchedKinds[list].type.kind))
      return {
        ...known,
        ...Object.fromEntries(lists.map(({ list, items }) => [list, this.#withForeign(list, items, known)])),
        problems: [
          ...known.problems.filter(({ kind }) => !kinds.has(kind)),
          ...lists.flatMap(({ problems }) => problems),
        ],
      }
    } finally {
      cancel()
    }
  }

  /** Adds the translated objects of the watched snapshot. A stored object wins if both have the same name. */
  #withForeign(list: KindName, items: readonly Resource[], known: Snapshot): readonly Resource[] {
    const { isStored } = this.#options
    const foreign = isStored ? known[list].filter(object => !isStored(list, object)) : []
    if (foreign.length === 0) return items
    const names = new Set(items.map(({ metadata }) => metadata.name))
    return [...items, ...foreign.filter(({ metadata }) => !names.has(metadata.name))]
  }

  async #list(list: KindName, signal: AbortSignal): Promise<ReadList | undefined> {
    const { client, namespace, log, clock } = this.#options
    if (list === 'secrets' && clock.now() < this.#refusedUntil) return secretsUnknown
    const kind = watchedKinds[list]
    const { type } = kind
    const store = this.#stores.get(list) ?? new ObjectStore(kind)
    this.#stores.set(list, store)
    try {
      // Selectors need only the labels of a Node, and a whole Node is large because it lists its images.
      const part = list === 'nodes' ? { metadataOnly: true, resourceVersion: '0' } : { limit: 500 }
      const { items } = await client.listAll(type, { ...(kind.own ? { namespace } : {}), ...part, signal })
      store.stage(items)
    } catch (error) {
      const failure = error instanceof CarillonError ? error : undefined
      if (list === 'secrets' && failure?.code === 'API_FORBIDDEN') {
        this.#refusedUntil = clock.now() + refusedMs
        return secretsUnknown
      }
      // A kind that does not exist has no objects.
      if (failure?.code !== 'API_NO_SUCH_RESOURCE') {
        log.warn(
          { resource: type.plural, code: failure?.code, message: failure?.message ?? String(error) },
          'cannot list objects for a webhook request: validating against the cached state',
        )
        return undefined
      }
    }
    store.commit()
    return { list, items: store.items(), problems: store.problems() }
  }
}
