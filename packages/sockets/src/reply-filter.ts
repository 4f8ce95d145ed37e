import { type CarillonError, type Family, parseAddress } from '@carillon/runtime'
import { type InterfaceVip, replyFilterMs, replyFilterRenewalMs } from '@carillon/runtime/unstable'
import type { ErrorContext } from './failure.ts'
import { u32 } from './netlink/attributes.ts'
import * as nft from './netlink/nftables.ts'
import { commit } from './netlink/nftables-commit.ts'
import { hasExpressions, hookOf, isDormant, remainingMsOf } from './netlink/nftables-objects.ts'
import { readObjects } from './netlink/nftables-read.ts'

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

/** A reply filter as it should be in the kernel. */
interface Filter {
  readonly table: nft.Table
  readonly family: nft.TableFamily
  readonly hook: number
  /** The expressions of each rule. */
  readonly rules: readonly (readonly nft.Fields[])[]
}

const tableOf = (gossipPort: number): nft.Table => new nft.Table(`carillon-replies-${gossipPort}`)

const contextOf = (table: nft.Table, family: nft.TableFamily): ErrorContext => ({
  operation: `nftables table ${family} ${table.name}`,
  needs: 'CAP_NET_ADMIN',
})

/** Whether the kernel has the table of a reply filter. Needs no transaction. */
export async function hasReplyFilter(ipFamily: Family, gossipPort: number): Promise<boolean> {
  const { family } = protocols[ipFamily]
  const table = tableOf(gossipPort)
  const [found] = await readObjects([table.get()] as const, contextOf(table, family), family)
  return found.length > 0
}

/**
 * Drops the kernel's ARP or NDP replies for exactly these VIPs of one family. The speaker's frames bypass
 * nftables. Each call reads the table, and writes it only if it differs or is about to expire, which also repairs
 * a reload of the firewall. An empty list deletes the table.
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
  const table = tableOf(gossipPort)
  const context = contextOf(table, family)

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
  const rules = vips.map(({ address, interface: name }) => [
    ...isReplyFor(parseAddress(address)),
    ...nft.leavesBy(name),
    ...isActive,
    nft.drop,
  ])

  // A failed read proves nothing, so the filter is written. If nftables is unusable, the write reports why.
  const state = await readState({ table, family, hook, rules }, context).catch(() => 'outdated' as const)
  if (state === 'current') return
  if (state === 'dormant') await commit([table.activate()], context, family)

  const commands = [
    table.add(),
    table.addTimedSet('active', 1),
    table.flushSet('active'),
    table.addElement('active', u32(0), replyFilterMs),
    table.addChain('replies', hook),
    table.flushChain('replies'),
    ...rules.map(rule => table.addRule('replies', ...rule)),
  ]
  await commit(commands, context, family)
}

/** Compares the kernel's table with the filter. A missing table is outdated. */
async function readState(
  { table, family, hook, rules }: Filter,
  context: ErrorContext,
): Promise<'current' | 'outdated' | 'dormant'> {
  const queries = [
    table.get(),
    table.getChain('replies'),
    table.getElement('active', u32(0)),
    table.getRules('replies'),
  ] as const
  const [[foundTable], [chain], [element], foundRules] = await readObjects(queries, context, family)
  if (foundTable && isDormant(foundTable)) return 'dormant'
  if (!chain || !element || hookOf(chain) !== hook) return 'outdated'

  const remainingMs = remainingMsOf(element)
  if (remainingMs < replyFilterRenewalMs) return 'outdated'
  // A restored element may have a longer timeout or none, and would then outlast a crash for too long.
  if (remainingMs > replyFilterMs) return 'outdated'

  if (foundRules.length !== rules.length) return 'outdated'
  // `nft` encodes a saved rule differently, so a restored ruleset causes one write even if it is equivalent.
  const hasSameRules = foundRules.every((rule, i) => hasExpressions(rule, rules[i] ?? []))
  return hasSameRules ? 'current' : 'outdated'
}
