import type { Node } from '@carillon/model'
import { hostOf } from '@carillon/model/unstable'
import type { Link, Member, Neighbour, Network } from '@carillon/runtime'

type NeighbourTable = Pick<Network, 'neighbours'>

/** Gossip keeps the entries of all members in the kernel's neighbour table. */
const neighboursOf = async (network: NeighbourTable): Promise<readonly Neighbour[]> =>
  (await network.neighbours?.().catch(() => undefined)) ?? []

/**
 * Whether the device that replies for a leased address is a gossip member that announces the address as a VIP. A member's
 * own host address is a conflict, not a VIP.
 */
export async function isMemberMac(
  mac: string,
  address: string,
  members: readonly Pick<Member, 'address'>[],
  network: NeighbourTable,
): Promise<boolean> {
  const hosts = new Set(members.map(member => hostOf(member.address)))
  if (hosts.has(address)) return false
  return (await neighboursOf(network)).some(
    neighbour => neighbour.mac === mac && hosts.has(neighbour.address),
  )
}

/** False only if the MAC address of every node on `link` is known, and `mac` is none of them. */
export async function mayBeNodeMac(
  mac: string,
  nodes: readonly Pick<Node, 'status'>[],
  link: Link | undefined,
  network: NeighbourTable,
): Promise<boolean> {
  const neighbours = (await neighboursOf(network)).filter(neighbour => neighbour.link === link?.index)
  return nodes.some(({ status }) => {
    const macs = neighbours.flatMap(
      neighbour =>
        (status.addresses.some(({ address }) => address === neighbour.address) && neighbour.mac) || [],
    )
    return macs.length === 0 || macs.includes(mac)
  })
}
