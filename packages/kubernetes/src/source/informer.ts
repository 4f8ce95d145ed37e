import type { CarillonError, Clock } from '@carillon/runtime'
import { definedFields, drive, type Machine } from '@carillon/runtime/unstable'
import type { Client, Selection } from '../client/client.ts'
import { asFailure } from '../client/failure.ts'
import type { WatchEvent } from '../client/object.ts'
import { Reflector } from './reflector.ts'
import {
  initialReflector,
  type ReflectorConfig,
  type ReflectorEvent,
  type ReflectorOutput,
  type ReflectorState,
} from './reflector-state.ts'
import type { WatchedKind } from './watched-kind.ts'

/** Status of the informer of one kind. */
export interface KindStatus {
  /** Plural and group: `ipaddresspools.metallb.io`. */
  readonly resource: string
  readonly phase: ReflectorState['phase']
  /** Whether the kind has been listed once. While `failing` is set, its objects may be stale. */
  readonly synced: boolean
  readonly objects: number
  /** Set while the kind cannot be listed or watched. */
  readonly failing?: {
    /** ISO 8601 */
    readonly since: string
    readonly forMs: number
    readonly attempts: number
    readonly error: CarillonError
  }
}

/** Events of an informer. */
export interface InformerListener {
  /** The number of objects whose content changed. */
  changed(objects: number): void
  /** A list has completed. */
  synced(): void
  failing(error: CarillonError, attempts: number): void
  recovered(afterMs: number, attempts: number): void
}

/** Holds the objects of an informer. */
export interface Store {
  readonly size: number
  /** Starts a list, which comes in pages. Nothing changes until it is committed. */
  begin(): void
  /** Adds a page of the list. */
  stage(objects: readonly unknown[]): void
  /** Replaces the contents by the staged list, which is of this version. Returns how many objects changed. */
  commit(resourceVersion: string): number
  /** Applies events of a watch. Returns how many objects changed. */
  apply(events: readonly WatchEvent[]): number
}

/** Selects objects, and optionally only their metadata. */
export interface ObjectSelection extends Selection {
  /** Only the metadata of the objects. */
  readonly metadataOnly?: boolean
}

/** Options of an `Informer`. */
export interface InformerOptions {
  readonly kind: Pick<WatchedKind, 'type'>
  readonly client: Client
  readonly clock: Clock
  readonly selection: ObjectSelection
  readonly store: Store
  readonly config: ReflectorConfig
  readonly listener: InformerListener
}

interface Waiter {
  readonly list: number
  readonly resolve: () => void
}

/** Keeps a store in sync with the API server by performing the requests that a `Reflector` emits. */
export class Informer {
  readonly #options: InformerOptions
  readonly #machine: Machine<ReflectorState, ReflectorEvent>
  #request = new AbortController()
  #lists = 0
  #waiters: Waiter[] = []

  constructor(options: InformerOptions) {
    this.#options = options
    const { step } = new Reflector(options.config)
    this.#machine = drive<ReflectorState, ReflectorEvent, ReflectorOutput>({
      initial: initialReflector,
      step,
      clock: options.clock,
      output: output => this.#perform(output),
    })
  }

  get synced(): boolean {
    return this.#machine.state.synced
  }

  get failing(): boolean {
    return this.#machine.state.failing !== undefined
  }

  start(): void {
    this.#machine.handle({ type: 'start' })
  }

  /** Resolves when a list that started after this call has completed, or has found that the kind counts as empty. */
  refresh(): Promise<void> {
    const list = this.#lists + 1
    const done = new Promise<void>(resolve => this.#waiters.push({ list, resolve }))
    this.#machine.handle({ type: 'refresh' })
    return done
  }

  /** Resumes the watch with a new request, because the server of the current request may be down. */
  reopen(): void {
    const { phase } = this.#machine.state
    if (phase !== 'watching' && phase !== 'opening') return
    this.#request.abort()
    this.#machine.handle({ type: 'reopen' })
  }

  status(now: number, date: Date): Omit<KindStatus, 'resource'> {
    const { phase, synced, failing } = this.#machine.state
    const objects = this.#options.store.size
    if (!failing) return { phase, synced, objects }
    const forMs = now - failing.since
    const since = new Date(date.getTime() - forMs).toISOString()
    return {
      phase,
      synced,
      objects,
      failing: { since, forMs, attempts: failing.attempts, error: failing.error },
    }
  }

  /** Cancels the request in flight, and resolves pending calls of `refresh`. */
  stop(): void {
    this.#machine.stop()
    this.#request.abort()
    for (const { resolve } of this.#waiters.splice(0)) resolve()
  }

  #perform(output: ReflectorOutput): void {
    const { store, listener } = this.#options
    switch (output.do) {
      case 'list':
        if (output.continue === undefined) {
          this.#lists++
          store.begin()
        }
        void this.#list(output)
        break
      case 'watch':
        void this.#watch(output)
        break
      case 'abandon':
        this.#request.abort()
        break
      case 'renew':
        this.#options.client.renewConnections()
        break
      case 'commit':
        listener.changed(store.commit(output.resourceVersion))
        listener.synced()
        this.#resolveWaiters()
        break
      case 'none':
        listener.synced()
        this.#resolveWaiters()
        break
      case 'failing':
        listener.failing(output.error, output.attempts)
        break
      case 'recovered':
        listener.recovered(output.afterMs, output.attempts)
        break
    }
  }

  #resolveWaiters(): void {
    const waiting = this.#waiters
    this.#waiters = waiting.filter(({ list }) => list > this.#lists)
    for (const { list, resolve } of waiting) if (list <= this.#lists) resolve()
  }

  async #list(output: Extract<ReflectorOutput, { do: 'list' }>): Promise<void> {
    const { client, kind, selection, store } = this.#options
    const request = this.#newRequest()
    try {
      const { limit, continue: from, resourceVersion } = output
      const page = await client.list(kind.type, {
        ...selection,
        ...definedFields({ limit, continue: from, resourceVersion }),
        signal: request.signal,
      })
      if (request.signal.aborted) return
      store.stage(page.items)
      this.#machine.handle({
        type: 'page',
        resourceVersion: page.resourceVersion,
        ...(page.continue === undefined ? {} : { continue: page.continue }),
      })
    } catch (error) {
      this.#onError(request, error)
    }
  }

  async #watch({
    resourceVersion,
    timeoutSeconds,
  }: Extract<ReflectorOutput, { do: 'watch' }>): Promise<void> {
    const { client, kind, selection } = this.#options
    const request = this.#newRequest()
    const { signal } = request
    try {
      await client.watch(kind.type, {
        ...selection,
        resourceVersion,
        timeoutSeconds,
        signal,
        opened: () => {
          if (!signal.aborted) this.#machine.handle({ type: 'opened' })
        },
        events: events => this.#onEvents(events, signal),
      })
      if (!signal.aborted) this.#machine.handle({ type: 'ended' })
    } catch (error) {
      this.#onError(request, error)
    }
  }

  #onEvents(events: readonly WatchEvent[], signal: AbortSignal): void {
    if (signal.aborted) return
    const { store, listener } = this.#options
    const changed = store.apply(events)
    const last = events.at(-1) as WatchEvent
    const bookmark = events.some(event => event.type === 'BOOKMARK')
    this.#machine.handle({ type: 'progress', resourceVersion: last.resourceVersion, bookmark })
    if (changed > 0) listener.changed(changed)
  }

  #newRequest(): AbortController {
    this.#request = new AbortController()
    return this.#request
  }

  #onError(request: AbortController, error: unknown): void {
    if (request.signal.aborted) return
    const { kind } = this.#options
    const failure = asFailure(error, kind.type.plural)
    this.#machine.handle({ type: 'failed', error: failure })
  }
}
