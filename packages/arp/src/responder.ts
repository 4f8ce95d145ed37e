import type { Counters } from './counters.ts'
import type { AddressTable, OwnedAddress } from './owned.ts'

/** The interface that a responder serves, and its callbacks. */
export interface ResponderContext {
  /** The MAC address of the interface, sent in replies. */
  readonly mac: Uint8Array
  readonly table: AddressTable
  readonly counters: Counters
  /** Sends a frame. The caller may reuse the buffer afterwards. */
  send(frame: Uint8Array): void
  /** The default gateway on this interface, if it is in the subnet of the address. */
  gatewayFor?(owned: OwnedAddress): Uint8Array | undefined
  /** Whether clients may use the address as their gateway. */
  isRouter?(owned: OwnedAddress): boolean
  /** Whether the six bytes at `at` are the MAC address of any interface of this host. */
  isOwnMac(frame: Uint8Array, at: number): boolean
  /** Another host claims an owned address. Its MAC address is at offset `at` of the frame. */
  foreignClaim(owned: OwnedAddress, frame: Uint8Array, at: number): void
  /** Whether a request for an owned address may be answered now. A deferred request is passed to `receive` again later. */
  mayAnswer(owned: OwnedAddress, request: Uint8Array): boolean
  /** Another host probes for an owned address. Its MAC address is at offset `at` of the frame. */
  probed(owned: OwnedAddress, frame: Uint8Array, at: number): void
}

/** Answers requests for the addresses of one interface, in one protocol. */
export interface Responder {
  /** Handles a received frame without retaining the buffer. Never throws. */
  receive(frame: Uint8Array): void
  /** Sends a gratuitous announcement of the address. A complete one has up to three frames. */
  announce(owned: OwnedAddress, maxFrames?: number): void
}

/** Whether the MAC address at `at` is a valid unicast address: neither multicast nor all zero. */
export function isUnicastMac(frame: Uint8Array, at: number): boolean {
  if (((frame[at] as number) & 1) === 1) return false
  return (
    ((frame[at] as number) |
      (frame[at + 1] as number) |
      (frame[at + 2] as number) |
      (frame[at + 3] as number) |
      (frame[at + 4] as number) |
      (frame[at + 5] as number)) !==
    0
  )
}

/** Whether the six bytes at `at` are this MAC address. */
export function isMac(frame: Uint8Array, at: number, mac: Uint8Array): boolean {
  return (
    frame[at + 5] === mac[5] &&
    frame[at + 4] === mac[4] &&
    frame[at + 3] === mac[3] &&
    frame[at + 2] === mac[2] &&
    frame[at + 1] === mac[1] &&
    frame[at] === mac[0]
  )
}
