import type { Clock, Counter, Metrics } from '@carillon/runtime'
import { Debounce } from '@carillon/runtime/unstable'
import type { OwnedAddress } from './owned.ts'

/** Why frames are dropped; the label `reason` of `carillon_layer2_frames_dropped`. */
export const dropReasons = [
  /** The frame is truncated. */
  'short',
  /** A fixed field has a value that the protocol does not allow. */
  'malformed',
  /** Addressed to another host, as seen in promiscuous mode. */
  'destination',
  /** The sender's MAC address is multicast or all zero. */
  'sender',
  /** The packet crossed a router: the hop limit is not 255 (RFC 4861 section 7.1). */
  'hopLimit',
  'checksum',
  /** An option is empty, or longer than the packet. */
  'option',
] as const

/** Why a frame was dropped; one of `dropReasons`. */
export type DropReason = (typeof dropReasons)[number]

/** Names of this package's metrics. */
export const metricNames = {
  requests: 'metallb_layer2_requests_received',
  responses: 'metallb_layer2_responses_sent',
  gratuitous: 'metallb_layer2_gratuitous_sent',
  conflicts: 'carillon_layer2_conflicts',
  dropped: 'carillon_layer2_frames_dropped',
  interfaceFailures: 'carillon_layer2_interface_failures',
} as const

const FLUSH_MS = 1000

/** Accumulates counts in plain numbers and flushes them to the metrics once a second. */
export class Counters {
  readonly #protocol: string
  readonly #requests: Counter
  readonly #responses: Counter
  readonly #gratuitous: Counter
  readonly #conflicts: Counter
  readonly #dropped: Counter
  readonly #failures: Counter
  readonly #drops: Record<DropReason, number>
  #queue: OwnedAddress[] = []
  readonly #flushes: Debounce

  constructor(protocol: string, metrics: Metrics, clock: Clock) {
    this.#flushes = new Debounce(clock, () => this.flush())
    this.#protocol = protocol
    const ip = ['ip'] as const
    this.#requests = metrics.counter(
      metricNames.requests,
      'ARP requests and neighbour solicitations received for announced addresses',
      ip,
    )
    this.#responses = metrics.counter(
      metricNames.responses,
      'ARP replies and neighbour advertisements sent',
      ip,
    )
    this.#gratuitous = metrics.counter(
      metricNames.gratuitous,
      'Gratuitous ARP and neighbour advertisement frames sent',
      ip,
    )
    this.#conflicts = metrics.counter(
      metricNames.conflicts,
      'Frames in which another host claimed an announced address',
      ip,
    )
    this.#dropped = metrics.counter(
      metricNames.dropped,
      'Frames dropped as malformed or addressed to another host',
      ['protocol', 'reason'],
    )
    this.#failures = metrics.counter(metricNames.interfaceFailures, 'Socket failures per interface', [
      'protocol',
      'interface',
    ])
    this.#drops = Object.fromEntries(dropReasons.map(reason => [reason, 0])) as Record<DropReason, number>
  }

  drop(reason: DropReason): void {
    this.#drops[reason]++
    this.#flushes.within(FLUSH_MS)
  }

  /** Queues an address whose counters have grown for the next flush. */
  count(owned: OwnedAddress): void {
    if (owned.counted) return
    owned.counted = true
    this.#queue.push(owned)
    this.#flushes.within(FLUSH_MS)
  }

  /** Removes the series of withdrawn addresses. Otherwise every node would eventually export a series for every address. */
  forget(released: readonly OwnedAddress[]): void {
    if (released.length === 0) return
    this.flush()
    for (const counter of [this.#requests, this.#responses, this.#gratuitous, this.#conflicts])
      for (const { text } of released) counter.remove?.({ ip: text })
  }

  interfaceFailed(name: string): void {
    this.#failures.inc({ protocol: this.#protocol, interface: name })
  }

  /** Adds the counts to the metrics. */
  flush(): void {
    this.#flushes.cancel()
    const queue = this.#queue
    this.#queue = []
    for (const owned of queue) {
      const labels = { ip: owned.text }
      if (owned.requests > 0) this.#requests.inc(labels, owned.requests)
      if (owned.responses > 0) this.#responses.inc(labels, owned.responses)
      if (owned.gratuitous > 0) this.#gratuitous.inc(labels, owned.gratuitous)
      if (owned.conflicts > 0) this.#conflicts.inc(labels, owned.conflicts)
      owned.requests = owned.responses = owned.gratuitous = owned.conflicts = 0
      owned.counted = false
    }
    for (const reason of dropReasons) {
      if (this.#drops[reason] > 0)
        this.#dropped.inc({ protocol: this.#protocol, reason }, this.#drops[reason])
      this.#drops[reason] = 0
    }
  }
}
