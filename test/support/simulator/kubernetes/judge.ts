import { keepAliveMs } from './api-transport.ts'
import type { Cluster } from './cluster.ts'
import type { Fitness } from './fitness.ts'
import type { KubernetesNode } from './node.ts'
import { nodeName, type Service, vipOf } from './scenario.ts'

/** The time for a failover, including a BGP session's start and the router's convergence. */
const failoverMs = 5000

/** The documented time until a sign counts, plus a failover. */
const kubeProxyLimitMs = 20_000 + failoverMs
const apiServerLimitMs = keepAliveMs + 15_000 + failoverMs

const namesOf = (nodes: readonly KubernetesNode[]): string => nodes.map(({ name }) => name).join(', ')

/** Checks the invariants of one VIP, from the nodes that get the client's requests. */
export class Judge {
  readonly service: Service
  readonly #cluster: Cluster
  readonly #fitness: Fitness
  #receivers: readonly KubernetesNode[] = []
  /** The nodes that have served the VIP, and could have continued ever since. */
  #pastServers: readonly KubernetesNode[] = []
  /** The nodes that were free of the VIP at a time when their defect was already detectable. */
  readonly #avoided = new Set<KubernetesNode>()
  /** Since when each condition has held in every sample. */
  readonly #since = new Map<string, number>()

  constructor(cluster: Cluster, fitness: Fitness, service: Service) {
    this.service = service
    this.#cluster = cluster
    this.#fitness = fitness
  }

  sample(receivers: readonly KubernetesNode[]): void {
    const { nodes, trace } = this.#cluster
    if (namesOf(receivers) !== namesOf(this.#receivers))
      trace.add(`  client: ${vipOf(this.service)} is at ${namesOf(receivers) || 'no node'}`)
    const joined = receivers.filter(node => !this.#receivers.includes(node))
    this.#receivers = receivers

    const fit = nodes.filter(node => this.#fitness.isFit(node, this.service))
    this.#checkExpected()
    this.#checkAbandoned()
    if (this.#duration('unannounced', receivers.length === 0 && fit.length > 0) >= failoverMs)
      this.#violate('unannounced', `no node announces it, although ${namesOf(fit)} could serve it`)
    for (const node of nodes) this.#checkForwarding(node, fit)
    for (const node of nodes) this.#checkStale(node, joined.includes(node), fit)
    if (this.service.bgp) this.#checkOtherProxy(fit)
    else this.#checkSingleOwner()
  }

  #checkExpected(): void {
    const { site, formedAt } = this.#cluster
    const now = site.clock.now() - formedAt
    const expected = this.service.expected?.find(({ from, until }) => from <= now && now < until)
    if (!expected) return

    const wanted = expected.nodes.map(nodeName).join(', ') || 'no node'
    const actual = namesOf(this.#receivers) || 'no node'
    if (actual !== wanted) this.#violate('unexpectedNodes', `it is at ${actual}, instead of ${wanted}`)
  }

  /** A node that knows itself to be stale must follow a peer with current data. */
  #checkStale(node: KubernetesNode, hasJoined: boolean, fit: readonly KubernetesNode[]): void {
    const { nodes, removed } = this.#cluster
    const { name } = node
    const current = nodes.filter(peer => this.#fitness.isFlawless(peer))
    const canKnow = node.isCutFromApi && node.isSpeakerRunning && current.length > 0
    const knows = this.#duration(`${name} stale`, canKnow) >= apiServerLimitMs

    const hasFitPeer = current.some(peer => fit.includes(peer))
    const fitMs = this.#duration(`${name} has a fit peer`, hasFitPeer)
    if (knows && hasJoined && fitMs >= failoverMs && node.forwardedShare(this.service) === 0)
      this.#violate('actsOnStaleData', `${name} announces it, although ${namesOf(fit)} could serve it`)

    // With `Local`, the stale node's own election may have no other candidate.
    const hasNoPod = nodes.every(host => !host.runs(this.service) || (!host.isUp && !host.isReady))
    const mustRelease = knows && (this.service === removed || hasNoPod) && this.service.policy === 'Cluster'
    if (this.#duration(`${name} keeps`, mustRelease && this.#receivers.includes(node)) >= failoverMs)
      this.#violate('actsOnStaleData', `${name} announces it, although its Service or its Pods are gone`)
  }

  /** A node that never ran kube-proxy has no reason to withdraw, unless it waits after a boot. */
  #checkOtherProxy(fit: readonly KubernetesNode[]): void {
    const { otherProxyOn, faults } = this.#cluster.scenario
    if (faults.some(({ kind, node }) => kind === 'reboot' && node === otherProxyOn)) return

    const node = fit.find(({ number }) => number === otherProxyOn)
    const isWithdrawn = node !== undefined && !this.#receivers.includes(node)
    if (this.#duration('withdrawn', isWithdrawn) >= failoverMs)
      this.#violate('withdrawnWithoutKubeProxy', `${node?.name} forwards, but has no route`)
  }

  /** A node that misses changes gets the time to detect that. */
  #checkSingleOwner(): void {
    const owners = this.#receivers.filter(node => node.isSpeakerRunning)
    const areInformed = owners.every(node => this.#fitness.hasCaughtUp(node))
    const sharedMs = this.#duration('shared', owners.length > 1)
    const informedMs = this.#duration('shared and informed', owners.length > 1 && areInformed)
    if (informedMs >= failoverMs || sharedMs >= apiServerLimitMs)
      this.#violate('twoOwners', `${namesOf(owners)} answer ARP`)
  }

  #checkAbandoned(): void {
    const forwards = (node: KubernetesNode): boolean => node.forwardedShare(this.service) > 0
    const servers = this.#receivers.filter(forwards)
    // A stop and the label are the user's requests to release the VIP.
    this.#pastServers = [...new Set([...this.#pastServers, ...servers])].filter(
      node => forwards(node) && node.host.phase === 'ready' && !this.#fitness.isExcluded(node),
    )

    if (this.service === this.#cluster.removed) this.#pastServers = []

    // A blocked speaker does not count: it loses its routes without withdrawing them, and cannot replan.
    const quitters = this.#pastServers.filter(node => node.isSpeakerRunning)
    const isAbandoned = servers.length === 0 && quitters.length > 0
    const unservedMs = this.#duration('unserved', isAbandoned)
    const unownedMs = this.#duration('unowned', isAbandoned && this.#receivers.length === 0)
    // A successor that cannot forward gets the time to detect that.
    if (unownedMs >= failoverMs || unservedMs >= apiServerLimitMs)
      this.#violate(
        'abandoned',
        `${namesOf(quitters)} could serve it, but left it to ${namesOf(this.#receivers) || 'no node'}`,
      )
  }

  #checkForwarding(node: KubernetesNode, fit: readonly KubernetesNode[]): void {
    const { name } = node
    const share = node.forwardedShare(this.service)
    const isWorse = node.isUp && share < 1 && fit.length > 0
    const canDetect = isWorse && node.isSpeakerRunning
    // Without the API server, a speaker does not probe kube-proxy. So each sign has a timer of its own.
    const connectedMs = this.#duration(`${name} connected`, canDetect && !node.isCutFromApi)
    const cutMs = this.#duration(`${name} cut`, canDetect && node.isCutFromApi)
    const isOverdue = connectedMs >= kubeProxyLimitMs || cutMs >= apiServerLimitMs

    const receives = this.#receivers.includes(node)
    // The sign after a boot has no grace period, so the node must avoid the VIP from its start.
    const isBooting = node.has('withoutRoutes') && this.service.policy === 'Cluster'
    if (share === 1 || fit.length === 0) this.#avoided.delete(node)
    else if (!receives && (isOverdue || isBooting)) this.#avoided.add(node)

    const hasReturned = receives && this.#avoided.has(node)
    const message = `${name} forwards ${Math.round(100 * share)} % of its requests, although ${namesOf(fit)} could serve it`
    if (this.#duration(`${name} returned`, hasReturned && canDetect) >= failoverMs)
      this.#violate('returnsToBrokenNode', message)
    if (this.#duration(`${name} stays`, receives && isOverdue && !hasReturned) > 0)
      this.#violate('staysOnBrokenNode', message)
  }

  /** Records whether a condition holds, and returns for how long it has. Call it in every sample. */
  #duration(condition: string, holds: boolean): number {
    if (!holds) {
      this.#since.delete(condition)
      return 0
    }
    const now = this.#cluster.site.clock.now()
    const since = this.#since.get(condition) ?? now
    this.#since.set(condition, since)
    return now - since
  }

  #violate(invariant: string, message: string): void {
    this.#cluster.trace.violate(invariant, `${vipOf(this.service)}: ${message}`)
  }
}
