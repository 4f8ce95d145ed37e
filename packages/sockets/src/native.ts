import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CarillonError } from '@carillon/runtime'
import { moduleFile } from '@carillon/runtime/unstable'
import { loadAddon, packageOf, unsupportedRuntime } from './addon.ts'

/** A socket of the addon. Methods return 0, a count or a negative errno, and throw for invalid arguments only. */
export interface NativeSocket {
  open(domain: number, type: number, protocol: number): number
  /** Duplicates a descriptor that is owned elsewhere, in order to set options on it. `close` leaves the original open. */
  adopt(descriptor: number): number
  /** May be called repeatedly. */
  close(): void
  /** Like `close`, but on the thread pool, because closing a packet socket blocks for several milliseconds. Never rejects. */
  closeLater(): Promise<void>
  /** Transfers the descriptor to the caller and leaves this object closed. */
  detach(): number
  /** A duplicate of the descriptor, which the caller owns. */
  duplicate(): number
  setInt(level: number, option: number, value: number): number
  setBytes(level: number, option: number, value: Uint8Array): number
  getBytes(level: number, option: number, into: Uint8Array): number
  /** Replaces the classic BPF filter. An empty program detaches the filter. */
  filter(program: Uint8Array): number
  bind(name: Uint8Array): number
  connect(name: Uint8Array): number
  localName(into: Uint8Array): number
  remoteName(into: Uint8Array): number
  listen(backlog: number): number
  send(bytes: Uint8Array): number
  /** Like `send`, but on the thread pool, because the kernel commits an nftables transaction within the call. */
  sendLater(bytes: Uint8Array): Promise<number>
  sendTo(bytes: Uint8Array, name: Uint8Array): number
  /** Calls `handle` with the number of filled arena slots, or with a negative errno. */
  receive(flags: number, handle: (count: number) => void): number
  /**
   * Starts the heartbeats described by `memory` on a native thread, or stops them if `memory` is empty. If
   * they end on their own, the `receive` handler is called with 0.
   */
  heartbeats(memory: Uint8Array): number
  /** Calls `handle` once, when the socket is writable or has failed. */
  writable(handle: () => void): number
}

/** The buffers for received batches, shared by all sockets of a thread: valid only during a receive handler. */
export interface Arena {
  readonly slots: number
  readonly slotSize: number
  readonly nameSize: number
  readonly data: Uint8Array
  /** Sender addresses (`struct sockaddr`), `nameSize` bytes a slot. */
  readonly names: Uint8Array
  /** Length of each message. -1 if it was truncated or was counted as a heartbeat. */
  readonly lengths: Int32Array
  /** TTL or hop limit of each message; -1: unknown. */
  readonly hopLimits: Int32Array
}

/** Flags of `receive`: fill in sender addresses, and hop limits. */
export const WANT_NAME = 1
export const WANT_HOP_LIMIT = 2

export interface Native {
  readonly Socket: new () => NativeSocket
  readonly arena: Arena
  /** 0 when there is no such interface. */
  interfaceIndex(name: string): number
  /** Empty when there is no such interface. */
  interfaceName(index: number): string
  /** Sets the scheduling policy of the calling thread; 0 or a negative errno. */
  schedule(policy: number, priority: number): number
  /** Returns freed memory to the kernel. */
  trimMemory(): void
}

const module = moduleFile(import.meta.url)

function load(): Native {
  try {
    return loadAddon(module) as Native
  } catch (cause) {
    const builder = join(packageOf(module), 'scripts', 'build-native.mjs')
    throw unavailable(
      existsSync(builder)
        ? `it is not built; run "node ${builder}", which needs g++`
        : 'its files are missing; if this program was bundled, mark carillon and @carillon/* as external, and install them alongside the program',
      cause,
    )
  }
}

function unavailable(reason: string, cause?: unknown): CarillonError {
  return new CarillonError(
    'SOCKETS_UNAVAILABLE',
    `the native addon of @carillon/sockets is not available: ${reason}`,
    { platform: process.platform, arch: process.arch },
    { cause },
  )
}

let loaded: Native | undefined

function tryLoad(): Native | CarillonError {
  if (process.platform !== 'linux') return unavailable(`it works on Linux only, this is ${process.platform}`)
  if (unsupportedRuntime)
    return unavailable(
      `it works in Node only, this is ${unsupportedRuntime}; gossip and groups run without it, but ARP, NDP, ` +
        'addresses, routes and socket options such as TTL or TCP-MD5 need Node',
    )
  try {
    // A failure is not cached: the files may return, as they do after `npm ci`.
    loaded ??= load()
    return loaded
  } catch (error) {
    if (error instanceof CarillonError) return error
    throw error
  }
}

/** The addon, loaded on first use. Throws `SOCKETS_UNAVAILABLE`. */
export function native(): Native {
  const found = tryLoad()
  if (found instanceof CarillonError) throw found
  return found
}

/** Loads the addon, and returns whether it is available. */
export const hasNative = (): boolean => !(tryLoad() instanceof CarillonError)
