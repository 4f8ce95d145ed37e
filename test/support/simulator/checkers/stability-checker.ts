import type { Cluster, ClusterNode } from '../cluster.ts'
import { nameOf, segmentOf } from '../scenario.ts'
import type { Deadlines } from './deadlines.ts'
import type { Situation } from './situation.ts'

/** An owner is established after this time, and must not lose the client for `interruptionMs`. */
const establishedMs = 2000
const interruptionMs = 1000
/** The guarantees are for the default profile. With the slow profiles, both sides of a healed partition serve until they rejoin. */
const slowOverlapMs = 5000
/** From its third recovery, a link waits at least this long. */
const flapDamping = { recoveries: 3, ms: 5000 }

interface Context {
  readonly cluster: Cluster
  readonly address: string
  readonly boundMs: number
  readonly lasting: ReturnType<Deadlines['for']>
}

/** Checks that a fault on other nodes, or their return, does not move a VIP when it should stay. */
export class StabilityChecker {
  readonly #context: Context
  /** When each node was last affected by a fault, or ineligible. */
  readonly #affectedAt = new Map<ClusterNode, number>()
  /** When each node was last down or cut off while the incumbent served. */
  readonly #replacedAt = new Map<ClusterNode, number>()
  /** How often each node's process has seen its link fail, and whether the link is down. */
  readonly #flaps = new Map<ClusterNode, { readonly count: number; readonly isDown: boolean }>()
  /** The nodes whose ARP replies were lost while they gossiped. They have the lowest priority for longer than a run lasts. */
  readonly #demoted = new Set<string | undefined>()
  readonly #firstOwner: ClusterNode | undefined
  /** An established owner that no fault affects. */
  #incumbent: ClusterNode | undefined

  constructor(context: Context, firstOwner: ClusterNode | undefined) {
    this.#context = context
    this.#firstOwner = firstOwner
    this.#incumbent = firstOwner
  }

  /**
   * @param server the node that serves the client, which has had its entry since `cachedAt`
   * @param isShared two nodes serve the VIP or its sync group, so one of them must lose
   */
  check(situation: Situation, server: ClusterNode | undefined, cachedAt: number, isShared: boolean): void {
    const { cluster, address, boundMs, lasting } = this.#context
    const { scenario, site } = cluster
    const now = site.clock.now()
    this.#observe(situation, server, now)
    const incumbent = this.#incumbent
    // While no node reaches the client, only the holders show a move.
    const hasMoved = situation.has('cutClients')
      ? !incumbent?.holds(address) && cluster.nodes.some(node => node.holds(address))
      : incumbent !== server
    const hasLost = incumbent !== undefined && hasMoved
    const isFirst =
      incumbent !== undefined && incumbent === this.#firstOwner && !this.#affectedAt.has(incumbent)
    const limitMs = incumbent?.holds(address) && boundMs > slowOverlapMs ? slowOverlapMs : interruptionMs
    lasting('bystander', hasLost && isFirst && !scenario.spread, limitMs)
    lasting('preempted', hasLost && !isFirst && scenario.sticky, limitMs)
    lasting('holdDown', hasLost && server && !scenario.spread && now < this.#waitsUntil(server), limitMs)
    const calmMs = server ? now - (this.#affectedAt.get(server) ?? Number.NEGATIVE_INFINITY) : 0
    if (
      server &&
      !isShared &&
      now - cachedAt > establishedMs &&
      calmMs > boundMs + (scenario.holdDownMs ?? 0)
    )
      this.#setIncumbent(this.#demoted.has(server.name) ? undefined : server)
  }

  #observe(situation: Situation, server: ClusterNode | undefined, now: number): void {
    const { cluster, address } = this.#context
    const { isolated, reachable } = situation.from(segmentOf(address))
    // Neither side of this partition has a client to lose. Only the default profile promises to keep the owner even then.
    const hasNoClientSide =
      cluster.scenario.profile !== undefined && situation.has('cutClients') && situation.has('partition')
    for (const node of cluster.nodes) {
      const isDown = node.phase !== 'ready'
      const isAffected = situation.affects(node) || hasNoClientSide
      if (isAffected || isDown || (cluster.scenario.silent && isolated.includes(node)))
        this.#affectedAt.set(node, now)
      if (server && server === this.#incumbent && (isDown || !reachable.includes(node)))
        this.#replacedAt.set(node, now)
      this.#countFlaps(situation, node)
    }
    for (const { kind, node, segment } of situation.faults)
      if (segment === 'wan' && kind !== 'unplug') this.#demoted.add(nameOf(node))
    if (this.#incumbent && this.#affectedAt.get(this.#incumbent) === now) this.#setIncumbent(undefined)
  }

  #countFlaps({ faults }: Situation, node: ClusterNode): void {
    const own = segmentOf(this.#context.address)
    const isDown = faults.some(
      ({ kind, node: number, segment = own }) =>
        kind === 'unplug' && nameOf(number) === node.name && segment === own,
    )
    const before = this.#flaps.get(node) ?? { count: 0, isDown: false }
    const count = before.count + Number(isDown && !before.isDown)
    this.#flaps.set(node, { count: node.phase === 'ready' ? count : 0, isDown })
  }

  #setIncumbent(node: ClusterNode | undefined): void {
    if (node !== this.#incumbent) this.#replacedAt.clear()
    this.#incumbent = node
  }

  /** The end of the hold-down or the flap damping of a node that has returned. */
  #waitsUntil(node: ClusterNode): number {
    const { holdDownMs = 0 } = this.#context.cluster.scenario
    const isDamped = (this.#flaps.get(node)?.count ?? 0) >= flapDamping.recoveries
    const replacedAt = this.#replacedAt.get(node) ?? Number.NEGATIVE_INFINITY
    return replacedAt + Math.max(holdDownMs, isDamped ? flapDamping.ms : 0)
  }
}
