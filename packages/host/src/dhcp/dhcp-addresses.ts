import type { LeaseStatus } from '@carillon/core'
import { dhcpLeaseStatus } from '@carillon/core/unstable'
import { Lease, type LeasedAddress, type LeaseOptions } from '@carillon/dhcp'
import type { Clock, Logger, Network } from '@carillon/runtime'
import { DhcpLeaseStore } from './dhcp-lease-store.ts'

/** Options of `DhcpAddresses.open`. */
export interface DhcpContext {
  readonly node: string
  readonly network: Network
  readonly log: Logger
  /** Absent: the interface with the default route. */
  readonly interface?: string
  /** See `LeaseOptions.isPeer`. */
  readonly isPeer?: NonNullable<LeaseOptions['isPeer']>
  /** Passed on to each `Lease`. */
  readonly clock?: Clock
  readonly random?: () => number
}

/** Leases VIPs from DHCP servers by name. Hosts that request the same name share its address. */
export class DhcpAddresses implements AsyncDisposable {
  readonly #names: readonly string[]
  readonly #leases = new Map<string, Lease>()
  /** The most recent lease for each name. */
  #last: ReadonlyMap<string, LeasedAddress> = new Map()
  #changed: () => void = () => {}

  /** @param names `dhcp:web`, or `dhcp6:web` for an IPv6 address */
  constructor(names: readonly string[]) {
    this.#names = names
  }

  /** Starts the DHCP clients. Does not wait for a lease. */
  async open({ node, ...context }: DhcpContext): Promise<void> {
    const store = new DhcpLeaseStore(node, context.log)
    this.#last = store.read()
    for (const name of this.#names) {
      const last = this.#last.get(name)
      const [protocol, hostName = ''] = name.split(':')
      const lease = await Lease.open({
        ...context,
        family: protocol === 'dhcp6' ? 6 : 4,
        identifier: `carillon/${hostName}`,
        hostName,
        ...(last && { last }),
      })
      this.#leases.set(name, lease)
      lease.events.on('lease:changed', () => {
        if (lease.current) {
          this.#last = new Map(this.#last).set(name, lease.current)
          store.write(this.#last)
        }
        this.#changed()
      })
    }
  }

  /** The leased address by name; names without a lease are omitted. */
  get current(): ReadonlyMap<string, string> {
    return new Map(
      [...this.#leases].flatMap(([name, { current }]) => (current ? [[name, current.address] as const] : [])),
    )
  }

  /** Sets the callback for when a lease is acquired, changed or lost. */
  watch(changed: () => void): void {
    this.#changed = changed
  }

  status(): readonly LeaseStatus[] {
    return [...this.#leases].map(([name, lease]) => dhcpLeaseStatus(name, lease))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#leases.values()].map(lease => lease.close()))
  }
}
