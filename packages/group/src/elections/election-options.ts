import { inspect } from 'node:util'
import type { Client } from '@carillon/kubernetes'
import { checkKnownOptions, definedFields, isRecord } from '@carillon/runtime/unstable'

export const defaultQuorumLeaseMs = 1500
const minQuorumLeaseMs = 100
const maxQuorumLeaseMs = 3_600_000
const maxPriority = 1_000_000

/** Location of the Kubernetes Leases. */
export interface LeasesOptions {
  /** @default the namespace of the Pod, or of the kubeconfig context */
  readonly namespace?: string
  /** @default the Pod's service account, or the kubeconfig that kubectl uses */
  readonly client?: Client
}

/** The options of `join` that configure leader election. */
export interface ElectionOptions {
  /** Elects leaders with Kubernetes Leases, so that a task has at most one leader even during a network partition. */
  readonly leases?: LeasesOptions
  /**
   * Runs a task only while a majority backs its leader, so that a task has at most one leader even during a
   * network partition. Set it on every member. A member without tasks is a witness.
   *
   * - A number: the votes that a leader needs. Every member votes. Fewer than twice as many members may run at once, including
   *   unreachable members, so do not use a number where those are replaced automatically.
   * - A list of member names: a leader needs a majority of these voters. Any number of other members may lead.
   *
   * @default none: each side of a partition elects a leader
   */
  readonly quorum?: number | readonly string[] | undefined
  /**
   * How long a vote lasts, in milliseconds. A failover takes about this long, and so does the first election. A
   * leader loses its tasks if its event loop, or the event loops of a majority, are blocked for three quarters of it.
   * @default 1500
   */
  readonly quorumLeaseMs?: number | undefined
  /**
   * The time that a task gets to stop after a lost lease: its signal is aborted this long before the votes expire. The margin
   * also covers clock drift, so it is at least a tenth of `quorumLeaseMs`. Only the rest of the lease bridges stalls.
   * @default a tenth of `quorumLeaseMs`
   */
  readonly quorumMarginMs?: number | undefined
  /**
   * How long the next leader waits for an aborted task in a planned stop, such as `leave()` or a handover. The lease is renewed
   * meanwhile. Set it above the time of the slowest demotion.
   * @default 5000 for `leave()`, and no limit otherwise
   */
  readonly stopTimeoutMs?: number | undefined
}

export const electionOptionNames: readonly string[] = Object.keys({
  leases: true,
  quorum: true,
  quorumLeaseMs: true,
  quorumMarginMs: true,
  stopTimeoutMs: true,
} satisfies Record<keyof ElectionOptions, true>)

/** Options of `Group.lead`. */
export interface LeadOptions {
  /** A leader keeps the task when a higher-ranked member joins. @default false; with `leases`, true */
  readonly sticky?: boolean | undefined
  /**
   * This member's priority for the task, from 0 to 1,000,000. The candidate with the highest priority is elected,
   * and takes over after five seconds unless the leader is sticky. `Group.setPriority` changes it. Not available with `leases`.
   * @default 0
   */
  readonly priority?: number | undefined
  /** @internal Another election has chosen this member, so with `quorum` it bids without waiting for other candidates. */
  readonly isElected?: boolean | undefined
  /**
   * This member is a candidate only while the check passes, so two failures in a row end its term. The check fails if it returns
   * `false`, throws, or takes two intervals.
   */
  readonly healthCheck?: ((signal: AbortSignal) => unknown) | undefined
  /** Time between two runs of `healthCheck`. @default 1000 */
  readonly healthCheckIntervalMs?: number | undefined
}

/** Options of `Group.handOver`. */
export interface HandOverOptions {
  /** The name of the next leader. Not available with `leases`. @default the first of the other candidates */
  readonly to?: string | undefined
}

export const omitElectionOptions = <Options extends ElectionOptions>(
  options: Options,
): Omit<Options, keyof ElectionOptions> =>
  Object.fromEntries(Object.entries(options).filter(([key]) => !electionOptionNames.includes(key))) as Options

/** Throws a `TypeError` for invalid election options. */
export function checkElectionOptions(options: ElectionOptions): void {
  const { leases, quorum, quorumLeaseMs, quorumMarginMs, stopTimeoutMs } = options
  // In JavaScript, `leases: true` selects the defaults.
  if (leases && typeof leases !== 'boolean') checkKnownOptions('leases', leases, ['namespace', 'client'])
  checkInteger('stopTimeoutMs', stopTimeoutMs, 0, 2 ** 31 - 1)
  if (quorum === undefined) {
    if (quorumMarginMs !== undefined) throw new TypeError('quorumMarginMs requires the option quorum')
    if (quorumLeaseMs !== undefined) throw new TypeError('quorumLeaseMs requires the option quorum')
    return
  }
  if (leases) throw new TypeError('quorum and leases are two ways to elect leaders: choose one')
  if (!isIntegerIn(quorum, 1, Number.MAX_SAFE_INTEGER) && !isNameList(quorum))
    throw new TypeError(
      `quorum must be a number of votes such as 2, or distinct member names such as ['a', 'b', 'c'], not ${inspect(quorum)}`,
    )
  checkInteger('quorumLeaseMs', quorumLeaseMs, minQuorumLeaseMs, maxQuorumLeaseMs)
  const leaseMs = quorumLeaseMs ?? defaultQuorumLeaseMs
  checkInteger('quorumMarginMs', quorumMarginMs, Math.ceil(leaseMs / 10), leaseMs - 0.9 * minQuorumLeaseMs)
}

function checkInteger(name: string, value: unknown, min: number, max: number): void {
  if (value !== undefined && !isIntegerIn(value, min, max))
    throw new TypeError(`${name} must be an integer from ${min} to ${max}, not ${inspect(value)}`)
}

/** Throws a `TypeError` for invalid options of `Group.lead`. */
export function checkLeadOptions(options: LeadOptions): void {
  // Messages do not offer the unstable option.
  const stable = options?.isElected ? definedFields({ ...options, isElected: undefined }) : options
  checkOptionsObject('lead', stable, ['sticky', 'priority', 'healthCheck', 'healthCheckIntervalMs'])
  const { sticky = false, priority = 0 } = options
  if (typeof sticky !== 'boolean') throw new TypeError(`sticky must be true or false, not ${inspect(sticky)}`)
  checkInteger('priority', priority, 0, maxPriority)
  const { healthCheck, healthCheckIntervalMs } = options
  if (healthCheck !== undefined && typeof healthCheck !== 'function')
    throw new TypeError(`healthCheck must be a function, not a value of type ${typeof healthCheck}`)
  checkInteger('healthCheckIntervalMs', healthCheckIntervalMs, 10, maxQuorumLeaseMs)
}

/** Throws a `TypeError` for invalid options of `Group.handOver`. */
export function checkHandOverOptions(options: HandOverOptions): void {
  checkOptionsObject('handOver', options, ['to'])
  if (options.to !== undefined && typeof options.to !== 'string')
    throw new TypeError(`to must be a member name, not ${inspect(options.to)}`)
}

function checkOptionsObject(method: string, options: unknown, names: readonly string[]): void {
  if (!isRecord(options))
    throw new TypeError(`${method} takes the options { ${names.join(', ')} }, not ${inspect(options)}`)
  checkKnownOptions(method, options, names)
}

const isIntegerIn = (value: unknown, min: number, max: number): boolean =>
  Number.isInteger(value) && Number(value) >= min && Number(value) <= max

const isNameList = (value: unknown): boolean =>
  Array.isArray(value) &&
  value.length > 0 &&
  new Set(value).size === value.length &&
  value.every(name => typeof name === 'string' && name !== '')
