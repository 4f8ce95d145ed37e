import { canonicalAddress } from '@carillon/runtime'
import { isCount, isRecord, truncate, type UnknownRecord } from '@carillon/runtime/unstable'
import { encodeMessage } from '../speaker-messages.ts'

/** A reason why clients may be unable to reach an address. */
export interface AddressFault {
  readonly address: string
  /**
   * - `unannounced`: no node announces the address.
   * - `failed`: the elected node cannot announce it.
   * - `conflict`: another device uses it too.
   * - `silent`: the owner's ARP or NDP replies do not arrive.
   * - `misdirected`: the network delivers frames for the owner's MAC address elsewhere.
   * - `kernel`: the kernel of a node refuses rules, routes, addresses or sysctls that a feature needs.
   * - `dsrPath`: a path of direct server return fails, so new connections avoid it.
   * - `hook`: a move hook or release hook fails, or its script is missing.
   * - `outdated`: a node withholds the address, because its address list has a lower revision than that of another node.
   * - `unmatched`: a health check or hook is limited to an IP or Service that does not exist.
   */
  readonly code:
    | 'unannounced'
    | 'failed'
    | 'conflict'
    | 'silent'
    | 'misdirected'
    | 'kernel'
    | 'dsrPath'
    | 'hook'
    | 'outdated'
    | 'unmatched'
  /** The node that announces the address, or should announce it. */
  readonly node?: string
  /** For a `conflict`: the other node that uses the address. Absent if the device is not a known node. */
  readonly on?: string
  /**
   * For a `conflict`: the node name or MAC address of the device that holds the address. Set if `node` is
   * isolated and defers to that device instead of announcing the address.
   */
  readonly leftTo?: string
  /** The cause, as a sentence without a full stop. */
  readonly message: string
  readonly advice: string
  /** The node that detected the fault. */
  readonly foundBy: string
  /** When the fault was first detected, in ISO 8601. */
  readonly since: string
}

/** Returns the identity of a fault, which is independent of its message and of the reporting node. */
export function faultKey({
  address,
  code,
  node = '',
}: Pick<AddressFault, 'address' | 'code' | 'node'>): string {
  return `${address} ${code} ${node}`
}

/** The faults that one node has detected. */
export interface FaultReport {
  readonly faults: readonly AddressFault[]
  /** Number of faults omitted from `faults`. */
  readonly more: number
  /** The node's BGPPeers whose session is down. Listed only for routes that no peer has received. */
  readonly lostPeers?: readonly string[]
}

/** All codes, most severe first. */
export const faultCodes: readonly AddressFault['code'][] = [
  'unannounced',
  'failed',
  'silent',
  'conflict',
  'misdirected',
  'kernel',
  'dsrPath',
  'hook',
  'outdated',
  'unmatched',
]

/** Limits of a message: the number of faults, and the characters per text. */
const maxFaults = 100
const maxText = 500

/** Truncates a list of faults to the size limit of a report. */
export const faultReport = (faults: readonly AddressFault[]): FaultReport => ({
  faults: faults.slice(0, maxFaults),
  more: Math.max(0, faults.length - maxFaults),
})

/** Truncates a text to the size limit of a report. */
export const truncateFaultText = (text: string): string => truncate(text, maxText)

export function encodeFaults(from: string, { faults, more, lostPeers }: FaultReport): Uint8Array {
  const found = faults.map(({ foundBy: _, ...fault }) => fault)
  return encodeMessage({ from, faults: found, more, lostPeers })
}

const isText = (value: unknown): value is string =>
  typeof value === 'string' && value.length > 0 && value.length <= maxText

/** Returns undefined for a malformed fault, or a code that this version does not know. */
function readFault(value: unknown, foundBy: string): AddressFault | undefined {
  if (!isRecord(value)) return undefined
  const { address, node, on, leftTo, message, advice, since } = value
  const code = faultCodes.find(known => known === value.code)
  if (!code || !isText(address) || !isText(message) || !isText(advice) || !isText(since)) return undefined
  if (canonicalAddress(address) !== address || Number.isNaN(Date.parse(since))) return undefined
  const nodes = {
    ...(isText(node) && { node }),
    ...(isText(on) && { on }),
    ...(isText(leftTo) && { leftTo }),
  }
  return { address, code, ...nodes, message, advice, foundBy, since }
}

/** Returns undefined for a malformed message. */
export function readFaults({
  from,
  faults,
  more,
  lostPeers,
}: UnknownRecord): (FaultReport & { readonly from: string }) | undefined {
  if (!isText(from) || !Array.isArray(faults) || !isCount(more)) return undefined
  const known = faults.slice(0, maxFaults).flatMap(fault => readFault(fault, from) ?? [])
  const peerNames: readonly unknown[] = Array.isArray(lostPeers) ? lostPeers.slice(0, maxFaults) : []
  return {
    from,
    faults: known,
    more: more + faults.length - known.length,
    ...(peerNames.length > 0 && { lostPeers: peerNames.filter(isText) }),
  }
}
