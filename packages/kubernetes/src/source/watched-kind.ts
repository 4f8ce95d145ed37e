import type { SnapshotList } from '@carillon/model/unstable'
import { type ResourceType, resourceTypes } from '../client/resource-type.ts'

/** The lists of a snapshot that come from the API server. */
export type KindName = SnapshotList

/** How one kind is watched. */
export interface WatchedKind {
  readonly type: ResourceType
  /** Whether the kind is watched only in Carillon's namespace. */
  readonly own: boolean
  /**
   * How to treat a kind that has no CRD, or that has never been listed because it is forbidden. `wait`: its
   * objects are unknown, so nothing may be announced. `none`: the kind counts as empty, which is safe because
   * a reference to a missing object is an error anyway.
   */
  readonly whenMissing: 'wait' | 'none'
  readonly whenForbidden: 'wait' | 'none'
}

const cluster = (type: ResourceType): WatchedKind => ({
  type,
  own: false,
  whenMissing: 'wait',
  whenForbidden: 'wait',
})

const own = (
  type: ResourceType,
  whenMissing: WatchedKind['whenMissing'],
  whenForbidden: WatchedKind['whenForbidden'],
): WatchedKind => ({ type, own: true, whenMissing, whenForbidden })

/** Whether a kind that cannot be listed for this reason has no objects, as far as Carillon is concerned. */
export function countsAsEmpty(
  { whenMissing, whenForbidden }: Pick<WatchedKind, 'whenMissing' | 'whenForbidden'>,
  code: string,
): boolean {
  if (code === 'API_NO_SUCH_RESOURCE') return whenMissing === 'none'
  return code === 'API_FORBIDDEN' && whenForbidden === 'none'
}

/**
 * A kind of another project. It counts as empty without its CRD, but not if it is forbidden, because IPs may
 * depend on its objects.
 */
export const foreignKind = (type: ResourceType): WatchedKind => ({ ...cluster(type), whenMissing: 'none' })

/** The speakers' reports about their nodes. Optional: counts as empty if it cannot be listed. */
export const speakerReports: WatchedKind = own(resourceTypes.configurationStates, 'none', 'none')

/**
 * Every kind in a snapshot. A kind without its CRD counts as empty, except for pools: with no pools, every
 * Service would lose its IP.
 */
export const watchedKinds: { readonly [Name in KindName]: WatchedKind } = {
  services: cluster(resourceTypes.services),
  endpointSlices: cluster(resourceTypes.endpointSlices),
  nodes: cluster(resourceTypes.nodes),
  namespaces: cluster(resourceTypes.namespaces),
  secrets: own(resourceTypes.secrets, 'wait', 'none'),
  pools: own(resourceTypes.ipAddressPools, 'wait', 'wait'),
  l2Advertisements: own(resourceTypes.l2Advertisements, 'none', 'wait'),
  bgpAdvertisements: own(resourceTypes.bgpAdvertisements, 'none', 'wait'),
  bgpPeers: own(resourceTypes.bgpPeers, 'none', 'wait'),
  bfdProfiles: own(resourceTypes.bfdProfiles, 'none', 'none'),
  communities: own(resourceTypes.communities, 'none', 'none'),
}
