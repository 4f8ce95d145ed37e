import type { Source, SourceEvents } from '@carillon/core'
import { emptySnapshot, type Problem, type Resource, type Snapshot } from '@carillon/model'
import { CarillonError, type Clock, type Logger, noMetrics, silentLogger } from '@carillon/runtime'
import { sameList } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { causeOf } from '../causes.ts'
import type { Selection } from '../client/client.ts'
import { resourceName } from '../client/resource-type.ts'
import { DeletedObjects } from './deleted-objects.ts'
import { Informer, type KindStatus, type Store } from './informer.ts'
import type { KubernetesSourceOptions } from './kubernetes-source-options.ts'
import { ObjectList } from './object-list.ts'
import { ObjectStore } from './object-store.ts'
import { Outages } from './outages.ts'
import { type ReflectorConfig, reflectorDefaults } from './reflector-state.ts'
import { SourceInstruments } from './source-instruments.ts'
import { AddressReports } from './used-addresses.ts'
import {
  countsAsEmpty,
  foreignKind,
  type KindName,
  speakerReports,
  type WatchedKind,
  watchedKinds,
} from './watched-kind.ts'

/** Status of a source. */
export interface SourceStatus {
  /** Whether every kind has been listed once. */
  readonly synced: boolean
  /** Start of the oldest ongoing watch failure, ISO 8601. Ignores kinds that count as empty. */
  readonly failingSince?: string
  readonly kinds: readonly KindStatus[]
}

interface Watched<Objects extends Store = Store> {
  readonly kind: WatchedKind
  readonly resource: string
  readonly store: Objects
  readonly informer: Informer
  /** Set while the kind is missing or forbidden, and so counts as empty. */
  absence: Problem | undefined
  /**
   * The kind counts as empty and has no known objects, so its failures do not make the snapshot stale. Stays
   * set until the kind recovers, even across an API server outage.
   */
  harmless: boolean
}

interface WatchedList extends Watched<ObjectStore> {
  readonly name: KindName
}

const allKinds = Object.keys(watchedKinds) as readonly KindName[]

/** Maximum batching delay due to expensive snapshots, in milliseconds. */
const maxBatchMs = 500

/** Timeout of `answers`, with which an isolated node probes the API server, in milliseconds. */
const probeTimeoutMs = 500

const defaultCooldown = (costMs: number): number => Math.min(4 * costMs, 250)

/** Cooldown that may be skipped, in milliseconds, so that occasional changes are published without delay. */
const cooldownCreditMs = 100

/**
 * A `Source` backed by the Kubernetes API. Lists and watches each kind, and publishes one immutable snapshot
 * per batch of changes, starting once every kind has been listed.
 *
 * If the API server is unreachable, denies access or has compacted its history, the last known objects stay
 * active and `status()` reports since when. Objects that are relisted unchanged keep their identity.
 */
export class KubernetesSource implements Source {
  readonly events: EventEmitter<SourceEvents> = new EventEmitter()
  readonly #options: KubernetesSourceOptions
  readonly #log: Logger
  readonly #clock: Clock
  readonly #cooldown: (costMs: number) => number
  readonly #instruments: SourceInstruments
  readonly #outages = new Outages()
  readonly #lists: readonly WatchedList[]
  /** The additional kinds of the translation. */
  readonly #foreign: readonly Watched<ObjectList>[]
  /** The speakers' reports; undefined unless `usedAddresses` is set. */
  readonly #reports: Watched<AddressReports> | undefined
  readonly #watched: readonly Watched[]
  /** The snapshot before translation. */
  #stored: Snapshot = emptySnapshot
  #snapshot: Snapshot = emptySnapshot
  /** Does not resolve to the first snapshot, which would keep that snapshot's objects in memory. */
  #started: Promise<void> | undefined
  #resolveStart: (() => void) | undefined
  #rejectStart: ((error: CarillonError) => void) | undefined
  readonly #deleted: DeletedObjects | undefined
  readonly #restoreListeners = new Set<() => void>()
  #complete = false
  #cancelBatch: (() => void) | undefined
  /** End of the accumulated cooldown of all snapshots so far. */
  #cooldownUntil = Number.NEGATIVE_INFINITY
  #closed = false

  constructor(options: KubernetesSourceOptions) {
    this.#options = options
    this.#clock = options.clock
    this.#cooldown = options.rest ?? defaultCooldown
    this.#log = options.log ?? silentLogger
    this.#instruments = new SourceInstruments(options.metrics ?? noMetrics)
    const { translation, select = {}, detail, keepDeletedMs = 0 } = options
    if (keepDeletedMs > 0)
      this.#deleted = new DeletedObjects(this.#clock, keepDeletedMs, () => this.#schedulePublish())
    const wanted = new Set(options.kinds ?? allKinds)
    this.#lists = allKinds
      .filter(name => wanted.has(name))
      .map(name => {
        const kind = watchedKinds[name]
        const selection = { ...(kind.own ? { namespace: options.namespace } : {}), ...select[name] }
        const store = new ObjectStore(kind, detail, () => this.#reportRestore(kind))
        return Object.assign(this.#watch(kind, store, selection), { name })
      })
    this.#foreign = (translation?.kinds ?? []).map(type =>
      this.#watch(foreignKind(type), new ObjectList(), {}),
    )
    if (options.usedAddresses)
      this.#reports = this.#watch(speakerReports, new AddressReports(), {
        namespace: options.namespace,
        labelSelector: 'metallb.io/component-type=speaker',
      })
    this.#watched = [...this.#lists, ...this.#foreign, ...(this.#reports ? [this.#reports] : [])]
  }

  /** The namespace of Carillon's own objects. */
  get namespace(): string {
    return this.#options.namespace
  }

  async start(): Promise<Snapshot> {
    this.#started ??= new Promise((resolve, reject) => {
      this.#resolveStart = resolve
      this.#rejectStart = reject
      for (const { informer } of this.#watched) informer.start()
      this.#resolveWhenSynced()
    })
    await this.#started
    return this.#snapshot
  }

  current(): Snapshot {
    return this.#snapshot
  }

  /** Status of each kind, for readiness checks and diagnostics. */
  status(): SourceStatus {
    const [now, date] = [this.#clock.now(), this.#clock.date()]
    const kinds = this.#watched.map(({ resource, informer }) => ({
      resource,
      ...informer.status(now, date),
    }))
    const since = kinds
      .flatMap(({ failing }, i) => (this.#watched[i]?.harmless ? [] : (failing?.since ?? [])))
      .sort()[0]
    return {
      synced: kinds.every(kind => kind.synced),
      ...(since === undefined ? {} : { failingSince: since }),
      kinds,
    }
  }

  /**
   * Lists these kinds and the translation's kinds again, and resolves with a snapshot that includes every
   * write made before the call. Needed by a new leader, whose watches may lag, and by a node after a network
   * partition, whose connections may be dead without an error.
   */
  async refresh(kinds: readonly KindName[] = allKinds): Promise<Snapshot> {
    this.#options.client.renewConnections()
    const wanted = [...this.#lists.filter(({ name }) => kinds.includes(name)), ...this.#foreign]
    await Promise.all(wanted.map(({ informer }) => informer.refresh()))
    if (this.#closed) throw closed()
    this.#publish()
    return this.#snapshot
  }

  /**
   * Calls `listener` when a list shows that etcd was restored from a backup, before the restored objects are
   * published. State that was derived from earlier snapshots is then invalid. Returns a function that unsubscribes.
   */
  onRestore(listener: () => void): () => void {
    this.#restoreListeners.add(listener)
    return () => void this.#restoreListeners.delete(listener)
  }

  /**
   * Probes the API server. Resolves to true if it serves or rejects a request in time, by default half a second. The read is consistent, so it
   * needs etcd's quorum: an API server on an isolated host still answers other reads from its cache.
   */
  async answers(timeoutMs: number = probeTimeoutMs): Promise<boolean> {
    const { client } = this.#options
    const probe = { limit: 1, timeoutMs }
    return client.list(watchedKinds.nodes.type, probe).then(
      () => true,
      ({ code }: CarillonError) => causeOf(code) !== 'connection' && causeOf(code) !== 'server',
    )
  }

  /** Resumes all watches with new requests, because the server of the current requests may be down. */
  reopen(): void {
    for (const { informer } of this.#watched) informer.reopen()
  }

  /**
   * The resource version to use as a write precondition: the newest version in which the object had the same
   * content as in the snapshot. Undefined for objects from another source.
   */
  versionOf(kind: KindName, object: Resource): string | undefined {
    const stored = this.#options.translation?.originalOf(object) ?? object
    return this.#lists.find(({ name }) => name === kind)?.store.versionOf(stored)
  }

  /** Stops watching. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** Stops watching. `start` rejects if it is still pending. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#cancelBatch?.()
    this.#deleted?.clear()
    for (const { informer } of this.#watched) informer.stop()
    this.#rejectStart?.(closed())
    this.events.removeAllListeners()
  }

  #watch<Objects extends Store>(kind: WatchedKind, store: Objects, selection: Selection): Watched<Objects> {
    const { client, random } = this.#options
    const resource = resourceName(kind.type)
    this.#instruments.register(resource)
    const config: ReflectorConfig = {
      ...reflectorDefaults,
      whenMissing: kind.whenMissing,
      whenForbidden: kind.whenForbidden,
      pageSize: this.#options.pageSize ?? reflectorDefaults.pageSize,
      watchMs: this.#options.watchMs ?? reflectorDefaults.watchMs,
      silenceMs: this.#options.silenceMs ?? reflectorDefaults.silenceMs,
      backOffMs: this.#options.backOffMs ?? reflectorDefaults.backOffMs,
      maxBackOffMs: this.#options.maxBackOffMs ?? reflectorDefaults.maxBackOffMs,
      random,
    }
    const watched: Watched<Objects> = {
      kind,
      resource,
      store,
      absence: undefined,
      harmless: false,
      informer: new Informer({
        kind,
        client,
        clock: this.#clock,
        selection,
        store,
        config,
        listener: {
          changed: objects => this.#onChanged(watched, objects),
          synced: () => this.#onSynced(watched),
          failing: (error, attempts) => this.#onFailing(watched, error, attempts),
          recovered: (afterMs, attempts) => this.#onRecovered(watched, afterMs, attempts),
        },
      }),
    }
    return watched
  }

  #onChanged({ resource, store }: Watched, objects: number): void {
    this.#instruments.changed(resource, objects, store.size)
    if (objects > 0) this.#schedulePublish()
  }

  #reportRestore({ type }: WatchedKind): void {
    this.#log.warn(
      { resource: resourceName(type) },
      'the history of the API server has changed, as after an etcd restore',
    )
    for (const listener of this.#restoreListeners) listener()
  }

  #onSynced({ resource }: Watched): void {
    this.#instruments.synced(resource)
    this.#resolveWhenSynced()
  }

  #onFailing(watched: Watched, error: CarillonError, attempts: number): void {
    const { resource, kind, store, informer } = watched
    if (countsAsEmpty(kind, error.code)) watched.harmless = store.size === 0
    this.#instruments.failed(resource, error)
    this.#measureStale()
    const report = this.#outages.failed(resource, error, attempts, this.#complete)
    this.#log.debug({ resource, code: error.code, attempts, message: error.message }, 'list or watch failed')
    if (informer.synced && store.size === 0) this.#reportAbsence(watched, error)
    if (report) this.events.emit('source:failed', error)
  }

  /** Adds a warning to the snapshot for a missing or forbidden kind that counts as empty. */
  #reportAbsence(watched: Watched, { code, message }: CarillonError): void {
    if (causeOf(code) !== 'kind') return
    if (watched.absence?.message === message) return
    watched.absence = { severity: 'warning', kind: watched.kind.type.kind, name: '', field: '', message }
    this.#schedulePublish()
  }

  #onRecovered(watched: Watched, afterMs: number, attempts: number): void {
    const { resource } = watched
    const report = this.#outages.recovered(resource)
    watched.harmless = false
    this.#instruments.recovered(resource)
    this.#measureStale()
    if (watched.absence) {
      watched.absence = undefined
      this.#schedulePublish()
    }
    if (report)
      this.#log.info(
        { resource, afterMs: Math.round(afterMs), attempts },
        'watching the API server works again',
      )
  }

  #measureStale(): void {
    this.#instruments.stale(this.#watched.some(({ informer, harmless }) => informer.failing && !harmless))
  }

  /** Resolves `start` once every kind is known. */
  #resolveWhenSynced(): void {
    if (
      this.#complete ||
      this.#closed ||
      !this.#resolveStart ||
      !this.#watched.every(({ informer }) => informer.synced)
    )
      return
    this.#complete = true
    this.#cancelBatch?.()
    this.#cancelBatch = undefined
    this.#snapshot = this.#collect()
    this.#resolveStart()
  }

  #schedulePublish(): void {
    if (!this.#complete || this.#closed || this.#cancelBatch) return
    const cooldownLeftMs = Math.min(this.#cooldownUntil - this.#clock.now() - cooldownCreditMs, maxBatchMs)
    const ms = Math.max(this.#options.batchMs ?? 5, cooldownLeftMs)
    this.#cancelBatch = this.#clock.after(ms, () => {
      this.#cancelBatch = undefined
      this.#publish()
    })
  }

  #publish(): void {
    if (!this.#complete || this.#closed) return
    const from = this.#clock.now()
    const next = this.#collect()
    if (next === this.#snapshot) return
    this.#snapshot = next
    this.events.emit('snapshot:changed', next)
    const cost = this.#clock.now() - from
    this.#cooldownUntil =
      Math.max(this.#cooldownUntil, from) + cost + Math.min(this.#cooldown(cost), maxBatchMs)
  }

  #collect(): Snapshot {
    const before = this.#stored
    const lists = Object.fromEntries(this.#lists.map(({ name, store }) => [name, store.items()]))
    const found = [
      ...this.#watched.flatMap(({ absence }) => absence ?? []),
      ...this.#lists.flatMap(({ store }) => store.problems()),
    ]
    const problems = sameList(found, before.problems) ? before.problems : found
    const { store } = this.#reports ?? {}
    const { nodes = [] } = lists as Partial<Snapshot>
    const reports = store && {
      usedAddresses: store.used(),
      defaultGateways: store.gateways(),
      ...store.prefixes(nodes),
      leases: store.leases(),
    }
    const next = { ...before, ...lists, ...reports, problems } as Snapshot
    this.#stored = keepSame(before, this.#deleted?.addTo(next, before) ?? next)
    const { translation } = this.#options
    if (!translation) return this.#stored
    const objects = this.#foreign.map(({ store }) => store.items())
    return keepSame(this.#snapshot, translation.translate(this.#stored, objects))
  }
}

/** Returns `before` if both snapshots have identical lists. */
const keepSame = (before: Snapshot, next: Snapshot): Snapshot =>
  (Object.keys(next) as (keyof Snapshot)[]).every(list => next[list] === before[list]) ? before : next

const closed = (): CarillonError => new CarillonError('API_CANCELLED', 'the source was closed')
