import { isIP } from 'node:net'
import { addressToNumber, numberToAddress, parseAddressEntry, rangeOf } from '@carillon/model/unstable'
import { CarillonError, familyOf, formatAddress, parseAddress } from '@carillon/runtime'
import type { codes } from '../codes.ts'
import type { Family } from './service.ts'

/** The pool of cluster IPs of one family. */
export class AddressPool {
  readonly family: Family
  readonly #first: bigint
  readonly #last: bigint
  readonly #used = new Set<bigint>()
  readonly #cidr: string
  #next: bigint

  /** The network address and the IPv4 broadcast address are never allocated. @throws CarillonError */
  constructor(cidr: string) {
    const { family, first, last } = entry(cidr)
    this.family = family === 4 ? 'IPv4' : 'IPv6'
    this.#cidr = cidr
    this.#first = first + 1n
    this.#last = family === 4 ? last - 1n : last
    this.#next = this.#first
  }

  /** Allocates a free address, or returns undefined. */
  next(): string | undefined {
    const size = this.#last - this.#first + 1n
    if (BigInt(this.#used.size) >= size) return undefined
    while (this.#used.has(this.#next)) this.#advance()
    const taken = this.#next
    this.#used.add(taken)
    this.#advance()
    return formatAddress(numberToAddress(taken, this.family === 'IPv4' ? 4 : 6))
  }

  /** Allocates a specific address; returns the reason if that fails. */
  take(address: string): string | undefined {
    if (isIP(address) === 0) return 'must be a valid IP address'
    const bytes = parseAddress(address)
    const value = addressToNumber(bytes)
    if (
      (familyOf(bytes) === 4 ? 'IPv4' : 'IPv6') !== this.family ||
      value < this.#first ||
      value > this.#last
    )
      return `the provided IP (${address}) is not in the valid range. The range of valid IPs is ${this.#cidr}`
    if (this.#used.has(value)) return 'provided IP is already allocated'
    this.#used.add(value)
    return undefined
  }

  /** Releases an address. */
  free(address: string): void {
    this.#used.delete(addressToNumber(parseAddress(address)))
  }

  #advance(): void {
    this.#next = this.#next === this.#last ? this.#first : this.#next + 1n
  }
}

function entry(cidr: string) {
  try {
    return rangeOf(parseAddressEntry(cidr))
  } catch (error) {
    throw new CarillonError(
      'BAD_TEST_SERVER' satisfies keyof typeof codes,
      `serviceCidrs: ${cidr} is not a CIDR; write it as 10.96.0.0/16`,
      { option: 'serviceCidrs', value: cidr },
      { cause: error },
    )
  }
}
