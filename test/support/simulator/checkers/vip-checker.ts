import type { Cluster, ClusterNode } from '../cluster.ts'
import { isRouted } from '../routing.ts'
import { type Fault, segmentOf } from '../scenario.ts'
import type { Segment } from '../site/site.ts'
import type { Deadlines } from './deadlines.ts'
import { handoverTimeoutMs } from './exceptions/case.ts'
import { Outages } from './outages.ts'
import type { Situation } from './situation.ts'
import { StabilityChecker } from './stability-checker.ts'
import { verdictChecker } from './verdict-checker.ts'

/** The guarantee of the default profile. */
const failoverMs = 2000
/** The time for which a fault on other nodes may take a VIP from a healthy owner. */
const abandonedMs = 1000
/** This many moves of the client's entry during a steady fault are flapping. */
const flappingMoves = 6
/** Failure detection needs this much longer if heartbeats are replayed. */
const replayMs = 5000
/** The time for a health check to fail, or to pass again despite flap damping. */
const healthMs = 10_000
/** For how long the list of a failed node outranks the running nodes. */
const orphanedListMs = 10_000

const names = (nodes: readonly ClusterNode[]): string => nodes.map(({ name }) => name).join() || 'no node'

/** Checks one layer 2 VIP from outside the speakers. The simulator's README lists the invariants. */
export class VipChecker {
  readonly address: string
  /** The periods in which an eligible node could have served the client, but none did. */
  readonly outages: Outages
  readonly #cluster: Cluster
  readonly #deadlines: Deadlines
  readonly #segment: Segment
  readonly #lasting: ReturnType<Deadlines['for']>
  readonly #checkVerdicts: ReturnType<typeof verdictChecker>
  readonly #stability: StabilityChecker
  /** The node in the client's cache. */
  #cached: ClusterNode | undefined
  #cachedAt = 0
  #lastServer: ClusterNode | undefined
  #totalMoves = 0
  #moves: number[] = []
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
    this.outages = new Outages(cluster.site.clock)
    this.#deadlines = deadlines
    this.#segment = segmentOf(address)
    this.#lasting = deadlines.for(address, () => this.#describe())
    this.#checkVerdicts = verdictChecker(cluster, deadlines, address)
    this.#cached = cluster.nodes.find(({ name }) => name === cluster.client.cache.get(address))
    this.#stability = new StabilityChecker(
      { cluster, address, boundMs: deadlines.boundMs, lasting: this.#lasting },
      this.#cached,
    )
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
    this.#totalMoves++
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

  #accepts(node: ClusterNode): boolean {
    return this.#cluster.scenario.noDelivery === true || node.machine.accepts(this.address)
  }

  /** A blocked main thread cannot report what its network thread has taken over. */
  #serves(node: ClusterNode, { alive }: Situation): boolean {
    if (!this.#accepts(node)) return false
    // With `onInterface`, the kernel serves without the speaker.
    if (node.interfaceVips?.has(this.address)) return true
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
    this.outages.record(Number(isLost))
    if (!server) this.#unservedAt ??= this.#cluster.site.clock.now()
    else if (holders.length < 2) this.#unservedAt = undefined
    const isPrompt = scenario.profile === undefined && !situation.isNoisy && !situation.has('replay')
    const hasFailed = (kind: Fault['kind']): boolean => scenario.faults.some(fault => fault.kind === kind)
    // A node counts as healthy only after its check has passed again, and a list that no node has expires.
    const eligibleAfterMs =
      (scenario.strictChecks && hasFailed('unhealthy') ? healthMs : 0) +
      (hasFailed('restore') ? orphanedListMs : 0)
    lasting(
      holders.length === 0 ? 'unowned' : 'staleCache',
      isLost,
      (isPrompt ? failoverMs : limitMs) + eligibleAfterMs,
      'outage',
      holders.length === 0 ? undefined : this.#unservedAt,
    )
    // A node has served the client, has had no fault since, and is not excluded by the user.
    const last = server ?? this.#lastServer
    this.#lastServer = last && !situation.affects(last, situation.recent) ? last : undefined
    const couldServe = this.#lastServer !== undefined && eligible.includes(this.#lastServer)
    const isAbandoned = couldServe && cached === last && isLost && !this.#cluster.nodes.some(holds)
    lasting('abandoned', isAbandoned && isPrompt, abandonedMs + eligibleAfterMs)
    lasting('twoOwners', isMeshed && holders.length > 1, limitMs + this.#unreportedMs(situation))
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
    lasting('unlistedOwner', !situation.doListsDiffer && holders.some(node => node.unlisted > 0), limitMs)
    lasting('strictOwner', scenario.strictChecks && holders.some(node => node.unhealthy > 0), limitMs)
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
    this.#stability.check(situation, server, this.#cachedAt, holders.length > 1 || isSplit)
    this.#checkAgreement(situation, server, limitMs)
    // No node can see the client's cache, whose errors are `staleCache`.
    this.#checkVerdicts(situation, server ?? holders.find(node => this.#serves(node, situation)))
  }

  /** Without the report of its successor, an old owner holds the VIP for the `timeoutMs` of a custom announcer. */
  #unreportedMs(situation: Situation): number {
    return this.#cluster.scenario.customAnnouncer && situation.blocksReports ? handoverTimeoutMs : 0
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
    const releaseMs = limitMs + this.#unreportedMs(situation)
    lasting(
      'heldVsWire',
      probed.some(node => node.holds(address) !== answers(node)),
      releaseMs,
    )
    // A program that connects to the VIP reaches its own host if the VIP is on `lo` there.
    const isMisled = (node: ClusterNode): boolean =>
      node.machine.accepts(address) && (owner ? node !== server : probed.includes(node) && !answers(node))
    // Every next hop of a routed VIP serves its own programs.
    lasting('localProgram', !isRouted(scenario, address) && running.some(isMisled), releaseMs)
    lasting(
      'statusVsWire',
      owner &&
        !situation.doListsDiffer &&
        running.some(node => !node.isWitness && node.instance?.owner(address) !== owner),
      limitMs,
    )
    lasting('lastHook', owner && !scenario.embedded && hook.get(address) !== owner, limitMs)
    const hasWrongRole = (node: ClusterNode): boolean =>
      node.holds(address) !== external.isMaster(node.name, address)
    lasting('wrongRole', !scenario.embedded && running.some(hasWrongRole), releaseMs)
    lasting('lastEvent', owner && scenario.embedded && event.get(address) !== owner, limitMs)
    lasting('lastClaim', owner && scenario.customAnnouncer && announcer.get(address) !== owner, limitMs)
  }

  /** Call at the end of a run. */
  finish({ faults }: Situation): void {
    const since = this.outages.since ?? this.#cluster.site.clock.now()
    this.outages.record(0)
    this.#checkLimits()
    // After a permanent fault, only the continuous invariants apply.
    if (faults.length === 0) this.#checkConvergence(since)
  }

  #checkLimits(): void {
    const { scenario, trace } = this.#cluster
    const { outageMs = Number.POSITIVE_INFINITY, moves = Number.POSITIVE_INFINITY } = scenario.limits ?? {}
    const longestMs = Math.round(Math.max(0, ...this.outages.lengthsMs))
    if (longestMs > outageMs) trace.violate('limits', `${this.address}: an outage of ${longestMs} ms`)
    if (this.#totalMoves > moves) trace.violate('limits', `${this.address}: ${this.#totalMoves} moves`)
  }

  /** After all faults, exactly one node must answer and hold the VIP, and the client must have that node. */
  #checkConvergence(since: number): void {
    const { nodes } = this.#cluster
    this.collectReplies()
    const expected = this.#cached?.name
    if (
      names(this.#answering) !== expected ||
      names(nodes.filter(node => node.holds(this.address))) !== expected
    )
      this.#deadlines.violate('neverConverges', `${this.address}: ${this.#describe()}`, since)
  }
}
