import type { Clock } from '@carillon/runtime'
import type { Settings } from '../profile.ts'
import { oneWayMs } from '../timeouts.ts'

/**
 * Detects a stateless firewall that drops what peers send to this node's port. The replies on this node's own TCP connections still
 * arrive, but peers cannot reach this node, and declare it dead. Such replies therefore show that this node is connected only for as
 * long as some peer reaches the port too.
 *
 * A node that receives no datagrams stops its heartbeats. Its watchers then ping it over TCP about once a second, which shows whether
 * only UDP is blocked.
 */
export class InboundPort {
  readonly #clock: Clock
  readonly #closedMs: number
  /** The first reply on a connection of this node since the last datagram, and since the last datagram or incoming connection. */
  #withoutDatagramsSince: number | undefined
  #withoutRequestsSince: number | undefined

  #datagramAt = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, { watch, probeIntervalMs }: Settings) {
    this.#clock = clock
    // Without watchers, a peer probes this node once per interval only on average.
    this.#closedMs = (watch ? 2 : 10) * probeIntervalMs
  }

  /** A datagram from a member has arrived. */
  onDatagram(): void {
    this.#datagramAt = this.#clock.now()
    this.#withoutDatagramsSince = undefined
    this.#withoutRequestsSince = undefined
  }

  /** A request has arrived on an incoming connection. */
  onRequest(): void {
    this.#withoutRequestsSince = undefined
  }

  /** A peer has replied on a connection of this node. */
  onReply(): void {
    const now = this.#clock.now()
    this.#withoutDatagramsSince ??= now
    this.#withoutRequestsSince ??= now
  }

  /** The port counts as closed until a peer reaches it, so that this node's own connections cannot end the isolation. */
  onIsolated(): void {
    this.#withoutRequestsSince = Number.NEGATIVE_INFINITY
  }

  get receivesDatagrams(): boolean {
    return !this.#hasLasted(this.#datagramAt, this.#closedMs)
  }

  get dropsDatagrams(): boolean {
    return this.#hasLasted(this.#withoutDatagramsSince, oneWayMs)
  }

  /** Whether neither UDP nor TCP reaches the port. */
  get isClosed(): boolean {
    return this.#hasLasted(this.#withoutRequestsSince, this.#closedMs)
  }

  #hasLasted(since: number | undefined, ms: number): boolean {
    return since !== undefined && this.#clock.now() - since >= ms
  }
}
