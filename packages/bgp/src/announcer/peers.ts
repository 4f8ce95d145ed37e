import type { AnnouncerSettings, Config, Peer } from '@carillon/model'
import { matchesAny } from '@carillon/model/unstable'
import type { BgpPeer } from '../speaker/peer.ts'

/** Converts a BGPPeer of the configuration. */
function bgpPeer(peer: Peer, profiles: Config['bfdProfiles']): BgpPeer {
  const { nodeSelectors: _, bfdProfile, ...rest } = peer
  const bfd = bfdProfile === undefined ? undefined : profiles.get(bfdProfile)
  return { ...rest, ...(bfd && { bfd }) }
}

/** The peers whose nodeSelectors select this node, except peers whose password is unavailable on this node. */
export function peersOf({ config, labels }: AnnouncerSettings): readonly BgpPeer[] {
  return config.peers
    .filter(peer => !peer.lacksPassword && matchesAny(peer.nodeSelectors, labels))
    .map(peer => bgpPeer(peer, config.bfdProfiles))
}
