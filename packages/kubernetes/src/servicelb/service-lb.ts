import type { Assignment, ClassOptions } from '@carillon/model'
import { serviceKey } from '@carillon/model/unstable'
import { type Clock, type Logger, type Metrics, noMetrics, silentLogger } from '@carillon/runtime'
import { sameList } from '@carillon/runtime/unstable'
import type { Client } from '../client/client.ts'
import { Leadership } from '../controller/leadership.ts'
import { AssignmentEvents } from '../events/assignment-events.ts'
import { EventRecorder } from '../events/event-recorder.ts'
import type { LeaderElection, LeaderElectionStatus } from '../lease/leader-election.ts'
import type { KubernetesSource, SourceStatus } from '../source/kubernetes-source.ts'
import type { KindName } from '../source/watched-kind.ts'
import { ServiceStatusWriter } from '../writers/service-status-writer.ts'
import type { WriterStatus } from '../writers/write-queue.ts'
import { AnnotationWriter } from './annotation-writer.ts'
import { FinalizerRemover } from './finalizer-remover.ts'
import { type HostPortPod, HostPorts, hostPortPods } from './host-ports.ts'
import { IpvsDetector } from './ipvs-detector.ts'
import { K3sDaemonSets } from './k3s-daemon-sets.ts'
import { NodeBalancer } from './node-balancer.ts'
import { RelatedObjects } from './related-objects.ts'

/** The kinds that a `ServiceLB` reads; pass them as the source's `kinds`. */
export const serviceLBKinds: readonly KindName[] = ['services', 'nodes', 'endpointSlices']

/** Options of a `ServiceLB`. */
export interface ServiceLBOptions extends ClassOptions {
  readonly client: Client
  /** Must watch at least `serviceLBKinds`. The `ServiceLB` starts the source but does not close it. */
  readonly source: KubernetesSource
  /** Elects the process that writes. The `ServiceLB` starts the election, and leaves it on close. */
  readonly election: LeaderElection
  readonly clock: Clock
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log?: Logger
  readonly metrics?: Metrics
}

/** Status of a `ServiceLB`. */
export interface ServiceLBStatus {
  readonly leader: LeaderElectionStatus
  readonly source: SourceStatus
  readonly writers: readonly WriterStatus[]
  /** The DaemonSets of K3s ServiceLB; absent if there are none. While any exists, Services without a class are left to K3s. */
  readonly k3sDaemonSets?: readonly string[]
  /**
   * The objects that indicate kube-proxy's IPVS mode, such as `ConfigMap kube-system/kube-proxy`; absent if
   * there are none. In that mode, no IPs are published in a cluster with several nodes.
   */
  readonly ipvs?: readonly string[]
  /** Each Service with its IPs, and the reason for any problem. */
  readonly services: readonly {
    readonly service: string
    readonly addresses: readonly string[]
    readonly reason?: string
  }[]
}

/** Publishes the addresses of nodes in the status of Services, and keeps them up to date. */
export class ServiceLB implements AsyncDisposable {
  readonly #options: ServiceLBOptions
  readonly #writer: ServiceStatusWriter
  readonly #recorder: EventRecorder
  readonly #leadership: Leadership
  readonly #events: AssignmentEvents
  readonly #k3s: K3sDaemonSets
  readonly #ipvs: IpvsDetector
  readonly #finalizers: FinalizerRemover
  readonly #pods: RelatedObjects<HostPortPod>
  readonly #annotations: AnnotationWriter
  #hostPorts = new HostPorts()
  #services: ReadonlyMap<string, Assignment> = new Map()
  /** Set while this process is the leader and has read the current state of the cluster. */
  #balancer: NodeBalancer | undefined
  #closed = false

  constructor(options: ServiceLBOptions) {
    const { client, source, election, clock, random, log = silentLogger, metrics = noMetrics } = options
    this.#options = options
    const mayWrite = (): boolean => election.leading && this.#balancer !== undefined
    const common = { client, clock, random, log, metrics, mayWrite }
    this.#writer = new ServiceStatusWriter({
      ...common,
      versionOf: service => source.versionOf('services', service),
    })
    this.#recorder = new EventRecorder({ ...common, component: 'carillon-servicelb' })
    this.#events = new AssignmentEvents(this.#recorder)
    this.#k3s = new K3sDaemonSets({ ...common, changed: this.#update })
    this.#ipvs = new IpvsDetector({ ...common, changed: this.#update })
    this.#finalizers = new FinalizerRemover({ ...options, ...common, changed: this.#update })
    this.#annotations = new AnnotationWriter(common)
    const changed = (): void => {
      this.#hostPorts = new HostPorts(this.#pods.current())
      this.#update()
    }
    this.#pods = new RelatedObjects({ ...common, changed }, hostPortPods)
    this.#leadership = new Leadership({
      source,
      election,
      clock,
      log,
      kinds: serviceLBKinds,
      begin: () => this.#startLeading(),
      end: () => this.#stopLeading(),
    })
  }

  /** Resolves once all watches have synced. */
  async start(): Promise<void> {
    const { source } = this.#options
    source.events.on('snapshot:changed', this.#update)
    const related = [this.#k3s, this.#ipvs, this.#finalizers, this.#pods]
    await Promise.all([source.start(), ...related.map(part => part.start())])
    if (!this.#closed) this.#leadership.start()
  }

  status(): ServiceLBStatus {
    const { source, election } = this.#options
    const k3sDaemonSets = this.#k3s.names()
    const ipvs = this.#ipvs.names()
    return {
      leader: election.status(),
      source: source.status(),
      writers: [this.#writer, this.#recorder, this.#finalizers, this.#annotations].map(part => part.status()),
      ...(k3sDaemonSets.length > 0 && { k3sDaemonSets }),
      ...(ipvs.length > 0 && { ipvs }),
      services: Array.from(this.#services, ([service, { addresses, reason }]) => ({
        service,
        addresses,
        ...(reason && { reason: reason.message }),
      })),
    }
  }

  /** Resolves when nothing is left to be written. */
  async idle(): Promise<void> {
    await Promise.all(
      [this.#writer, this.#recorder, this.#finalizers, this.#annotations].map(part => part.idle()),
    )
  }

  /** Stops writing and releases the Lease. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** The published IPs stay in the status of the Services. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    const { source, election } = this.#options
    source.events.off('snapshot:changed', this.#update)
    this.#leadership.stop()
    await Promise.allSettled(
      [
        this.#writer,
        this.#recorder,
        this.#finalizers,
        this.#k3s,
        this.#ipvs,
        this.#pods,
        this.#annotations,
      ].map(part => part[Symbol.asyncDispose]()),
    )
    await election.leave()
  }

  #startLeading(): void {
    this.#balancer = new NodeBalancer(this.#options)
    this.#writer.resume()
    this.#recorder.resume()
    this.#update()
  }

  #stopLeading(): void {
    this.#balancer = undefined
    this.#services = new Map()
    this.#events.reset()
    this.#writer.hold()
    this.#recorder.hold()
    this.#finalizers.hold()
    this.#annotations.hold()
  }

  readonly #update = (): void => {
    const { source, election } = this.#options
    if (!this.#balancer || !election.leading) return
    const snapshot = source.current()
    const k3sServes = this.#k3s.names().length > 0
    // IPVS mode is harmless with a single node, which owns the IP anyway.
    const refusal = snapshot.nodes.length > 1 ? this.#ipvs.refusal() : undefined
    const input = { ...snapshot, k3sServes, hostPorts: this.#hostPorts, refusal }
    const { services, changed, nodesOf } = this.#balancer.update(input)
    this.#finalizers.reconcile(snapshot, k3sServes)
    this.#annotations.reconcile(snapshot.services, service => {
      const key = serviceKey(service)
      const published = service.status.loadBalancer.ingress.map(({ ip }) => ip)
      return sameList(published, services.get(key)?.addresses ?? []) ? nodesOf(key) : undefined
    })
    this.#services = services
    this.#writer.reconcile(snapshot.services, services, changed)
    if (changed.length === 0) return
    const present = new Map(snapshot.services.map(service => [serviceKey(service), service]))
    this.#events.record(changed, key => present.get(key), services)
  }
}
