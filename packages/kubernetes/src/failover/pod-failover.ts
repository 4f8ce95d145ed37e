import type { ClassOptions, Service } from '@carillon/model'
import { notOurs, serviceKey } from '@carillon/model/unstable'
import {
  type CarillonError,
  type Clock,
  type Gauge,
  type Logger,
  type Metrics,
  noMetrics,
  silentLogger,
} from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import type { Client } from '../client/client.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { EventRecorder } from '../events/event-recorder.ts'
import { eventReasons } from '../events/reasons.ts'
import { Informer } from '../source/informer.ts'
import type { KubernetesSource } from '../source/kubernetes-source.ts'
import { Outages } from '../source/outages.ts'
import { reflectorDefaults } from '../source/reflector-state.ts'
import type { WriterStatus } from '../writers/write-queue.ts'
import { Arbiter } from './arbiter.ts'
import { HedgedRequests } from './hedged-requests.ts'
import type { HostLiveness } from './host-liveness.ts'
import { PodMarker } from './pod-marker.ts'
import { ReadyEndpoints } from './ready-endpoints.ts'
import { isNumbered, type StrandedPod, strandedPods } from './stranded-pods.ts'

/** Which Pods are failed over: the Pods of the LoadBalancer Services that Carillon serves, or of all Services. */
export type FailoverScope = 'load-balancers' | 'all'

/** Options of a `PodFailover`. */
export interface PodFailoverOptions extends ClassOptions {
  readonly client: Client
  /** Watches at least Services, and its namespace holds the Lease `carillon-pod-failover`. Neither started nor closed here. */
  readonly source: KubernetesSource
  readonly hosts: HostLiveness
  /** @default 'load-balancers' */
  readonly scope?: FailoverScope
  readonly clock: Clock
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log?: Logger
  readonly metrics?: Metrics
}

/** Endpoint changes are batched for this long while a host is dead, in milliseconds. */
const batchMs = 100

/**
 * How long a host must be dead before its numbered Pods are marked unready, in milliseconds. Database
 * operators react by promoting another primary, which is not worthwhile if the machine was only paused.
 */
const numberedDelayMs = 10_000

/** One period during which a host is dead. */
interface HostOutage {
  readonly at: number
  /** UIDs of the Pods that were already queued during this outage. */
  readonly pods: Set<string>
  /** UIDs of the Pods that an Event has counted. A Pod whose patch was dropped may be queued again. */
  readonly reported: Set<string>
}

/**
 * Stops Services from sending new connections to Pods on dead hosts, by setting the Pods' `Ready` condition
 * to `False` long before Kubernetes would.
 *
 * Each Pod is patched once per outage, so a later correction by the kubelet is not overwritten. The patch is
 * reverted when the node's speaker responds again. Every controller runs this, not only the leader, because
 * the leader may be on the dead host. In a partition, a conditional write to a Lease decides which side marks Pods.
 */
export class PodFailover implements AsyncDisposable {
  readonly #options: PodFailoverOptions
  readonly #log: Logger
  readonly #endpoints = new ReadyEndpoints()
  readonly #informer: Informer
  readonly #outages = new Outages()
  readonly #requests: HedgedRequests
  readonly #arbiter: Arbiter
  readonly #marker: PodMarker
  readonly #recorder: EventRecorder
  readonly #gauge: Gauge
  readonly #batch: Debounce
  /** By node. */
  readonly #hostOutages = new Map<string, HostOutage>()
  /** The arbiter's epoch that the cached EndpointSlices are known to reflect. */
  #listedEpoch = ''
  /** Set while the EndpointSlices are listed for a new epoch. */
  #listing: Promise<void> | undefined
  #isClosed = false

  constructor(options: PodFailoverOptions) {
    const { client, clock, random, log = silentLogger, metrics = noMetrics } = options
    this.#options = options
    this.#log = log
    const common = { clock, random, log, metrics }
    this.#batch = new Debounce(clock, () => this.#update())
    this.#informer = new Informer({
      kind: { type: resourceTypes.endpointSlices },
      client,
      clock,
      selection: {},
      store: this.#endpoints,
      config: { ...reflectorDefaults, random, paged: true },
      listener: {
        changed: () => {
          if (this.#hostOutages.size > 0) this.#batch.within(batchMs)
        },
        synced: () => this.#update(),
        failing: (error, attempts) => this.#onFailing(error, attempts),
        recovered: () => void this.#outages.recovered('endpointslices'),
      },
    })
    this.#requests = new HedgedRequests(options)
    const shared = { ...common, client, hosts: options.hosts, requests: this.#requests }
    this.#arbiter = new Arbiter({ ...shared, namespace: options.source.namespace, changed: this.#update })
    this.#marker = new PodMarker({
      ...shared,
      endpoints: this.#endpoints,
      mayMark: node => this.#permittedNodes().has(node),
      skipped: ({ node, uid }) => void this.#hostOutages.get(node)?.pods.delete(uid),
      changed: () => {
        if (!this.#isClosed) this.#batch.within(batchMs)
      },
    })
    this.#recorder = new EventRecorder({ ...common, client, component: 'carillon-controller' })
    this.#gauge = metrics.gauge(
      'carillon_dead_nodes',
      'Nodes whose host is down while Kubernetes still reports them as Ready',
    )
    this.#gauge.set(0)
  }

  start(): void {
    this.#options.hosts.events.on('hosts:changed', this.#update)
    this.#informer.start()
    this.#arbiter.start()
  }

  /** Whether the EndpointSlices have synced. No Pod is patched before that. */
  get synced(): boolean {
    return this.#informer.synced
  }

  status(): WriterStatus {
    const status = this.#marker.status()
    return { ...status, pending: status.pending + (this.#arbiter.writing ? 1 : 0) }
  }

  /** Resolves when nothing is left to be written. */
  async idle(): Promise<void> {
    // Pods are queued only after the claim and the list.
    while (this.#arbiter.writing ?? this.#listing) await (this.#arbiter.writing ?? this.#listing)
    await Promise.all([this.#marker.idle(), this.#recorder.idle()])
  }

  /** Stops watching and writing. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#options.hosts.events.off('hosts:changed', this.#update)
    this.#isClosed = true
    this.#batch.cancel()
    this.#informer.stop()
    this.#arbiter.close()
    this.#requests.close()
    await Promise.allSettled([this.#marker[Symbol.asyncDispose](), this.#recorder[Symbol.asyncDispose]()])
  }

  readonly #update = (): void => {
    if (this.#isClosed) return
    const { hosts, clock, client, source } = this.#options
    const dead = hosts.dead()
    this.#gauge.set(dead.size)
    for (const [node, { pods }] of this.#hostOutages) {
      if (dead.has(node)) continue
      this.#hostOutages.delete(node)
      for (const uid of pods) this.#marker.drop(uid)
    }
    const newlyDead = [...dead].filter(node => !this.#hostOutages.has(node))
    for (const node of newlyDead)
      this.#hostOutages.set(node, { at: clock.now(), pods: new Set(), reported: new Set() })
    // The API server may be on a dead host, so do not reuse open connections.
    if (newlyDead.length > 0) client.renewConnections()
    this.#reconcile(dead)
    if (newlyDead.length === 0) return
    this.#informer.reopen()
    this.#arbiter.reopen()
    source.reopen()
  }

  #reconcile(dead: ReadonlySet<string>): void {
    const stranded = dead.size > 0 ? this.#findStranded(dead) : []
    this.#dropObsolete(stranded)
    this.#marker.reconcile()
    const due = this.#due(stranded)
    const permitted = this.#permittedNodes()
    this.#enqueue(due.filter(({ node }) => permitted.has(node)))
    const hasWork = dead.size > 0 && (due.length > 0 || this.#marker.hasWork)
    this.#arbiter.reconcile({ hasWork, unsettled: this.#marker.unsettledNodes() })
    if (this.#listedEpoch !== this.#arbiter.epoch) this.#listing ??= this.#listEndpoints()
  }

  #permittedNodes(): ReadonlySet<string> {
    // The cache may still show the marked Pods of a released node as ready.
    if (this.#listedEpoch !== this.#arbiter.epoch) return new Set()
    return this.#arbiter.permittedNodes()
  }

  async #listEndpoints(): Promise<void> {
    const { epoch } = this.#arbiter
    await this.#informer.refresh()
    this.#listedEpoch = epoch
    this.#listing = undefined
    this.#update()
  }

  #findStranded(dead: ReadonlySet<string>): readonly StrandedPod[] {
    const silent = new Set([...this.#options.hosts.silent(), ...this.#arbiter.claimedNodes()])
    return strandedPods(this.#endpoints.slices(), { dead, silent, isServed: this.#served() })
  }

  /** Drops queued patches for Pods that are no longer stranded: another controller has patched them, or a Service needs them. */
  #dropObsolete(stranded: readonly StrandedPod[]): void {
    const strandedUids = new Set(stranded.map(({ uid }) => uid))
    for (const { pods } of this.#hostOutages.values())
      for (const uid of pods)
        if (!strandedUids.has(uid) && this.#marker.isQueued(uid)) {
          this.#marker.drop(uid)
          pods.delete(uid)
        }
  }

  /** Returns the Pods whose patch is due, and schedules an update for the numbered Pods that must wait. */
  #due(stranded: readonly StrandedPod[]): readonly StrandedPod[] {
    const due: StrandedPod[] = []
    for (const pod of stranded) {
      const outage = this.#hostOutages.get(pod.node)
      if (!outage || outage.pods.has(pod.uid)) continue
      const waitMs = isNumbered(pod) ? outage.at + numberedDelayMs - this.#options.clock.now() : 0
      if (waitMs > 0) this.#batch.within(waitMs)
      else due.push(pod)
    }
    return due
  }

  #enqueue(due: readonly StrandedPod[]): void {
    const queued = new Map<string, number>()
    // Shuffled, so that concurrent controllers start with different Pods.
    for (const pod of shuffled(due, this.#options.random)) {
      const outage = this.#hostOutages.get(pod.node)
      if (!outage) continue
      if (!outage.reported.has(pod.uid)) queued.set(pod.node, (queued.get(pod.node) ?? 0) + 1)
      outage.pods.add(pod.uid)
      outage.reported.add(pod.uid)
      this.#marker.mark(pod)
    }
    for (const [node, pods] of queued) {
      this.#log.warn({ node, pods }, 'node is down: marking its Pods not ready')
      this.#recorder.record({
        about: { apiVersion: 'v1', kind: 'Node', name: node, uid: node },
        type: 'Warning',
        reason: eventReasons.hostDead,
        message: `the host is down: Services send no new connections to ${pods} of its Pods`,
      })
    }
  }

  /** Returns a predicate for the Services that are in scope. */
  #served(): (service: string) => boolean {
    const { scope = 'load-balancers', source } = this.#options
    if (scope === 'all') return () => true
    const { services } = source.current()
    const served = new Set(services.filter(service => this.#isOurs(service)).map(serviceKey))
    return service => served.has(service)
  }

  #isOurs(service: Service): boolean {
    return notOurs(service, this.#options) === undefined
  }

  #onFailing(error: CarillonError, attempts: number): void {
    const { code, message } = error
    if (this.#outages.failed('endpointslices', error, attempts, this.#informer.synced))
      this.#log.warn({ code, message }, 'Pod failover is unavailable: cannot watch EndpointSlices')
  }
}

function shuffled<T>(list: readonly T[], random: () => number): readonly T[] {
  const keyed = list.map(item => [random(), item] as const)
  return keyed.sort(([a], [b]) => a - b).map(([, item]) => item)
}
