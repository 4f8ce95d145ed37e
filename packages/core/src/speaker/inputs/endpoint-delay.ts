import type { ServiceEndpoint as Endpoint, EndpointSlice } from '@carillon/model'
import type { Clock } from '@carillon/runtime'
import { CompactMultiMap, Debounce, diffLists } from '@carillon/runtime/unstable'
import { kubeProxySyncMs } from '../timeouts.ts'
import { type EndpointRules, endpointRulesOf } from './endpoint-rules.ts'

function nodesOf(slices: readonly EndpointSlice[], { counts }: EndpointRules): ReadonlySet<string> {
  const endpoints = slices.flatMap(slice => slice.endpoints.filter(counts))
  return new Set(endpoints.flatMap(({ nodeName }) => nodeName ?? []))
}

/**
 * Delays the first ready endpoints of a node in the election until kube-proxy has had time to program them. A VIP that moved
 * to the node earlier would drop connections. This class keeps the times, and `EndpointRules` defines the effect of a delay.
 */
export class EndpointDelay implements Disposable {
  readonly #clock: Clock
  readonly #expiry: Debounce
  #rules: EndpointRules | undefined
  #slices: readonly EndpointSlice[] = []
  /** `#slices` by `EndpointRules.groupOf`. */
  #groups = new CompactMultiMap<EndpointSlice>()
  /** By group, then by node name, the time at which the delay ends. */
  readonly #delays = new Map<string, Map<string, number>>()
  /** The result of `update`. Undefined after a change. */
  #result: readonly EndpointSlice[] | undefined

  /** @param changed called with the slices in which a delay has ended */
  constructor(clock: Clock, changed: (slices: readonly EndpointSlice[]) => void) {
    this.#clock = clock
    this.#expiry = new Debounce(clock, () => changed(this.#expire()))
  }

  /** Starts the delays for new endpoints. */
  track(slices: readonly EndpointSlice[], protocolVersion: number): void {
    const rules = endpointRulesOf(protocolVersion)
    if (rules !== this.#rules) this.#restart(rules)
    if (slices === this.#slices) return

    for (const [group, before] of this.#regroup(slices, rules)) {
      // In a group that is seen for the first time, the age of the endpoints is unknown, so none is delayed.
      if (before.length === 0) continue
      this.#updateDelays(group, nodesOf(before, rules), nodesOf(this.#groups.get(group), rules))
    }
    this.#result = undefined
  }

  /** Tracks the slices, and returns them as the election must see them. */
  update(slices: readonly EndpointSlice[], protocolVersion: number): readonly EndpointSlice[] {
    this.track(slices, protocolVersion)
    this.#expire()
    this.#result ??= this.#withDelays(endpointRulesOf(protocolVersion))
    return this.#result
  }

  /** Other rules may group the slices differently, so the running delays end. */
  #restart(rules: EndpointRules): void {
    this.#rules = rules
    this.#slices = []
    this.#groups = new CompactMultiMap()
    this.#delays.clear()
  }

  /** Updates `#groups`, and returns the previous slices of each group that has changed. */
  #regroup(
    slices: readonly EndpointSlice[],
    { groupOf }: EndpointRules,
  ): ReadonlyMap<string, readonly EndpointSlice[]> {
    const { removed, added } = diffLists(this.#slices, slices)
    this.#slices = slices

    const previous = new Map<string, readonly EndpointSlice[]>()
    const setPresent = (slice: EndpointSlice, isPresent: boolean): void => {
      const group = groupOf(slice)
      if (group === undefined) return

      const members = this.#groups.get(group)
      if (!previous.has(group)) previous.set(group, members)
      const others = members.filter(member => member !== slice)
      this.#groups.set(group, isPresent ? [...others, slice] : others)
    }

    for (const slice of removed) setPresent(slice, false)
    for (const slice of added) setPresent(slice, true)
    return previous
  }

  #updateDelays(group: string, nodesBefore: ReadonlySet<string>, nodes: ReadonlySet<string>): void {
    const delays = this.#delays.get(group) ?? new Map<string, number>()
    const endsAt = this.#clock.now() + kubeProxySyncMs
    for (const node of delays.keys()) if (!nodes.has(node)) delays.delete(node)
    for (const node of nodes) if (!nodesBefore.has(node)) delays.set(node, endsAt)

    if (delays.size > 0) this.#delays.set(group, delays)
    else this.#delays.delete(group)
  }

  #withDelays({ delay }: EndpointRules): readonly EndpointSlice[] {
    if (this.#delays.size === 0) return this.#slices

    const replacements = new Map<EndpointSlice, EndpointSlice>()
    for (const [group, delays] of this.#delays) {
      const isOnDelayedNode = ({ nodeName }: Endpoint): boolean =>
        nodeName !== undefined && delays.has(nodeName)
      for (const slice of this.#groups.get(group))
        replacements.set(slice, { ...slice, endpoints: delay(slice.endpoints, isOnDelayedNode) })
    }
    return this.#slices.map(slice => replacements.get(slice) ?? slice)
  }

  /** Removes elapsed delays and schedules the next expiry. Returns the slices with an elapsed delay. */
  #expire(): readonly EndpointSlice[] {
    const now = this.#clock.now()
    const expired: EndpointSlice[] = []
    this.#expiry.cancel()
    for (const [group, delays] of this.#delays) {
      for (const [node, at] of delays) {
        if (at > now) this.#expiry.within(at - now)
        else {
          delays.delete(node)
          expired.push(...this.#groups.get(group))
          this.#result = undefined
        }
      }
      if (delays.size === 0) this.#delays.delete(group)
    }
    return expired
  }

  [Symbol.dispose](): void {
    this.#expiry.cancel()
  }
}
