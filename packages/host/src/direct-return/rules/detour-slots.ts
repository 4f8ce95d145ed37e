import { bucketCount } from '../buckets/bucket.ts'
import { type DetourElements, type DetourRules, keyOf } from './detour-rules.ts'

/** A slot must fit into a packet mark. */
const slotCount = 2 ** 32

const noDetours: DetourRules = {
  firstSlot: 0,
  elements: { 'first-hop': new Map(), 'next-hop': new Map(), kept: new Map(), unscanned: new Map() },
}

/**
 * Assigns slots to the detours of ports. Ports with equal detours share their slots. When a node fails, that is true of all ports
 * whose Pods ran on the same nodes, so a failover writes the elements once for each bucket table, and not once for each port.
 *
 * A port that shares its slots with no other port keeps them, so that a changed claim rewrites only the elements of its buckets.
 * Shared slots never change: the VIPs that use them may switch to their new rules in different transactions.
 */
export class DetourSlots {
  readonly #rules = new Map<string, DetourRules>()
  /** The detours that exactly one port uses, with their keys. */
  readonly #unshared = new Map<DetourRules, string>()
  readonly #usedSlots = new Set([noDetours.firstSlot])
  #lastSlot = 0

  /** @param previous the port's detours as of the last `retain` */
  assign(elements: DetourElements, previous: DetourRules = noDetours): DetourRules {
    const key = keyOf(elements)
    if (key === '') return noDetours
    const known = this.#rules.get(key)
    if (known) {
      this.#unshared.delete(known)
      return known
    }
    const rules = { firstSlot: this.#release(previous) ? previous.firstSlot : this.#allocate(), elements }
    this.#rules.set(key, rules)
    return rules
  }

  /** Frees the slots of all other detours. `used` has one entry for each port. */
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

  /** Forgets unshared detours, so that their slots can be reused. Returns false for shared detours. */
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
