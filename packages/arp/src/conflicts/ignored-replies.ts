import type { Clock } from '@carillon/runtime'
import type { InterfaceAddress } from '../interface-responder.ts'
import { isMac } from '../responder.ts'

/** An isolated node sends this many probes before it announces an address, unless it receives a reply. */
const probesPerSeries = 3

/** Probes that arrive closer together were queued while this node was busy, so its replies were late. */
const minSeriesMs = 15

/** Maximum time from one probe of a series to the next, and from the last probe to the announcement. */
const maxGapMs = 250

/** An announcement has at most two frames. */
const defencesPerSeries = 2

interface Series {
  readonly mac: Uint8Array
  readonly firstAt: number
  lastAt: number
  probes: number
  defences: number
}

/**
 * Recognizes a host that receives nothing: it probes for an address, misses every reply of this node, and
 * then announces the address. Such a host cannot serve clients, so its claim is corrected immediately.
 *
 * The rate limit of RFC 5227 prevents two hosts from answering each other's defences forever. That cannot
 * happen here, because each defence needs a new series of probes.
 */
export class IgnoredReplies {
  readonly #clock: Clock
  readonly #series = new WeakMap<InterfaceAddress, Series>()
  /** The host that claimed each address last, and its probes since. */
  readonly #claimingHosts = new WeakMap<InterfaceAddress, { readonly mac: Uint8Array; probes: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Records a probe from the MAC address at offset `at` of the frame. Returns whether to announce the address: a host that only
   * probes after its claim has released the address, but clients may still map it to that host.
   */
  onProbe(entry: InterfaceAddress, frame: Uint8Array, at: number): boolean {
    this.#extendSeries(entry, frame, at)
    const claimingHost = this.#claimingHosts.get(entry)
    return (
      claimingHost !== undefined &&
      isMac(frame, at, claimingHost.mac) &&
      ++claimingHost.probes === probesPerSeries
    )
  }

  #extendSeries(entry: InterfaceAddress, frame: Uint8Array, at: number): void {
    const now = this.#clock.now()
    const series = this.#current(entry, frame, at)
    if (series && series.defences === 0) {
      series.lastAt = now
      series.probes++
      return
    }
    const mac = Uint8Array.from(frame.subarray(at, at + 6))
    this.#series.set(entry, { mac, firstAt: now, lastAt: now, probes: 1, defences: 0 })
  }

  /** Records a claim from the MAC address at offset `at` of the frame. Returns whether to defend the address now. */
  onForeignClaim(entry: InterfaceAddress, frame: Uint8Array, at: number): boolean {
    this.#claimingHosts.set(entry, { mac: Uint8Array.from(frame.subarray(at, at + 6)), probes: 0 })
    const series = this.#current(entry, frame, at)
    if (!series || series.probes < probesPerSeries || series.lastAt - series.firstAt < minSeriesMs)
      return false
    return series.defences++ < defencesPerSeries
  }

  #current(entry: InterfaceAddress, frame: Uint8Array, at: number): Series | undefined {
    const series = this.#series.get(entry)
    const isCurrent = series && isMac(frame, at, series.mac) && this.#clock.now() - series.lastAt <= maxGapMs
    return isCurrent ? series : undefined
  }
}
