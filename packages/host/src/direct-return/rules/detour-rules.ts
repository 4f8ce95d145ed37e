import { compareText } from '@carillon/runtime/unstable'
import { type Buckets, bucketCount, listBuckets } from '../buckets/bucket.ts'
import type { BucketTable } from '../buckets/bucket-table.ts'
import { type Claims, type Detour, detoursOf, foreignClaims } from '../buckets/detours.ts'
import type { Mesh } from '../tunnels.ts'
import { type Action, actionOf, type Elements, type RulesPart } from './syntax.ts'

/** Everything that the detours of a port depend on. */
export interface DetourInput {
  readonly table: BucketTable | undefined
  /** The claims of all reachable nodes, including this node. */
  readonly claims: Claims
  /** See `OwnClaims.keptOf`. */
  readonly kept: Buckets | 'all'
  readonly isUdp: boolean
  /** The peer that announces the VIP. */
  readonly relay: string | undefined
}

/** The immutable map elements for the detours of one or more ports. */
export interface DetourRules extends RulesPart {
  /** A packet's slot, the key of the detour maps, is `firstSlot + bucket`. */
  readonly firstSlot: number
}

const noDetours: DetourRules = { firstSlot: 0, chains: [], elements: [] }
/** A slot must fit into a packet mark. */
const slotCount = 2 ** 32

/** The decision for a packet that has reached this node on its detour, and whose connection is unknown here too. */
function nextStep(
  { chosen, nodes }: Detour,
  isUdp: boolean,
  node: string,
  relay: string | undefined,
): readonly [Action, string | undefined] {
  const [next, further] = nodes.filter(other => compareText(other, node) > 0)
  // A UDP datagram that no claimant knows starts a new flow.
  if (next === undefined) return ['last', isUdp ? (chosen ?? relay) : undefined]
  return [!isUdp && next === chosen && further === undefined ? 'detourUnlessSender' : 'detour', next]
}

function elementsOf(input: DetourInput, firstSlot: number, mesh: Mesh): readonly Elements[] {
  const { table, claims, kept, isUdp, relay } = input
  const step = (action: Action, node: string | undefined): string => {
    const peer = mesh.peers.get(node ?? '')
    return peer ? actionOf(action, peer.mark) : actionOf('end')
  }
  const first: [number, string][] = []
  const next: [number, string][] = []
  for (const detour of detoursOf(table, claims)) {
    const slot = firstSlot + detour.bucket
    const other = detour.nodes.find(node => node !== mesh.node)
    if (other !== undefined) first.push([slot, step('detour', other)])
    if (other === undefined || detour.nodes.includes(mesh.node))
      next.push([slot, step(...nextStep(detour, isUdp, mesh.node, relay))])
  }
  return [
    { table: 'netdev', set: 'first-hop', entries: first },
    { table: 'netdev', set: 'next-hop', entries: next },
    kept === 'all'
      ? { table: 'netdev', set: 'unscanned', entries: [[firstSlot]] }
      : { table: 'netdev', set: 'kept', entries: listBuckets(kept).map(bucket => [firstSlot + bucket]) },
  ]
}

/** Equal for inputs with equal elements. Undefined if there are no elements. */
function keyOf({ table, claims, kept, isUdp, relay }: DetourInput): string | undefined {
  const foreign = foreignClaims(table, claims).map(([node, buckets]) => `${node} ${buckets.toString(16)}`)
  if (foreign.length === 0) return kept === 0n ? undefined : kept.toString(16)
  return JSON.stringify([kept.toString(16), foreign.sort(), isUdp, table?.key ?? (isUdp && relay)])
}

/**
 * Computes the detours of ports. Ports with equal detours share their slots. When a node fails, that is true of all ports whose
 * Pods ran on the same nodes, so a failover writes the elements once for each bucket table, and not once for each port.
 *
 * A port that shares its slots with no other port keeps them, so that a changed claim rewrites only the elements of its buckets.
 * Shared slots never change: the VIPs that use them may switch to their new rules in different transactions.
 */
export class DetourCache {
  readonly #rules = new Map<string, DetourRules>()
  /** The detours that exactly one port uses, with their keys. */
  readonly #unshared = new Map<DetourRules, string>()
  readonly #usedSlots = new Set([noDetours.firstSlot])
  #mesh: Mesh | undefined
  #lastSlot = 0

  /** @param previous the port's detours as of the last `retain` */
  of(input: DetourInput, mesh: Mesh, previous: DetourRules = noDetours): DetourRules {
    if (mesh !== this.#mesh) this.#rules.clear()
    this.#mesh = mesh
    const key = keyOf(input)
    if (key === undefined) return noDetours
    const known = this.#rules.get(key)
    if (known) {
      this.#unshared.delete(known)
      return known
    }
    const firstSlot = this.#release(previous) ? previous.firstSlot : this.#allocate()
    const rules: DetourRules = {
      firstSlot,
      chains: [],
      // Not stored: the elements are needed only twice, and a failover does not wait for them.
      get elements() {
        return elementsOf(input, firstSlot, mesh)
      },
    }
    this.#rules.set(key, rules)
    return rules
  }

  /** Evicts all other rules from the cache. `used` has one entry for each port. */
  retain(used: readonly DetourRules[]): void {
    const users = new Map<DetourRules, number>([[noDetours, 0]])
    for (const rules of used) users.set(rules, (users.get(rules) ?? 0) + 1)
    this.#unshared.clear()
    for (const [key, rules] of this.#rules)
      if (!users.has(rules)) this.#rules.delete(key)
      else if (users.get(rules) === 1) this.#unshared.set(rules, key)
    this.#usedSlots.clear()
    for (const { firstSlot } of users.keys()) this.#usedSlots.add(firstSlot)
  }

  /** Evicts unshared detours, so that their slots can be reused. Returns false for shared detours. */
  #release(rules: DetourRules): boolean {
    const key = this.#unshared.get(rules)
    if (key === undefined) return false
    this.#rules.delete(key)
    return this.#unshared.delete(rules)
  }

  #allocate(): number {
    do this.#lastSlot = (this.#lastSlot + bucketCount) % slotCount
    while (this.#usedSlots.has(this.#lastSlot))
    return this.#lastSlot
  }
}
