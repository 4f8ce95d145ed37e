import { compareText } from '@carillon/runtime/unstable'
import { describePlan } from '../ownership/describe.ts'
import type { ReferencePlan } from './reference-planner.ts'

/** The owners, reasons and winners of a plan, and the advertisements and standby lists of these nodes, as plain data. */
export function planResults(
  { plan, winners, standbyAddresses }: ReferencePlan,
  nodes: readonly string[],
): object {
  return {
    document: describePlan(plan),
    winners: [...winners()]
      .map(([address, { node, score, head }]) => ({ address, node, score, head }))
      .sort((a, b) => compareText(a.address, b.address)),
    nodes: nodes.map(node => ({
      node,
      owns: plan.advertisementsFor(node, 'one'),
      routes: plan.advertisementsFor(node, 'each'),
      standsBy: standbyAddresses(node),
    })),
  }
}
