import { byName, compareText } from '@carillon/runtime/unstable'
import type { Assignment, PoolUsage } from '../allocation/assignment.ts'
import type { Problem } from '../problem.ts'
import type { SilenceReason } from './node-verdict.ts'
import type { Plan, PlannedAnnouncement, ServicePlan } from './plan.ts'
import type { Protocol } from './protocol.ts'

/** A node that does not announce a Service, and why. */
export interface SilentNode {
  readonly protocol: Protocol
  readonly node: string
  readonly because: SilenceReason
}

/** The JSON form of a Service in `carillon plan --json` and in the status of a speaker. */
export interface ServiceDocument {
  readonly namespace: string
  readonly name: string
  readonly state: Assignment['state']
  readonly addresses: readonly string[]
  readonly pool: string | null
  readonly reason: { readonly code: string; readonly message: string } | null
  /** By protocol, address or prefix, node, peer. */
  readonly announcements: readonly PlannedAnnouncement[]
  /** By protocol and node. */
  readonly silent: readonly SilentNode[]
}

/** The output of `carillon plan --json`. */
export interface PlanDocument {
  readonly services: readonly ServiceDocument[]
  readonly pools: readonly PoolUsage[]
  readonly problems: readonly Problem[]
  /** Services (`namespace/name`) that would lose addresses in their status. Absent if there are none. */
  readonly lost?: readonly {
    readonly service: string
    readonly addresses: readonly string[]
    readonly message: string
  }[]
}

/** The JSON form of a Service, with the node verdicts of `nodes` (sorted names). */
export const describeService = (service: ServicePlan, nodes: readonly string[]): ServiceDocument =>
  describe(service, nodes, false)

function describe(service: ServicePlan, nodes: readonly string[], brief: boolean): ServiceDocument {
  const { namespace, name, state, addresses, pool, reason } = service
  const announcements = state === 'assigned' ? service.announcementsBy(nodes) : []
  const silent: SilentNode[] = []
  if (state === 'assigned' && !(brief && announcements.length > 0))
    for (const protocol of service.protocols)
      for (const node of nodes) {
        const nodeVerdict = service.verdict(node, protocol)
        if (!nodeVerdict.speak) silent.push({ protocol, node, because: nodeVerdict.because })
      }
  return {
    namespace,
    name,
    state,
    addresses,
    pool: pool ?? null,
    reason: reason ? { code: reason.code, message: reason.message } : null,
    announcements,
    silent,
  }
}

/** Options of `describePlan`. */
export interface DescribeOptions {
  /** Lists the non-announcing nodes only for Services that no node announces. @default false */
  readonly brief?: boolean
}

/**
 * The JSON form of a whole plan: Services by namespace and name, each with all nodes that announce it and all
 * that do not. Its size grows with Services times nodes. `problems` keep their order.
 */
export function describePlan(
  plan: Plan,
  problems: readonly Problem[] = [],
  { brief = false }: DescribeOptions = {},
): PlanDocument {
  const nodes = [...plan.nodes.keys()].sort(compareText)
  const services = [...plan.services.values()].sort(byName)
  return {
    services: services.map(service => describe(service, nodes, brief)),
    pools: plan.pools,
    problems,
  }
}
