import { formatAddress } from '@carillon/runtime'
import { expect } from 'vitest'
import {
  type Attributes,
  afis,
  type Dialect,
  decodeMessage,
  endOfRibFamily,
  Framer,
  type Message,
  type Prefix,
  type RouteFamily,
} from '../wire/index.ts'

/** A minimal model of a peer's Adj-RIB-In, for the tests in this folder. */
export class PeerModel {
  readonly #dialect: Dialect
  readonly #framer: Framer
  /** The received routes: attributes as text, by prefix. */
  readonly table: Map<string, string> = new Map()
  /** Everything but routes, in words and in order. */
  readonly markers: string[] = []
  /** Octets of each UPDATE that carries routes. */
  readonly updates: number[] = []
  /** How often each prefix was named, announced or withdrawn. */
  readonly named: Map<string, number> = new Map()
  /** How many routes of a family it held when the End-of-RIB came. */
  readonly initial: Map<RouteFamily, number> = new Map()
  #lossy = false
  /** During a refresh, the prefixes that have not been announced again yet. */
  readonly #stale = new Map<RouteFamily, Set<string>>()

  constructor(dialect: Dialect) {
    this.#dialect = dialect
    this.#framer = new Framer(dialect.extendedMessage)
  }

  read(piece: Uint8Array | undefined): void {
    if (piece === undefined) return
    this.#framer.push(piece)
    for (let bytes = this.#framer.next(); bytes !== undefined; bytes = this.#framer.next()) {
      const { message, faults } = decodeMessage(bytes, this.#dialect)
      expect(faults).toEqual([])
      this.#take(message, bytes.length)
    }
    expect(this.#framer.pending).toBe(0)
  }

  /** Drops the routes of a family, as a peer may before it requests a refresh. */
  forget(family: RouteFamily): void {
    this.#lossy = true
    for (const prefix of this.#of(family)) this.table.delete(prefix)
  }

  #of(family: RouteFamily): readonly string[] {
    return [...this.table.keys()].filter(prefix => prefix.includes(':') === (family === 'ipv6'))
  }

  #take(message: Message, length: number): void {
    if (message.type === 'routeRefresh') {
      const family = message.afi === afis.ipv4 ? 'ipv4' : 'ipv6'
      this.markers.push(`${family} ${message.subtype}`)
      if (message.subtype === 'begin') this.#stale.set(family, new Set(this.#of(family)))
      // RFC 7313 section 4: routes that were not sent between the markers are removed.
      else for (const prefix of this.#stale.get(family) ?? []) this.table.delete(prefix)
      return
    }
    if (message.type !== 'update') throw new Error(`a peer is sent no ${message.type}`)
    const family = endOfRibFamily(message)
    if (family !== undefined) {
      this.markers.push(`${family} endOfRib`)
      this.initial.set(family, this.#of(family).length)
      return
    }
    this.updates.push(length)
    const { mpReach, mpUnreach, nextHop, ...others } = message.attributes
    for (const prefix of [...message.withdrawn, ...(mpUnreach?.prefixes ?? [])]) {
      const held = this.table.delete(this.#name(prefix))
      expect(held || this.#lossy).toBe(true)
    }
    const hops = mpReach?.nextHops ?? (nextHop === undefined ? [] : [nextHop])
    const attributes = describeAttributes(others, hops)
    for (const prefix of [...message.announced, ...(mpReach?.prefixes ?? [])])
      this.table.set(this.#name(prefix), attributes)
  }

  #name({ address, length }: Prefix): string {
    const text = `${formatAddress(address)}/${length}`
    this.named.set(text, (this.named.get(text) ?? 0) + 1)
    this.#stale.get(address.length === 4 ? 'ipv4' : 'ipv6')?.delete(text)
    return text
  }
}

/** A route's attributes as stored in the model's table. */
export function describeAttributes(attributes: Attributes, nextHops: readonly Uint8Array[]): string {
  return JSON.stringify(
    { ...attributes, nextHops: nextHops.map(formatAddress) },
    Object.keys({ ...attributes, nextHops: 0 }).sort(),
  )
}
