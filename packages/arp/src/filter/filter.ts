import type { AddressBytes, BpfInstruction } from '@carillon/runtime'
import { ICMPV6 } from '../wire/icmp6.ts'
import { ndpTypes } from '../wire/ndp.ts'
import { BpfWriter, type Target } from './bpf.ts'
import { mergeNearest, type Range, toRanges } from './ranges.ts'

/**
 * Maximum filter length. While a filter is being replaced, both the old and the new program count against the
 * socket's option memory (net.core.optmem_max, 20 KiB before Linux 6.9), at about 8 bytes per instruction.
 */
export const MAX_INSTRUCTIONS = 1000

// Each range takes two comparisons in each tree; the rest is loads, returns and jumps.
const MAX_ARP_RANGES = 235
const MAX_NDP_RANGES = 470

const SIZE = 2 ** 32

/** The unsigned 32-bit number in network order at `at`. */
const word = (bytes: Uint8Array, at: number): number =>
  (((bytes[at] as number) << 24) |
    ((bytes[at + 1] as number) << 16) |
    ((bytes[at + 2] as number) << 8) |
    (bytes[at + 3] as number)) >>>
  0

/** Jumps to `hit` if the word at `offset` is in one of the ranges (ascending, at least one), else to `miss`. */
function searchRanges(
  w: BpfWriter,
  offset: number,
  ranges: readonly Range[],
  hit: Target,
  miss: Target,
): number {
  // Compare relative to the first range, so that constants stay below 2^31 for any real pool: the kernel
  // needs two extra instructions for larger constants. Values below the first range wrap around to the top.
  const base = (ranges[0] as Range).first
  const bounds = ranges.flatMap(({ first, last }) => [first - base, last + 1 - base]).slice(1)
  if (bounds.at(-1) === SIZE) bounds.pop()
  // Membership changes at each bound: inside before the first, outside after it, and so on.
  const search = (from: number, to: number): Target => {
    if (from === to) return from % 2 === 0 ? hit : miss
    const middle = (from + to) >>> 1
    const above = search(middle + 1, to)
    const below = search(from, middle)
    return w.atLeast(bounds[middle] as number, above, below)
  }
  const found = search(0, bounds.length)
  return w.load(4, offset, w.subtract(base, found))
}

/**
 * Builds a BPF filter for EtherType ARP that passes requests for any of `addresses`, and requests or replies
 * whose sender claims any of them. With many scattered addresses the filter has false positives, but never
 * false negatives.
 */
export function arpFilter(addresses: readonly AddressBytes[]): readonly BpfInstruction[] {
  return arpFilterOfWords(addresses.map(address => word(address, 0)))
}

/** Like `arpFilter`, with each address as a 32-bit number. */
export function arpFilterOfWords(addresses: readonly number[]): readonly BpfInstruction[] {
  const w = new BpfWriter()
  if (addresses.length === 0) return rejectAll
  const ranges = mergeNearest(toRanges(addresses), MAX_ARP_RANGES)
  const claims = searchRanges(w, 28, ranges, 'accept', 'reject')
  const requests = searchRanges(w, 38, ranges, 'accept', claims)
  const operation = w.load(2, 20, w.equal(1, requests, w.equal(2, claims, 'reject')))
  const lengths = w.load(2, 18, w.equal(0x0604, operation, 'reject'))
  w.load(4, 14, w.equal(0x00010800, lengths, 'reject'))
  return w.finish()
}

/**
 * Builds a BPF filter for EtherType IPv6 that passes neighbour solicitations and advertisements whose target
 * is in `addresses`. With many scattered addresses the filter has false positives, but never false negatives.
 */
export function ndpFilter(addresses: readonly AddressBytes[]): readonly BpfInstruction[] {
  if (addresses.length === 0) return rejectAll
  const lastWords = toRanges(addresses.map(address => word(address, 12)))
  if (lastWords.length <= MAX_NDP_RANGES) {
    const exact = ndpProgram(w => searchTargets(w, addresses, 0))
    if (exact.length <= MAX_INSTRUCTIONS) return exact
  }
  // The last word alone is nearly as selective, unless addresses are chosen to collide.
  const ranges = mergeNearest(lastWords, MAX_NDP_RANGES)
  return ndpProgram(w => searchRanges(w, TARGET + 12, ranges, 'accept', 'reject'))
}

/** Where the target of a neighbour message begins: 14 bytes Ethernet, 40 bytes IPv6, 8 bytes ICMPv6. */
const TARGET = 62

function ndpProgram(searchTarget: (w: BpfWriter) => number): readonly BpfInstruction[] {
  const w = new BpfWriter()
  const target = searchTarget(w)
  const advertisement = w.equal(ndpTypes.advertisement, target, 'reject')
  const type = w.load(1, 54, w.equal(ndpTypes.solicitation, target, advertisement))
  w.load(1, 20, w.equal(ICMPV6, type, 'reject'))
  return w.finish()
}

/**
 * Matches the target address word by word, starting at word `index`: by equality, except for the last word,
 * which is matched by ranges.
 */
function searchTargets(w: BpfWriter, addresses: readonly AddressBytes[], index: number): number {
  const offset = TARGET + 4 * index
  if (index === 3) {
    return searchRanges(w, offset, toRanges(addresses.map(address => word(address, 12))), 'accept', 'reject')
  }
  const byWord = new Map<number, AddressBytes[]>()
  for (const address of addresses) {
    const value = word(address, 4 * index)
    const members = byWord.get(value)
    if (members) members.push(address)
    else byWord.set(value, [address])
  }
  const groups = [...byWord].sort(([a], [b]) => a - b)
  const search = (from: number, to: number): number => {
    const middle = (from + to) >>> 1
    const [value, members] = groups[middle] as [number, AddressBytes[]]
    if (to - from === 1) return w.equal(value, searchTargets(w, members, index + 1), 'reject')
    const above = search(middle, to)
    const below = search(from, middle)
    return w.atLeast(value, above, below)
  }
  const found = search(0, groups.length)
  return w.load(4, offset, found)
}

const rejectAll: readonly BpfInstruction[] = [{ code: 0x06, jt: 0, jf: 0, k: 0 }]
