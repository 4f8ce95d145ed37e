import { canonicalAddress, type Member } from '@carillon/runtime'
import { isAliveMember } from '@carillon/runtime/unstable'
import type { Node } from './resources/node.ts'

/**
 * The addresses of the nodes themselves, in canonical text, each with its node. Announcing one elsewhere
 * makes that node unreachable.
 */
export type NodeAddresses = ReadonlyMap<string, string>

/** Canonical addresses in use elsewhere, each with its user as shown in messages: `node a`. */
export type UsedAddresses = ReadonlyMap<string, string>

const none: NodeAddresses = new Map()

/** The address in `10.0.0.1`, `10.0.0.1:7946`, `2001:db8::1`, `[2001:db8::1]:7946`. */
export const hostOf = (text: string): string =>
  /^(?:\[(.+)\]|([\d.]+)):\d+$/.exec(text)?.slice(1).find(Boolean) ?? text

/**
 * Collects the addresses of Node objects (`InternalIP` and `ExternalIP`) and of alive members. Returns
 * `previous` if nothing changed.
 */
export function nodeAddresses(
  nodes: readonly Node[],
  members: Iterable<Member> = [],
  previous: NodeAddresses = none,
): NodeAddresses {
  const found = new Map<string, string>()
  for (const { metadata, status } of nodes) {
    for (const { type, address: text } of status.addresses) {
      if (type !== 'InternalIP' && type !== 'ExternalIP') continue
      const address = canonicalAddress(text)
      if (address !== undefined && !found.has(address)) found.set(address, metadata.name)
    }
  }
  for (const member of members) {
    const address = isAliveMember(member) ? canonicalAddress(hostOf(member.address)) : undefined
    if (address !== undefined && !found.has(address)) found.set(address, member.name)
  }
  if (found.size !== previous.size) return found
  for (const [address, node] of found) if (previous.get(address) !== node) return found
  return previous
}
