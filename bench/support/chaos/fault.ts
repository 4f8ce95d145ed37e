interface Traits {
  /** Relative frequency in a history. */
  readonly weight: number
  /** The number of hosts that the fault affects. */
  readonly hosts: 1 | 2
  /** True if the affected hosts can still serve the clients. */
  readonly staysHealthy?: true
  /** The signal for the host's daemon. The daemon is resumed or restarted when the fault ends. */
  readonly signal?: 'SIGKILL' | 'SIGSTOP' | 'SIGTERM'
}

const kinds = {
  /** The host loses its carrier. */
  'link down': { weight: 3, hosts: 1 },
  /** The switch drops all frames from and to the host, which keeps its carrier. */
  'link cut': { weight: 3, hosts: 1 },
  'inbound cut': { weight: 2, hosts: 1 },
  'outbound cut': { weight: 2, hosts: 1 },
  /** The switch drops random frames from and to the host, except the clients' probes. */
  'packet loss': { weight: 2, hosts: 1, staysHealthy: true },
  /** Two hosts reach only each other. */
  partition: { weight: 1, hosts: 2 },
  /** Two hosts reach everything except each other. */
  'path cut': { weight: 1, hosts: 2, staysHealthy: true },
  'kill -9': { weight: 3, hosts: 1, signal: 'SIGKILL' },
  SIGTERM: { weight: 3, hosts: 1, signal: 'SIGTERM' },
  SIGSTOP: { weight: 2, hosts: 1, signal: 'SIGSTOP' },
  /** SIGSTOP and a link cut. */
  'VM pause': { weight: 2, hosts: 1, signal: 'SIGSTOP' },
  /** kill -9 and link down. The host also loses the VIP and its neighbor cache. */
  reboot: { weight: 2, hosts: 1, signal: 'SIGKILL' },
} as const satisfies Record<string, Traits>

/** The name of a kind of fault. */
export type FaultKind = keyof typeof kinds

/** The traits of each kind of fault. */
export const faultKinds: Readonly<Record<FaultKind, Traits>> = kinds

/** A time interval in milliseconds. It excludes `to`. */
export interface Interval {
  readonly from: number
  readonly to: number
}

/** A fault, with times since the start of its history. */
export interface Fault extends Interval {
  readonly kind: FaultKind
  readonly hosts: readonly string[]
  /** Only for `packet loss`. */
  readonly lossPercent?: number
}

/** True if the daemon of at least one host runs, and the host exchanges frames with the clients. */
export function hasHealthyHost(hosts: readonly string[], active: readonly Fault[]): boolean {
  const disabling = active.filter(({ kind }) => !faultKinds[kind].staysHealthy)
  const failed = disabling.flatMap(fault => fault.hosts)
  return hosts.some(host => !failed.includes(host))
}
