import { type CarillonError, formatAddress, parseAddress } from '@carillon/runtime'
import type { LoopbackChange, MarkedAddress } from '@carillon/runtime/unstable'
import { check, type ErrorContext } from './failure.ts'
import { littleEndian } from './linux.ts'
import { native } from './native.ts'
import { addressRequest } from './netlink/address-request.ts'
import { changeInBatches } from './netlink/batch.ts'
import { dumpRequest } from './netlink/dump-request.ts'
import { exchange } from './netlink/exchange.ts'
import {
  copyOf,
  DUMP_INTERRUPTED,
  kinds,
  type NetlinkMessage,
  readAttributes,
  readErrno,
  sized,
} from './netlink/message.ts'

const context: ErrorContext = { operation: 'addresses of lo (rtnetlink)', needs: 'CAP_NET_ADMIN' }

/** Limit for repeating a dump that concurrent changes keep interrupting. */
const maxDumps = 5

const IFA_LOCAL = 2
const IFA_CACHEINFO = 6
const IFA_RT_PRIORITY = 9
const INFINITY_LIFE_TIME = 0xffff_ffff

export type { LoopbackChange, MarkedAddress }

/** Parses RTM_NEWADDR; undefined for an address without a metric or on another link. Throws `SHORT_READ`, `BAD_LENGTH`. */
export function readMarkedAddress({ body }: NetlinkMessage, link: number): MarkedAddress | undefined {
  if (body.byteLength < 8 || body.getInt32(4, littleEndian) !== link) return undefined
  const attributes = readAttributes(body, 8)
  // IPv6 addresses without a peer have only IFA_ADDRESS.
  const address = attributes.get(IFA_LOCAL) ?? attributes.get(1)
  const metric = attributes.get(IFA_RT_PRIORITY)
  if (!address || !metric) return undefined
  // `struct ifa_cacheinfo` starts with the preferred and the valid lifetime.
  const remainingSeconds =
    sized(attributes.get(IFA_CACHEINFO), 16)?.getUint32(4, littleEndian) ?? INFINITY_LIFE_TIME
  return {
    address: formatAddress(copyOf(address)),
    metric: sized(metric, 4).getUint32(0, littleEndian),
    ...(remainingSeconds !== INFINITY_LIFE_TIME && { remainingSeconds }),
  }
}

/** The addresses of the loopback interface that have a metric. */
export const loopbackAddresses = (): Promise<readonly MarkedAddress[]> => markedAddressesOf('lo')

/** The lowest metric that marks an address on lo as a speaker's. Each gossip port has 100 metrics. */
export const loopbackVipMetric = 747_200

/** Whether a speaker, running or killed, has added this address to lo. */
export async function isLoopbackVip(address: string): Promise<boolean> {
  const metric = (await loopbackAddresses()).find(marked => marked.address === address)?.metric ?? 0
  return metric >= loopbackVipMetric && metric < loopbackVipMetric + 100 * 65_536
}

/**
 * The addresses of an interface that have a metric. A dump that a concurrent change interrupts can skip entries, so
 * it is repeated. If every attempt is interrupted, the result has all addresses that any attempt returned.
 */
export async function markedAddressesOf(name: string): Promise<readonly MarkedAddress[]> {
  const sockets = native()
  const link = sockets.interfaceIndex(name)
  const seen = new Map<string, MarkedAddress>()
  for (let dumps = 0; dumps < maxDumps; dumps++) {
    const found: MarkedAddress[] = []
    let isInterrupted = false
    await exchange(sockets, { protocol: 0, request: dumpRequest(kinds.getAddress), context }, message => {
      isInterrupted ||= (message.flags & DUMP_INTERRUPTED) !== 0
      const entry = message.kind === kinds.newAddress ? readMarkedAddress(message, link) : undefined
      if (entry) found.push(entry)
      const isLast = message.kind === kinds.error || message.kind === kinds.done
      if (isLast) check(readErrno(message), 'dump', context)
      return isLast
    })
    if (!isInterrupted) return found
    for (const entry of found) seen.set(entry.address, entry)
  }
  return [...seen.values()]
}

/**
 * Adds and removes addresses of the loopback interface. Needs CAP_NET_ADMIN. Resolves to one result per
 * change, in order: undefined on success, or an error such as `EEXIST` (already present) or `EADDRNOTAVAIL`
 * (not present). The first 64 changes are applied synchronously.
 */
export async function changeLoopback(
  changes: readonly LoopbackChange[],
): Promise<readonly (CarillonError | undefined)[]> {
  const sockets = native()
  const link = sockets.interfaceIndex('lo')
  return changeInBatches(sockets, context, changes, (change, sequence) =>
    addressRequest({ ...change, address: parseAddress(change.address), link }, sequence),
  )
}
