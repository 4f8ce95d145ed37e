import { ConfigTracker, PoolGauges } from '@carillon/core/unstable'
import {
  Allocator,
  type ClassOptions,
  type Config,
  ConfigParser,
  emptySnapshot,
  type FetchedAddresses,
  type NodeAddresses,
  type Problem,
  RecentAddresses,
  type Service,
  type Snapshot,
  type UsedAddresses,
} from '@carillon/model'
import { nodeAddresses, serviceKey } from '@carillon/model/unstable'
import {
  type Clock,
  type Counter,
  type Logger,
  type Metrics,
  noMetrics,
  silentLogger,
} from '@carillon/runtime'
import { cooldownFactor, Debounce, sameList } from '@carillon/runtime/unstable'
import { causeOf } from '../causes.ts'
import type { Client } from '../client/client.ts'
import type { OwnerReference } from '../client/object.ts'
import { AssignmentEvents } from '../events/assignment-events.ts'
import { aboutService } from '../events/event-draft.ts'
import { EventRecorder } from '../events/event-recorder.ts'
import { ExternalIpEvents } from '../events/external-ip-events.ts'
import { eventReasons } from '../events/reasons.ts'
import type { Ipam } from '../ipam/ipam.ts'
import { IpamAddresses } from '../ipam/ipam-addresses.ts'
import type { LeaderElection, LeaderElectionStatus } from '../lease/leader-election.ts'
import { waitForFirstReports } from '../source/first-reports.ts'
import type { KubernetesSource, SourceStatus } from '../source/kubernetes-source.ts'
import { ConfigurationStateWriter } from '../writers/configuration-state-writer.ts'
import { PoolStatusWriter } from '../writers/pool-status-writer.ts'
import { ServiceStatusWriter } from '../writers/service-status-writer.ts'
import type { WriterOptions, WriterStatus } from '../writers/write-queue.ts'
import { DhcpAddresses } from './dhcp-addresses.ts'
import { Leadership } from './leadership.ts'
import { releasedAddresses } from './released-addresses.ts'
import { ReplacedPools } from './replaced-pools.ts'
import { type PublishedStatus, StatusPublisher } from './status-publisher.ts'
import { unassignableAddresses } from './unassignable-addresses.ts'

/** Options of a `Controller`. */
export interface ControllerOptions extends ClassOptions {
  readonly client: Client
  /** The namespace of Carillon, where the resources are. */
  readonly namespace: string
  /**
   * Must watch at least Services, Namespaces and IPAddressPools. If it also watches Nodes, no Service is
   * assigned a node's IP. The controller starts the source but does not close it.
   */
  readonly source: KubernetesSource
  /** Elects the controller that allocates. The controller starts the election, and leaves it on close. */
  readonly election: LeaderElection
  readonly clock: Clock
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log?: Logger
  readonly metrics?: Metrics
  /**
   * How long a released IP is withheld from other Services, in milliseconds, because ARP and DNS caches may
   * still point clients to it. The IP is reused immediately if no other IP is free.
   * @default 300000
   */
  readonly addressReuseDelayMs?: number
  /**
   * Another project's objects in whose status the allocations are also published.
   * @default none
   */
  readonly alsoPublishedIn?: PublishedStatus
  /**
   * Allocates the IPs of pools with the annotation `carillon.io/addresses-from: ipam`. The controller does
   * not close the IPAM.
   * @default such pools assign no IPs
   */
  readonly ipam?: ControllerIpam
  /** Owner of the controller's ConfigurationState, usually the Pod. */
  readonly owner?: OwnerReference
}

/** The IPAM of a controller. */
export interface ControllerIpam {
  readonly ipam: Ipam
  /** Identifies this cluster's records in the IPAM. Lower case, and unique among clusters: `prod`. */
  readonly cluster: string
}

/** Status of a controller. */
export interface ControllerStatus {
  readonly leader: LeaderElectionStatus
  /** Whether this controller is the leader and has read the current state of the cluster. */
  readonly allocating: boolean
  /** `stale`: some pools are invalid. The last valid version of each stays active, or else its valid parts. */
  readonly configuration: 'loading' | 'valid' | 'stale' | 'invalid'
  readonly problems: readonly Problem[]
  readonly source: SourceStatus
  readonly writers: readonly WriterStatus[]
}

const defaultReuseDelayMs = 300_000

/** Minimum time before an unused IP is released in the IPAM, in milliseconds: speakers announce it for a moment longer. */
const minIdleMs = 10_000

const withoutIpam: FetchedAddresses = {
  services: new Map(),
  failureOf: () => 'no IPAM is configured: set --ipam-url on the controllers',
}

/** The Lease annotation that passes recently released IPs to the next leader. */
const recentAnnotation = 'carillon.io/recent-addresses'

/**
 * Assigns LoadBalancer IPs to the Services of a cluster, and writes the status of Services and pools. Only
 * the leader allocates and writes. Standby controllers keep watching, so that they can take over immediately.
 */
export class Controller implements AsyncDisposable {
  readonly #options: ControllerOptions
  readonly #log: Logger
  readonly #parser = new ConfigParser()
  readonly #configuration: ConfigTracker
  readonly #services: ServiceStatusWriter
  readonly #pools: PoolStatusWriter
  readonly #state: ConfigurationStateWriter
  readonly #recorder: EventRecorder
  readonly #publisher: StatusPublisher | undefined
  readonly #gauges: PoolGauges
  readonly #updates: Counter
  readonly #failures: Counter
  readonly #events: AssignmentEvents
  readonly #externalIps: ExternalIpEvents
  readonly #recent: RecentAddresses
  #poolsWithStatus: Snapshot['pools'] = []
  /** The Services of the last snapshot. */
  #lastServices: readonly Service[] = []
  readonly #replacedPools: ReplacedPools
  readonly #leadership: Leadership
  readonly #dhcp = new DhcpAddresses()
  #allocator: Allocator | undefined
  #unassignable: UsedAddresses | undefined
  /** Set while this controller is the leader. */
  #ipamAddresses: IpamAddresses | undefined
  #nodeAddresses: NodeAddresses | undefined
  #closed = false
  readonly #changes: Debounce
  /** End of the cooldown after the last reconcile. Changes are batched until then. */
  #cooldownUntil = 0

  constructor(options: ControllerOptions) {
    const { client, namespace, clock, random, source, election, owner } = options
    this.#options = options
    this.#log = options.log ?? silentLogger
    const metrics = options.metrics ?? noMetrics
    const writer: WriterOptions = {
      clock,
      random,
      log: this.#log,
      metrics,
      mayWrite: () => election.leading && this.#allocator !== undefined,
    }
    this.#services = new ServiceStatusWriter({
      ...writer,
      client,
      versionOf: service => source.versionOf('services', service),
      left: (service, addresses) => this.#warnOfCompetingWriter(service, addresses),
    })
    this.#pools = new PoolStatusWriter({ ...writer, client, namespace })
    this.#state = new ConfigurationStateWriter({
      ...writer,
      client,
      namespace,
      component: { type: 'controller' },
      ...(owner ? { owner } : {}),
    })
    this.#recorder = new EventRecorder({ ...writer, client, component: 'metallb-controller' })
    const { alsoPublishedIn } = options
    this.#publisher = alsoPublishedIn && new StatusPublisher(alsoPublishedIn, { ...writer, client })
    this.#events = new AssignmentEvents(this.#recorder)
    this.#externalIps = new ExternalIpEvents(this.#recorder)
    this.#gauges = new PoolGauges(metrics)
    // A missing permission may be permanent, so it does not count as a failing watch; the kind is still
    // relisted periodically.
    const isWatchHealthy = (): boolean =>
      source.status().kinds.every(({ failing }) => !failing || causeOf(failing.error.code) === 'kind')
    this.#changes = new Debounce(clock, () => this.#reconcile())
    this.#replacedPools = new ReplacedPools(clock, isWatchHealthy, () => this.#reconcile())
    this.#recent = new RecentAddresses({
      delayMs: options.addressReuseDelayMs ?? defaultReuseDelayMs,
      now: () => clock.date().getTime(),
    })
    this.#configuration = new ConfigTracker(this.#log, metrics)
    this.#leadership = new Leadership({
      source,
      election,
      clock,
      log: this.#log,
      kinds: ['services', 'namespaces', 'pools', 'nodes'],
      begin: () => this.#startLeading(),
      end: () => this.#stopLeading(),
    })
    this.#updates = metrics.counter('metallb_k8s_client_updates_total', 'Allocations computed')
    this.#failures = metrics.counter('metallb_k8s_client_update_errors_total', 'Allocations that failed')
  }

  /** Resolves once the source has synced. Allocation starts only when this controller is elected leader. */
  async start(): Promise<void> {
    const { source } = this.#options
    source.events.on('snapshot:changed', this.#onChange)
    await source.start()
    await waitForFirstReports(source, this.#options.clock)
    if (this.#closed) return
    this.#leadership.start()
    this.#reconcile()
  }

  status(): ControllerStatus {
    const { source, election } = this.#options
    const { config, problems } = this.#configuration
    const broken = problems.some(({ severity }) => severity === 'error')
    return {
      leader: election.status(),
      allocating: this.#allocating,
      configuration: config ? (broken ? 'stale' : 'valid') : broken ? 'invalid' : 'loading',
      problems,
      source: source.status(),
      writers: this.#writers.map(writer => writer.status()),
    }
  }

  /** Resolves when nothing is left to be written. */
  async idle(): Promise<void> {
    await Promise.all(this.#writers.map(writer => writer.idle()))
  }

  /** Stops the controller and releases the Lease. Same as `await using`. */
  close(): Promise<void> {
    return this[Symbol.asyncDispose]()
  }

  /** Releases the Lease, so that another controller takes over immediately. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    const { source, election } = this.#options
    source.events.off('snapshot:changed', this.#onChange)
    this.#changes.cancel()
    this.#leadership.stop()
    await Promise.allSettled(this.#writers.map(writer => writer[Symbol.asyncDispose]()))
    await election.leave()
  }

  get #writers() {
    return [
      this.#services,
      this.#pools,
      this.#state,
      this.#recorder,
      ...(this.#publisher ? [this.#publisher] : []),
    ]
  }

  get #allocating(): boolean {
    return this.#allocator !== undefined && this.#options.election.leading
  }

  #startLeading(): void {
    const { election, loadBalancerClass, alsoUnclassed = false } = this.#options
    this.#events.reset()
    this.#recent.read(election.noted(recentAnnotation) ?? '')
    this.#allocator = new Allocator({
      recentAddresses: this.#recent,
      alsoUnclassed,
      ...(loadBalancerClass === undefined ? {} : { loadBalancerClass }),
    })
    this.#ipamAddresses = this.#openIpam()
    for (const writer of this.#writers) writer.resume()
    this.#reconcile()
  }

  #openIpam(): IpamAddresses | undefined {
    const {
      ipam,
      clock,
      random,
      metrics = noMetrics,
      addressReuseDelayMs = defaultReuseDelayMs,
    } = this.#options
    return (
      ipam &&
      new IpamAddresses({
        ...ipam,
        clock,
        random,
        log: this.#log,
        metrics,
        idleMs: Math.max(addressReuseDelayMs, minIdleMs),
        changed: this.#onChange,
        conflict: (key, message) =>
          this.#warn(
            this.#allocator?.service(key),
            `the Service keeps its IP, but the IP cannot be recorded in the IPAM: ${message}`,
          ),
      })
    )
  }

  #stopLeading(): void {
    this.#replacedPools.reset()
    this.#allocator = undefined
    this.#ipamAddresses?.[Symbol.dispose]()
    this.#ipamAddresses = undefined
    // Only the leader may export the pool gauges: MetalLB's alerts match them by pool alone.
    this.#gauges.follow([])
    for (const writer of this.#writers) writer.hold()
  }

  /** Reconciles now, or after the cooldown, which batches changes while thousands of Services are being assigned IPs. */
  readonly #onChange = (): void => {
    const cooldownMs = this.#cooldownUntil - this.#options.clock.now()
    if (cooldownMs > 0) this.#changes.within(cooldownMs)
    else this.#changes.now()
  }

  /** Allocates from the newest snapshot. Never throws: after an error the last allocation stays. */
  readonly #reconcile = (): void => {
    if (this.#closed) return
    const { clock } = this.#options
    const from = clock.now()
    this.#updates.inc()
    try {
      this.#allocate(this.#options.source.current())
    } catch (error) {
      this.#failures.inc()
      this.#log.error({ err: error }, 'allocation failed: Services keep their current IPs')
    }
    this.#cooldownUntil = clock.now() + cooldownFactor * (clock.now() - from)
  }

  #allocate(snapshot: Snapshot): void {
    const config = this.#parse(snapshot)
    const { services, namespaces, pools, nodes, prefixes, expiredPrefixes } = snapshot
    // Standby controllers track released IPs too, including IPs that another writer removed: the leader may
    // fail before it restores an IP or stores it in the Lease.
    for (const [key, addresses] of releasedAddresses(this.#lastServices, services))
      this.#recent.add(key, addresses)
    this.#lastServices = services
    if (!this.#allocator || !this.#options.election.leading) return
    if (this.#replacedPools.shouldWait(config.pools, services)) return
    this.#nodeAddresses = nodeAddresses(nodes, [], this.#nodeAddresses)
    const usedAddresses = unassignableAddresses(snapshot, this.#unassignable)
    this.#unassignable = usedAddresses
    const allocation = this.#allocator.update({
      services,
      namespaces,
      config,
      nodeAddresses: this.#nodeAddresses,
      ...(usedAddresses && { usedAddresses }),
      fetchedAddresses: this.#dhcp.update(
        snapshot,
        config.pools,
        this.#ipamAddresses?.fetched ?? withoutIpam,
      ),
      ...(prefixes && { prefixes }),
      ...(expiredPrefixes && { expiredPrefixes }),
    })
    this.#services.reconcile(services, allocation.services, allocation.changed)
    this.#pools.reconcile(this.#storedPools(pools), allocation.pools)
    this.#publisher?.reconcile(allocation)
    this.#state.reconcile(this.#configuration.problems)
    this.#gauges.follow(allocation.pools)
    const { changed, services: assignments } = allocation
    this.#events.record(changed, key => this.#allocator?.service(key), assignments)
    this.#externalIps.record(services, config.pools)
    this.#options.election.note(recentAnnotation, String(this.#recent) || undefined)
    this.#ipamAddresses?.update({
      allocation,
      services,
      pools: config.pools,
      hostAddresses: [...this.#nodeAddresses.keys(), ...(usedAddresses?.keys() ?? [])],
    })
  }

  #warnOfCompetingWriter(service: Service, addresses: readonly string[]): void {
    const message = `another load balancer keeps writing ${addresses.join(' and ')} to the status of this Service, so Carillon stopped writing it: give each load balancer its own loadBalancerClass (for Carillon, --lb-class)`
    this.#warn(service, message)
  }

  #warn(service: Service | undefined, message: string): void {
    if (!service) return
    this.#log.warn({ service: serviceKey(service) }, message)
    this.#recorder.record({
      about: aboutService(service),
      type: 'Warning',
      reason: eventReasons.allocationFailed,
      message,
    })
  }

  /** The pools that exist as IPAddressPools. Pools translated from another kind have no status to write. */
  #storedPools(pools: Snapshot['pools']): Snapshot['pools'] {
    const stored = pools.filter(pool => this.#options.source.versionOf('pools', pool) !== undefined)
    if (!sameList(stored, this.#poolsWithStatus)) this.#poolsWithStatus = stored
    return this.#poolsWithStatus
  }

  /** Only pools matter here: errors of a BGPPeer are reported by the speakers. */
  #parse({ pools, services, problems }: Snapshot): Config {
    const { kind: otherPools } = this.#options.alsoPublishedIn?.type ?? {}
    const poolProblems = problems.filter(({ kind }) => kind === 'IPAddressPool' || kind === otherPools)
    const parsed = this.#parser.parse({ ...emptySnapshot, pools, services, problems: poolProblems })
    this.#configuration.update(parsed.config, parsed.problems)
    return parsed.config
  }
}
