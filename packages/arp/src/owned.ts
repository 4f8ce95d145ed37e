import { type AddressBytes, parseAddress } from '@carillon/runtime'

/** An address that this node announces, with its counters since the last flush. */
export class OwnedAddress {
  readonly text: string
  /**
   * Bytes for IPv6, where every request is compared with them. A number for IPv4, where a typed array would
   * take ten times the memory of its four bytes.
   */
  readonly #value: AddressBytes | number
  /** Interfaces on which the address may be announced. */
  interfaces: 'all' | ReadonlySet<string>
  requests = 0
  responses = 0
  gratuitous = 0
  conflicts = 0
  /** Time at which this node started to announce the address. */
  since: number | undefined
  /** Whether the address is queued for the next counter flush. */
  counted = false

  constructor(
    text: string,
    interfaces: 'all' | ReadonlySet<string>,
    bytes: AddressBytes = parseAddress(text),
  ) {
    this.text = text
    this.#value = bytes.length === 16 ? bytes : lastWord(bytes, 4)
    this.interfaces = interfaces
  }

  get bytes(): AddressBytes {
    const value = this.#value
    return typeof value === 'number' ? Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value) : value
  }
}

interface Entry {
  readonly owned: OwnedAddress
  next: Entry | undefined
}

const lastWord = (bytes: Uint8Array, end: number): number =>
  ((bytes[end - 4] as number) << 24) |
  ((bytes[end - 3] as number) << 16) |
  ((bytes[end - 2] as number) << 8) |
  (bytes[end - 1] as number)

const keyOf = ({ bytes }: OwnedAddress): number => lastWord(bytes, bytes.length)

/**
 * The addresses announced on one interface, looked up without allocation: by their last four bytes as a
 * number (all of an IPv4 address), then by comparison.
 */
export class AddressTable {
  readonly #entries = new Map<number, Entry>()

  add(owned: OwnedAddress): void {
    const key = keyOf(owned)
    this.#entries.set(key, { owned, next: this.#entries.get(key) })
  }

  delete(owned: OwnedAddress): void {
    const key = keyOf(owned)
    const rest: OwnedAddress[] = []
    for (let entry = this.#entries.get(key); entry; entry = entry.next) {
      if (entry.owned !== owned) rest.push(entry.owned)
    }
    this.#entries.delete(key)
    for (const other of rest) this.#entries.set(key, { owned: other, next: this.#entries.get(key) })
  }

  /** The announced IPv4 address in `bytes` at `at`. */
  find4(bytes: Uint8Array, at: number): OwnedAddress | undefined {
    return this.#entries.get(lastWord(bytes, at + 4))?.owned
  }

  /** The announced IPv6 address in `bytes` at `at`. */
  find6(bytes: Uint8Array, at: number): OwnedAddress | undefined {
    for (let entry = this.#entries.get(lastWord(bytes, at + 16)); entry; entry = entry.next) {
      const wanted = entry.owned.bytes
      let i = 0
      while (i < 12 && wanted[i] === bytes[at + i]) i++
      if (i === 12) return entry.owned
    }
    return undefined
  }

  /** The last four bytes of each address, as a number. */
  lastWords(): readonly number[] {
    return [...this.#entries.keys()]
  }

  *[Symbol.iterator](): Generator<OwnedAddress> {
    for (const first of this.#entries.values()) {
      for (let entry: Entry | undefined = first; entry; entry = entry.next) yield entry.owned
    }
  }
}
