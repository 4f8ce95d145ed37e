import type { Config } from '../../config/config.ts'
import type { Problem } from '../../problem.ts'
import { FieldPath } from '../../resources/field-path.ts'
import { familiesOf } from './peer-set.ts'

/** Warns about the pools with addresses of a family that no peer of their BGPAdvertisements carries. */
export function unroutedPools({ pools, peers }: Config): readonly Problem[] {
  const found: Problem[] = []
  for (const { name, ranges, bgpAdvertisements } of pools) {
    const selected = peers.filter(peer =>
      bgpAdvertisements.some(ad => ad.peers.length === 0 || ad.peers.includes(peer.name)),
    )
    // The peers may be in other manifests.
    if (selected.length === 0) continue

    const carried = new Set(selected.flatMap(familiesOf))
    for (const family of new Set(ranges.map(range => range.family)))
      if (!carried.has(family))
        new FieldPath(found, 'IPAddressPool', name).warning(
          `no BGPPeer carries IPv${family}, so these addresses get no route: set dualStackAddressFamily, or add a peer of that family`,
          'notAnnounced',
        )
  }
  return found
}
