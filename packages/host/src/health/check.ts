import type { HealthProbe } from './probe.ts'

/** A health check of a process on this host, modelled on a `readinessProbe`. */
export interface Check extends Timing {
  /** `namespace/name` of the Service that the check applies to. Absent: all Services. */
  readonly service?: string
  /** The only VIP that the check applies to, in canonical text. Absent: all VIPs. */
  readonly address?: string
  /** @internal The VIPs that the check does not apply to. */
  readonly except?: readonly string[]
  /** @internal Each result is final. The check never counts as flapping or as merely busy. */
  readonly isExact?: boolean
  /** Checks with the same ID are equal, and a reload keeps their state. */
  readonly id?: string
  /** While the check fails, this host does not announce the addresses, even if no other host can. @default false */
  readonly isStrict?: boolean
  /** The IP addresses that the probe may connect to, in canonical text. A routed VIP among them stays on this host for the probe. */
  readonly targets?: readonly string[]
  /** @internal The timeout and the thresholds apply also to a leased VIP, as when a probe file has set them. */
  readonly hasOwnTiming?: boolean
  /** Runs one probe. */
  readonly ask: HealthProbe
}

/** The interval, timeouts and thresholds of a health check. */
export interface Timing {
  /** Interval between the starts of two probes. */
  readonly periodSeconds: number
  readonly timeoutSeconds: number
  /** Upper limit of the timeout, which grows while the target responds slowly. @default timeoutSeconds */
  readonly slowTimeoutSeconds?: number
  /** Consecutive failures after which the check is unhealthy. */
  readonly failureThreshold: number
  /** Consecutive successes after which the check is healthy again. */
  readonly successThreshold: number
}

/**
 * The default timing for a period. Stricter than Kubernetes (three failures, 10 s apart), because clients
 * wait until the failover. A single slow response causes no failover, and a target that is slow
 * intermittently does not recover.
 */
export const defaultTiming = (seconds: number): Timing => ({
  periodSeconds: seconds,
  timeoutSeconds: 2 * seconds,
  slowTimeoutSeconds: 3 * seconds,
  failureThreshold: 2,
  successThreshold: 2,
})

/** Qualifies a Service name with the `default` namespace if it has none. */
export const serviceNamed = (name: string): string => (name.includes('/') ? name : `default/${name}`)
