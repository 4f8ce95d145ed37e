import type { Trace } from './trace.ts'

type Writer = 'hook' | 'event' | 'announcer'

/** A floating IP or DNS record for each VIP and kind of writer. All nodes reach it at all times, and the last write wins. */
export class ExternalSystem {
  readonly records: Readonly<Record<Writer, Map<string, string>>> = {
    hook: new Map(),
    event: new Map(),
    announcer: new Map(),
  }
  /** By writer and address, the nodes that have claimed it and not released it, and the node that wrote last. */
  readonly #histories = new Map<string, { readonly claimants: Set<string>; readonly lastWriter: string }>()
  readonly #trace: Trace

  constructor(trace: Trace) {
    this.#trace = trace
  }

  /** The nodes whose write has replaced the claim of a node that still counts on it. */
  get overwriters(): readonly string[] {
    return [...this.#histories.values()].flatMap(({ claimants, lastWriter }) =>
      [...claimants].some(node => node !== lastWriter) ? lastWriter : [],
    )
  }

  /** A new process knows nothing of its predecessor's claims. */
  onStart(node: string): void {
    for (const { claimants } of this.#histories.values()) claimants.delete(node)
  }

  claim(writer: Writer, address: string, node: string): void {
    if (this.records[writer].get(address) !== node) this.#trace.add(`  ${writer}: ${node} claims ${address}`)
    this.records[writer].set(address, node)
    const { claimants = new Set<string>() } = this.#histories.get(`${writer} ${address}`) ?? {}
    this.#histories.set(`${writer} ${address}`, { claimants: claimants.add(node), lastWriter: node })
  }

  release(writer: Writer, address: string, node: string): void {
    this.#trace.add(`  ${writer}: ${node} releases ${address}`)
    this.#histories.get(`${writer} ${address}`)?.claimants.delete(node)
    if (this.records[writer].get(address) === node) this.records[writer].delete(address)
  }
}
