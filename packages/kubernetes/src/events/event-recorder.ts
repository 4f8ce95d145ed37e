import { type Counter, noMetrics } from '@carillon/runtime'
import type { Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { timestamp } from '../timestamp.ts'
import { type Task, WriteQueue, type WriterOptions } from '../writers/write-queue.ts'
import { Writer } from '../writers/writer.ts'
import { EventCorrelator, type EventCorrelatorConfig, type EventSeries } from './event-correlator.ts'
import type { EventDraft } from './event-draft.ts'

/** Options of an `EventRecorder`. */
export interface EventRecorderOptions extends WriterOptions {
  readonly client: Client
  /** Reporting component; MetalLB's are `metallb-controller` and `metallb-speaker`. */
  readonly component: string
  /** Name of the node. */
  readonly host?: string
  /**
   * Events that may wait to be written; further ones are dropped and counted.
   * @default 1000
   */
  readonly capacity?: number
  /** Aggregation and rate limits. */
  readonly book?: EventCorrelatorConfig
}

/** Namespace of events about objects that have none. */
const defaultNamespace = 'default'

/** Minimum interval between updates of an event's count, in milliseconds. */
const intervalMs = 10_000

/** A unique suffix for an event name: the timestamp, as in client-go, and random digits. */
const suffix = (date: Date, random: () => number): string =>
  date.getTime().toString(16) +
  Math.floor(random() * 2 ** 32)
    .toString(16)
    .padStart(8, '0')

/**
 * Records Kubernetes events, which `kubectl describe` shows. Repeated events are aggregated and floods are
 * rate-limited. Best effort: events that cannot be written for a long time are dropped.
 */
export class EventRecorder extends Writer {
  readonly #options: EventRecorderOptions
  readonly #correlator: EventCorrelator
  readonly #queue: WriteQueue<EventSeries>
  readonly #dropped: Counter
  /** Names of events that have been written, by series. */
  readonly #names = new Map<string, string>()

  constructor(options: EventRecorderOptions) {
    const queue = new WriteQueue<EventSeries>({
      ...options,
      name: 'events',
      concurrency: 2,
      intervalMs,
      // Admission denies events in a terminating namespace, for example.
      dropRefused: true,
      write: task => this.#write(task),
    })
    super(queue)
    this.#queue = queue
    this.#options = options
    this.#correlator = new EventCorrelator(options.book)
    this.#dropped = (options.metrics ?? noMetrics).counter(
      'carillon_k8s_events_dropped_total',
      'Events dropped by rate limiting or because the queue was full',
    )
  }

  /** Queues an event. Never throws, and does not wait. */
  record(draft: EventDraft): void {
    const { clock, capacity = 1000 } = this.#options
    const series = this.#correlator.correlate(draft, clock.now(), clock.date())
    const full = this.#queue.status().pending >= capacity
    if (!series || (full && !this.#queue.desired(series.id))) this.#dropped.inc()
    else this.#queue.add(series.id, series)
  }

  async #write({ key, desired, signal }: Task<EventSeries>): Promise<boolean> {
    const { client } = this.#options
    const namespace = desired.draft.about.namespace ?? defaultNamespace
    const name = this.#names.get(key)
    if (name !== undefined && (await this.#count(namespace, name, desired, signal))) return true
    const { metadata } = await client.create(resourceTypes.events, this.#event(namespace, desired), {
      signal,
    })
    if (metadata.name !== undefined) this.#rememberName(key, metadata.name)
    return true
  }

  /** Updates the count. False: the event has expired. */
  async #count(
    namespace: string,
    name: string,
    { count, last }: EventSeries,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { client } = this.#options
    try {
      await client.patch(
        resourceTypes.events,
        { namespace, name },
        { count, lastTimestamp: timestamp(last) },
        { signal },
      )
      return true
    } catch (error) {
      if ((error as { code?: unknown }).code !== 'API_NOT_FOUND') throw error
      return false
    }
  }

  #event(namespace: string, { draft, count, first, last }: EventSeries): KubeObject {
    const { component, host, random } = this.#options
    const { about, type, reason, message } = draft
    return {
      metadata: { namespace, name: `${about.name}.${suffix(first, random)}` },
      involvedObject: about,
      type,
      reason,
      message: message.slice(0, 1024),
      source: { component, ...(host === undefined ? {} : { host }) },
      reportingComponent: component,
      reportingInstance: host ?? '',
      firstTimestamp: timestamp(first),
      lastTimestamp: timestamp(last),
      count,
    }
  }

  #rememberName(key: string, name: string): void {
    this.#names.set(key, name)
    const { capacity = 1000 } = this.#options
    const [oldest] = this.#names.keys()
    if (this.#names.size > 4 * capacity && oldest !== undefined) this.#names.delete(oldest)
  }
}
