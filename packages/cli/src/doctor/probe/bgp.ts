import { probePeer } from '@carillon/bgp/unstable'
import type { Peer, SessionDocument } from '@carillon/model'
import { type Clock, formatEndpoint, type Network } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { checkPeer, checkSession, skippedPeer } from '../bgp.ts'
import type { Finding } from '../finding.ts'

export interface BgpProbe {
  readonly network: Network
  readonly clock: Clock
  /** BGPPeers of the manifests that select this node. */
  readonly peers: readonly Peer[]
  /** Sessions of the running speaker. */
  readonly sessions: readonly SessionDocument[]
}

/** Checks each peer by the session of the running speaker, or else by a probe. */
export async function probeBgp({ network, clock, peers, sessions }: BgpProbe): Promise<readonly Finding[]> {
  const known = new Map(sessions.map(session => [session.peer, session]))
  const findings = peers.map(async (peer): Promise<Finding> => {
    const session = known.get(peer.name)
    known.delete(peer.name)
    const fromSession = session && checkSession(session)
    return fromSession ?? (await probePeerOf(peer, network, clock))
  })
  const probed = await Promise.all(findings)
  // Without a manifest only the address of a peer is known, not whether it needs a password.
  const rest = [...known.values()].map(async (session): Promise<Finding> => {
    const fromSession = checkSession(session)
    if (fromSession) return fromSession
    const { peer, address, port = 179, interface: device, vrf, lastError } = session
    if (address === undefined) return skippedPeer(peer, 'the peer on its interface is not known yet')
    const outgoing = vrf ?? device
    const result = await probePeer({
      network,
      clock,
      to: { address, port },
      ...definedFields({ device: outgoing }),
    })
    const finding = checkPeer({
      peer,
      at: formatEndpoint({ address, port }),
      as: undefined,
      ttl: undefined,
      signed: false,
      probe: result,
    })
    const why = lastError ? `; the running speaker reports: ${lastError.message}` : ''
    return { ...finding, message: `${finding.message}${why}` }
  })
  return [...probed, ...(await Promise.all(rest))]
}

async function probePeerOf(peer: Peer, network: Network, clock: Clock): Promise<Finding> {
  const { name, peerAddress: address, peerPort: port, password } = peer
  if (peer.passive)
    return skippedPeer(name, 'the peer is passive and connects to this node (carillon.io/bgp-passive)')
  if (address === undefined)
    return skippedPeer(name, 'only a running speaker can discover a peer on an interface')
  const internal = peer.dynamicAsn === 'internal' || peer.peerAsn === peer.myAsn
  const ttl = peer.ttlSecurity !== undefined || internal || peer.ebgpMultiHop ? 255 : 1
  const device = peer.vrf ?? peer.interface
  const result = await probePeer({
    network,
    clock,
    to: { address, port },
    ttl,
    ...definedFields({ password, device }),
    ...(peer.sourceAddress === undefined ? {} : { from: { address: peer.sourceAddress } }),
  })
  return checkPeer({
    peer: name,
    at: formatEndpoint({ address, port }),
    as: peer.peerAsn,
    ttl,
    signed: password !== undefined,
    probe: result,
  })
}
