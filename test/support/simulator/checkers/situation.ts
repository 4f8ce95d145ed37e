import type { Packet } from '@carillon/core/testing'
import type { Cluster, ClusterNode } from '../cluster.ts'
import { routedSegmentOf } from '../routing.ts'
import { type Fault, nameOf } from '../scenario.ts'
import { gossipPort } from '../site/programs.ts'
import type { Segment } from '../site/site.ts'

/** Faults after which a node can still serve its VIPs, so that they must not move. */
const harmless: readonly Fault['kind'][] = ['edit', 'staleList', 'blockMainThread', 'overload', 'cutClients']

type Headers = Pick<Packet, 'port' | 'transport'>

const headersOf = (protocol: 'udp' | 'tcp'): Headers => ({
  port: gossipPort,
  transport: { protocol, sourcePort: protocol === 'udp' ? gossipPort : 0, destinationPort: gossipPort },
})
const tcpHeaders = headersOf('tcp')
const gossipHeaders: readonly Headers[] = [headersOf('udp'), tcpHeaders]

/** The true state of the nodes and the network between two changes, which only the simulator knows. */
export class Situation {
  readonly faults: readonly Fault[]
  /** `faults`, and the faults from which the nodes may still be recovering. */
  readonly recent: readonly Fault[]
  /** The nodes whose network thread runs. */
  readonly alive: readonly ClusterNode[]
  /** The nodes in `alive` that have started, and whose main thread runs too. */
  readonly running: readonly ClusterNode[]
  /** Packets are lost or delayed, so that failure detection may err at any time. */
  readonly isNoisy: boolean
  /** All nodes in `alive` can gossip with each other by UDP and TCP, and are running. */
  readonly isConnected: boolean
  readonly #cluster: Cluster
  readonly #views = new Map<Segment, SegmentView>()

  constructor(cluster: Cluster, faults: Iterable<Fault>, ended: Iterable<Fault> = []) {
    this.#cluster = cluster
    this.faults = [...faults]
    this.recent = [...faults, ...ended]
    this.alive = cluster.nodes.filter(({ process }) => process?.networkThread.isRunning)
    this.running = this.alive.filter(
      ({ process, phase }) => phase === 'ready' && process?.mainThread.isRunning,
    )
    this.isNoisy = this.has('loss') || this.has('delay')
    const isUnfiltered = (a: ClusterNode): boolean =>
      this.alive.every(b => gossipHeaders.every(headers => this.connects(a, b, headers)))
    this.isConnected = this.#isMesh(this.alive) && this.alive.every(isUnfiltered)
  }

  has(kind: Fault['kind']): boolean {
    return this.faults.some(fault => fault.kind === kind)
  }

  /** Whether the node must hold no VIP, even if no other node can. */
  excludes({ isWitness, drained, unlisted, unhealthy }: ClusterNode): boolean {
    return (
      isWitness ||
      drained > 0 ||
      unlisted > 0 ||
      (unhealthy > 0 && this.#cluster.scenario.strictChecks === true)
    )
  }

  /** Whether the reports of a speaker cannot arrive, because its main thread or its TCP to a peer is blocked. */
  get blocksReports(): boolean {
    if (this.has('blockMainThread')) return true
    return this.alive.some(a => this.alive.some(b => !this.connects(a, b, tcpHeaders)))
  }

  /** Whether a node whose watch hangs has missed a change of `nodes`. */
  get doListsDiffer(): boolean {
    const { nodes, store } = this.#cluster
    return nodes.some(({ stale, list }) => stale > 0 && list.nodes.join() !== store.nodes.join())
  }

  /** Whether a fault gives a reason to move this node's VIPs. */
  affects({ name }: ClusterNode, faults: readonly Fault[] = this.faults): boolean {
    const isHarmless = (kind: Fault['kind']): boolean =>
      harmless.includes(kind) && !(kind === 'blockMainThread' && this.#cluster.scenario.stallTimeoutMs)
    return faults.some(
      ({ kind, node, other = node }) =>
        kind === 'switchOutage' ||
        this.doListsDiffer ||
        (!isHarmless(kind) && (name === nameOf(node) || name === nameOf(other))),
    )
  }

  #passes(from: string, to: string, segment: Segment, headers?: Headers): boolean {
    return !this.#cluster.site.network.pathOf(from, to, { segment, ...headers }).cut
  }

  /** Whether two hosts exchange frames, or packets with these headers. */
  connects({ name: a }: ClusterNode, { name: b }: ClusterNode, headers?: Headers): boolean {
    return this.#passes(a, b, 'lan', headers) && this.#passes(b, a, 'lan', headers)
  }

  /** Whether the node's BGP messages arrive without loss or delay. The client is the router. */
  reachesRouter(node: ClusterNode): boolean {
    const isImpaired = this.faults.some(
      fault => (fault.kind === 'loss' || fault.kind === 'delay') && nameOf(fault.node) === node.name,
    )
    return (
      !isImpaired && this.routed.reachable.includes(node) && !this.#cluster.router.isShutDown(node.nextHop)
    )
  }

  /** The situation as a client behind the router experiences it. */
  get routed(): SegmentView {
    return this.from(routedSegmentOf(this.#cluster.scenario))
  }

  /** Whether each node reaches the other's gossip port. One protocol suffices. */
  gossips(a: ClusterNode, b: ClusterNode): boolean {
    return gossipHeaders.some(headers => this.connects(a, b, headers))
  }

  #isMesh(nodes: readonly ClusterNode[]): boolean {
    return !this.isNoisy && nodes.every(a => this.running.includes(a) && nodes.every(b => this.gossips(a, b)))
  }

  /** The situation as a client on this segment experiences it. */
  from(segment: Segment): SegmentView {
    const view = this.#views.get(segment) ?? this.#viewFrom(segment)
    this.#views.set(segment, view)
    return view
  }

  #viewFrom(segment: Segment): SegmentView {
    const { nodes, scenario } = this.#cluster
    const sends = ({ name }: ClusterNode): boolean => this.#passes(name, 'client', segment)
    const receives = ({ name }: ClusterNode): boolean => this.#passes('client', name, segment)
    const reachable = nodes.filter(node => sends(node) && receives(node))
    const isolated = this.running.filter(
      node => !this.alive.some(peer => peer !== node && this.gossips(node, peer)),
    )
    // An isolated node releases a sync group whose LAN link has failed.
    const releases = (node: ClusterNode): boolean | undefined =>
      scenario.silent || (scenario.syncGroup && !this.#passes('client', node.name, 'lan'))
    const mayHold = (node: ClusterNode): boolean =>
      !this.excludes(node) && !(releases(node) && isolated.includes(node))
    return {
      reachable,
      isolated,
      // While lists differ in their `nodes`, a VIP may have no owner.
      eligible: this.doListsDiffer
        ? []
        : this.running.filter(node => reachable.includes(node) && mayHold(node)),
      isMeshed: this.#isMesh(this.alive.filter(node => sends(node) || receives(node))),
    }
  }
}

export interface SegmentView {
  /** The nodes that exchange packets with the client, in both directions. */
  readonly reachable: readonly ClusterNode[]
  /** The running nodes that can gossip with no peer. */
  readonly isolated: readonly ClusterNode[]
  /** The running, reachable nodes that may hold a VIP. */
  readonly eligible: readonly ClusterNode[]
  /** All nodes that the client may notice can gossip with each other, and are running. */
  readonly isMeshed: boolean
}
