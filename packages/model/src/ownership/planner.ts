import type { Winner } from '@carillon/runtime'
import { compareText, sameList, sameMap, sameSet } from '@carillon/runtime/unstable'
import { heldOf } from '../allocation/assignment.ts'
import type { StandbyAddress } from '../announcer.ts'
import { BgpPools } from '../compile/bgp-pools.ts'
import { EndpointIndex } from '../compile/endpoints.ts'
import type { Holding } from '../deprecated.ts'
import { AdvertisementLists } from './advertisement-lists.ts'
import { HealthCheckFailures } from './bgp/health-check-failures.ts'
import { type Route, sameBgpIntent } from './bgp/intent.ts'
import { RoutePlan } from './bgp/route-plan.ts'
import { type Cluster, cluster } from './cluster.ts'
import { type EvaluationInputs, evaluate } from './evaluate.ts'
import { type AddressPlan, planAddress, sameInterfaces } from './layer2/address-plan.ts'
import { Distribution } from './layer2/distribution.ts'
import {
  type Election,
  type ElectionOverrides,
  Elections,
  forAddress,
  ownersOf,
  type SyncGroup,
  winnerOf,
} from './layer2/elections.ts'
import { Layer2Pools, nodesServingAll, sameLayer2Intent } from './layer2/intent.ts'
import { type Spread, spreadOver } from './layer2/spread.ts'
import { StandbyAddresses } from './layer2/standby-addresses.ts'
import { SubnetIndex } from './layer2/subnet-index.ts'
import { syncGroupsIn, withGroupIncumbents } from './layer2/sync-groups.ts'
import { Plan, type PlanState } from './plan.ts'
import type { PlanInputs } from './plan-inputs.ts'
import { latestProtocolVersion, protocolVersions } from './protocol-version.ts'
import { heldBy, isSynced, type ServiceRecord, sameRecord, sameVisibleState } from './record.ts'
import { cachedServiceKey } from './verdict.ts'

/** Computes a single plan. */
export function plan(inputs: PlanInputs): Plan {
  return new Planner().update(inputs)
}

type Records = ReadonlyMap<string, ServiceRecord>
/** The Services on each address, sorted. */
type Holders = ReadonlyMap<string, readonly string[]>
/** The sync group of each Service that is in one. */
type SyncGroups = ReadonlyMap<string, SyncGroup>

const noSyncGroups: SyncGroups = new Map()

const emptyState: PlanState = {
  cluster: new Map(),
  records: new Map(),
  addresses: new Map(),
  routes: new Map(),
  addressLists: new AdvertisementLists(),
  routeLists: new AdvertisementLists(),
  pools: [],
  claimants: undefined,
}

/** Returns `before` if both maps have identical entries, otherwise `after`. */
function reuseIfEqual<Value>(
  before: ReadonlyMap<string, Value>,
  after: ReadonlyMap<string, Value>,
): ReadonlyMap<string, Value> {
  if (before.size !== after.size) return after
  for (const [key, value] of after) if (before.get(key) !== value) return after
  return before
}

/** Returns a function that reports whether its inputs differ, by identity, from those of its previous call. */
function changeDetector(): (inputs: readonly unknown[]) => boolean {
  let previous: readonly unknown[] = []
  return inputs => {
    const hasChanged = !sameList(previous, inputs)
    previous = inputs
    return hasChanged
  }
}

/**
 * Computes successive plans. Each plan depends only on the inputs of its `update`; earlier results serve as a cache.
 * Inputs are compared by identity, and every part of a plan that did not change keeps its identity.
 */
export class Planner {
  readonly #endpoints = new EndpointIndex()
  readonly #layer2Pools = new Layer2Pools()
  readonly #bgpPools = new BgpPools()
  readonly #elections = new Elections()
  readonly #standby = new StandbyAddresses()
  /** One change detector for each cached step of `update`. */
  readonly #changed = {
    evaluation: changeDetector(),
    election: changeDetector(),
    distribution: changeDetector(),
    spread: changeDetector(),
    overrides: changeDetector(),
  }
  #common: EvaluationInputs | undefined
  #overrides: ElectionOverrides = {}
  #distribution: Distribution | undefined
  #spread: Spread | undefined
  /** The elections from which `#spread` was computed, by Service. */
  #spreadElections: ReadonlyMap<string, readonly Election[]> = new Map()
  /** All Node objects, treated as alive. See `DistributionInputs.known`. */
  #known: Cluster = new Map()
  #state: PlanState = emptyState
  #plan: Plan | undefined

  /** @param _hasher ignored */
  // biome-ignore lint/complexity/noUselessConstructor: existing callers pass a `Hasher`.
  constructor(_hasher?: unknown) {}

  /** Computes the plan for these inputs. Returns the previous plan if nothing changed. */
  update(inputs: PlanInputs): Plan {
    const before = this.#state
    const nodes = cluster({ ...inputs, nodes: inputs.snapshot.nodes }, before.cluster)
    // 1. Match each Service with its advertisements and endpoints.
    const records = this.#evaluate(inputs, nodes)
    const holders = holdersIn(records)
    // 2. Run the layer 2 elections.
    const sharers = sharersIn(holders)
    const { simple = false, rules = latestProtocolVersion } = inputs
    const hasSyncGroups = !simple && rules >= protocolVersions.syncGroups
    const syncGroups = hasSyncGroups ? syncGroupsIn(records, sharers) : noSyncGroups
    this.#elect(records, sharers, syncGroups, nodes, inputs)
    // 3. Apply the overrides: distinct nodes per Service, spreading, sticky owners and rivals.
    const distribution = this.#distribute(records, nodes, inputs)
    const claimants = inputs.spread
      ? this.#spreadOver(records, nodes, inputs.rules, distribution)
      : (inputs.claimants ?? distribution)
    const changed = this.#resolveOwners(records, nodes, {
      ...inputs,
      claimants,
      ...this.#incumbents(inputs, syncGroups),
    })
    // 4. Resolve one owner and one advertisement for each address, which Services may share.
    const addresses = this.#addresses(records, holders, nodes, changed)
    // 5. Group the BGP routes by prefix.
    const routes = this.#routes(records)
    const next: PlanState = {
      cluster: nodes,
      records: reuseIfEqual(before.records, records),
      addresses: reuseIfEqual(before.addresses, addresses),
      routes: reuseIfEqual(before.routes, routes),
      addressLists: new AdvertisementLists(before.addressLists),
      routeLists: new AdvertisementLists(before.routeLists),
      pools: inputs.allocation.pools,
      claimants,
    }
    const changedServices = changesBetween(before, next)
    if (this.#plan?.shows(next) && changedServices.length + this.#plan.changed.length === 0) return this.#plan
    this.#state = next
    this.#plan = new Plan(next, changedServices)
    return this.#plan
  }

  /** Builds a record for each Service with an assignment. A Service whose inputs are unchanged keeps its record. */
  #evaluate(
    { snapshot, config, allocation, ...inputs }: PlanInputs,
    nodes: Cluster,
  ): Map<string, ServiceRecord> {
    const { nodeAddresses, standalone, rules } = inputs
    const last = this.#common
    const segments = SubnetIndex.in(nodes, last?.subnets)
    const unserved =
      nodes === this.#state.cluster && last ? last.healthFailures : new HealthCheckFailures(nodes)
    const shared = [segments, unserved.isEmpty || unserved, nodeAddresses, standalone, rules]
    const isSame = !this.#changed.evaluation(shared)
    const changed = new Set<string>()
    this.#endpoints.update(snapshot.endpointSlices, key => changed.add(key))
    const changedPools = new Set<string | undefined>()
    this.#layer2Pools.update(config, pool => changedPools.add(pool))
    this.#bgpPools.update(config, pool => changedPools.add(pool))
    const common: EvaluationInputs = {
      layer2Pools: this.#layer2Pools,
      bgpPools: this.#bgpPools,
      endpoints: this.#endpoints,
      nodes,
      subnets: segments,
      healthFailures: unserved,
      standalone,
      ...(nodeAddresses && { nodeAddresses }),
      ...(rules !== undefined && { rules }),
    }
    this.#common = common
    const records = new Map<string, ServiceRecord>()
    for (const service of snapshot.services) {
      const key = cachedServiceKey(service)
      const assignment = allocation.services.get(key)
      if (!assignment) continue
      const known = this.#state.records.get(key)
      const isUnchanged =
        isSame &&
        known?.service === service &&
        known.assignment === assignment &&
        !changed.has(key) &&
        // Whether terminating endpoints withdraw depends on the other nodes.
        (nodes === this.#state.cluster || !known.bgp?.terminating) &&
        !changedPools.has(assignment.pool)
      records.set(key, isUnchanged ? known : evaluate(key, service, assignment, common))
    }
    return records
  }

  /** Runs the elections of each Service. Nodes with endpoints for every Service on a shared address are preferred. */
  #elect(
    records: Map<string, ServiceRecord>,
    sharers: ReadonlyMap<string, ReadonlySet<string>>,
    syncGroups: SyncGroups,
    nodes: Cluster,
    { simple = false, rules = latestProtocolVersion, isIsolated = false }: PlanInputs,
  ): void {
    const perAddress = !simple && rules >= protocolVersions.distinctNodes
    const electionInputsChanged = this.#changed.election([nodes, perAddress])
    this.#elections.follow(nodes)
    const together = new Map(
      [...new Set(syncGroups.values())].map(group => [
        group,
        this.#elections.holdTogether(group, isIsolated),
      ]),
    )
    // Safe to call while `records` is updated below: the updates do not affect the fields that it reads.
    const servingAllOf = (key: string): ReadonlySet<string> | undefined => {
      const others = simple ? undefined : sharers.get(key)
      return others && nodesServingAll([...others].flatMap(other => records.get(other)?.layer2 ?? []))
    }
    for (const [key, record] of records) {
      const before = this.#state.records.get(key)
      const servingAll = servingAllOf(key)
      const isSame = record === before && sameSet(servingAll, record.layer2?.servingAll)
      const syncGroup = syncGroups.get(key)
      // The election of a sync group also depends on the other members.
      if (isSame && !electionInputsChanged && !syncGroup && !isSynced(record)) continue
      const intent = isSame ? record.layer2 : record.layer2 && { ...record.layer2, servingAll }
      const layer2 = sameLayer2Intent(before?.layer2, intent) ? before?.layer2 : intent
      const elections =
        (syncGroup && together.get(syncGroup)?.(layer2, before?.elections)) ??
        this.#elections.hold(layer2, heldOf(record.assignment), perAddress, before?.elections)
      if (isSame && elections === record.elections) continue
      const bgp = sameBgpIntent(before?.bgp, record.bgp) ? before?.bgp : record.bgp
      records.set(key, { ...record, layer2, bgp, elections })
    }
  }

  /** Places the addresses of multi-address Services on different nodes. Returns the previous result if nothing changed. */
  #distribute(records: Records, nodes: Cluster, inputs: PlanInputs): Distribution | undefined {
    const { snapshot, incumbents, standalone, ignoreExcludeLb, rules, spread: isEven = false } = inputs
    const multiAddress: ServiceRecord[] = []
    for (const record of records.values())
      if (record.elections.length > (record.layer2?.families.length ?? 0)) multiAddress.push(record)
    if (multiAddress.length === 0) {
      this.#distribution = undefined
      return undefined
    }
    // Same tie-break as for a single shared address: the Service with the most addresses, then the first by
    // name.
    multiAddress.sort((a, b) => b.elections.length - a.elections.length || compareText(a.key, b.key))
    const services = multiAddress.map(({ elections }) => elections)
    const all = { nodes: snapshot.nodes, alive: undefined, standalone, ignoreExcludeLb }
    this.#known = cluster({ ...all, ...(rules !== undefined && { rules }) }, this.#known)
    const known = this.#known
    if (this.#changed.distribution([nodes, known, incumbents, isEven, ...services]) || !this.#distribution)
      this.#distribution = new Distribution({ services, known, incumbents, isEven }, this.#distribution)
    return this.#distribution
  }

  /** Spreads the addresses evenly. Returns the previous result if nothing changed. */
  #spreadOver(
    records: Records,
    nodes: Cluster,
    rules: number | undefined,
    placed: Distribution | undefined,
  ): Spread {
    const elections = new Map(Array.from(records, ([key, record]) => [key, record.elections]))
    this.#spreadElections = reuseIfEqual(this.#spreadElections, elections)
    if (this.#changed.spread([nodes, rules, placed, this.#spreadElections]) || !this.#spread)
      this.#spread = spreadOver(elections.values(), nodes, rules, placed)
    return this.#spread
  }

  /** The sticky owners, including those of the sync groups. The map changes only when its content does. */
  #incumbents({ incumbents }: PlanInputs, syncGroups: SyncGroups): Pick<ElectionOverrides, 'incumbents'> {
    if (!incumbents || syncGroups.size === 0) return {}
    const all = withGroupIncumbents(incumbents, syncGroups.values())
    const before = this.#overrides.incumbents
    return { incumbents: before && sameMap(before, all) ? before : all }
  }

  /** Applies the overrides to the elections, and stores the owners. Returns the Services whose records changed. */
  #resolveOwners(
    records: Map<string, ServiceRecord>,
    nodes: Cluster,
    overrides: ElectionOverrides,
  ): ReadonlySet<string> {
    this.#overrides = overrides
    const overrideMaps = [overrides.incumbents, overrides.claimants, overrides.rivals]
    // Whether an override applies depends on the nodes.
    const isSame = !this.#changed.overrides([...overrideMaps, overrideMaps.some(Boolean) && nodes])
    const changed = new Set<string>()
    for (const [key, record] of records) {
      const before = this.#state.records.get(key)
      if (isSame && record === before && !isSynced(record)) continue
      const after = { ...record, owners: ownersOf(record.elections, record.assignment, overrides) }
      const isKept = before !== undefined && sameRecord(before, after)
      if (!isKept) changed.add(key)
      records.set(key, isKept ? before : after)
    }
    return changed
  }

  #addresses(
    records: Records,
    holders: Holders,
    nodes: Cluster,
    changed: ReadonlySet<string>,
  ): ReadonlyMap<string, AddressPlan> {
    const last = this.#state
    const isRelabelled = (node = ''): boolean => nodes.get(node)?.labels !== last.cluster.get(node)?.labels
    const all = new Map<string, AddressPlan>()
    for (const [address, services] of holders) {
      const before = last.addresses.get(address)
      const isUnchanged =
        before !== undefined &&
        sameList(before.services, services) &&
        !services.some(key => changed.has(key)) &&
        (nodes === last.cluster || !isRelabelled(before.node))
      const sharing = isUnchanged ? [] : services.flatMap(key => records.get(key) ?? [])
      const after = isUnchanged ? before : planAddress(address, services, sharing, nodes, before)
      if (after) all.set(address, after)
    }
    return all
  }

  #routes(records: Records): ReadonlyMap<string, RoutePlan> {
    const sources = new Map<string, { readonly route: Route; readonly records: ServiceRecord[] }>()
    for (const record of records.values())
      for (const route of record.bgp?.routes ?? []) {
        const known = sources.get(route.prefix)
        if (known) known.records.push(record)
        else sources.set(route.prefix, { route, records: [record] })
      }
    const all = new Map<string, RoutePlan>()
    for (const [prefix, { route, records: own }] of sources) {
      const before = this.#state.routes.get(prefix)
      if (own.length > 1) own.sort((a, b) => (a.key < b.key ? -1 : 1))
      all.set(prefix, before?.isFor(own) ? before : new RoutePlan(route, own))
    }
    return all
  }

  /** The election that decided the owner of an address. */
  #electionOf({ address, decidedBy = '' }: AddressPlan): Election | undefined {
    const record = this.#state.records.get(decidedBy)
    return record && forAddress(record.elections, record.elections, record.assignment, address)
  }

  /** The winner of each address in the latest plan, for nodes with a divergent election config. */
  winners(): ReadonlyMap<string, Winner> {
    const winners = new Map<string, Winner>()
    for (const addressPlan of this.#state.addresses.values()) {
      const election = this.#electionOf(addressPlan)
      const winner = election && winnerOf(election, this.#overrides)
      if (winner && winner.node === addressPlan.node) winners.set(addressPlan.address, winner)
    }
    return winners
  }

  /** @deprecated Use `PlanInputs.spread`. The owned addresses of the latest plan, with their candidates. */
  holdings(): readonly Holding[] {
    const { records, cluster: nodes, addresses } = this.#state
    return this.#spreadOver(records, nodes, this.#common?.rules, this.#distribution).shares.flatMap(
      ({ address, size, candidateSets: [candidates] }) => {
        const node = addresses.get(address)?.node
        return node === undefined ? [] : { address, node, size, candidates }
      },
    )
  }

  /** The addresses of the latest plan that fail over to `node` if their current owner fails. */
  successions(node: string): readonly StandbyAddress[] {
    const { cluster: nodes, addresses, records, claimants } = this.#state
    const facts = nodes.get(node)
    if (!facts) return []
    return this.#standby.update({
      node: facts,
      addresses: addresses.values(),
      electionOf: addressPlan => this.#electionOf(addressPlan),
      claimants,
      intentsOf: ({ services }) => services.flatMap(key => records.get(key)?.layer2 ?? []),
    })
  }
}

function holdersIn(records: Records): Holders {
  const holders = new Map<string, string[]>()
  for (const [key, record] of records)
    for (const address of heldBy(record)) {
      const known = holders.get(address)
      if (known) known.push(key)
      else holders.set(address, [key])
    }
  for (const keys of holders.values()) if (keys.length > 1) keys.sort()
  return holders
}

/** Maps each Service that shares an address to all Services that it shares with, including itself. */
function sharersIn(holders: Holders): ReadonlyMap<string, ReadonlySet<string>> {
  const sharers = new Map<string, Set<string>>()
  for (const keys of holders.values())
    if (keys.length > 1)
      for (const key of keys) sharers.set(key, new Set([...(sharers.get(key) ?? []), ...keys]))
  return sharers
}

/** The keys of the Services whose visible plan differs between two states, sorted. */
function changesBetween(before: PlanState, after: PlanState): readonly string[] {
  const changed = new Set<string>()
  if (before.records !== after.records) {
    for (const [key, record] of after.records)
      if (!sameVisibleState(before.records.get(key), record)) changed.add(key)
    for (const key of before.records.keys()) if (!after.records.has(key)) changed.add(key)
  }
  const compare = (was: AddressPlan | undefined, is: AddressPlan | undefined): void => {
    if (was === is || (was?.node === is?.node && sameInterfaces(was, is))) return
    for (const key of [...(was?.services ?? []), ...(is?.services ?? [])]) changed.add(key)
  }
  if (before.addresses !== after.addresses) {
    for (const [address, is] of after.addresses) compare(before.addresses.get(address), is)
    for (const [address, was] of before.addresses) if (!after.addresses.has(address)) compare(was, undefined)
  }
  return [...changed].sort()
}
