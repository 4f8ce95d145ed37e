import type { Plan } from '@carillon/model'
import { HealthCheckFailures, type VipSpecs } from '@carillon/model/unstable'
import type { Winner } from '@carillon/runtime'
import type { HeldVipsView } from '../../feedback.ts'
import type { Failure, Failures } from './unhealthy-addresses.ts'

/** A plan that the announcers have applied. */
export interface AppliedPlan {
  readonly plan: Plan
  readonly vips: Pick<HeldVipsView, 'withholds'>
  /** For each address, the best of the nodes with another election config. They are no candidates of this plan. */
  readonly rivals: ReadonlyMap<string, Winner> | undefined
}

/**
 * Remembers the VIPs that this node held when their health check began to fail, for as long as it stays their owner. The node publishes
 * that fact, and the ranking decides what follows from it.
 */
export class LastHealthyOwner {
  readonly #node: string
  /** For each failing specification, whether this node is its last healthy owner. */
  #byId: ReadonlyMap<string, boolean> = new Map()

  constructor(node: string) {
    this.#node = node
  }

  /** Returns the ids of the specifications whose last healthy owner this node is. */
  update(failures: Failures, applied: AppliedPlan | undefined): ReadonlySet<string> {
    const byId = new Map<string, boolean>()
    const kept = new Set<string>()
    for (const [id, own] of failures) {
      // A node that acquires a VIP while its check fails has never served that VIP, so only a new failure starts the role.
      const hasServed = this.#byId.get(id) ?? !own.some(({ address }) => applied?.vips.withholds(address))
      const isKept = hasServed && this.#owns(id, applied)
      byId.set(id, isKept)
      if (isKept) kept.add(id)
    }
    this.#byId = byId
    return kept
  }

  /** All addresses of a Service share one ranking, so the role would attract another node's addresses. */
  #owns(id: string, applied: AppliedPlan | undefined): boolean {
    const addresses = applied?.plan.services.get(id)?.addresses ?? []
    const owners = addresses.flatMap(address => applied?.plan.addresses.get(address)?.node ?? [])
    return owners.length > 0 && owners.every(owner => owner === this.#node)
  }
}

/**
 * The part of `kept` that this node may publish before `protocolVersions.rankingTable`. Older speakers rank a last healthy owner like a
 * healthy node, so they fail a VIP over only if its owner withdraws the role once a healthy candidate can win.
 */
export function keptForLegacyRanking(
  node: string,
  kept: ReadonlySet<string>,
  failures: Failures,
  specs: VipSpecs,
  { plan, rivals }: AppliedPlan,
): ReadonlySet<string> {
  const checks = HealthCheckFailures.in(plan.nodes)

  function hasSuccessor(id: string, { address }: Failure): boolean {
    const failing = new Set([node, ...checks.of(address).map(failure => failure.node)])
    const canWin = (name: string): boolean => !failing.has(name) && !plan.nodes.get(name)?.held
    const rival = rivals?.get(address)
    if (rival && canWin(rival.node)) return true
    const placement = plan.services.get(id)?.placements.find(({ addresses }) => addresses.includes(address))
    return placement?.succession().some(canWin) === true
  }

  // A sync group moves as a whole, so one member that a peer can serve decides for all members.
  const groupOf = (id: string): string => specs.get(id)?.syncGroup ?? `Service ${id}`
  const moving = new Set<string>()
  for (const [id, own] of failures)
    if (!kept.has(id) || own.some(failure => hasSuccessor(id, failure))) moving.add(groupOf(id))
  return new Set([...kept].filter(id => !moving.has(groupOf(id))))
}
