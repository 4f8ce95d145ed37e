import type {
  BFDProfile,
  BGPAdvertisement,
  BGPPeer,
  Community,
  IPAddressPool,
  L2Advertisement,
} from '@carillon/model'

/** An object of the configuration. */
export type ConfigResource =
  IPAddressPool | L2Advertisement | BGPAdvertisement | BGPPeer | BFDProfile | Community

/** Kinds of the configuration. */
export type ConfigKind = ConfigResource['kind']

/** Their lists in a snapshot. */
export const configLists = {
  IPAddressPool: 'pools',
  L2Advertisement: 'l2Advertisements',
  BGPAdvertisement: 'bgpAdvertisements',
  BGPPeer: 'bgpPeers',
  BFDProfile: 'bfdProfiles',
  Community: 'communities',
} as const

export const isConfigResource = (resource: { readonly kind: string }): resource is ConfigResource =>
  Object.hasOwn(configLists, resource.kind)
