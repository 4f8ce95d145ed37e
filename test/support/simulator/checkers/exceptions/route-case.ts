import type { Cluster, ClusterNode } from '../../cluster.ts'
import type { Situation } from '../situation.ts'

/** The true state of the route to one VIP through one node, at one moment. */
export interface RouteState {
  readonly cluster: Cluster
  readonly situation: Situation
  readonly address: string
  readonly node: ClusterNode
}

/** A condition under which one route cannot keep some guarantees. docs/network/bgp.md lists each as a limit. */
export interface RouteCase {
  /** The exception. */
  readonly name: string
  /** The invariants that may be violated while the condition holds. */
  readonly during: readonly string[]
  /** The time that the route needs to recover after the condition has ended. The default is none. */
  readonly recoveryMs?: number
  applies(route: RouteState): boolean
}
