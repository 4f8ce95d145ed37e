import { canonicalAddress, formatAddress } from '@carillon/runtime'
import type { AddressRange } from '../config/config.ts'
import { joinRanges, numberToAddress, parseAddressEntry, rangeOf, rangesHave } from '../resources/ranges.ts'

/** A request for an address of an `AddressPool`. */
export interface AddressRequest {
  /** Unique among the requests. */
  readonly name: string
  /**
   * The address that the caller has recorded. It is kept unless an earlier request holds it, or another
   * address was granted since.
   */
  readonly holds?: string | undefined
  /** The specific address requested. If absent, any address is acceptable. */
  readonly wants?: string | undefined
}

/** The result of a request: a canonical address, the reason for a refusal, or both if the previous address is kept. */
export interface AddressGrant {
  readonly address?: string
  readonly because?: string
}

/**
 * Allocates addresses of plain ranges to named bindings: `Allocator` without Services. It remembers its
 * grants, so that an address that is not on record yet is not granted twice.
 *
 * @example
 * ```ts
 * import { AddressPool } from 'carillon/core'
 *
 * const pool = new AddressPool(['192.168.1.240-192.168.1.250'])
 * const grants = pool.assign([{ name: 'printer' }, { name: 'door', wants: '192.168.1.245' }])
 * console.log(grants.get('printer')?.address)
 * ```
 */
export class AddressPool {
  readonly #ranges: readonly AddressRange[]
  readonly #granted = new Map<string, string>()
  /** The recorded address of each request at the last `assign`. */
  #recorded: ReadonlyMap<string, string | undefined> = new Map()

  /** @param addresses CIDRs and ranges (`10.0.0.10-10.0.0.20`), used in this order; may throw `BAD_RANGE` */
  constructor(addresses: readonly string[]) {
    this.#ranges = joinRanges(addresses.map(text => rangeOf(parseAddressEntry(text))))
  }

  /** Whether the pool contains this address. */
  has(address: string): boolean {
    return rangesHave(this.#ranges, address)
  }

  /**
   * Assigns addresses to the complete list of requests; the addresses of omitted requests are released. First
   * held addresses are kept, then specific addresses are granted, then the remaining requests get the first
   * free address. In a conflict, the earlier request wins. Deterministic.
   */
  assign(requests: readonly AddressRequest[]): ReadonlyMap<string, AddressGrant> {
    const owners = new Map<string, string>()
    const grants = new Map<string, string>()
    const grant = (name: string, address: string | undefined): void => {
      if (address === undefined || grants.has(name) || owners.has(address) || !this.has(address)) return
      owners.set(address, name)
      grants.set(name, address)
    }
    const recorded: ReadonlyMap<string, string | undefined> = new Map(
      requests.map(({ name, holds = '' }) => [name, canonicalAddress(holds)]),
    )
    // Precedence: a changed record, then the previous grant, then an unchanged record.
    for (const { name } of requests)
      if (this.#recorded.get(name) !== recorded.get(name)) grant(name, recorded.get(name))
    for (const { name } of requests) grant(name, this.#granted.get(name))
    for (const { name } of requests) grant(name, recorded.get(name))

    const refused = new Map<string, string>()
    /** Names of the requests that wait for an address in use, by address, earliest first. */
    const waiting = new Map<string, string[]>()
    for (const { name, wants } of requests) {
      if (wants === undefined) continue
      const address = canonicalAddress(wants)
      if (address === undefined) refused.set(name, `"${wants}" is not a valid IP address`)
      else if (!this.has(address))
        refused.set(name, `${address} is outside of the pool: ask for another one, or extend the pool`)
      else if (owners.has(address) && owners.get(address) !== name)
        waiting.set(address, [...(waiting.get(address) ?? []), name])
      else {
        // A move frees the old address for an earlier waiting request, whose move may free another.
        for (let [moving, target] = [name, address] as [string | undefined, string]; moving !== undefined;) {
          const had = grants.get(moving)
          if (had === target) break
          if (had !== undefined) owners.delete(had)
          grants.delete(moving)
          grant(moving, target)
          if (had === undefined) break
          moving = waiting.get(had)?.shift()
          target = had
        }
      }
    }
    for (const [address, names] of waiting)
      for (const name of names)
        refused.set(name, `${address} is in use by ${owners.get(address)}: ask for another one`)

    // The moves may have freed a recorded address that was taken in the first pass.
    for (const { name } of requests) grant(name, recorded.get(name))
    const freeAddresses = this.#free(owners)
    for (const { name } of requests) {
      if (grants.has(name) || refused.has(name)) continue
      const free = freeAddresses.next().value
      if (free === undefined) refused.set(name, 'every address of the pool is in use: add some, or free one')
      grant(name, free)
    }

    this.#recorded = recorded
    this.#granted.clear()
    for (const [name, address] of grants) this.#granted.set(name, address)
    return new Map(
      requests.map(({ name }) => {
        const [address, because] = [grants.get(name), refused.get(name)]
        return [name, { ...(address && { address }), ...(because && { because }) }]
      }),
    )
  }

  *#free(owners: ReadonlyMap<string, string>): Generator<string, undefined> {
    for (const { family, first, last } of this.#ranges)
      for (let value = first; value <= last; value++) {
        const address = formatAddress(numberToAddress(value, family))
        if (!owners.has(address)) yield address
      }
  }
}
