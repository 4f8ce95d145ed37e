import type { LeaseStatus, Source } from '@carillon/core'
import { dhcpLeaseStatus, mayBeNodeMac } from '@carillon/core/unstable'
import { Lease } from '@carillon/dhcp'
import type { IPAddressPool, ReportedLease, Service } from '@carillon/model'
import { addressesFromAnnotation, poolOf } from '@carillon/model/unstable'
import type { Clock, Family, Link, Logger, Network } from '@carillon/runtime'
import { familyOf, tryParseAddress } from '@carillon/runtime'
import { definedFields, localAddressFor } from '@carillon/runtime/unstable'
import { currentLeases, leaseNames, leaseText } from '../source/dhcp-lease-reports.ts'
import { type DhcpLeaseRequest, isInPool, wantedAddress } from './wanted-address.ts'

/** Options of `ServiceDhcpLeases`. */
export interface ServiceDhcpLeasesOptions {
  readonly node: string
  readonly source: Pick<Source, 'current' | 'events'>
  readonly network: Network
  readonly clock: Clock
  /** 0 <= x < 1 */
  readonly random: () => number
  readonly log: Logger
  /** The interfaces of this node. */
  readonly links: () => readonly Link[]
  /** Publishes this node's leases, formatted by `leaseText`, to the controller and the other speakers. */
  readonly report: (leases: readonly string[]) => void
  /** Records a warning on a Service. */
  readonly warn: (service: Service, message: string) => void
}

/** A lease of this node. */
interface HeldDhcpLease {
  readonly lease: Lease
  /** When the lease was granted, or when this node found that it has none. */
  from: Date
  /** Expiry of the most recent lease. */
  until: Date | undefined
}

/** Fraction of the lease time after which an unrenewed lease is taken over, as its speaker may be down. */
const takeoverFraction = 3 / 4

/** Random delay per node before requesting a lease, in milliseconds, so that usually only one speaker does. */
const jitterPerNodeMs = 100

/** Maximum timer delay in milliseconds; Node's timers overflow after 24 days. */
const maxTimerMs = 86_400_000

/** When other speakers take over a lease, in milliseconds since the epoch. */
const dueAt = ({ from, leased }: ReportedLease): number =>
  leased ? from.getTime() + takeoverFraction * (leased.until.getTime() - from.getTime()) : 0

const fromDhcp = ({ metadata }: IPAddressPool): boolean =>
  metadata.annotations[addressesFromAnnotation] === 'dhcp'

/** The address families that the Service wants and the pool provides. */
const familiesOf = ({ spec: { ipFamilies } }: Service, { spec }: IPAddressPool): readonly Family[] =>
  ([4, 6] as const).filter(
    family =>
      (ipFamilies.length === 0 || ipFamilies.includes(`IPv${family}`)) &&
      spec.addresses.some(text => text.includes(':') === (family === 6)),
  )

/** The interface on the pool's subnet; undefined to use the default route. */
function linkOf({ spec }: IPAddressPool, family: Family, links: readonly Link[]): string | undefined {
  const first = spec.addresses
    .map(text => text.split(/[-/]/)[0]?.trim() ?? '')
    .find(text => tryParseAddress(text) && familyOf(text) === family)
  return first === undefined ? undefined : localAddressFor(first, links)?.link.name
}

/**
 * Leases addresses from DHCP servers for Services in pools with `addresses-from: dhcp`.
 *
 * There is no election. Every speaker reports its leases and sees the reports of the other speakers. A
 * speaker leaves a lease alone while another speaker renews it in time. If a lease is missing or overdue,
 * each speaker starts a DHCP client after a random delay, and closes it again when another speaker's report
 * wins.
 */
export class ServiceDhcpLeases implements AsyncDisposable {
  readonly #options: ServiceDhcpLeasesOptions
  readonly #held = new Map<string, HeldDhcpLease>()
  /** Names of the leases that are being opened. */
  readonly #opening = new Set<string>()
  /** For each lease that no other speaker renews, when this speaker starts (or started) requesting it. */
  readonly #startTimes = new Map<string, number>()
  /** The winning report for each lease name. It is kept after the reporting speaker has disappeared. */
  #known = new Map<string, ReportedLease>()
  #cancel: () => void = () => {}
  #isClosed = false

  constructor(options: ServiceDhcpLeasesOptions) {
    this.#options = options
  }

  /** Call before this speaker reports anything, so that the previous speaker's report on this node is read first. */
  start(): void {
    this.#options.source.events.on('snapshot:changed', this.#reconcile)
    this.#reconcile()
  }

  status(): readonly LeaseStatus[] {
    return [...this.#held].map(([name, { lease }]) => dhcpLeaseStatus(name, lease))
  }

  readonly #reconcile = (): void => {
    if (this.#isClosed) return
    const { source, clock, node, random } = this.#options
    const snapshot = source.current()
    const wanted = this.#wanted()
    if (wanted.size + this.#startTimes.size === 0) return
    this.#mergeReports(snapshot.leases ?? [])
    for (const name of this.#known.keys()) if (!wanted.has(name)) this.#known.delete(name)
    const now = clock.date().getTime()
    const due: number[] = []
    for (const [name, request] of wanted) {
      const known = this.#known.get(name)
      if (known && known.node !== node && now < dueAt(known)) {
        this.#drop(name)
        due.push(dueAt(known))
      } else if (!this.#held.has(name)) {
        const startAt = this.#startTimes.get(name) ?? now + random() * jitterPerNodeMs * snapshot.nodes.length
        this.#startTimes.set(name, startAt)
        if (startAt <= now) void this.#open(name, request)
        else due.push(startAt)
      }
    }
    for (const name of this.#startTimes.keys()) if (!wanted.has(name)) this.#drop(name)
    this.#report()
    this.#cancel()
    if (due.length > 0)
      this.#cancel = clock.after(Math.min(maxTimerMs, ...due.map(at => at - now)), this.#reconcile)
  }

  #mergeReports(reports: readonly ReportedLease[]): void {
    this.#known = new Map(currentLeases([...this.#known.values(), ...reports]))
  }

  /** The leases that Services need, by lease name. */
  #wanted(): ReadonlyMap<string, DhcpLeaseRequest> {
    const { pools, services } = this.#options.source.current()
    const ours = new Map(pools.filter(fromDhcp).map(pool => [pool.metadata.name, pool]))
    const wanted = new Map<string, DhcpLeaseRequest>()
    if (ours.size === 0) return wanted
    for (const service of services) {
      const pool = ours.get(poolOf(service) ?? '')
      for (const family of pool ? familiesOf(service, pool) : []) {
        for (const [place, name] of leaseNames(service, family).entries())
          if (pool && !wanted.has(name)) wanted.set(name, { service, pool, family, place })
      }
    }
    return wanted
  }

  /** The addresses that Services hold, or are about to get, through leases other than `name`. */
  #taken(name: string, family: Family): ReadonlySet<string> {
    const { services } = this.#options.source.current()
    return new Set([
      ...services
        .filter(service => !leaseNames(service, family).includes(name))
        .flatMap(({ status }) => status.loadBalancer.ingress.map(({ ip }) => ip)),
      ...[...this.#known].flatMap(([other, { leased }]) => (other !== name && leased?.address) || []),
    ])
  }

  /**
   * Whether to accept an offered address. A server that offers another Service's address has lost its lease
   * database and could give that address to any client. This speaker then rejects the offer and renews the
   * other lease immediately, even if another speaker holds it.
   */
  #accept(name: string, family: Family, address: string): boolean {
    if (this.#leavesPool(name, address)) return false
    if (!this.#taken(name, family).has(address)) return true
    for (const [other, known] of this.#known)
      if (known.leased?.address === address) {
        this.#drop(other)
        this.#known.set(other, { ...known, node: this.#options.node })
      }
    this.#reconcile()
    return false
  }

  /** The address of a lease that has not expired, whichever speaker renews it. */
  #unexpired(name: string): string | undefined {
    const { leased } = this.#known.get(name) ?? {}
    return leased && leased.until > this.#options.clock.date() ? leased.address : undefined
  }

  /**
   * Whether an address outside the pool would replace an unexpired lease inside it. A single node that is moved to another
   * network must not take the IP away from the Service.
   */
  #leavesPool(name: string, address: string): boolean {
    const pool = this.#wanted().get(name)?.pool
    const current = this.#unexpired(name)
    return pool !== undefined && current !== undefined && isInPool(current, pool) && !isInPool(address, pool)
  }

  /**
   * Whether the device that replies to a probe may be a node that announces the address for this lease. A Service keeps
   * the IP of an expired lease in its status while the controller or the whole cluster is down.
   */
  async #isAnnouncer(name: string, mac: string, address: string): Promise<boolean> {
    const { source, node, network, links } = this.#options
    const { services, nodes } = source.current()
    const isInStatus = services.some(
      service =>
        service.status.loadBalancer.ingress.some(({ ip }) => ip === address) &&
        leaseNames(service, familyOf(address)).includes(name),
    )
    const others = nodes.filter(({ metadata }) => metadata.name !== node)
    return isInStatus && mayBeNodeMac(mac, others, localAddressFor(address, links())?.link, network)
  }

  async #open(name: string, wanted: DhcpLeaseRequest): Promise<void> {
    if (this.#opening.has(name)) return
    this.#opening.add(name)
    const { source, network, clock, random, log, links } = this.#options
    // Clusters may share a network, and have Services of the same name.
    const cluster = source.current().namespaces.find(({ metadata }) => metadata.name === 'kube-system')
    const known = this.#known.get(name)
    const { service, pool, family } = wanted
    const { metadata } = service
    try {
      const lease = await Lease.open({
        family,
        identifier: ['carillon', cluster?.metadata.uid ?? '', name].join('/'),
        hostName: `${metadata.name}-${metadata.namespace}`.slice(0, 63),
        network,
        clock,
        random,
        log,
        accept: address => this.#accept(name, family, address),
        isAnnounced: address => address === this.#unexpired(name),
        isPeer: (mac, address) => this.#isAnnouncer(name, mac, address),
        ...(known?.leased && {
          last: { ...known.leased, prefixLength: 32 },
          // While the server is down, speakers take the lease over from each other, and none holds it until its own T2.
          isOverdue: clock.date().getTime() >= dueAt(known),
        }),
        ...definedFields({
          interface: linkOf(pool, family, links()),
          wanted: wantedAddress(name, wanted, this.#taken(name, family)),
        }),
      })
      if (this.#isClosed || !this.#startTimes.has(name)) return await lease.close()
      const held: HeldDhcpLease = { lease, from: clock.date(), until: undefined }
      this.#held.set(name, held)
      lease.events.on('lease:changed', () => this.#changed(name, held))
      lease.events.on('lease:failing', () => this.#failing(name, held))
    } catch (error) {
      log.warn({ err: error, lease: name }, 'no address can be leased')
    } finally {
      this.#opening.delete(name)
    }
  }

  #drop(name: string): void {
    this.#startTimes.delete(name)
    void this.#held.get(name)?.lease.close()
    this.#held.delete(name)
  }

  #changed(name: string, held: HeldDhcpLease): void {
    const { clock, node } = this.#options
    const { current } = held.lease
    const now = clock.date()
    // The expiry timer may fire slightly before the wall clock reaches the expiry.
    held.from = !current && held.until && held.until > now ? held.until : now
    held.until = current?.until
    this.#mergeReports([{ node, name, from: held.from, ...(current && { leased: current }) }])
    this.#reconcile()
  }

  #failing(name: string, held: HeldDhcpLease): void {
    const { current } = held.lease
    if (!current) {
      this.#changed(name, held)
      return
    }
    const { address, until } = current
    const message = `no DHCP server renews the lease of ${address}: the Service loses it at ${until.toISOString()}; check that the server is running`
    for (const service of this.#options.source.current().services)
      if (leaseNames(service, familyOf(address)).includes(name)) this.#options.warn(service, message)
  }

  #report(): void {
    this.#options.report(
      [...this.#held].flatMap(([name, { lease, from }]) =>
        lease.current || lease.isFailing
          ? leaseText({ name, from, ...(lease.current && { leased: lease.current }) })
          : [],
      ),
    )
  }

  /** Does not release the leases: the remaining speakers take them over. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#cancel()
    this.#options.source.events.off('snapshot:changed', this.#reconcile)
    await Promise.all([...this.#held.values()].map(({ lease }) => lease.close()))
  }
}
