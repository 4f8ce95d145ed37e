import type { EventEmitter } from 'eventemitter3'
import type { Service } from './resources/service.ts'

/** Events of a `ServiceHealth`. */
export interface ServiceHealthEvents {
  /**
   * `isDrained`, or a result of `failureOf`, `isBusy` or `isStrict`, may have changed.
   *
   * @param addresses the only addresses whose results may have changed, if they are known
   */
  'health:changed': (addresses?: Iterable<string>) => void
}

/** The results of this host's health checks. */
export interface ServiceHealth {
  readonly events: EventEmitter<ServiceHealthEvents>
  /** Whether this host is drained. It then holds no address, even if it is the last host. */
  readonly isDrained?: boolean
  /** @internal Set while this node misses changes. Its peers then count it as failing for the VIPs that it does not know, too. */
  readonly staleReason?: string | undefined
  /**
   * Why the health check of a Service's address fails on this host, as a message, or undefined if it passes.
   * Called when the Service has changed, and after `health:changed`; never throws.
   */
  failureOf(service: Service, address: string): string | undefined
  /**
   * Whether the check fails only because responses are slow, and a response arrived recently. With sticky
   * owners, this host then keeps the address unless another host is healthier.
   *
   * @default never
   */
  isBusy?(service: Service, address: string): boolean
  /**
   * Whether a failing check is strict: this host then does not announce the address, even if no other host can.
   *
   * @default never
   */
  isStrict?(service: Service, address: string): boolean
  /**
   * Whether the address has a health check. Its first election then waits until the peers have published their results.
   *
   * @default never
   */
  isChecked?(address: string): boolean
}
