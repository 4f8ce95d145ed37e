import { byName, checkKnownOptions, checkSwitch } from '@carillon/runtime/unstable'
import type { Service } from '../resources/service.ts'
import { allocateAdditional } from './additional-addresses.ts'
import { allocateInCluster } from './allocate-in-cluster.ts'
import { allocateStandalone } from './allocate-standalone.ts'
import { AllocationTable } from './allocation-table.ts'
import type { AllocatorInput } from './allocator-input.ts'
import type { Allocation, Assignment, PoolUsage } from './assignment.ts'
import { sameAssignment, sameUsage } from './assignment.ts'
import { awaitedBy } from './awaited-place.ts'
import type { DecisionInput } from './decision-input.ts'
import { recordExternalUses } from './external-uses.ts'
import type { AwaitedAddress, FetchedAddresses } from './fetched-addresses.ts'
import { poolTiers } from './pool-tiers.ts'
import type { RecentAddresses } from './recent-addresses.ts'
import { samePools } from './same-pools.ts'
import type { ClassOptions } from './service-request.ts'
import { mayShare } from './service-request.ts'
import { assignmentOf, type ServiceState } from './service-state.ts'
import { ServiceStates } from './service-states.ts'
import { refuseUnrequestedAddresses } from './unrequested-addresses.ts'

/** Options of an `Allocator`. */
export interface AllocatorOptions extends ClassOptions {
  /**
   * Without Kubernetes: families come from the manifests where there are no cluster IPs, and the allocation
   * is a pure function of the manifests: every node gets the same result, whatever its history.
   * @default false
   */
  readonly standalone?: boolean
  /**
   * Recently released addresses. The allocator records releases here, and assigns these addresses to other
   * Services only if no other address is free. Ignored with `standalone`.
   * @default a released address can be reassigned immediately
   */
  readonly recentAddresses?: RecentAddresses
}

/**
 * Allocates pool addresses to Services. Every `update` with a changed input recomputes the whole allocation.
 * Uses no I/O, clock or randomness. Services are parsed once, and unchanged results keep their identity.
 *
 * A Service keeps its addresses as long as they remain valid. When the allocator first sees a Service, it
 * adopts the addresses in its status. In standalone mode there is no history: see `allocateStandalone`.
 */
export class Allocator {
  readonly #states: ServiceStates
  readonly #isStandalone: boolean
  readonly #recent: RecentAddresses | undefined
  #input: AllocatorInput | undefined
  #assignments: ReadonlyMap<string, Assignment> = new Map()
  #usage: readonly PoolUsage[] = []
  #awaited: readonly AwaitedAddress[] = []

  constructor(options: AllocatorOptions = {}) {
    checkKnownOptions('Allocator', options, [
      'standalone',
      'loadBalancerClass',
      'alsoUnclassed',
      'recentAddresses',
    ])
    for (const name of ['standalone', 'alsoUnclassed'] as const) checkSwitch('Allocator', name, options[name])
    this.#isStandalone = options.standalone ?? false
    this.#states = new ServiceStates(options, this.#isStandalone)
    if (!this.#isStandalone) this.#recent = options.recentAddresses
  }

  /** Updates the allocation, and reports which Services changed. */
  update(input: AllocatorInput): Allocation {
    const { removed, isChanged } = this.#states.update(input.services, input.namespaces)
    const changed = new Set(removed)
    if (isChanged || !this.#hasSameAddresses(input)) {
      const { nodeAddresses, fetchedAddresses } = input
      const table = new AllocationTable(input.config.pools, nodeAddresses, fetchedAddresses?.services)
      recordExternalUses(this.#states.all, input.usedAddresses, table)
      this.#allocate(table, removed, fetchedAddresses)
      if (this.#isStandalone && input.automaticPools)
        refuseUnrequestedAddresses(this.#states.inAllocationOrder, input.automaticPools, table)
      this.#reassign(changed, input)
      const usage = table.usage()
      if (!sameUsage(usage, this.#usage)) this.#usage = usage
      this.#awaited = awaitedBy(this.#states.all)
    }
    this.#input = input
    return {
      services: this.#assignments,
      changed: [...changed].sort(byName).map(({ key }) => key),
      pools: this.#usage,
      ...(this.#awaited.length > 0 && { awaited: this.#awaited }),
    }
  }

  /** A Service of the last update, by `namespace/name`. */
  service(key: string): Service | undefined {
    return this.#states.get(key)?.service
  }

  #hasSameAddresses({
    config,
    nodeAddresses,
    usedAddresses,
    fetchedAddresses,
    prefixes,
    expiredPrefixes,
    automaticPools,
  }: AllocatorInput): boolean {
    const before = this.#input
    return (
      before?.nodeAddresses === nodeAddresses &&
      before?.usedAddresses === usedAddresses &&
      before?.fetchedAddresses === fetchedAddresses &&
      before?.prefixes === prefixes &&
      before?.expiredPrefixes === expiredPrefixes &&
      before?.automaticPools === automaticPools &&
      samePools(before?.config.pools ?? [], config.pools)
    )
  }

  #allocate(
    table: AllocationTable,
    removed: readonly ServiceState[],
    { failureOf, mayKeep }: Partial<FetchedAddresses> = {},
  ): void {
    const states = this.#states
    const recent = this.#recent
    const input: DecisionInput = {
      table,
      mayMove: !this.#isStandalone,
      tiers: poolTiers(table),
      blocker: (address, state) =>
        table
          .bindingsOf(address)
          .find(({ holder, sharing }) => holder !== state && !mayShare(sharing, state.request.sharing)),
      failureOf:
        failureOf ??
        (this.#isStandalone
          ? () => 'external address sources are not supported without Kubernetes'
          : undefined),
      mayKeep,
      recent: ({ key }) => recent?.of(key) ?? [],
      firstFit: (space, state, late) => space.firstFit(state.request.sharing, late),
    }
    if (this.#isStandalone) {
      allocateStandalone(states, input)
      allocateAdditional(states.inAllocationOrder, input)
      return
    }
    for (const { key, bindings } of removed)
      if (bindings.length > 0)
        recent?.add(
          key,
          bindings.map(({ allocated }) => allocated.address),
        )
    for (const { addresses, at } of recent?.values() ?? [])
      for (const address of addresses) table.markReleased(address, at)
    if (recent) table.forgetRecent(recent.expired)
    allocateInCluster(states, input, recent)
    allocateAdditional(states.inAllocationOrder, input)
  }

  /** Updates the assignments, and adds the Services whose assignment changed to `changed`. */
  #reassign(changed: Set<ServiceState>, { prefixes, expiredPrefixes }: AllocatorInput): void {
    const expired = this.#isStandalone ? undefined : expiredPrefixes
    const { inAllocationOrder: settling } = this.#states
    for (const state of settling) {
      const assignment = assignmentOf(state, prefixes, expired)
      if (state.assignment && sameAssignment(state.assignment, assignment)) continue
      state.assignment = assignment
      changed.add(state)
    }
    if (changed.size === 0) return
    this.#assignments = new Map(settling.map(state => [state.key, state.assignment as Assignment]))
  }
}
