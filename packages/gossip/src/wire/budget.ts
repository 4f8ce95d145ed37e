import { encryptionOverhead } from './encrypt.ts'
import { LABEL_HEADER } from './label.ts'
import { outgoingKey, type WireOptions } from './options.ts'

/** Bytes of a compound's header: its type and count. */
const COMPOUND_HEADER = 2

/** Overhead of each broadcast: its length in a compound. */
export const PART_OVERHEAD = 2

/**
 * Bytes available for broadcasts in a packet of `packetBytes` (memberlist's default is 1400). Each broadcast
 * costs its length plus `PART_OVERHEAD`. As in memberlist, compression and the checksum are ignored, so a
 * packet can exceed `packetBytes` by 5 bytes.
 * @param carrier length of the message that the broadcasts are piggybacked on; undefined for a pure gossip
 * packet
 */
export function broadcastRoom(packetBytes: number, options: WireOptions, carrier?: number): number {
  const { label, keys, encryptionVersion = 1 } = options
  // A pure gossip packet reserves room for encryption even if outgoing encryption is not enabled yet.
  const key = carrier === undefined ? keys?.keys[0] : outgoingKey(options)
  const labelBytes = label === undefined || label.length === 0 ? 0 : LABEL_HEADER + label.length
  const cipherBytes = key === undefined ? 0 : encryptionOverhead[encryptionVersion]
  return packetBytes - (carrier ?? 0) - COMPOUND_HEADER - labelBytes - cipherBytes
}
