import { Allocator, emptySnapshot, type Service } from '@carillon/model'
import { parseConfig } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import { FakeClock, RecordingLogger, RecordingMetrics } from '@carillon/runtime/testing'
import type { Ipam } from '../../ipam/ipam.ts'
import { IpamAddresses } from '../../ipam/ipam-addresses.ts'
import { snapshotOf, write } from '../configuration.ts'

type Annotations = Readonly<Record<string, string | undefined>>

/** An IPAddressPool; by default `public` with 10.0.0.0/24 from the IPAM. */
export interface TestPool {
  readonly name?: string
  readonly addresses?: readonly string[]
  readonly annotations?: Annotations
  readonly spec?: object
}

/** A Service, if it needs more than the IP in its status. */
export interface TestService {
  readonly ip?: string
  readonly annotations?: Annotations
  readonly spec?: object
}

/** The creation time of all Services. */
const creationTimestamp = '2026-06-01T12:00:00Z'

/** The Services with these names share an IP, on these ports. */
const sharedPorts: Readonly<Record<string, number>> = { tcp: 53, tls: 853 }

const defined = (annotations: Annotations): Annotations =>
  Object.fromEntries(Object.entries(annotations).filter(([, value]) => value !== undefined))

/** The allocation loop of the leading controller of cluster `prod`, without an API server. The reuse delay is 5 minutes. */
export class IpamCluster {
  readonly clock: FakeClock = new FakeClock()
  readonly log: RecordingLogger = new RecordingLogger()
  readonly metrics: RecordingMetrics = new RecordingMetrics()
  readonly conflicts: string[] = []
  pools: readonly TestPool[] = [{}]
  /** Node names by IP. */
  nodeAddresses: ReadonlyMap<string, string> = new Map()
  readonly #connect: (clock: Clock) => Ipam
  #allocator = new Allocator()
  #addresses: IpamAddresses
  #services: readonly Service[] = []

  constructor(connect: (clock: Clock) => Ipam) {
    this.#connect = connect
    this.#addresses = this.#lead()
  }

  /** Simulates a leader change. */
  replaceLeader(): void {
    this.#addresses[Symbol.dispose]()
    this.#allocator = new Allocator()
    this.#addresses = this.#lead()
    this.#allocate()
  }

  /** Sets all Services, each with the IP in its status, lets `ms` pass, and returns their IPs by name. */
  async put(
    services: Readonly<Record<string, string | TestService>>,
    ms = 0,
  ): Promise<Readonly<Record<string, string>>> {
    const objects = Object.entries(services).map(([name, service]) => {
      const {
        ip = '',
        annotations,
        spec,
      }: TestService = typeof service === 'string' ? { ip: service } : service
      const port = sharedPorts[name]
      const sharing = { 'metallb.io/allow-shared-ip': port === undefined ? undefined : 'dns' }
      return {
        ...write.service(name, ...(ip === '' ? [] : [ip])),
        metadata: {
          name,
          namespace: 'default',
          creationTimestamp,
          annotations: defined({ ...sharing, ...annotations }),
        },
        spec: { type: 'LoadBalancer', clusterIPs: ['10.96.0.1'], ports: [{ port: port ?? 80 }], ...spec },
      }
    })
    this.#services = snapshotOf(...objects).services
    this.#allocate()
    await this.clock.advanceAsync(ms)
    return Object.fromEntries(
      [...this.#allocate()].map(([key, { addresses }]) => [key.split('/')[1], addresses.join()]),
    )
  }

  /** Why a Service has no IP. */
  why(name: string): string | undefined {
    return this.#allocate().get(`default/${name}`)?.reason?.message
  }

  /** The fields of the log lines that contain a text. */
  logged(text: string): readonly Readonly<Record<string, unknown>>[] {
    return this.log.lines.filter(({ message }) => message.includes(text)).map(({ fields }) => fields)
  }

  #lead(): IpamAddresses {
    const { clock, log, metrics } = this
    return new IpamAddresses({
      ipam: this.#connect(clock),
      cluster: 'prod',
      clock,
      random: () => 1,
      log,
      metrics,
      idleMs: 300_000,
      changed: () => this.#allocate(),
      conflict: (service, message) => this.conflicts.push(`${service}: ${message}`),
    })
  }

  #allocate() {
    const objects = this.pools.map(({ name = 'public', addresses = ['10.0.0.0/24'], annotations, spec }) => ({
      ...write.pool(name, addresses, spec),
      metadata: { name, annotations: defined({ 'carillon.io/addresses-from': 'ipam', ...annotations }) },
    }))
    const { config } = parseConfig({ ...emptySnapshot, pools: snapshotOf(...objects).pools })
    const { nodeAddresses } = this
    const services = this.#services
    const fetchedAddresses = this.#addresses.fetched
    const allocation = this.#allocator.update({
      services,
      namespaces: [],
      config,
      nodeAddresses,
      fetchedAddresses,
    })
    this.#addresses.update({
      allocation,
      services,
      pools: config.pools,
      hostAddresses: [...nodeAddresses.keys()],
    })
    return allocation.services
  }
}
