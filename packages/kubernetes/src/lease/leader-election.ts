import { CarillonError, type Clock, type Logger, silentLogger, systemClock } from '@carillon/runtime'
import { drive, type Machine } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import type { Client } from '../client/client.ts'
import { asFailure } from '../client/failure.ts'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { isFields } from '../fields.ts'
import {
  Elector,
  type ElectorEvent,
  type ElectorOutput,
  type ElectorState,
  initialElector,
  type LeaseRecord,
} from './elector.ts'
import { type LeaseSpec, microsecondsOf, microTime, microTimeOf, readLease } from './lease-object.ts'

/** Options of a leader election, with the defaults of Kubernetes' own controllers. Times in milliseconds. */
export interface LeaderElectionOptions {
  readonly client: Client
  readonly namespace: string
  /** Name of the Lease. */
  readonly name: string
  /** Unique per process, even across restarts: for example, the Pod name with a random suffix. */
  readonly identity: string
  /** @default the system clock */
  readonly clock?: Clock
  /**
   * 0 <= x < 1
   * @default Math.random
   */
  readonly random?: () => number
  readonly log?: Logger
  /**
   * A Lease that was not renewed for this long is free (client-go: LeaseDuration).
   * @default 15000
   */
  readonly leaseMs?: number
  /**
   * A leader that could not renew for this long steps down (client-go: RenewDeadline).
   * @default 10000
   */
  readonly renewMs?: number
  /**
   * Delay after a failed attempt (client-go: RetryPeriod).
   * @default 2000
   */
  readonly retryMs?: number
  /**
   * Interval between renewals; must be less than half of `renewMs`. A longer interval means fewer requests.
   * Without permission to watch Leases, a standby also polls at this interval, which delays a handover by as
   * much.
   * @default `retryMs`
   */
  readonly intervalMs?: number
}

/** Events of a leader election. */
export interface LeaderElectionEvents {
  /**
   * This process is the leader until `term` is aborted. Its watches may lag, so read the current state before
   * deciding anything (`KubernetesSource.refresh`), and discard decisions from earlier terms.
   */
  'leader:elected': (term: AbortSignal) => void
  /** This process is no longer the leader, and must not write. */
  'leader:lost': () => void
}

/** Status of the election. */
export interface LeaderElectionStatus {
  readonly leading: boolean
  /** The last known holder of the Lease; empty if the Lease is not held. */
  readonly holder: string
}

/** Seconds after which the server ends a watch. */
const watchSeconds = 300

/** Annotations by name; undefined removes the annotation. */
type Annotations = Readonly<Record<string, string | undefined>>

/**
 * Elects one leader among several processes with a Lease. `leading` turns false well before the Lease expires,
 * even if the API server is unreachable, so there are never two leaders at once.
 *
 * @example
 * ```ts
 * import { hostname } from 'node:os'
 * import { connect, LeaderElection } from 'carillon/kubernetes'
 *
 * const { client, namespace = 'default' } = await connect()
 * const election = new LeaderElection({ client, namespace, name: 'my-controller', identity: hostname() })
 * election.events.on('leader:elected', () => console.log('this process is the leader'))
 * election.events.on('leader:lost', () => console.log('this process is no longer the leader'))
 * election.start()
 * ```
 */
export class LeaderElection implements AsyncDisposable {
  readonly events: EventEmitter<LeaderElectionEvents> = new EventEmitter()
  readonly #options: LeaderElectionOptions
  readonly #clock: Clock
  readonly #log: Logger
  readonly #leaseMs: number
  readonly #timeoutMs: number
  readonly #machine: Machine<ElectorState, ElectorEvent>
  #request = new AbortController()
  #watching = new AbortController()
  #term = new AbortController()
  /** Annotations that this leader adds. */
  #notes: Annotations = {}
  #failure: string | undefined
  #leaveWaiters: (() => void)[] = []

  constructor(options: LeaderElectionOptions) {
    const { identity, clock = systemClock, random = Math.random, log = silentLogger } = options
    this.#options = options
    this.#clock = clock
    this.#log = log
    this.#leaseMs = options.leaseMs ?? 15_000
    const renewMs = options.renewMs ?? 10_000
    const retryMs = options.retryMs ?? 2000
    const intervalMs = options.intervalMs ?? retryMs
    // If a request hangs, there is still time for a second attempt before the renew deadline.
    this.#timeoutMs = renewMs / 2 - (intervalMs - retryMs)
    const { step } = new Elector({
      identity,
      leaseMs: this.#leaseMs,
      renewMs,
      retryMs,
      intervalMs,
      random,
    })
    this.#machine = drive<ElectorState, ElectorEvent, ElectorOutput>({
      initial: initialElector,
      step,
      clock,
      output: output => this.#perform(output),
    })
  }

  /** Whether this process may decide and write at this moment. */
  get leading(): boolean {
    return this.remainingMs > 0
  }

  /** The time until this process steps down unless it renews the Lease; 0 if it is not the leader. */
  get remainingMs(): number {
    const { role, leadsUntil } = this.#machine.state
    return role === 'leader' ? Math.max(0, leadsUntil - this.#clock.now()) : 0
  }

  /**
   * The fencing token of the current term, larger than the tokens of all earlier terms. Send it with each
   * write, and make the store reject tokens below the highest it has seen. The token is the Lease's acquire
   * time in microseconds.
   */
  get token(): number {
    return microsecondsOf(this.#machine.state.lease?.acquireTime)
  }

  status(): LeaderElectionStatus {
    return { leading: this.leading, holder: this.#machine.state.lease?.holder ?? '' }
  }

  /** Returns an annotation of the Lease as last read or written, such as a value that the previous leader stored with `note`. */
  noted(annotation: string): string | undefined {
    return this.#machine.state.lease?.object?.metadata.annotations?.[annotation] ?? undefined
  }

  /**
   * Sets or removes an annotation of the Lease, to pass state to the next leader. The annotation is written
   * with the next renewal or the release, so it costs no extra request. Keep it small: every renewal sends
   * it.
   */
  note(annotation: string, text: string | undefined): void {
    this.#notes = { ...this.#notes, [annotation]: text }
  }

  start(): void {
    this.#machine.handle({ type: 'start' })
  }

  /**
   * Steps down and releases the Lease, so that a standby need not wait for it to expire. Resolves when the
   * release has succeeded or failed.
   */
  async leave(): Promise<void> {
    if (this.#machine.state.role === 'retired') return
    const left = new Promise<void>(resolve => this.#leaveWaiters.push(resolve))
    this.#machine.handle({ type: 'leave' })
    await left
  }

  /** Releases the Lease and stops. */
  async close(): Promise<void> {
    await this.leave()
    await this[Symbol.asyncDispose]()
  }

  /** Stops without releasing the Lease. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#machine.stop()
    this.#request.abort()
    this.#watching.abort()
    this.#term.abort()
    for (const resolve of this.#leaveWaiters.splice(0)) resolve()
    this.events.removeAllListeners()
  }

  #perform(output: ElectorOutput): void {
    const { identity } = this.#options
    switch (output.do) {
      case 'read':
        void this.#send(signal => this.#read(signal))
        break
      case 'watch':
        void this.#watch(output.resourceVersion)
        break
      case 'take':
        void this.#send(signal => this.#acquire(output.over, signal))
        break
      case 'renew':
        void this.#send(signal =>
          this.#update(output.lease, this.#spec(output.lease, identity), signal, this.#notes),
        )
        break
      case 'release': {
        const spec = { ...this.#spec(output.lease, ''), leaseDurationSeconds: 1 }
        void this.#send(signal => this.#update(output.lease, spec, signal, this.#notes))
        break
      }
      case 'abandon':
        this.#request.abort()
        break
      case 'lead':
        this.#watching.abort()
        this.#log.info({ identity }, 'became the leader')
        this.#term = new AbortController()
        this.#notes = {}
        this.events.emit('leader:elected', this.#term.signal)
        break
      case 'step-down':
        this.#log.warn({ identity }, 'no longer the leader')
        this.#term.abort()
        this.events.emit('leader:lost')
        break
      case 'left':
        this.#watching.abort()
        for (const resolve of this.#leaveWaiters.splice(0)) resolve()
        break
    }
  }

  async #send(request: (signal: AbortSignal) => Promise<ElectorEvent>): Promise<void> {
    this.#request = new AbortController()
    const { signal } = this.#request
    let event: ElectorEvent
    try {
      event = await request(signal)
      this.#failure = undefined
    } catch (error) {
      event = this.#eventOf(error)
    }
    if (!signal.aborted) this.#machine.handle(event)
  }

  #eventOf(error: unknown): ElectorEvent {
    const { namespace, name } = this.#options
    const failure = asFailure(error, `Lease ${namespace}/${name}`)
    const { code, message } = failure
    // Updating a deleted Lease may return 500, because the server treats it as a create, which must not have
    // a resource version.
    const gone = failure.details.verb === 'update' && (code === 'API_NOT_FOUND' || code === 'API_FAILED')
    if (gone || code === 'API_CONFLICT' || code === 'API_EXISTS') return { type: 'conflict' }
    if (code !== this.#failure) {
      this.#failure = code
      this.#log.warn({ code, message }, 'the Lease cannot be read or written')
    }
    return { type: 'failed', error: failure }
  }

  async #read(signal: AbortSignal): Promise<ElectorEvent> {
    const { client, namespace, name } = this.#options
    try {
      const object = await client.get(resourceTypes.leases, { namespace, name }, this.#callOptions(signal))
      return { type: 'read', lease: readLease(object) }
    } catch (error) {
      if (!(error instanceof CarillonError) || error.code !== 'API_NOT_FOUND') throw error
      return { type: 'read', lease: undefined }
    }
  }

  /** Failures are not logged: the elector falls back to reading the Lease, which reports any error. */
  async #watch(resourceVersion: string): Promise<void> {
    const { client, namespace, name } = this.#options
    this.#watching.abort()
    this.#watching = new AbortController()
    const { signal } = this.#watching
    let forbidden = false
    try {
      await client.watch(resourceTypes.leases, {
        namespace,
        fieldSelector: `metadata.name=${name}`,
        resourceVersion,
        timeoutSeconds: watchSeconds,
        signal,
        opened: () => {},
        events: events => {
          const last = events.findLast(({ type }) => type !== 'BOOKMARK')
          if (!last || signal.aborted) return
          const lease = readLease(last.object as KubeObject)
          this.#machine.handle({
            type: 'watch-event',
            lease: last.type === 'DELETED' ? { ...lease, holder: '' } : lease,
          })
        },
      })
    } catch (error) {
      forbidden = error instanceof CarillonError && error.code === 'API_FORBIDDEN'
    }
    if (!signal.aborted) this.#machine.handle({ type: 'watch-ended', forbidden })
  }

  #acquire(over: LeaseRecord | undefined, signal: AbortSignal): Promise<ElectorEvent> {
    const { identity } = this.#options
    const now = microTime(this.#clock.date())
    // Fencing tokens must increase even if this clock is behind the previous leader's.
    const acquireTime = microTimeOf(Math.max(microsecondsOf(now), microsecondsOf(over?.acquireTime) + 1))
    const transitions = over === undefined ? 0 : over.transitions + (over.holder === identity ? 0 : 1)
    const spec: LeaseSpec = {
      holderIdentity: identity,
      leaseDurationSeconds: this.#leaseMs / 1000,
      acquireTime,
      renewTime: now,
      leaseTransitions: transitions,
    }
    return over ? this.#update(over, spec, signal) : this.#create(spec, signal)
  }

  async #create(spec: LeaseSpec, signal: AbortSignal): Promise<ElectorEvent> {
    const { client, namespace, name } = this.#options
    const object = { metadata: { namespace, name }, spec }
    return written(await client.create(resourceTypes.leases, object, this.#callOptions(signal)))
  }

  /** Updates the Lease if it still has the known version, preserving labels, owners and unknown fields. */
  async #update(
    { resourceVersion, object }: LeaseRecord,
    spec: LeaseSpec,
    signal: AbortSignal,
    notes: Annotations = {},
  ): Promise<ElectorEvent> {
    const { client, namespace, name } = this.#options
    const annotations = { ...object?.metadata.annotations }
    for (const [annotation, text] of Object.entries(notes))
      if (text === undefined) delete annotations[annotation]
      else annotations[annotation] = text
    const next = {
      metadata: { ...object?.metadata, annotations, namespace, name, resourceVersion },
      spec: { ...(isFields(object?.spec) ? object.spec : {}), ...spec },
    }
    return written(
      await client.update(resourceTypes.leases, { namespace, name }, next, this.#callOptions(signal)),
    )
  }

  #spec({ transitions, acquireTime }: LeaseRecord, holder: string): LeaseSpec {
    const now = microTime(this.#clock.date())
    return {
      holderIdentity: holder,
      leaseDurationSeconds: this.#leaseMs / 1000,
      acquireTime: acquireTime ?? now,
      renewTime: now,
      leaseTransitions: transitions,
    }
  }

  #callOptions(signal: AbortSignal): { readonly signal: AbortSignal; readonly timeoutMs: number } {
    return { signal, timeoutMs: this.#timeoutMs }
  }
}

const written = (object: KubeObject): ElectorEvent => ({ type: 'written', lease: readLease(object) })
