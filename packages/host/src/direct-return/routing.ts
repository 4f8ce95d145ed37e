import type { Clock } from '@carillon/runtime'
import { sameList } from '@carillon/runtime/unstable'
import { type TargetEndpoint, withoutFailed } from '../accept/targets.ts'
import type { Buckets } from './buckets/bucket.ts'
import { type BucketTable, BucketTables } from './buckets/bucket-table.ts'
import { OwnBucketClaims } from './buckets/own-bucket-claims.ts'
import type { DsrPeers } from './dsr-peers.ts'
import { type DsrPort, type DsrService, podIdOf } from './dsr-services.ts'
import { withoutFailedNodes } from './failed-nodes.ts'
import { type DetourRules, detourElements } from './rules/detour-rules.ts'
import { DetourSlots } from './rules/detour-slots.ts'
import { type PortRouting, type VipRouting, type VipRules, vipRules } from './rules/vip-rules.ts'
import type { Mesh } from './tunnels.ts'

/** The part of `DsrPeers` that routing depends on. */
export type PeerView = Pick<
  DsrPeers,
  'state' | 'takes' | 'podsOf' | 'relays' | 'claimsOf' | 'counts' | 'unconfirmed'
>

/** Inputs of `Routing.assign`. */
export interface RoutingInput {
  readonly mesh: Mesh
  readonly services: readonly DsrService[]
  readonly peers: PeerView
  /** Whether this node takes new connections to a VIP. */
  readonly takes: (address: string) => boolean
  /** Whether an endpoint fails its health check. */
  readonly isFailed: ((endpoint: TargetEndpoint) => boolean) | undefined
}

/** Returns the interfaces on which direct replies from a VIP are known to pass. */
type ProvenFor = (address: string) => readonly string[]

interface AssignedPort {
  readonly port: DsrPort
  readonly table: BucketTable | undefined
  /** The Pods on this node. If the node has none, its previous Pods for as long as they serve. */
  readonly lastPods: readonly TargetEndpoint[]
  /** The Pods that the rules of each peer use, as far as this node knows. */
  readonly podsByPeer: ReadonlyMap<string, readonly string[]>
  /** The values from which `table` was computed. */
  readonly inputs: readonly unknown[]
}

interface CachedRules {
  readonly mesh: Mesh
  /** The other values from which `routing` was computed. */
  readonly inputs: readonly unknown[]
  readonly routing: VipRouting
  readonly rules: VipRules
}

interface Vip {
  readonly announcer: string | undefined
  readonly ports: AssignedPort[]
}

function groupByNode(endpoints: readonly TargetEndpoint[]): ReadonlyMap<string, readonly TargetEndpoint[]> {
  const byNode = new Map<string, TargetEndpoint[]>()
  for (const endpoint of endpoints) {
    const { node = '' } = endpoint
    const others = byNode.get(node)
    if (others) others.push(endpoint)
    else byNode.set(node, [endpoint])
  }
  return byNode
}

/**
 * Computes the bucket table of each port, and from the tables and claims the rules of each VIP. Both are cached by their inputs,
 * so that a change to one Service costs little more than a pass over the list of ports.
 */
export class Routing {
  readonly claims: OwnBucketClaims
  readonly #tables = new BucketTables()
  readonly #detours = new DetourSlots()
  #input: RoutingInput | undefined
  #peerState = ''
  #ports: ReadonlyMap<string, AssignedPort> = new Map()
  #vips: ReadonlyMap<string, Vip> = new Map()
  #rules = new Map<string, CachedRules>()
  /** What the rules of a VIP were rendered from. */
  readonly #sources = new WeakMap<VipRules, Pick<CachedRules, 'routing' | 'mesh'>>()

  constructor(clock: Clock) {
    this.claims = new OwnBucketClaims(clock)
  }

  /** Assigns the buckets of each port to nodes, and updates this node's claims. */
  assign(input: RoutingInput): void {
    const { mesh, services, peers } = input
    const state = peers.state
    // Equal strings are compared faster if they are the same string.
    if (state !== this.#peerState) this.#peerState = state
    this.#input = input
    const ports = new Map<string, AssignedPort>()
    const vips = new Map<string, Vip>()
    const wanted = new Set<string>()
    for (const { ports: own, announcers, isWanted } of services)
      for (const port of own) {
        if (ports.has(port.key)) continue
        const assigned = this.#assigned(port, input)
        const vip = vips.get(port.address) ?? { announcer: announcers.get(port.address), ports: [] }
        ports.set(port.key, assigned)
        vip.ports.push(assigned)
        vips.set(port.address, vip)
        if (isWanted) wanted.add(port.key)
      }
    this.#ports = ports
    this.#vips = vips
    this.#tables.retain(new Set([...ports.values()].map(({ table }) => table)))
    this.claims.update(
      [...ports.values()].map(({ port: { key, seed }, table }) => ({
        key,
        seed,
        owned: table && (table.owned.get(mesh.node) ?? 0n),
      })),
      ({ key }) => wanted.has(key),
    )
    this.claims.awaitOwners(key => this.#unclaimedOf(key, input))
  }

  /** The buckets of a port that the table assigns to a peer that does not claim them. */
  #unclaimedOf(key: string, { peers }: RoutingInput): Buckets {
    const claims = peers.claimsOf(key)
    let unclaimed = 0n
    for (const [node, owned] of this.#ports.get(key)?.table?.owned ?? [])
      if (peers.relays(node)) unclaimed |= owned & ~(claims?.get(node) ?? 0n)
    return unclaimed
  }

  /** Whether DSR takes the new connections of a port. */
  hasTable(port: DsrPort): boolean {
    return this.#ports.get(port.key)?.table !== undefined
  }

  /** See `NodeBucketClaims.pods`. Call it once the result of `rules` is in the kernel. */
  loadedPods(): ReadonlyMap<string, string> {
    const byPort = new Map<string, string>()
    for (const { routing } of this.#rules.values())
      for (const { port, table, pods } of routing.ports)
        if (table && pods.length > 0) byPort.set(port.key, pods.map(podIdOf).join(' '))
    return byPort
  }

  /** The peer that sends this node's replies for a VIP to clients, unless the direct path is proven. */
  relayOf(address: string): string | undefined {
    const announcer = this.#vips.get(address)?.announcer
    return announcer !== undefined && this.#input?.peers.relays(announcer) ? announcer : undefined
  }

  /**
   * The first step after a node failure: the rules in the kernel, with the new bucket tables. New connections then work again
   * without waiting for the detours, which may have a thousand elements for each port. Undefined if no table can be switched.
   *
   * @param loaded the rules in the kernel, which lag behind `rules` after an interrupted update
   */
  switchTables(
    loaded: ReadonlyMap<string, VipRules>,
    provenFor: ProvenFor,
  ): ReadonlyMap<string, VipRules> | undefined {
    if (!this.#input) return undefined
    const { mesh, peers } = this.#input
    const { unconfirmed } = peers
    if (unconfirmed.length === 0) return undefined
    const vips = new Map(loaded)
    let hasSwitched = false
    for (const [address, { ports }] of this.#vips) {
      const rules = loaded.get(address)
      const before = rules && this.#sources.get(rules)
      if (before?.mesh !== mesh) continue
      const [relay, proven] = [this.relayOf(address), provenFor(address)]
      const now = { address, relay, proven, ports: ports.map(one => this.#withPods(one)) }
      const switched = withoutFailedNodes(before.routing, now, unconfirmed)
      if (!switched) continue
      vips.set(address, this.#render(switched, mesh))
      hasSwitched = true
    }
    return hasSwitched ? vips : undefined
  }

  #render(routing: VipRouting, mesh: Mesh): VipRules {
    const rules = vipRules(routing, mesh)
    this.#sources.set(rules, { routing, mesh })
    return rules
  }

  /** The rules of each VIP. Those of an unchanged VIP keep their identity. */
  rules(provenFor: ProvenFor): ReadonlyMap<string, VipRules> {
    if (!this.#input) return new Map()
    const { mesh, peers } = this.#input
    const before = this.#rules
    this.#rules = new Map()
    for (const [address, { ports }] of this.#vips) {
      const [relay, proven] = [this.relayOf(address), provenFor(address)]
      const inputs: unknown[] = [this.#peerState, relay, ...proven]
      for (const { port, table } of ports)
        inputs.push(
          port,
          table,
          this.#isStandby(port, table),
          peers.claimsOf(port.key),
          this.claims.keptOf(port.key),
          this.claims.of(port.key),
          this.claims.withdrawnOf(port.key),
        )
      const cached = before.get(address)
      if (cached?.mesh === mesh && sameList(cached.inputs, inputs)) {
        this.#rules.set(address, cached)
        continue
      }
      const routed = ports.map(one => ({
        ...this.#withPods(one),
        detours: this.#detoursOf(one, relay, cached?.routing),
      }))
      const routing = { address, relay, proven, ports: routed }
      this.#rules.set(address, { mesh, inputs, routing, rules: this.#render(routing, mesh) })
    }
    this.#detours.retain([...this.#rules.values()].flatMap(({ rules }) => rules.detours))
    return new Map([...this.#rules].map(([address, { rules }]) => [address, rules]))
  }

  #isStandby({ standbyPods, address }: DsrPort, table: BucketTable | undefined): boolean {
    return standbyPods !== undefined && table !== undefined && this.#input?.takes(address) === true
  }

  #withPods({ port, table, lastPods }: AssignedPort): Omit<PortRouting, 'detours'> {
    const { mesh } = this.#input as RoutingInput
    if (port.standbyPods && this.#isStandby(port, table))
      return { port, table, pods: port.standbyPods, isStandby: true }
    // A node with an older table still sends connections for a terminating Pod, as its kube-proxy would.
    const hasPods =
      this.claims.keptOf(port.key) !== 0n || port.endpoints.some(({ node }) => node === mesh.node)
    return { port, table, pods: hasPods ? lastPods : [] }
  }

  #detoursOf(
    { port, table }: AssignedPort,
    relay: string | undefined,
    before: VipRouting | undefined,
  ): DetourRules {
    const { mesh, peers } = this.#input as RoutingInput
    const claims = new Map<string, Buckets>([[mesh.node, this.claims.of(port.key)]])
    for (const [node, buckets] of peers.claimsOf(port.key) ?? [])
      if (mesh.peers.has(node) && peers.counts(node, port.protocol)) claims.set(node, buckets)
    // A standby may have accepted a connection in any bucket.
    const kept = this.#isStandby(port, table) ? 'all' : this.claims.keptOf(port.key)
    const withdrawn = this.claims.withdrawnOf(port.key)
    const elements = detourElements(
      { table, claims, kept, withdrawn, isUdp: port.protocol === 'udp', relay },
      mesh,
    )
    return this.#detours.assign(elements, before?.ports.find(old => old.port.key === port.key)?.detours)
  }

  #assigned(listed: DsrPort, { mesh, peers, takes, isFailed }: RoutingInput): AssignedPort {
    const { key, address } = listed
    const known = this.#ports.get(key)
    const [port] = isFailed ? (withoutFailed([listed], isFailed) as readonly DsrPort[]) : [listed]
    const { endpoints } = port as DsrPort
    const inputs: unknown[] = [listed, mesh, this.#peerState, takes(address)]
    if (port !== listed) inputs.push(...endpoints)
    for (const { node = '' } of endpoints) inputs.push(peers.podsOf(node, key))
    if (known && sameList(known.inputs, inputs)) return known

    const isServing = (pod: string): boolean => listed.serving.has(pod)
    const podsByNode = groupByNode(endpoints)
    const podsByPeer = new Map<string, readonly string[]>()
    const weights = { yes: new Map<string, number>(), lastResort: new Map<string, number>() }
    for (const [node, pods] of podsByNode) {
      if (node === mesh.node && takes(address)) weights.yes.set(node, pods.length)
      const role = mesh.peers.has(node) ? peers.takes(node, address) : 'no'
      if (role === 'no') continue

      // A peer that does not publish its Pods is assumed to follow them while its speaker runs.
      const assumed = role === 'yes' ? pods.map(podIdOf) : (known?.podsByPeer.get(node) ?? [])
      const used = peers.podsOf(node, key)?.split(' ') ?? assumed
      podsByPeer.set(node, used)
      // A peer that is behind would translate to a deleted Pod, and conntrack would send each retransmission there too.
      if (used.length > 0 && used.every(isServing)) weights[role].set(node, pods.length)
    }

    const table = this.#tables.of(weights.yes.size > 0 ? weights.yes : weights.lastResort)
    const lastPods = podsByNode.get(mesh.node) ?? known?.lastPods.filter(pod => isServing(podIdOf(pod))) ?? []
    return { port: port as DsrPort, table, lastPods, podsByPeer, inputs }
  }
}
