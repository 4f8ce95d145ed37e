import { prefixOf } from '@carillon/model/unstable'
import { formatAddress } from '@carillon/runtime'

/** The ICMPv6 type of a router advertisement (RFC 4861, 4.2). */
export const routerAdvertisementType = 134

const routerSolicitationType = 133
const advertisementHeaderBytes = 16
const optionTypes = { sourceLinkLayerAddress: 1, prefixInformation: 3 } as const
const prefixInformationBytes = 32

/** A router solicitation from an interface with this MAC address (RFC 4861, 4.1). The kernel fills in the checksum. */
export function routerSolicitation(mac: Uint8Array): Uint8Array {
  const option = mac.length === 6 ? [optionTypes.sourceLinkLayerAddress, 1, ...mac] : []
  return Uint8Array.of(routerSolicitationType, 0, 0, 0, 0, 0, 0, 0, ...option)
}

/**
 * The global /64 prefixes of a router advertisement, each with whether it is preferred (RFC 4861, 4.6.2). Empty for an
 * invalid message (6.1.2).
 */
export function readAdvertisedPrefixes(message: Uint8Array): ReadonlyMap<string, boolean> {
  const prefixes = new Map<string, boolean>()
  if (message[0] !== routerAdvertisementType || message[1] !== 0) return prefixes
  const view = new DataView(message.buffer, message.byteOffset, message.byteLength)
  for (let at = advertisementHeaderBytes, bytes = 0; at < message.length; at += bytes) {
    bytes = 8 * (message[at + 1] ?? 0)
    if (bytes === 0 || at + bytes > message.length) return new Map()
    const isPrefix = message[at] === optionTypes.prefixInformation && bytes === prefixInformationBytes
    if (!isPrefix || message[at + 2] !== 64) continue
    const prefix = prefixOf(formatAddress(message.slice(at + 16, at + bytes)))
    const [validSeconds, preferredSeconds] = [view.getUint32(at + 4), view.getUint32(at + 8)]
    // Hosts ignore an option whose preferred lifetime exceeds its valid lifetime (RFC 4862, 5.5.3 c).
    if (prefix !== undefined && preferredSeconds <= validSeconds) prefixes.set(prefix, preferredSeconds > 0)
  }
  return prefixes
}
