import { tryParseAddress, tryParseMac } from '@carillon/runtime'
import type { UnknownRecord } from '@carillon/runtime/unstable'

/**
 * The messages that speakers exchange to monitor address owners. Field names and kinds are wire format.
 *
 * - `inquiry`, monitor to owner: requests the MAC addresses that the owner announces `address` from. `doubt`
 *   means that the monitor's probes are failing.
 * - `claim`, the response: the MAC addresses. An empty list means that the owner does not announce the
 *   address.
 * - `listen`, monitor to a third node: requests an indirect probe of `addresses` at one of the owner's
 *   `macs`. `doubt` means that the monitor's own probes are failing.
 * - `result`, the response: the addresses that got a reply (`heard`) and that did not (`silent`). After
 *   failed probes, the monitor and the third nodes also send their results to the owner.
 */
export type MonitorMessage = { readonly from: string } & (
  | { readonly kind: 'inquiry'; readonly address: string; readonly doubt: boolean }
  | { readonly kind: 'claim'; readonly address: string; readonly macs: readonly string[] }
  | {
      readonly kind: 'listen'
      readonly owner: string
      readonly addresses: readonly string[]
      readonly macs: readonly string[]
      readonly doubt: boolean
    }
  | {
      readonly kind: 'result'
      readonly owner: string
      readonly heard: readonly string[]
      readonly silent: readonly string[]
    }
)

/** The message type of one kind. */
export type Received<Kind extends MonitorMessage['kind']> = Extract<MonitorMessage, { kind: Kind }>

/** Maximum number of IP or MAC addresses in a list. */
export const maxListed = 8

const listOf =
  (parse: (text: string) => unknown) =>
  (value: unknown): value is readonly string[] =>
    Array.isArray(value) &&
    value.length <= maxListed &&
    value.every(item => typeof item === 'string' && parse(item) !== undefined)

const areAddresses = listOf(tryParseAddress)
const areMacs = listOf(tryParseMac)

/** Converts a message to its wire format, in which the topic field `witness` holds the kind. */
export const writeMonitorMessage = ({ kind, ...fields }: MonitorMessage): { readonly witness: string } => ({
  witness: kind,
  ...fields,
})

/** Returns undefined for a malformed message. */
export function readMonitorMessage(document: UnknownRecord): MonitorMessage | undefined {
  const { witness: kind, from, address, doubt, macs, owner, addresses, heard, silent } = document
  if (typeof from !== 'string') return undefined
  if (kind === 'inquiry' || kind === 'claim') {
    if (typeof address !== 'string' || !tryParseAddress(address)) return undefined
    if (kind === 'inquiry') return { kind, from, address, doubt: doubt === true }
    return areMacs(macs) ? { kind, from, address, macs } : undefined
  }
  if (typeof owner !== 'string') return undefined
  if (kind === 'listen' && areAddresses(addresses) && areMacs(macs))
    return { kind, from, owner, addresses, macs, doubt: doubt === true }
  if (kind === 'result' && areAddresses(heard) && areAddresses(silent))
    return { kind, from, owner, heard, silent }
  return undefined
}
