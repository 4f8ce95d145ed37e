import type { AddressRow, BeatEvent, Parts, PartsEvent, RowsEvent } from '../api.ts'
import { type IndexedAddress, indexAddress } from './indexed-address.ts'

/** State of the event stream. While it is `lost`, the dashboard shows the state as of `at`. */
export type Connection =
  | { readonly state: 'connecting' }
  | { readonly state: 'live' }
  | { readonly state: 'lost'; readonly at: number }

/** Client-side state of the dashboard. Listeners are notified of every change, without details. */
export class Store {
  readonly #addresses = new Map<string, IndexedAddress>()
  readonly #listeners = new Set<() => void>()
  #parts: Parts | undefined
  #connection: Connection = { state: 'connecting' }
  #expected = 0
  #version = 0
  #skewMs = 0
  /** Browser time of the last event. */
  #heardAt = Date.now()

  /** Undefined before the first event. */
  get parts(): Parts | undefined {
    return this.#parts
  }

  get connection(): Connection {
    return this.#connection
  }

  get addresses(): ReadonlyMap<string, IndexedAddress> {
    return this.#addresses
  }

  /** Incremented whenever the address list is updated. */
  get version(): number {
    return this.#version
  }

  /** Whether the address snapshot is still incomplete. */
  get loading(): boolean {
    return this.#parts === undefined || this.#addresses.size < this.#expected
  }

  /** Current time on the speaker's clock. Frozen while the connection is lost, so that displayed durations stop advancing. */
  now(): number {
    return (this.#connection.state === 'lost' ? this.#connection.at : Date.now()) + this.#skewMs
  }

  /** Calls `listener` after every change. Returns a function that unsubscribes it. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  applyParts(event: PartsEvent): void {
    this.#parts = { ...this.#parts, ...event } as Parts
    this.notify()
  }

  applyRows({ rows, gone, reset, total }: RowsEvent): void {
    const before = reset ? new Map(this.#addresses) : this.#addresses
    if (reset) this.#addresses.clear()
    if (total !== undefined) this.#expected = total
    for (const row of rows) this.#upsert(row, before)
    // The snapshot is complete. Clear the expected count, so that later removals do not look like loading.
    if (this.#addresses.size >= this.#expected) this.#expected = 0
    for (const address of gone) this.#addresses.delete(address)
    this.#version++
    this.notify()
  }

  #upsert(row: AddressRow, before: ReadonlyMap<string, IndexedAddress>): void {
    this.#addresses.set(row.address, indexAddress(row, before.get(row.address), Date.now()))
  }

  applyHeartbeat({ now }: BeatEvent): void {
    this.#skewMs = Date.parse(now) - Date.now()
  }

  /** Call with true for each event. A loss may be detected long after the last event. */
  connected(live: boolean): void {
    if (live) this.#heardAt = Date.now()
    else if (this.#connection.state === 'lost') return
    this.#connection = live ? { state: 'live' } : { state: 'lost', at: this.#heardAt }
    this.notify()
  }

  /** Notifies the listeners of a change, which may also be outside of the store. */
  notify(): void {
    for (const listener of this.#listeners) listener()
  }
}
