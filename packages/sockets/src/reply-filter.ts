import { type CarillonError, type Family, parseAddress } from '@carillon/runtime'
import { type InterfaceVip, replyFilterMs } from '@carillon/runtime/unstable'
import { u32 } from './netlink/attributes.ts'
import * as nft from './netlink/nftables.ts'
import { commit } from './netlink/nftables-commit.ts'

const ARP_REPLY = Uint8Array.of(0, 2)
const ICMPV6 = Uint8Array.of(58)
const NEIGHBOUR_ADVERTISEMENT = Uint8Array.of(136)

/** By IP family: the table's family and hook, and the match for a reply that maps `address` to a MAC address. */
const protocols = {
  4: {
    family: 'arp',
    hook: nft.hooks.arpOutput,
    isReplyFor: (address: Uint8Array): readonly nft.Fields[] => [
      nft.loadHeader(6, 2),
      nft.compare('==', ARP_REPLY),
      // The sender's protocol address (RFC 826).
      nft.loadHeader(14, 4),
      nft.compare('==', address),
    ],
  },
  6: {
    family: 'ip6',
    hook: nft.hooks.output,
    isReplyFor: (address: Uint8Array): readonly nft.Fields[] => [
      nft.loadProtocol,
      nft.compare('==', ICMPV6),
      nft.loadTransport(0, 1),
      nft.compare('==', NEIGHBOUR_ADVERTISEMENT),
      // The target address (RFC 4861 section 4.4). The VIP can also be the source of a reply for another address.
      nft.loadTransport(8, 16),
      nft.compare('==', address),
    ],
  },
} as const

/**
 * Drops the kernel's ARP or NDP replies for exactly these VIPs of one family, for `replyFilterMs`. The speaker's frames bypass
 * nftables. Each call writes the whole table, and so repairs a reload of the firewall. An empty list deletes the table.
 *
 * ```text
 * arp operation reply arp saddr ip 203.0.113.2 oifname eth1 0 @active drop
 * ```
 */
export async function setReplyFilter(
  vips: readonly InterfaceVip[],
  ipFamily: Family,
  gossipPort: number,
): Promise<void> {
  const { family, hook, isReplyFor } = protocols[ipFamily]
  const table = new nft.Table(`carillon-replies-${gossipPort}`)
  const context = { operation: `nftables table ${family} ${table.name}`, needs: 'CAP_NET_ADMIN' } as const

  if (vips.length === 0) {
    // The flush fails unless the table exists and is a reply filter.
    await commit([table.flushChain('replies'), table.delete()], context, family).catch(
      (error: CarillonError) => {
        if (error.code !== 'ENOENT') throw error
      },
    )
    return
  }

  // The only element of the set is the timer of all rules.
  const isActive = [...nft.loadMark(0), nft.isIn('active')]
  const rules = vips.map(({ address, interface: name }) =>
    table.addRule(
      'replies',
      ...isReplyFor(parseAddress(address)),
      ...nft.leavesBy(name),
      ...isActive,
      nft.drop,
    ),
  )
  const commands = [
    table.add(),
    table.addTimedSet('active', 1),
    table.flushSet('active'),
    table.addElement('active', u32(0), replyFilterMs),
    table.addChain('replies', hook),
    table.flushChain('replies'),
    ...rules,
  ]
  await commit(commands, context, family)
}
