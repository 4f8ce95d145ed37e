import type { DropReason } from './counters.ts'
import type { OwnedAddress } from './owned.ts'
import { ndpFrame } from './resolution/host-frames.ts'
import { isMac, isUnicastMac, type Responder, type ResponderContext } from './responder.ts'
import { fold, ICMPV6, sumWords } from './wire/icmp6.ts'
import { allNodes, multicastMac, type NeighborAdvertisement, ndpTypes, unspecified } from './wire/ndp.ts'

// Offsets of the fields in a neighbour message's frame, see wire/ethernet.ts, wire/ipv6.ts and wire/ndp.ts.
const SOURCE_MAC = 6
const PAYLOAD_LENGTH = 18
const NEXT_HEADER = 20
const HOP_LIMIT = 21
const SOURCE = 22
const DESTINATION = 38
const TYPE = 54
const CODE = 55
const CHECKSUM = 56
const FLAGS = 58
const TARGET = 62
const OPTIONS = 78

const ROUTER = 0x80
const SOLICITED = 0x40
const OVERRIDE = 0x20
const SOURCE_LINK_LAYER = 1
const TARGET_LINK_LAYER = 2

const allNodesMac = multicastMac(allNodes)

/** Results of `#findOption` other than an offset. */
const ABSENT = 0
const MALFORMED = -1

/**
 * Answers neighbour solicitations for the addresses of one interface (RFC 4861, RFC 4862). Reads frames in
 * place and patches a prebuilt advertisement, so that replying allocates nothing.
 */
export class NdpResponder implements Responder {
  readonly #context: ResponderContext
  readonly #advertisement: Uint8Array
  /** Checksum of the constant parts: pseudo header and option. */
  readonly #constantSum: number

  constructor(context: ResponderContext) {
    this.#context = context
    // Override flag set: this node answers as the
    // owner of a unicast address, not as a proxy (RFC 4861 section 7.2.4), so its reply replaces the previous
    // owner's cache entry. Otherwise clients would use the stale MAC address until neighbour unreachability
    // detection fails.
    const message: NeighborAdvertisement = {
      message: 'advertisement',
      router: false,
      solicited: false,
      override: true,
      target: unspecified,
      options: [{ option: 'targetLinkLayer', mac: context.mac }],
    }
    this.#advertisement = ndpFrame(context, message, unspecified, unspecified, allNodesMac)
    this.#advertisement.fill(0, CHECKSUM, TARGET)
    const { length } = this.#advertisement
    this.#constantSum = sumWords(this.#advertisement, SOURCE, length) + (length - TYPE) + ICMPV6
  }

  receive(frame: Uint8Array): void {
    const reason = this.#handle(frame)
    if (reason !== undefined) this.#context.counters.drop(reason)
  }

  /** Returns the drop reason if the frame is dropped. */
  #handle(frame: Uint8Array): DropReason | undefined {
    const { table } = this.#context
    if (frame.length < OPTIONS) return 'short'
    if (frame[12] !== 0x86 || frame[13] !== 0xdd || (frame[14] as number) >>> 4 !== 6) return 'malformed'
    const type = frame[TYPE]
    // Other ICMPv6 or IPv6 packets only get here through a filter that passes more than needed.
    if (
      frame[NEXT_HEADER] !== ICMPV6 ||
      (type !== ndpTypes.solicitation && type !== ndpTypes.advertisement)
    ) {
      return undefined
    }
    const owned = table.find6(frame, TARGET)
    if (!owned) return undefined

    // RFC 4861 sections 7.1.1 and 7.1.2.
    if (frame[HOP_LIMIT] !== 255) return 'hopLimit'
    if (frame[CODE] !== 0) return 'malformed'
    const length = ((frame[PAYLOAD_LENGTH] as number) << 8) | (frame[PAYLOAD_LENGTH + 1] as number)
    const end = TYPE + length
    if (end < OPTIONS || end > frame.length) return 'short'
    if (fold(sumWords(frame, SOURCE, end) + length + ICMPV6) !== 0xffff) return 'checksum'
    if (frame[SOURCE] === 0xff) return 'sender'

    return type === ndpTypes.solicitation
      ? this.#onSolicitation(frame, end, owned)
      : this.#onAdvertisement(frame, end, owned)
  }

  /**
   * Returns the offset of the MAC address in the link-layer address option, `ABSENT` if there is no such
   * option, or `MALFORMED` if any option has an invalid length.
   */
  #findOption(frame: Uint8Array, end: number, wanted: number): number {
    let found = ABSENT
    for (let at = OPTIONS; at < end;) {
      const length = at + 1 < end ? (frame[at + 1] as number) * 8 : 0
      if (length === 0 || at + length > end) return MALFORMED
      if (frame[at] === wanted && length === 8 && found === ABSENT) found = at + 2
      at += length
    }
    return found
  }

  #onSolicitation(frame: Uint8Array, end: number, owned: OwnedAddress): DropReason | undefined {
    const { mac } = this.#context
    if (!isMac(frame, 0, mac) && (frame[0] !== 0x33 || frame[1] !== 0x33)) return 'destination'
    const option = this.#findOption(frame, end, SOURCE_LINK_LAYER)
    if (option === MALFORMED) return 'option'
    if (isUnspecified(frame, SOURCE)) return this.#onProbe(frame, option, owned)
    // Reachability probes may omit the option (RFC 4861 section 7.2.2). Use the Ethernet source address then.
    const from = option === ABSENT ? SOURCE_MAC : option
    if (!isUnicastMac(frame, from)) return 'sender'
    if (!this.#context.mayAnswer(owned, frame)) return undefined
    this.#count(owned)
    const answer = this.#advertisement
    for (let i = 0; i < 6; i++) answer[i] = frame[from + i] as number
    for (let i = 0; i < 16; i++) answer[DESTINATION + i] = frame[SOURCE + i] as number
    this.#send(owned, SOLICITED | OVERRIDE)
    owned.responses++
    return undefined
  }

  /**
   * Duplicate address detection (RFC 4862 section 5.4.3): the sender has no address yet, so the answer goes
   * to all nodes and is not marked as solicited (RFC 4861 section 7.2.4).
   */
  #onProbe(frame: Uint8Array, option: number, owned: OwnedAddress): DropReason | undefined {
    if (option !== ABSENT || !isSolicitedNode(frame, DESTINATION)) return 'malformed'
    // Another interface of this host may be on the same segment.
    if (this.#context.isOwnMac(frame, SOURCE_MAC)) return undefined
    this.#context.probed(owned, frame, SOURCE_MAC)
    if (!this.#context.mayAnswer(owned, frame)) return undefined
    this.#count(owned)
    this.#sendToAllNodes(owned)
    owned.responses++
    return undefined
  }

  #onAdvertisement(frame: Uint8Array, end: number, owned: OwnedAddress): DropReason | undefined {
    const context = this.#context
    const option = this.#findOption(frame, end, TARGET_LINK_LAYER)
    if (option === MALFORMED) return 'option'
    const from = option === ABSENT ? SOURCE_MAC : option
    if (!isUnicastMac(frame, from)) return 'sender'
    if (!context.isOwnMac(frame, from) && !context.isOwnMac(frame, SOURCE_MAC))
      context.foreignClaim(owned, frame, from)
    return undefined
  }

  announce(owned: OwnedAddress): void {
    this.#sendToAllNodes(owned)
    owned.gratuitous++
    this.#context.counters.count(owned)
  }

  #count(owned: OwnedAddress): void {
    owned.requests++
    if (!owned.counted) this.#context.counters.count(owned)
  }

  #sendToAllNodes(owned: OwnedAddress): void {
    this.#advertisement.set(allNodesMac, 0)
    this.#advertisement.set(allNodes, DESTINATION)
    this.#send(owned, OVERRIDE)
  }

  /** Completes and sends the prebuilt advertisement. The caller has set the destination. */
  #send(owned: OwnedAddress, baseFlags: number): void {
    // Without this flag, clients delete their default route through the address (RFC 4861 section 7.2.5).
    const flags = this.#context.isRouter?.(owned) ? baseFlags | ROUTER : baseFlags
    const frame = this.#advertisement
    const target = owned.bytes
    for (let i = 0; i < 16; i++) {
      const byte = target[i] as number
      // Use the target as the source address, as the kernel does: ndisc6, for example, ignores a reply from a
      // link-local address when it solicited a global address.
      frame[SOURCE + i] = byte
      frame[TARGET + i] = byte
    }
    frame[FLAGS] = flags
    const sum =
      this.#constantSum + (flags << 8) + sumWords(frame, DESTINATION, TYPE) + 2 * sumWords(target, 0, 16)
    const checksum = ~fold(sum) & 0xffff
    frame[CHECKSUM] = checksum >>> 8
    frame[CHECKSUM + 1] = checksum & 0xff
    this.#context.send(frame)
  }
}

function isUnspecified(frame: Uint8Array, at: number): boolean {
  for (let i = 0; i < 16; i++) if (frame[at + i] !== 0) return false
  return true
}

/** Whether the address at `at` is in ff02::1:ff00:0/104. */
function isSolicitedNode(frame: Uint8Array, at: number): boolean {
  if (frame[at] !== 0xff || frame[at + 1] !== 2 || frame[at + 11] !== 1 || frame[at + 12] !== 0xff)
    return false
  for (let i = 2; i < 11; i++) if (frame[at + i] !== 0) return false
  return true
}
