import type { DropReason } from './counters.ts'
import type { OwnedAddress } from './owned.ts'
import { isMac, isUnicastMac, type Responder, type ResponderContext } from './responder.ts'
import { arpOperations, encodeArp } from './wire/arp.ts'
import { broadcastMac, encodeEthernet, etherTypes } from './wire/ethernet.ts'

// Offsets of the fields in an ARP frame, see wire/ethernet.ts and wire/arp.ts.
const SOURCE = 6
const OPERATION = 20
const SENDER_MAC = 22
const SENDER = 28
const TARGET_MAC = 32
const TARGET = 38
const LENGTH = 42

const unspecified = new Uint8Array(4)

/**
 * Answers ARP requests for the addresses of one interface (RFC 826, RFC 5227). Reads frames in place and
 * patches a prebuilt reply, so that replying allocates nothing.
 */
export class ArpResponder implements Responder {
  readonly #context: ResponderContext
  readonly #reply: Uint8Array
  readonly #announcements: readonly [request: Uint8Array, reply: Uint8Array]

  constructor(context: ResponderContext) {
    this.#context = context
    const frame = (destination: Uint8Array, operation: number): Uint8Array =>
      encodeEthernet({
        destination,
        source: context.mac,
        etherType: etherTypes.arp,
        payload: encodeArp({
          operation,
          sender: { mac: context.mac, address: unspecified },
          target: { mac: destination, address: unspecified },
        }),
      })
    this.#reply = frame(broadcastMac, arpOperations.reply)
    // Some hosts update their ARP cache only from requests, and some only from replies.
    this.#announcements = [
      frame(broadcastMac, arpOperations.request),
      frame(broadcastMac, arpOperations.reply),
    ]
  }

  receive(frame: Uint8Array): void {
    const reason = this.#handle(frame)
    if (reason !== undefined) this.#context.counters.drop(reason)
  }

  /** Returns the drop reason if the frame is dropped. */
  #handle(frame: Uint8Array): DropReason | undefined {
    const context = this.#context
    if (frame.length < LENGTH) return 'short'
    // Hardware Ethernet (1), protocol IPv4 (0x0800), address lengths 6 and 4.
    if (
      frame[15] !== 1 ||
      frame[14] !== 0 ||
      frame[16] !== 8 ||
      frame[17] !== 0 ||
      frame[18] !== 6 ||
      frame[19] !== 4 ||
      frame[OPERATION] !== 0 ||
      frame[12] !== 8 ||
      frame[13] !== 6
    ) {
      return 'malformed'
    }
    const operation = frame[OPERATION + 1]
    if (operation !== arpOperations.request && operation !== arpOperations.reply) return 'malformed'
    if (!isUnicastMac(frame, SENDER_MAC)) return 'sender'
    const sender = context.table.find4(frame, SENDER)
    // Another host uses an owned address as its sender address: a claim, in a request or a reply (RFC 5227
    // section 2.4).
    if (sender && !context.isOwnMac(frame, SENDER_MAC) && !context.isOwnMac(frame, SOURCE)) {
      context.foreignClaim(sender, frame, SENDER_MAC)
    }
    if (operation === arpOperations.reply) return undefined
    const target = context.table.find4(frame, TARGET)
    // A request for the sender's own address is an ARP announcement (RFC 5227 section 2.3). Replying would
    // signal a conflict to the new owner, although this node is about to withdraw the address.
    return target && target !== sender ? this.#answer(frame, target) : undefined
  }

  #answer(request: Uint8Array, target: OwnedAddress): DropReason | undefined {
    const context = this.#context
    if (!isMac(request, 0, broadcastMac) && !isMac(request, 0, context.mac)) return 'destination'
    if (isProbe(request)) {
      // Another interface of this host may be on the same segment.
      if (context.isOwnMac(request, SENDER_MAC)) return undefined
      context.probed(target, request, SENDER_MAC)
    }
    if (!context.mayAnswer(target, request)) return undefined
    target.requests++
    if (!target.counted) context.counters.count(target)
    const reply = this.#reply
    for (let i = 0; i < 6; i++) {
      const byte = request[SENDER_MAC + i] as number
      reply[i] = byte
      reply[TARGET_MAC + i] = byte
    }
    for (let i = 0; i < 4; i++) {
      reply[SENDER + i] = request[TARGET + i] as number
      // 0.0.0.0 in a probe (RFC 5227 section 2.1.1), which is answered like any other request.
      reply[TARGET + i] = request[SENDER + i] as number
    }
    context.send(reply)
    target.responses++
    return undefined
  }

  announce(owned: OwnedAddress, maxFrames = 3): void {
    const { bytes } = owned
    const gateway = maxFrames > 1 ? this.#context.gatewayFor?.(owned) : undefined
    for (const frame of this.#announcements.slice(0, gateway ? maxFrames - 1 : maxFrames)) {
      frame.set(bytes, SENDER)
      frame.set(bytes, TARGET)
      this.#context.send(frame)
      owned.gratuitous++
    }
    if (gateway) {
      // A router that ignores gratuitous ARP still learns the sender of a request for its own address (RFC 826).
      const [request] = this.#announcements
      request.set(gateway, TARGET)
      this.#context.send(request)
    }
    this.#context.counters.count(owned)
  }
}

/** Whether the request is an ARP probe, that is, its sender IP address is 0.0.0.0 (RFC 5227 section 2.1.1). */
const isProbe = (request: Uint8Array): boolean =>
  ((request[SENDER] as number) |
    (request[SENDER + 1] as number) |
    (request[SENDER + 2] as number) |
    (request[SENDER + 3] as number)) ===
  0
