import type { Plan } from '@carillon/model'
import { HealthCheckFailures, type VipSpecs } from '@carillon/model/unstable'
import type { Winner } from '@carillon/runtime'
import type { HeldVips } from '../../announcers/held-vips.ts'
import type { Failure } from './unhealthy-addresses.ts'

/** A plan that the announcers have applied. */
export interface AppliedPlan {
  readonly plan: Plan
  readonly vips: Pick<HeldVips, 'withholds'>
  /** For each address, the best of the nodes with another election config. They are no candidates of this plan. */
  readonly rivals: ReadonlyMap<string, Winner> | undefined
}

/**
 * The specifications whose VIPs stay on this node although their health check fails: it holds them, and the check fails on every other
 * candidate too. The hash alone could move them to a node that has never been healthy, such as a database replica.
 *
 * This needs no rule in the election. The node only keeps its priority, until another candidate is healthy.
 *
 * @param failures by `VipSpec.id`
 */
export function keptAsLastHealthyOwner(
  node: string,
  failures: ReadonlyMap<string, readonly Failure[]>,
  specs: VipSpecs,
  { plan, vips, rivals }: AppliedPlan,
): ReadonlySet<string> {
  const checks = HealthCheckFailures.in(plan.nodes)

  function mayKeep(id: string, { address, isStrict }: Failure): boolean {
    if (isStrict || plan.addresses.get(address)?.node !== node || vips.withholds(address)) return false
    const failing = new Set([node, ...checks.of(address).map(failure => failure.node)])
    const rival = rivals?.get(address)
    if (rival && !failing.has(rival.node)) return false
    const placement = plan.services.get(id)?.placements.find(({ addresses }) => addresses.includes(address))
    return placement?.succession().every(candidate => failing.has(candidate)) === true
  }

  // A sync group moves as a whole, so one member that a peer can serve decides for all members.
  const groupOf = (id: string): string => specs.get(id)?.syncGroup ?? `Service ${id}`
  const moving = new Set<string>()
  for (const [id, own] of failures) if (!own.every(failure => mayKeep(id, failure))) moving.add(groupOf(id))
  return new Set([...failures.keys()].filter(id => !moving.has(groupOf(id))))
}
