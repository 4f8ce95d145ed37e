import { emptySnapshot, type ParsedResource, type Snapshot } from '@carillon/model'
import { readClientObject } from '@carillon/model/unstable'
import { CarillonError } from '@carillon/runtime'
import { EventEmitter } from 'eventemitter3'
import {
  type InformerLike,
  type InformerOptions,
  type InformerSubscription,
  informerSettings,
} from './informer.ts'
import { InformerFollower } from './informer-follower.ts'
import { snapshotOf, unread } from './parsed-objects.ts'
import type { Source, SourceEvents } from './source.ts'

/** An informer with the type of its objects, which the API server omits in list items. */
export interface KindInformer {
  readonly apiVersion: string
  readonly kind: string
  readonly informer: InformerLike<object>
}

/**
 * A source that reads MetalLB's resources, Services, EndpointSlices, Nodes, Namespaces and Secrets from informers of
 * `@kubernetes/client-node`. `start()` starts the informers as `followInformer` does, and resolves when all have synced.
 * Invalid objects are `problems` of the snapshot. An outage emits `source:failed`, and the last snapshot stays active.
 */
export function informerSource(informers: readonly KindInformer[], options: InformerOptions = {}): Source {
  if (
    !Array.isArray(informers) ||
    !informers.every(entry => entry?.apiVersion && entry.kind && entry.informer)
  )
    throw new TypeError(
      "informerSource takes a list such as [{ apiVersion: 'v1', kind: 'Service', informer }]",
    )
  return new InformerSource(informers, informerSettings('informerSource', options))
}

type Settings = ReturnType<typeof informerSettings>

class InformerSource implements Source {
  readonly events: EventEmitter<SourceEvents> = new EventEmitter()
  readonly #informers: readonly KindInformer[]
  readonly #settings: Settings
  /** The latest list of each informer; undefined until it has synced. */
  readonly #lists: (readonly ParsedResource[] | undefined)[]
  /** An informer replaces an object when it changes, so unchanged objects are parsed once. */
  readonly #parsed = new WeakMap<object, ParsedResource>()
  #subscriptions: readonly InformerSubscription[] | undefined
  #snapshot = emptySnapshot

  constructor(informers: readonly KindInformer[], settings: Settings) {
    this.#informers = informers
    this.#settings = settings
    this.#lists = informers.map(() => undefined)
  }

  async start(): Promise<Snapshot> {
    this.#subscriptions ??= this.#informers.map((entry, index) => this.#follow(entry, index))
    await Promise.all(this.#subscriptions.map(({ synced }) => synced))
    return this.#snapshot
  }

  current(): Snapshot {
    return this.#snapshot
  }

  #follow({ apiVersion, kind, informer }: KindInformer, index: number): InformerSubscription {
    const { log, clock } = this.#settings
    const parse = (object: object): ParsedResource => {
      let parsed = this.#parsed.get(object)
      if (!parsed) {
        const typed = { ...object, apiVersion, kind }
        parsed = readClientObject(typed) ?? unread(typed)
        this.#parsed.set(object, parsed)
      }
      return parsed
    }
    return new InformerFollower(informer, {
      log: log.child({ kind }),
      clock,
      onList: objects => {
        this.#lists[index] = objects.map(parse)
        if (this.#lists.includes(undefined)) return
        this.#snapshot = snapshotOf(
          this.#lists.flatMap(list => list ?? []),
          this.#snapshot,
        )
        this.events.emit('snapshot:changed', this.#snapshot)
      },
      onOutage: reason => {
        const message = `cannot list or watch ${kind} objects: ${reason}`
        this.events.emit('source:failed', new CarillonError('SOURCE_UNREADABLE', message, { kind }))
      },
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.events.removeAllListeners()
    this.#subscriptions ??= []
    await Promise.all(this.#subscriptions.map(subscription => subscription.close()))
  }
}
