import type { UsedAddresses } from './node-addresses.ts'
import type { Prefixes } from './prefixes.ts'
import type { Problem } from './problem.ts'
import type { ReportedLease } from './reported-lease.ts'
import type { EndpointSlice } from './resources/endpoint-slice.ts'
import type { Namespace } from './resources/namespace.ts'
import type { Node } from './resources/node.ts'
import type { Secret } from './resources/secret.ts'
import type { Service } from './resources/service.ts'
import type {
  BFDProfile,
  BGPAdvertisement,
  BGPPeer,
  Community,
  IPAddressPool,
  L2Advertisement,
} from './resources/types.generated.ts'

/**
 * All resources that Carillon reads, at one moment. Immutable: unchanged arrays and objects keep their
 * identity between snapshots, which makes planning incremental.
 */
export interface Snapshot {
  readonly pools: readonly IPAddressPool[]
  readonly l2Advertisements: readonly L2Advertisement[]
  readonly bgpAdvertisements: readonly BGPAdvertisement[]
  readonly bgpPeers: readonly BGPPeer[]
  readonly bfdProfiles: readonly BFDProfile[]
  readonly communities: readonly Community[]
  readonly services: readonly Service[]
  readonly endpointSlices: readonly EndpointSlice[]
  readonly nodes: readonly Node[]
  readonly namespaces: readonly Namespace[]
  readonly secrets: readonly Secret[]
  /** Problems of objects that could not be read (schema violations, duplicates). */
  readonly problems: readonly Problem[]
  /** Separate TCP-MD5 keys, by the name of the BGPPeer. */
  readonly passwords?: ReadonlyMap<string, string>
  /** Addresses that are configured on node interfaces, or are common to all hosts of the nodes' subnets. */
  readonly usedAddresses?: UsedAddresses
  /** The default gateways of the nodes. Only the controller reads them: they never stop an announcement. */
  readonly defaultGateways?: UsedAddresses
  /** The IPv6 prefixes that nodes have, for pools that name an interface. */
  readonly prefixes?: Prefixes
  /** The subset of `prefixes` that routers have withdrawn or replaced. */
  readonly expiredPrefixes?: ReadonlySet<string>
  /** The speakers' reports on DHCP leases. */
  readonly leases?: readonly ReportedLease[]
}

/** The lists of resources in a snapshot. */
export type SnapshotList = Exclude<
  keyof Snapshot,
  'problems' | 'passwords' | 'usedAddresses' | 'defaultGateways' | 'prefixes' | 'expiredPrefixes' | 'leases'
>

/** A snapshot without any object. */
export const emptySnapshot: Snapshot = {
  pools: [],
  l2Advertisements: [],
  bgpAdvertisements: [],
  bgpPeers: [],
  bfdProfiles: [],
  communities: [],
  services: [],
  endpointSlices: [],
  nodes: [],
  namespaces: [],
  secrets: [],
  problems: [],
}
