import type { AddressBytes, Clock, Icmp6, Network } from '@carillon/runtime'

// A join takes the kernel 50 µs or more, so thousands of joins are batched to avoid blocking the event loop.
const BATCH_SIZE = 100
const BATCH_INTERVAL_MS = 5

/** The canonical text of an address's group. `formatAddress` would delay the failover of thousands of VIPs. */
function groupOf(address: AddressBytes): string {
  const hex = (high = 0, low = 0): string => ((high << 8) | low).toString(16)
  return `ff02::1:${hex(0xff, address[13])}:${hex(address[14], address[15])}`
}

/**
 * The solicited-node multicast groups of one interface (RFC 4861 section 7.2.1). A group is joined with its
 * first address and left with its last. The socket receives nothing: its memberships make the NIC accept the
 * groups and MLD-snooping switches forward them.
 */
export class SolicitedNodeGroups implements AsyncDisposable {
  readonly #socket: Icmp6
  readonly #clock: Clock
  readonly #failed: (error: unknown) => void
  /** Number of addresses by group. */
  readonly #members = new Map<string, number>()
  /** Groups still to be joined. */
  readonly #toJoin = new Set<string>()
  #cancel: (() => void) | undefined

  private constructor(socket: Icmp6, clock: Clock, failed: (error: unknown) => void) {
    this.#socket = socket
    this.#clock = clock
    this.#failed = failed
  }

  /** `failed` is called when a group cannot be joined. */
  static async open(
    network: Network,
    link: number,
    clock: Clock,
    failed: (error: unknown) => void,
  ): Promise<SolicitedNodeGroups> {
    return new SolicitedNodeGroups(await network.icmp6(link, []), clock, failed)
  }

  add(address: AddressBytes): void {
    const group = groupOf(address)
    const members = this.#members.get(group) ?? 0
    if (members === 0) this.#toJoin.add(group)
    this.#members.set(group, members + 1)
  }

  remove(address: AddressBytes): void {
    const group = groupOf(address)
    const members = this.#members.get(group) ?? 0
    if (members > 1) this.#members.set(group, members - 1)
    else if (this.#members.delete(group) && !this.#toJoin.delete(group)) this.#socket.leave(group)
  }

  /** Joins the groups of added addresses: the first batch immediately, the others on a timer. */
  join(): void {
    this.#cancel?.()
    this.#cancel = undefined
    let room = BATCH_SIZE
    try {
      for (const group of this.#toJoin) {
        if (room-- === 0) break
        this.#socket.join(group)
        this.#toJoin.delete(group)
      }
    } catch (error) {
      this.#failed(error)
      return
    }
    if (this.#toJoin.size > 0) this.#cancel = this.#clock.after(BATCH_INTERVAL_MS, () => this.join())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cancel?.()
    this.#members.clear()
    this.#toJoin.clear()
    await this.#socket[Symbol.asyncDispose]()
  }
}
