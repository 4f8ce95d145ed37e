import type { ServiceEndpoint as Endpoint, EndpointSlice } from '@carillon/model'
import {
  canServe,
  isReadyEndpoint,
  type ObservedEndpoint,
  protocolVersions,
  serviceOf,
} from '@carillon/model/unstable'
import { objectKey } from '@carillon/runtime/unstable'

/** How one election protocol version delays the first endpoints of a node. */
export interface EndpointRules {
  /** The key of the slices that are compared together. Undefined if the slice is never delayed. */
  readonly groupOf: (slice: EndpointSlice) => string | undefined
  /** Whether an endpoint makes its node a full candidate. */
  readonly counts: (endpoint: Endpoint) => boolean
  /** The endpoints of a slice for the election, while some nodes are delayed. */
  readonly delay: (
    endpoints: readonly Endpoint[],
    isOnDelayedNode: (endpoint: Endpoint) => boolean,
  ) => readonly Endpoint[]
}

/** Marks the new endpoints of a Service. Their nodes rank last, so they can still take over from a failed node. */
const marking: EndpointRules = {
  // kube-proxy ignores FQDN slices.
  groupOf: slice => (slice.addressType === 'FQDN' ? undefined : serviceOf(slice)),
  counts: isReadyEndpoint,
  delay: (endpoints, isOnDelayedNode) =>
    endpoints.map((endpoint): ObservedEndpoint => {
      // kube-proxy already forwards to a terminating endpoint on the same node.
      const isNew = isOnDelayedNode(endpoint) && isReadyEndpoint(endpoint)
      return isNew ? { ...endpoint, isNew } : endpoint
    }),
}

/** Older speakers hide the delayed nodes of a slice, as long as another endpoint of that slice counts. */
const hiding = (counts: EndpointRules['counts']): EndpointRules => ({
  groupOf: ({ metadata }) => objectKey(metadata),
  counts,
  delay(endpoints, isOnDelayedNode) {
    const visible = endpoints.filter(endpoint => !isOnDelayedNode(endpoint))
    return visible.some(counts) ? visible : endpoints
  },
})

const hidingBehindReady = hiding(isReadyEndpoint)
const hidingBehindServing = hiding(canServe)

/** The rules of a protocol version. Versions with the same rules get the same object. */
export function endpointRulesOf(version: number): EndpointRules {
  if (version >= protocolVersions.rolloutSettling) return marking
  if (version >= protocolVersions.terminatingEndpoints) return hidingBehindReady
  return hidingBehindServing
}
