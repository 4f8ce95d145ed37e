/** The source of the nodes' configuration in a soak run. */
export type SourceName = 'files' | 'kubernetes'

/** Faults that affect one node. */
export const nodeFaults = [
  'kill',
  'stop',
  'freeze',
  'cut',
  'flap',
  'unplug',
  'clockStep',
  'descriptors',
] as const

/** Faults that affect all nodes at once, whatever their source. */
const commonFaults = ['edit', 'brokenEdit', 'diskFull', 'router'] as const

/** Faults of the API server and the controllers. Failover must keep working while they last. */
export const apiFaults = [
  'apiAway',
  'apiFrozen',
  'apiErrors',
  'apiForgets',
  'apiDrops',
  'controller',
] as const

/** Faults that affect all nodes at once, by source. */
export const sharedFaults = {
  files: [...commonFaults, 'halfEdit'],
  kubernetes: [...commonFaults, ...apiFaults],
} as const satisfies Readonly<Record<SourceName, readonly string[]>>

export type NodeFault = (typeof nodeFaults)[number]
export type SharedFault = (typeof sharedFaults)[SourceName][number]

/** One fault of a soak run. */
export type Fault =
  | { readonly kind: NodeFault; readonly node: string; readonly ms: number }
  | { readonly kind: SharedFault; readonly choice: number; readonly ms: number }

/** One or two simultaneous faults. At most one is a shared fault, and no node has two. */
export type Round = readonly Fault[]

/** Reverts a fault. It may return a further step, which runs once the cluster has converged again. */
export type Undo = () => Promise<Undo | undefined>

/** Formats a fault for the log. */
export const faultText = (fault: Fault): string =>
  'node' in fault
    ? `${fault.kind} ${fault.node} for ${fault.ms} ms`
    : `${fault.kind} #${fault.choice} for ${fault.ms} ms`

/** Chains recovery steps into an `Undo`. The cluster must converge between steps. */
export function undoSteps(...[first, ...others]: readonly (() => unknown)[]): Undo {
  return async () => {
    await first?.()
    return others.length > 0 ? undoSteps(...others) : undefined
  }
}

/** Error log lines that are expected from a process that cannot reach the API server. */
export const apiUnreachable: RegExp =
  /:\d+ is unreachable: |"code":"API_|out of reach|cannot read the resources/
