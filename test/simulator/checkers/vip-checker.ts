import type { Cluster, ClusterNode } from '../cluster.ts'
import { nameOf, segmentOf } from '../scenario.ts'
import type { Segment } from '../site/site.ts'
import type { Deadlines } from './deadlines.ts'
import type { Situation } from './situation.ts'

/** The guarantee of the default profile. */
const failoverMs = 2000
/** This many moves of the client's entry during a steady fault are flapping. */
const flappingMoves = 6
/** Failure detection needs this long if heartbeats are replayed. */
const replayMs = 10_000
/** The time for a health check to fail, or to pass again despite flap damping. */
const healthMs = 10_000
/** An owner is established after this time, and must not lose the client for `interruptionMs`. */
const establishedMs = 2000
const interruptionMs = 1000
/** The guarantees are for the default profile. With the slow profiles, both sides of a healed partition serve until they rejoin. */
const slowOverlapMs = 5000

const names = (nodes: readonly ClusterNode[]): string => nodes.map(({ name }) => name).join() || 'no node'

/** Checks one layer 2 VIP from outside the speakers. docs/simulation.md lists the invariants. */
export class VipChecker {
  readonly address: string
  /** The lengths of the periods in which an eligible node could have served the client, but none did. */
  readonly outagesMs: number[] = []
  readonly #cluster: Cluster
  readonly #deadlines: Deadlines
  readonly #segment: Segment
  readonly #lasting: ReturnType<Deadlines['for']>
  /** When each node was last affected by a fault, or ineligible. */
  readonly #affectedAt = new Map<ClusterNode, number>()
  /** The nodes whose ARP replies were lost while they gossiped. They have the lowest priority for longer than a run lasts. */
  readonly #demoted = new Set<string | undefined>()
  readonly #firstOwner: ClusterNode | undefined
  /** The node in the client's cache. */
  #cached: ClusterNode | undefined
  #cachedAt = 0
  /** An established owner that no fault affects. */
  #incumbent: ClusterNode | undefined
  #moves: number[] = []
  #lostAt: number | undefined
  /** Since when the client's entry has been wrong, also while no node was eligible. A moment with two holders does not end that. */
  #unservedAt: number | undefined
  /** Since when an isolated node has held the VIP, also while no other node did. */
  #heldInIsolationAt: number | undefined
  /** The nodes that have replied to the prober's current request, and to its previous request. */
  readonly #replies = new Set<string>()
  #answering: readonly ClusterNode[] = []

  constructor(cluster: Cluster, deadlines: Deadlines, address: string) {
    this.address = address
    this.#cluster = cluster
    this.#deadlines = deadlines
    this.#segment = segmentOf(address)
    this.#lasting = deadlines.for(address, () => this.#describe())
    this.#cached = cluster.nodes.find(({ name }) => name === cluster.client.cache.get(address))
    this.#firstOwner = this.#cached
    this.#incumbent = this.#cached
    cluster.trace.add(`  client: ${address} is at ${this.#cached?.name}`)
  }

  #describe(): string {
    const holders = this.#cluster.nodes.filter(node => node.holds(this.address))
    const answers = this.#answering.length > 0 ? `, answered by ${names(this.#answering)}` : ''
    return `the client has ${this.#cached?.name}, held by ${names(holders)}${answers}`
  }

  /** The client has received a claim. */
  onClaim(node: ClusterNode, situation: Situation): void {
    if (node === this.#cached) return
    const { site, trace } = this.#cluster
    const now = site.clock.now()
    const steadyAt = this.#deadlines.changedAt + this.#deadlines.boundMs
    trace.add(`  client: ${this.address} is at ${node.name}`)
    if (!node.holds(this.address)) trace.states.add('takeover by the network thread')
    this.#cached = node
    this.#cachedAt = now
    this.#unservedAt = undefined
    this.#moves = [...this.#moves, now].filter(at => at > steadyAt)
    if (this.#moves.length >= flappingMoves)
      this.#deadlines.violate(
        situation.isNoisy ? 'flappingUnderLoss' : 'flapping',
        `${this.address} keeps moving`,
        now,
      )
  }

  onReply(node: string): void {
    this.#replies.add(node)
  }

  /** Call before each request of the prober. */
  collectReplies(): void {
    this.#answering = this.#cluster.nodes.filter(({ name }) => this.#replies.has(name))
    this.#replies.clear()
  }

  /** A blocked main thread cannot report what its network thread has taken over. */
  #serves(node: ClusterNode, { alive }: Situation): boolean {
    if (!this.#cluster.scenario.noDelivery)
      return node.holds(this.address) && node.machine.accepts(this.address)
    return node.holds(this.address) || (alive.includes(node) && !node.process?.mainThread.isRunning)
  }

  check(situation: Situation): void {
    const { scenario, trace } = this.#cluster
    const { reachable, eligible, isolated, isMeshed } = situation.from(this.#segment)
    const [cached, lasting] = [this.#cached, this.#lasting]
    const limitMs = this.#deadlines.boundMs + (situation.has('replay') ? replayMs : 0)
    const holds = (node: ClusterNode): boolean => node.holds(this.address)
    const holders = situation.running.filter(node => holds(node) && reachable.includes(node))
    const server =
      cached && reachable.includes(cached) && this.#serves(cached, situation) ? cached : undefined
    const isLost = !server && eligible.length > 0
    if (holders.length !== 1)
      trace.states.add(holders.length > 1 ? 'several reachable holders' : 'no reachable holder')
    this.#measure(isLost)
    if (!server) this.#unservedAt ??= this.#cluster.site.clock.now()
    else if (holders.length < 2) this.#unservedAt = undefined
    const isPrompt = scenario.profile === undefined && !situation.isNoisy && !situation.has('replay')
    lasting(
      holders.length === 0 ? 'unowned' : 'staleCache',
      isLost,
      isPrompt ? failoverMs : limitMs,
      'outage',
      holders.length === 0 ? undefined : this.#unservedAt,
    )
    lasting('twoOwners', isMeshed && holders.length > 1, limitMs)
    lasting(
      'unhealthyOwner',
      isMeshed && server?.unhealthy && eligible.some(node => !node.unhealthy),
      limitMs + healthMs,
    )
    lasting(
      'drainedOwner',
      holders.some(node => node.drained > 0 || node.isWitness),
      limitMs,
    )
    this.#heldInIsolationAt = isolated.some(holds)
      ? (this.#heldInIsolationAt ?? this.#cluster.site.clock.now())
      : undefined
    lasting(
      'notSilent',
      scenario.silent &&
        isolated.some(holds) &&
        situation.running.some(node => holds(node) && !isolated.includes(node)),
      limitMs,
      'notSilent',
      this.#heldInIsolationAt,
    )
    const leading = situation.from(segmentOf(scenario.vips[0] ?? ''))
    lasting(
      'groupSplit',
      scenario.syncGroup &&
        isMeshed &&
        server &&
        !server.holds(scenario.vips[0] ?? '') &&
        leading.isMeshed &&
        leading.eligible.some(node => eligible.includes(node)),
      limitMs,
    )
    const isSplit = scenario.syncGroup === true && !scenario.vips.every(vip => server?.holds(vip))
    this.#checkStability(situation, server, holders.length > 1 || isSplit)
    this.#checkAgreement(situation, server, limitMs)
  }

  #measure(isLost: boolean): void {
    const now = this.#cluster.site.clock.now()
    if (!isLost && this.#lostAt !== undefined) this.outagesMs.push(now - this.#lostAt)
    this.#lostAt = isLost ? (this.#lostAt ?? now) : undefined
  }

  /** A fault on other nodes, or their return, must not move the VIP. */
  #checkStability(situation: Situation, server: ClusterNode | undefined, isShared: boolean): void {
    const { scenario, nodes, site } = this.#cluster
    const now = site.clock.now()
    const { isolated } = situation.from(this.#segment)
    for (const node of nodes)
      if (situation.affects(node) || node.phase !== 'ready' || (scenario.silent && isolated.includes(node)))
        this.#affectedAt.set(node, now)
    for (const { kind, node, segment } of situation.faults)
      if (segment === 'wan' && kind !== 'unplug') this.#demoted.add(nameOf(node))
    if (this.#incumbent && this.#affectedAt.get(this.#incumbent) === now) this.#incumbent = undefined
    const incumbent = this.#incumbent
    const hasLost = incumbent !== undefined && incumbent !== server
    const isFirst =
      incumbent !== undefined && incumbent === this.#firstOwner && !this.#affectedAt.has(incumbent)
    const limitMs =
      incumbent?.holds(this.address) && this.#deadlines.boundMs > slowOverlapMs
        ? slowOverlapMs
        : interruptionMs
    this.#lasting('bystander', hasLost && isFirst && !scenario.spread, limitMs)
    this.#lasting('preempted', hasLost && !isFirst && scenario.sticky, limitMs)
    const calmMs = server ? now - (this.#affectedAt.get(server) ?? Number.NEGATIVE_INFINITY) : 0
    // If two nodes serve a VIP or a sync group, one of them must lose.
    if (
      !isShared &&
      now - this.#cachedAt > establishedMs &&
      calmMs > this.#deadlines.boundMs + (scenario.holdDownMs ?? 0)
    )
      this.#incumbent = this.#demoted.has(server?.name) ? undefined : server
  }

  /** Events, `lo`, the status and the external system must agree with the wire. */
  #checkAgreement(situation: Situation, server: ClusterNode | undefined, limitMs: number): void {
    const { scenario, external } = this.#cluster
    const { address } = this
    const { running, isConnected, isNoisy } = situation
    const { reachable } = situation.from(this.#segment)
    const probed = scenario.busy && !isNoisy ? running.filter(node => reachable.includes(node)) : []
    const answers = (node: ClusterNode): boolean => this.#answering.includes(node)
    const owner = isConnected && server && running.includes(server) ? server.name : undefined
    const { hook, event, announcer } = external.records
    const lasting = this.#lasting
    lasting(
      'heldVsWire',
      probed.some(node => node.holds(address) !== answers(node)),
      limitMs,
    )
    // A program that connects to the VIP reaches its own host if the VIP is on `lo` there.
    const isMisled = (node: ClusterNode): boolean =>
      node.machine.accepts(address) && (owner ? node !== server : probed.includes(node) && !answers(node))
    lasting('localProgram', running.some(isMisled), limitMs)
    lasting(
      'statusVsWire',
      owner && running.some(node => !node.isWitness && node.instance?.owner(address) !== owner),
      limitMs,
    )
    lasting('lastHook', owner && !scenario.embedded && hook.get(address) !== owner, limitMs)
    lasting('lastEvent', owner && scenario.embedded && event.get(address) !== owner, limitMs)
    lasting('lastClaim', owner && scenario.customAnnouncer && announcer.get(address) !== owner, limitMs)
  }

  /** After all faults, exactly one node must answer and hold the VIP, and the client must have that node. */
  checkConvergence(): void {
    const { nodes, site } = this.#cluster
    const since = this.#lostAt ?? site.clock.now()
    this.#measure(false)
    this.collectReplies()
    const expected = this.#cached?.name
    if (
      names(this.#answering) !== expected ||
      names(nodes.filter(node => node.holds(this.address))) !== expected
    )
      this.#deadlines.violate('neverConverges', `${this.address}: ${this.#describe()}`, since)
  }
}
