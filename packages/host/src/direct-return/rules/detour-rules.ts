import { compareText } from '@carillon/runtime/unstable'
import { type Buckets, listBuckets } from '../buckets/bucket.ts'
import type { BucketTable } from '../buckets/bucket-table.ts'
import { type BucketClaims, detoursOf } from '../buckets/detours.ts'
import type { Mesh } from '../tunnels.ts'
import { type Action, actionOf } from './syntax.ts'
import { idOf, type Transaction } from './transaction.ts'

/** Everything that the detours of a port depend on. */
export interface DetourInput {
  readonly table: BucketTable | undefined
  /** The claims of all reachable nodes, including this node. */
  readonly claims: BucketClaims
  /** See `OwnBucketClaims.keptOf`. */
  readonly kept: Buckets | 'all'
  /** See `OwnBucketClaims.withdrawnOf`. */
  readonly withdrawn: Buckets
  readonly isUdp: boolean
  /** The peer that announces the VIP. */
  readonly relay: string | undefined
}

const sets = ['first-hop', 'next-hop', 'kept', 'unscanned'] as const

/** The buckets with each value in a map. The elements of a set have the empty value. */
type BucketsByValue = ReadonlyMap<string, Buckets>

/** The elements of a port in the detour maps and sets. Bit masks make them cheap to compute and compare. */
export type DetourElements = Readonly<Record<(typeof sets)[number], BucketsByValue>>

/** The immutable elements for the detours of one or more ports. */
export interface DetourRules {
  /** A packet's slot, the key of the detour maps, is `firstSlot + bucket`. */
  readonly firstSlot: number
  readonly elements: DetourElements
}

/** An action and its peer, for some buckets. Without a peer, the detour ends at this node. */
type Hop = readonly [Action, peer: string | undefined, Buckets]

/** Where the chosen node sends a packet of an unknown connection: to the first other node of the detour. */
function firstHops(detours: BucketClaims, node: string): readonly Hop[] {
  const hops: Hop[] = []
  let routed = 0n
  for (const [other, buckets] of detours) {
    if (other === node) continue
    hops.push(['detour', other, buckets & ~routed])
    routed |= buckets
  }
  return hops
}

/** Where a node sends a packet that has reached it on a detour, and whose connection is unknown there too. */
function nextHops(
  detours: BucketClaims,
  node: string,
  { table, withdrawn, isUdp, relay }: DetourInput,
): readonly Hop[] {
  const later = [...detours].filter(([other]) => compareText(other, node) > 0)
  // Without a next hop, a packet would go straight to the chosen node, and a UDP flow of a later node would start there anew.
  let left = later.reduce((all, [, buckets]) => all | (buckets & withdrawn), detours.get(node) ?? 0n)
  if (left === 0n) return []
  const hops: Hop[] = []
  for (const [i, [next, buckets]] of later.entries()) {
    const own = left & buckets
    if (own === 0n) continue
    // A TCP packet need not return to the chosen node if it has come from there, and no further node follows.
    const chosen = isUdp ? 0n : own & (table?.owned.get(next) ?? 0n)
    const ending = later.slice(i + 1).reduce((rest, [, further]) => rest & ~further, chosen)
    hops.push(['detourUnlessSender', next, ending], ['detour', next, own & ~ending])
    left &= ~own
  }
  if (!isUdp) return [...hops, ['last', undefined, left]]
  // A UDP datagram that no claimant knows starts a new flow.
  if (!table) return [...hops, ['last', relay, left]]
  return [...hops, ...[...table.owned].map(([chosen, owned]): Hop => ['last', chosen, left & owned])]
}

function byValue(hops: readonly Hop[], { peers }: Mesh): BucketsByValue {
  const values = new Map<string, Buckets>()
  for (const [action, name, buckets] of hops) {
    if (buckets === 0n) continue
    const peer = peers.get(name ?? '')
    const value = peer ? actionOf(action, peer.mark) : actionOf('end')
    values.set(value, (values.get(value) ?? 0n) | buckets)
  }
  return values
}

const setOf = (buckets: Buckets): BucketsByValue => new Map(buckets === 0n ? [] : [['', buckets]])

/** The elements of a port on the node of `mesh`. */
export function detourElements(input: DetourInput, mesh: Mesh): DetourElements {
  const { table, claims, kept } = input
  const detours = detoursOf(table, claims)
  return {
    'first-hop': byValue(firstHops(detours, mesh.node), mesh),
    'next-hop': byValue(nextHops(detours, mesh.node, input), mesh),
    kept: setOf(kept === 'all' ? 0n : kept),
    // The first slot stands for the whole port.
    unscanned: setOf(kept === 'all' ? 1n : 0n),
  }
}

/** Equal for equal elements, and empty if there are none. */
export const keyOf = (elements: DetourElements): string =>
  sets
    .flatMap(set => [...elements[set]].map(([value, buckets]) => `${set} ${value} ${buckets.toString(16)}`))
    .join()

/** Adds the commands that turn the elements of `before` into those of `now`, in the same slots. Undefined stands for no elements. */
export function changeDetours(
  transaction: Transaction,
  before: DetourRules | undefined,
  now: DetourRules | undefined,
): void {
  if (before === now) return
  for (const set of sets) {
    const missingFrom = (other: DetourRules | undefined, rules: DetourRules | undefined) =>
      !rules
        ? []
        : [...rules.elements[set]].flatMap(([value, buckets]) =>
            listBuckets(buckets & ~(other?.elements[set].get(value) ?? 0n)).map(bucket => ({
              slot: rules.firstSlot + bucket,
              value,
            })),
          )
    const removed = missingFrom(now, before).map(({ slot }) => slot)
    const added = missingFrom(before, now).map(({ slot, value }) =>
      value === '' ? slot : `${slot} : ${value}`,
    )
    transaction.changeElements('delete', idOf('netdev', set), removed)
    transaction.changeElements('add', idOf('netdev', set), added)
  }
}
