import type { Settings } from '../profile.ts'
import { suspicionTimes } from './suspicion.ts'

/** What a member's ack tells a non-member monitor. */
export interface MonitorAck {
  /** The member notifies the monitor when a peer falls silent, so the monitor can ping less often. */
  readonly reportsSilentPeers: boolean
  /** See `toleratedSilenceMs`. Absent for memberlist. */
  readonly toleratedSilenceMs?: number
}

/** First byte of the payload. Monitors recognize `watchTag` only if no byte follows. */
const watchTag = 1
/** Followed by the tolerated silence in milliseconds, as a big-endian uint32. */
const timeoutTag = 2
const timeoutPayloadBytes = 5

/**
 * How long a member can be silent before its peers declare it dead, in milliseconds: one probe and the
 * minimum suspicion timeout. 0 with the fast failure detector, for which the monitor's own probing suffices.
 */
export const toleratedSilenceMs = (settings: Settings, members: number): number =>
  settings.watch ? 0 : settings.probeIntervalMs + suspicionTimes(members, settings).minMs

/** The payload of an ack to a monitor. */
export function encodeMonitorAck(settings: Settings, members: number): Uint8Array {
  if (settings.watch) return Uint8Array.of(watchTag)
  const payload = new Uint8Array(timeoutPayloadBytes)
  payload[0] = timeoutTag
  new DataView(payload.buffer).setUint32(1, toleratedSilenceMs(settings, members))
  return payload
}

/** Reads the payload of an ack. An unknown payload counts as empty. */
export function decodeMonitorAck(payload: Uint8Array): MonitorAck {
  if (payload[0] === watchTag && payload.length === 1)
    return { reportsSilentPeers: true, toleratedSilenceMs: 0 }
  if (payload[0] !== timeoutTag || payload.length < timeoutPayloadBytes) return { reportsSilentPeers: false }
  const view = new DataView(payload.buffer, payload.byteOffset)
  return { reportsSilentPeers: false, toleratedSilenceMs: view.getUint32(1) }
}
