import { compareText, hashOf } from '@carillon/runtime/unstable'
import { type PeerEndpoint, peerEndpoints } from '../peer-endpoints.ts'

/**
 * The DSR tunnels. The tunnel tells the receiving node what to do with a packet of an unknown connection.
 *
 * - `chosen` leads to the node that the bucket table selects. That node starts the detour.
 * - `detour` leads to the next node that claims the packet's bucket.
 * - `last` leads to a node that never passes the packet on. It also carries replies to the node that announces the VIP.
 *
 * `id` is the VXLAN network identifier, and `range` selects the next hops (see `nextHopTo`). Speakers without bucket claims
 * use the first two tunnels with the same meaning.
 */
export const tunnels = {
  chosen: { device: 'carillon1', id: 7947, range: 2 },
  last: { device: 'carillon2', id: 7948, range: 3 },
  detour: { device: 'carillon3', id: 7949, range: 4 },
} as const

export type TunnelKind = keyof typeof tunnels

export const tunnelKinds = Object.keys(tunnels) as readonly TunnelKind[]

/** The tunnel device on which DSR traffic for this node's Pods arrives. */
export const directDevice: string = tunnels.chosen.device

/** All DSR tunnel devices. A firewall must forward traffic from each of them. */
export const directDevices: readonly string[] = tunnelKinds.map(kind => tunnels[kind].device)

/** `directDevices`, as nftables strings. */
export const quotedDevices: readonly string[] = directDevices.map(name => `"${name}"`)

/**
 * The MTU of the devices. nftables sets "don't fragment" on the packets that it passes on, so the devices accept any size and
 * the outer packet is fragmented instead.
 */
export const deviceMtu = 65_000

/** The next hops of a tunnel are the addresses of a /20, without the network, broadcast and own address. */
const maxMark = 4093

/**
 * A number for each node, by which rules refer to it. It is a hash of the name, so that adding or removing a node does not
 * change the rules for other nodes. All nodes compute the same numbers.
 */
export function marksOf(names: Iterable<string>): ReadonlyMap<string, number> {
  const marks = new Map<string, number>()
  const used = new Set<number>()
  for (const name of [...names].sort(compareText).slice(0, maxMark)) {
    let mark = ((hashOf(name) >>> 0) % maxMark) + 1
    while (used.has(mark)) mark = (mark % maxMark) + 1
    used.add(mark)
    marks.set(name, mark)
  }
  return marks
}

/** The nodes that the tunnels of one node connect. */
export interface Mesh {
  readonly node: string
  /** The tunnel address and the mark of `node`. */
  readonly address: string
  readonly mark: number
  /** The other nodes, by name. */
  readonly peers: ReadonlyMap<string, PeerEndpoint>
}

/** The mesh of `node`, from the tunnel address of each node. Undefined if `node` has no address. */
export function meshOf(addresses: ReadonlyMap<string, string>, node: string): Mesh | undefined {
  const marks = marksOf(addresses.keys())
  const [address, mark] = [addresses.get(node), marks.get(node)]
  if (address === undefined || mark === undefined) return undefined
  const peers = peerEndpoints(addresses, node).flatMap(peer => {
    const own = marks.get(peer.name)
    return own === undefined ? [] : [[peer.name, { ...peer, mark: own }] as const]
  })
  return { node, address, mark, peers: new Map(peers) }
}
