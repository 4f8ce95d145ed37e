/**
 * The election protocol version that introduced each feature.
 *
 * All speakers must elect the same owners, also during a rolling update. Each speaker therefore publishes the
 * highest version that it supports, and the cluster uses the lowest published version. Clusters can upgrade from
 * any release, so the code for old versions must stay, and these numbers must never change.
 */
export const protocolVersions = {
  /** MetalLB's election. Assumed for members that publish no metadata. */
  metalLb: 1,
  /**
   * As in Kubernetes, an exclusion label with the value `false` does not exclude a node, nodes that are about to be
   * deleted are ineligible, and FQDN endpoints are ignored.
   */
  kubernetesEligibility: 2,
  /** Nodes in an address's subnet are preferred; if there are none, nodes that can use all their interfaces. */
  subnetAffinity: 3,
  /** The first endpoints on a node count only after two seconds, as long as other nodes have endpoints. */
  endpointSettling: 3,
  /** Each speaker publishes whether it is in hold-down. */
  holdDown: 3,
  /** Each speaker publishes its `sticky` and `standsBy` settings. */
  sharedFlags: 4,
  /** Spreading gives a node exactly its fair share if that share is small. */
  exactSpread: 4,
  /** A node with many failing health checks sends the exact addresses separately. See `NodeMetadata.details`. */
  healthDetails: 5,
  /** Several addresses of one family in a Service go to different nodes. */
  distinctNodes: 6,
  /** The flags and the protocol version of a member without pools, such as a witness, are ignored. */
  passiveWitness: 7,
  /** The addresses of a sync group have one owner. */
  syncGroups: 8,
  /** Speakers with direct server return exchange the hash buckets in which they have connections. */
  bucketClaims: 8,
  /** With `externalTrafficPolicy: Local`, a node whose Pods all terminate announces only if no eligible node has a ready Pod. */
  terminatingEndpoints: 9,
  /** The first endpoints on a node also wait while the only other endpoints are terminating, but still serve. */
  rolloutSettling: 10,
  /** Nodes rank by the table in `layer2/ranking.ts`: health outranks a hold-down, and the last healthy owner has a row. */
  rankingTable: 10,
  /** A range of failing addresses contains no other address, and conditions that exceed the metadata limit count in full. */
  exactConditions: 10,
  /** Address lists are compared for each informer, and a lasting difference between configs counts even while both keep changing. */
  informerRevisions: 10,
  /** A sync group of a configuration file is identified by its name, instead of its first address. */
  namedSyncGroups: 10,
  /** Only the owner announces a VIP with `singleOwner`, so speakers publish their routers, and yield to a node with more. */
  singleOwnerRoutes: 11,
} as const

/** The highest election protocol version that this release supports. */
export const latestProtocolVersion: number = protocolVersions.singleOwnerRoutes
