import type { BGPPeer, Snapshot } from '@carillon/model'
import { familiesOf } from '@carillon/model/unstable'
import { familyOf } from '@carillon/runtime'
import type { BgpAnnouncing } from './virtual-address.ts'

/** The settings of a VIP that BGP announces, from an entry of `setAddresses` or of the configuration file. */
export interface RoutedEntry {
  readonly addresses: readonly string[]
  readonly bgp: BgpAnnouncing
  /** `implied`: the entry does not mention layer 2, and gets it by default. */
  readonly layer2: 'off' | 'implied' | 'requested'
  /** The fields of the entry that are set, and that concern an elected owner. */
  readonly ownerFields: readonly string[]
}

/** A valid setting that does not do what its author expects. */
export interface BgpWarning {
  /** Relative to the entry. */
  readonly field: string
  readonly message: string
}

/** Why an option of the layer 2 election does nothing for a VIP with `layer2: false`. */
export const noOwnerMessage =
  'has no effect: BGP announces the VIP from every healthy node, so it has no owner'

const routersIgnoreOwnerMessage =
  'applies only to ARP and NDP: BGP announces the VIP from every healthy node, so routers also send clients to the standbys. ' +
  'Set bgp.singleOwner or bgp: false, or layer2: {} if that is intended'

const isInternal = ({ spec }: BGPPeer): boolean =>
  spec.peerASN === spec.myASN || spec.dynamicASN === 'internal'

/** Finds the settings of an entry that have no effect with these routers. Without a router, BGP announces nothing yet. */
export function bgpWarnings(entry: RoutedEntry, routers: Snapshot['bgpPeers']): readonly BgpWarning[] {
  const { addresses, bgp, layer2, ownerFields } = entry
  const peers = routers.filter(({ metadata }) => !bgp.peers?.length || bgp.peers.includes(metadata.name))
  if (peers.length === 0) return []

  const carried = new Set(peers.flatMap(({ spec }) => familiesOf(spec)))
  const unrouted = addresses.filter(address => !carried.has(familyOf(address)))
  const warnings: BgpWarning[] = unrouted.map(address => ({
    field: 'address',
    message: `no BGP peer carries IPv${familyOf(address)}, so ${address} gets no route: set dualStack on a peer, add a peer of that family, or set bgp: false`,
  }))

  if (bgp.localPref && !peers.some(isInternal))
    warnings.push({
      field: 'bgp.localPref',
      message: 'has no effect: only a peer in the same AS receives it',
    })

  if (bgp.asPathPrepend && peers.every(isInternal))
    warnings.push({
      field: 'bgp.asPathPrepend',
      message: 'has no effect: only a peer in another AS receives a path',
    })

  if (bgp.singleOwner || layer2 === 'requested' || unrouted.length === addresses.length) return warnings
  const message = layer2 === 'off' ? noOwnerMessage : routersIgnoreOwnerMessage
  return [...warnings, ...ownerFields.map(field => ({ field, message }))]
}
