import type { ServiceEndpoint as Endpoint, EndpointSlice } from '@carillon/model'
import { canServe, isReadyEndpoint, latestProtocolVersion, protocolVersions } from '@carillon/model/unstable'
import type { Clock } from '@carillon/runtime'
import { Debounce, diffLists, objectKey } from '@carillon/runtime/unstable'
import { kubeProxySyncMs } from '../timeouts.ts'

const keyOf = ({ metadata }: EndpointSlice): string => objectKey(metadata)

/** Whether an endpoint makes its node a full candidate. */
type Counts = (endpoint: Endpoint) => boolean

/** Older speakers do not tell terminating endpoints from ready endpoints. */
const countsWith = (rules: number): Counts =>
  rules < protocolVersions.terminatingEndpoints ? canServe : isReadyEndpoint

const nodesOf = ({ endpoints }: EndpointSlice, counts: Counts): ReadonlySet<string> =>
  new Set(
    endpoints.flatMap(endpoint =>
      counts(endpoint) && endpoint.nodeName !== undefined ? [endpoint.nodeName] : [],
    ),
  )

/** An EndpointSlice with nodes whose kube-proxy may not have programmed their new endpoints yet. */
interface DelayedSlice {
  slice: EndpointSlice
  /** By node name, the time from which the node's endpoints count. */
  readonly nodes: Map<string, number>
}

/**
 * Hides the first ready endpoints of a node from the election until kube-proxy has had time to program them. An
 * address that moved to the node earlier would drop connections. If the slice has no other ready endpoint,
 * new endpoints count immediately.
 */
export class EndpointDelay implements Disposable {
  readonly #clock: Clock
  readonly #expiry: Debounce
  #slices: readonly EndpointSlice[] | undefined
  /** The result of `update`. Undefined after a change. */
  #visible: readonly EndpointSlice[] | undefined
  readonly #delayed = new Map<string, DelayedSlice>()

  /** @param changed called with the slices whose hidden endpoints start to count */
  constructor(clock: Clock, changed: (slices: readonly EndpointSlice[]) => void) {
    this.#clock = clock
    this.#expiry = new Debounce(clock, () => changed(this.#expire()))
  }

  /** Starts the delays for new endpoints. Nothing is hidden in a slice that is seen for the first time. */
  track(slices: readonly EndpointSlice[], rules: number): void {
    if (slices === this.#slices) return
    this.#trackNewEndpoints(slices, countsWith(rules), this.#clock.now())
    this.#visible = undefined
  }

  /** Tracks the slices, and returns them without the hidden endpoints. */
  update(slices: readonly EndpointSlice[], rules: number = latestProtocolVersion): readonly EndpointSlice[] {
    this.track(slices, rules)
    this.#expire()
    this.#visible ??= this.#withoutHidden(slices, countsWith(rules))
    return this.#visible
  }

  #withoutHidden(slices: readonly EndpointSlice[], counts: Counts): readonly EndpointSlice[] {
    if (this.#delayed.size === 0) return slices
    const hiding = new Map(Array.from(this.#delayed.values(), ({ slice, nodes }) => [slice, nodes]))
    return slices.map(slice => {
      const nodes = hiding.get(slice)
      return nodes ? withoutEndpointsOn(slice, nodes, counts) : slice
    })
  }

  #trackNewEndpoints(slices: readonly EndpointSlice[], counts: Counts, now: number): void {
    const { removed, added } = diffLists(this.#slices ?? slices, slices)
    this.#slices = slices
    const before = new Map(removed.map(slice => [keyOf(slice), nodesOf(slice, counts)]))
    const after = new Map(added.map(slice => [keyOf(slice), slice]))
    for (const key of before.keys()) if (!after.has(key)) this.#delayed.delete(key)
    for (const [key, slice] of after) {
      const previousNodes = before.get(key)
      if (!previousNodes) continue
      const currentNodes = nodesOf(slice, counts)
      const nodes = this.#delayed.get(key)?.nodes ?? new Map<string, number>()
      for (const node of nodes.keys()) if (!currentNodes.has(node)) nodes.delete(node)
      for (const node of currentNodes) if (!previousNodes.has(node)) nodes.set(node, now + kubeProxySyncMs)
      if (nodes.size > 0) this.#delayed.set(key, { slice, nodes })
      else this.#delayed.delete(key)
    }
  }

  /** Removes elapsed delays and schedules the next expiry. Returns the slices with an elapsed delay. */
  #expire(): readonly EndpointSlice[] {
    const now = this.#clock.now()
    const expired: EndpointSlice[] = []
    this.#expiry.cancel()
    for (const [key, { slice, nodes }] of this.#delayed) {
      for (const [node, at] of nodes) {
        if (at > now) this.#expiry.within(at - now)
        else {
          nodes.delete(node)
          expired.push(slice)
          this.#visible = undefined
        }
      }
      if (nodes.size === 0) this.#delayed.delete(key)
    }
    return expired
  }

  [Symbol.dispose](): void {
    this.#expiry.cancel()
  }
}

function withoutEndpointsOn(
  slice: EndpointSlice,
  nodes: ReadonlyMap<string, number>,
  counts: Counts,
): EndpointSlice {
  const isDelayed = ({ nodeName }: Endpoint): boolean => nodeName !== undefined && nodes.has(nodeName)
  const endpoints = slice.endpoints.filter(endpoint => !isDelayed(endpoint))
  return endpoints.some(counts) ? { ...slice, endpoints } : slice
}
