import type { Endpoint, Heartbeats, HeartbeatsSeen, RunningHeartbeats } from '@carillon/runtime'
import { littleEndian } from './linux.ts'

/** `struct Heartbeats` and `struct Peer` in native/heartbeats.h have the same size, and both end with a packet. */
const recordBytes = 512
const packetAt = 72
const packetBytes = recordBytes - packetAt

/** Offsets in `struct Heartbeats`. */
const headerOffsets = {
  interval: 0,
  silence: 8,
  late: 16,
  due: 24,
  ran: 32,
  lateness: 48,
  sent: 56,
  peers: 64,
  length: 68,
}
/** Offsets in `struct Peer`. */
const peerOffsets = { heard: 0, count: 8, receives: 16, sends: 20, nameLength: 24, length: 28, name: 32 }

/** CLOCK_MONOTONIC in milliseconds, the time base of the addon. */
const monotonicMs = (): number => Number(process.hrtime.bigint()) / 1e6

/**
 * Builds the memory that is shared with the addon's heartbeat thread: a `struct Heartbeats`, then a `struct
 * Peer` for each sender and for each receiver. Returns undefined if a packet is too long.
 *
 * @param nameOf converts an endpoint to a socket address
 */
export function encodeHeartbeats(
  { intervalMs, dueMs, bytes, to, from, silenceMs, lateMs }: Heartbeats,
  nameOf: (endpoint: Endpoint) => Uint8Array,
): Uint8Array | undefined {
  if ([bytes, ...from.map(entry => entry.bytes)].some(({ length }) => length > packetBytes)) return undefined
  const now = monotonicMs()
  const memory = new Uint8Array(recordBytes * (1 + from.length + to.length))
  const view = new DataView(memory.buffer)
  const double = (offset: number, value: number): void => view.setFloat64(offset, value, littleEndian)
  const int = (offset: number, value: number): void => view.setUint32(offset, value, littleEndian)
  double(headerOffsets.interval, intervalMs)
  double(headerOffsets.silence, silenceMs)
  double(headerOffsets.late, lateMs)
  double(headerOffsets.due, now + dueMs)
  double(headerOffsets.ran, now)
  int(headerOffsets.peers, from.length + to.length)
  int(headerOffsets.length, bytes.length)
  memory.set(bytes, packetAt)
  const peer = (index: number, endpoint: Endpoint): number => {
    const start = recordBytes * (1 + index)
    const name = nameOf(endpoint)
    int(start + peerOffsets.nameLength, name.length)
    memory.set(name, start + peerOffsets.name)
    return start
  }
  from.forEach((entry, i) => {
    const start = peer(i, entry.at)
    double(start + peerOffsets.heard, now - entry.heardMs)
    int(start + peerOffsets.sends, 1)
    int(start + peerOffsets.length, entry.bytes.length)
    memory.set(entry.bytes, start + packetAt)
  })
  to.forEach((entry, i) => {
    int(peer(from.length + i, entry) + peerOffsets.receives, 1)
  })
  return memory
}

/** Reads the statistics from the shared memory, including those of the first `peers` records, which are the senders. */
export function readHeartbeatStats({ buffer }: Uint8Array, peers: number): HeartbeatsSeen {
  const now = monotonicMs()
  const view = new DataView(buffer)
  const double = (offset: number): number => view.getFloat64(offset, littleEndian)
  return {
    ranMs: now - double(headerOffsets.ran),
    dueMs: now - double(headerOffsets.due),
    lateMs: double(headerOffsets.lateness),
    sent: double(headerOffsets.sent),
    heard: Array.from({ length: peers }, (_, i) => {
      const start = recordBytes * (1 + i)
      return { ms: now - double(start + peerOffsets.heard), count: double(start + peerOffsets.count) }
    }),
  }
}

/** A handle for the heartbeats that run in `memory`. */
export const runningHeartbeats = (
  memory: Uint8Array,
  peers: number,
  stop: () => void,
): RunningHeartbeats => ({ seen: () => readHeartbeatStats(memory, peers), stop })
