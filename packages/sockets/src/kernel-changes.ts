import { encodeProgram } from './filter.ts'
import { linux, littleEndian } from './linux.ts'
import { native } from './native.ts'
import { kinds, type NetlinkMessage, readAttributes, readU32, sized, textOf } from './netlink/message.ts'
import { prefixOf } from './netlink/route.ts'
import { watchNetlink } from './netlink/watch.ts'

/** A kernel notification that network state was removed or changed. */
export interface KernelChange {
  readonly kind: 'address' | 'filter' | 'interface' | 'route' | 'rule' | 'table'
  /**
   * The affected object, depending on `kind`:
   *
   * - `interface` (removed or set down), `address` (removed), `filter` (rp_filter changed): the interface
   *   index
   * - `route`, `rule` (removed): the routing table
   * - `table` (removed): the name of the nftables table
   */
  readonly of: number | string
  /** For `route`: the destination prefix. */
  readonly prefix?: string
  /** The process that made the change, if the kernel reports it. */
  readonly by?: { readonly pid: number; readonly name?: string }
}

/** RTNLGRP_*: links, the addresses, routes and rules of both families, and IPv4 netconf. */
const GROUPS = [1, 5, 7, 8, 9, 11, 19, 24].reduce((bits, group) => bits + 2 ** (group - 1), 0)
const RTM_NEWNETCONF = 80
const NETCONFA_IFINDEX = 1
const NETCONFA_RP_FILTER = 3
const RTA_TABLE = 15
const FRA_TABLE = 15
const IFF_UP = 1

/** NFNLGRP_NFTABLES, the seventh group. */
const NFT_GROUP = 1 << 6
/** NFT_MSG_DELTABLE and NFT_MSG_NEWGEN of the subsystem NFNL_SUBSYS_NFTABLES. */
const TABLE_REMOVED = 0xa02
const GENERATION = 0xa0f
const NFTA_TABLE_NAME = 1
const NFTA_GEN_PROC_PID = 2
const NFTA_GEN_PROC_NAME = 3
/** `struct nfgenmsg` */
const HEAD = 4

/** BPF filter that accepts only these message types, to avoid needless wake-ups. Compares only the low byte of the type. */
const messageTypeFilter = (wanted: readonly number[]): Uint8Array =>
  encodeProgram([
    { code: 0x30, jt: 0, jf: 0, k: littleEndian ? 4 : 5 },
    ...wanted.map((k, i) => ({ code: 0x15, jt: wanted.length - i, jf: 0, k })),
    { code: 0x06, jt: 0, jf: 0, k: 0 },
    { code: 0x06, jt: 0, jf: 0, k: 0xffffffff },
  ])

/** Parses an rtnetlink notification; undefined for an irrelevant change. Throws `SHORT_READ`, `BAD_LENGTH`. */
export function routingChange(message: NetlinkMessage): Omit<KernelChange, 'by'> | undefined {
  const { kind, body } = message
  const tableOf = (attribute: number): number =>
    readU32(readAttributes(body, 12).get(attribute)) ?? sized(body, 12).getUint8(4)
  if (kind === kinds.deleteRule) return { kind: 'rule', of: tableOf(FRA_TABLE) }
  if (kind === kinds.deleteRoute) return { kind: 'route', of: tableOf(RTA_TABLE), prefix: prefixOf(message) }
  if (kind === kinds.deleteAddress) return { kind: 'address', of: sized(body, 8).getInt32(4, littleEndian) }
  if (kind === RTM_NEWNETCONF) {
    const settings = readAttributes(body, 4)
    const link = settings.get(NETCONFA_IFINDEX)
    return link && settings.has(NETCONFA_RP_FILTER)
      ? { kind: 'filter', of: sized(link, 4).getInt32(0, littleEndian) }
      : undefined
  }
  const isUp = (sized(body, 16).getUint32(8, littleEndian) & IFF_UP) !== 0
  const upFlagChanged = (body.getUint32(12, littleEndian) & IFF_UP) !== 0
  return kind === kinds.deleteLink || (upFlagChanged && !isUp)
    ? { kind: 'interface', of: body.getInt32(4, littleEndian) }
    : undefined
}

/**
 * Parses an nftables notification: the removal of a table, or the end of a transaction with the process that committed it. Throws
 * `SHORT_READ`, `BAD_LENGTH`.
 */
export function nftablesEvent({
  kind,
  body,
}: NetlinkMessage): { readonly table: string } | Required<Pick<KernelChange, 'by'>> | undefined {
  if (kind !== TABLE_REMOVED && kind !== GENERATION) return undefined
  const attributes = readAttributes(body, HEAD)
  if (kind === TABLE_REMOVED) {
    const table = attributes.get(NFTA_TABLE_NAME)
    return table && { table: textOf(table) }
  }
  const pid = sized(attributes.get(NFTA_GEN_PROC_PID), 4)?.getUint32(0) ?? 0
  const name = attributes.get(NFTA_GEN_PROC_NAME)
  return { by: { pid, ...(name && { name: textOf(name) }) } }
}

/**
 * Calls `changed` for each change, including changes made by this process. Needs CAP_NET_ADMIN for nftables.
 *
 * @param overflowed called when the kernel has dropped notifications, as in the reload of a large firewall.
 * Any state may have changed then.
 */
export function watchKernelChanges(
  changed: (change: KernelChange) => void,
  overflowed: () => void = () => {},
): AsyncDisposable {
  const watches = [
    watchNetlink(native(), {
      protocol: 0,
      groups: GROUPS,
      filter: messageTypeFilter([
        kinds.newLink,
        kinds.deleteLink,
        kinds.deleteAddress,
        kinds.deleteRoute,
        kinds.deleteRule,
        RTM_NEWNETCONF,
      ]),
      context: { operation: 'changes of routing (rtnetlink)' },
      overflowed,
      each: message => {
        const change = routingChange(message)
        if (change) changed({ ...change, ...(message.port > 0 && { by: { pid: message.port } }) })
      },
    }),
  ]
  /** Tables removed in the current transaction. Only its final NEWGEN message names the process. */
  const removed: string[] = []
  try {
    watches.push(
      watchNetlink(native(), {
        protocol: linux.NETLINK_NETFILTER,
        groups: NFT_GROUP,
        context: { operation: 'changes of nftables (nfnetlink)', needs: 'CAP_NET_ADMIN' },
        overflowed,
        each: message => {
          const event = nftablesEvent(message)
          if (!event) return
          if ('table' in event) removed.push(event.table)
          else for (const of of removed.splice(0)) changed({ kind: 'table', of, by: event.by })
        },
      }),
    )
  } catch (error) {
    void watches[0]?.[Symbol.asyncDispose]()
    throw error
  }
  return {
    async [Symbol.asyncDispose]() {
      for (const watch of watches) await watch[Symbol.asyncDispose]()
    },
  }
}
