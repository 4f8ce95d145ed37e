import { compareAddresses, type Family, parseAddress } from '@carillon/runtime'
import { IntervalSet } from '@carillon/runtime/unstable'
import type { Pool } from '../config/config.ts'
import { Block } from './block.ts'
import type { Sharing } from './service-request.ts'

/** The addresses of one sharing group, and the ports in use on them. */
interface Group {
  readonly members: IntervalSet
  readonly ports: Map<string, IntervalSet>
}

const maxCount = BigInt(Number.MAX_SAFE_INTEGER)

/** The free addresses of a capacity, at most 2^53-1. */
function remaining(capacity: bigint, assigned: number): number {
  const left = capacity - BigInt(assigned)
  return Number(left > maxCount ? maxCount : left)
}

/** Positions above this lose precision. No cluster uses enough addresses for a search to get there. */
const maxPositions = 2 ** 52

/**
 * The addresses of one family in one pool, and their usage. Each address has a position: its index in
 * allocation order. An address too far into a huge range has the position `Infinity`. It can be requested and
 * held, but a search never returns it.
 */
export class AddressSpace {
  readonly pool: Pool
  readonly family: Family
  readonly blocks: readonly Block[]
  /** The number of addresses that have a position. */
  readonly size: number
  readonly capacity: bigint
  /** Node addresses within the pool, each with its node. A Service may still hold one, but none is allocated. */
  readonly withheld = new Map<string, string>()
  /** Reserved addresses, each with the `namespace/name` of its Service. */
  readonly reserved = new Map<string, string>()
  /** Addresses in use outside this pool's control. A Service may request one, but none is assigned automatically. */
  readonly externallyUsed = new Set<string>()
  /** Distinct addresses in use. */
  assigned = 0
  #nodes: readonly (readonly [address: string, node: string])[] | undefined
  /** The positions that a search skips: assigned, reserved, externally used and recently released. */
  readonly #used = new IntervalSet()
  readonly #reserved = new Set<number>()
  /** Release times of recently released positions, oldest first. */
  readonly #recent = new Map<number, number>()
  readonly #groups = new Map<string, Group>()

  constructor(pool: Pool, family: Family) {
    this.pool = pool
    this.family = family
    const ranges = pool.ranges.filter(range => range.family === family)
    const limit = Math.floor(maxPositions / Math.max(1, ranges.length))
    const blocks: Block[] = []
    let size = 0
    let capacity = 0n
    for (const range of ranges) {
      const block = new Block(range, size, limit, pool.avoidBuggyIPs)
      blocks.push(block)
      size += block.size
      capacity += block.capacity
    }
    this.blocks = blocks
    this.size = size
    this.capacity = capacity
  }

  /** The canonical address at a position. */
  addressAt(position: number): string {
    let low = 0
    let high = this.blocks.length - 1
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if ((this.blocks[middle] as Block).base <= position) low = middle
      else high = middle - 1
    }
    return (this.blocks[low] as Block).addressAt(position)
  }

  /** `withheld` in the order of addresses. */
  get nodes(): readonly (readonly [address: string, node: string])[] {
    this.#nodes ??= [...this.withheld]
      .map(entry => ({ one: entry, bytes: parseAddress(entry[0]) }))
      .sort((a, b) => compareAddresses(a.bytes, b.bytes))
      .map(({ one: entry }) => entry)
    return this.#nodes
  }

  /** Excludes the address of a node, which no Service holds, from allocation. */
  withhold(address: string, position: number, node: string): void {
    this.withheld.set(address, node)
    this.#nodes = undefined
    if (position === Number.POSITIVE_INFINITY) return
    this.#used.add(position)
    this.#recent.delete(position)
  }

  /** Reserves an unassigned address for one Service. */
  reserve(address: string, position: number, service: string): void {
    this.reserved.set(address, service)
    this.#exclude(position)
  }

  /** Excludes an unassigned address from searches, because it is in use outside this pool's control. */
  markExternallyUsed(address: string, position: number): void {
    this.externallyUsed.add(address)
    this.#exclude(position)
  }

  #exclude(position: number): void {
    if (position === Number.POSITIVE_INFINITY) return
    this.#reserved.add(position)
    this.#used.add(position)
  }

  /** Marks a free address as recently released, so that it is assigned last. */
  markReleased(position: number, releasedAt: number): void {
    if (position === Number.POSITIVE_INFINITY || this.#reserved.has(position)) return
    this.#used.add(position)
    this.#recent.delete(position)
    this.#recent.set(position, releasedAt)
  }

  /** Makes the addresses released at or before `until` ordinary free addresses again. */
  forgetRecent(until: number): void {
    for (const [position, releasedAt] of this.#recent) {
      if (releasedAt > until) break
      this.#recent.delete(position)
      this.#used.delete(position)
    }
  }

  #vacate(position: number): void {
    if (!this.#reserved.has(position)) this.#used.delete(position)
  }

  /** The number of addresses that can still be allocated. `held` reports whether a Service holds an address. */
  available(held: (address: string) => boolean, assigned = this.assigned): number {
    let idle = 0
    const excluded = new Set([...this.withheld.keys(), ...this.reserved.keys(), ...this.externallyUsed])
    for (const address of excluded) if (!held(address)) idle++
    return remaining(this.capacity, assigned + idle)
  }

  /** Records a user of an address. `first` is true if the address was free. */
  acquire(position: number, sharing: Sharing, first: boolean): void {
    if (first) this.assigned++
    if (position === Number.POSITIVE_INFINITY) return
    if (first) {
      this.#used.add(position)
      this.#recent.delete(position)
    }
    if (sharing.group === '' || this.#reserved.has(position)) return
    let group = this.#groups.get(sharing.group)
    if (!group) {
      group = { members: new IntervalSet(), ports: new Map() }
      this.#groups.set(sharing.group, group)
    }
    group.members.add(position)
    for (const port of sharing.ports) {
      let taken = group.ports.get(port)
      if (!taken) {
        taken = new IntervalSet()
        group.ports.set(port, taken)
      }
      taken.add(position)
    }
  }

  /** The inverse of `acquire`. `last`: no user of the address remains. `lastOfGroup`: none of this sharing group remains. */
  release(position: number, sharing: Sharing, last: boolean, lastOfGroup: boolean): void {
    if (last) this.assigned--
    if (position === Number.POSITIVE_INFINITY) return
    if (last) this.#vacate(position)
    const group = this.#groups.get(sharing.group)
    if (!group) return
    for (const port of sharing.ports) group.ports.get(port)?.delete(position)
    if (!lastOfGroup) return
    group.members.delete(position)
    if (group.members.nextUsed(0) === Number.POSITIVE_INFINITY) this.#groups.delete(sharing.group)
  }

  /**
   * The first position that is free or can be shared. If there is none and `recent` is true, falls back to
   * the oldest recently released position.
   */
  firstFit(sharing: Sharing, recent = true): number | undefined {
    const free = this.#used.nextFree(0)
    const group = sharing.group === '' ? undefined : this.#groups.get(sharing.group)
    if (group) {
      const taken = sharing.ports.map(port => group.ports.get(port)).filter(set => set !== undefined)
      for (let at = group.members.nextUsed(0); at < free;) {
        let next = at
        for (const set of taken) next = set.nextFree(next)
        if (next === at) return at
        at = group.members.nextUsed(next)
      }
    }
    if (free < this.size) return free
    return recent ? this.#recent.keys().next().value : undefined
  }
}
