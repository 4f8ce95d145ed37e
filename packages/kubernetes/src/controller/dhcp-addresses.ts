import type { FetchedAddresses, Pool, ReportedLease, Service, Snapshot } from '@carillon/model'
import { poolsHave, serviceKey } from '@carillon/model/unstable'
import { currentLeases, type Leases, leaseNames } from '../source/dhcp-lease-reports.ts'

/** Merges the DHCP leases that speakers report for Services into the IPs fetched from other sources. */
export class DhcpAddresses {
  #input: readonly unknown[] = []
  #fetched: FetchedAddresses | undefined

  /**
   * Returns the same object while the inputs are unchanged.
   *
   * @param otherSources the IPs fetched for pools that do not use DHCP
   */
  update(
    snapshot: Pick<Snapshot, 'services' | 'leases'>,
    pools: readonly Pool[],
    otherSources: FetchedAddresses,
  ): FetchedAddresses {
    if (!pools.some(({ addressesFrom }) => addressesFrom === 'dhcp')) return otherSources
    const leases = currentLeases(snapshot.leases ?? [])
    // Expiry times are left out of the cache key: they change with each renewal.
    const found = [...leases].map(([name, { leased }]) => `${name} ${leased?.address}`).sort()
    const input = [snapshot.services, found.join(), pools, otherSources]
    if (!this.#fetched || input.some((value, i) => value !== this.#input[i]))
      this.#fetched = fetched(snapshot.services, leases, pools, otherSources)
    this.#input = input
    return this.#fetched
  }
}

function fetched(
  services: readonly Service[],
  current: Leases,
  pools: readonly Pool[],
  otherSources: FetchedAddresses,
): FetchedAddresses {
  const dhcpPools = new Set(
    pools.flatMap(({ name, addressesFrom }) => (addressesFrom === 'dhcp' ? name : [])),
  )
  /** The reported leases by Service and family. `isIncomplete`: some lease names have no report yet. */
  const leases = new Map<string, { readonly all: readonly ReportedLease[]; readonly isIncomplete: boolean }>()
  const owners = new Map(otherSources.services)
  for (const service of services)
    for (const family of [4, 6] as const) {
      const names = leaseNames(service, family)
      const all = names.flatMap(name => current.get(name) ?? [])
      const key = serviceKey(service)
      leases.set(`${key} ${family}`, { all, isIncomplete: all.length < names.length })
      for (const { leased } of all) if (leased && !owners.has(leased.address)) owners.set(leased.address, key)
    }
  return {
    services: owners,
    failureOf: awaited => {
      if (!dhcpPools.has(awaited.pool)) return otherSources.failureOf?.(awaited)
      const { all = [] } = leases.get(`${awaited.service} ${awaited.family}`) ?? {}
      if (all.some(({ leased }) => !leased))
        return 'no lease was offered: check that the node network has a DHCP server with free addresses'
      const given = all.flatMap(({ leased }) => leased?.address ?? [])
      const pool = pools.find(({ name }) => name === awaited.pool)
      const outside = given.filter(address => pool && !poolsHave([pool], address))
      if (outside.length > 0)
        return `the server leases ${outside.join(' and ')}, outside the pool: extend spec.addresses, or change the server's reservation or range`
      return given.length > 0 ? `the server leases ${given.join(' and ')}` : undefined
    },
    mayKeep: held => {
      if (!dhcpPools.has(held.pool)) return otherSources.mayKeep?.(held) ?? true
      const known = leases.get(`${held.service} ${held.family}`)
      return !known || known.isIncomplete || known.all.some(({ leased }) => leased?.address === held.address)
    },
  }
}
