import { familyOf } from '@carillon/runtime'
import { sameList } from '@carillon/runtime/unstable'
import type { Cluster, NodeChange } from '../cluster.ts'
import type { Election } from './elect-owner.ts'
import { ElectionGroup, electionGroupKey } from './election-group.ts'
import type { ElectionScope, SyncScope } from './election-scope.ts'
import type { Layer2Intent } from './intent.ts'
import type { SyncGroup } from './sync-groups.ts'

const none: readonly never[] = []

/** Unused groups are deleted when the number of groups has doubled, and exceeds this. */
const minGroupsToSweep = 64

/** Maps each address to the first address of its dual-stack pair. The nth IPv4 address pairs with the nth IPv6 address. */
function pairKeysOf(addresses: readonly string[]): readonly string[] {
  const pairKeys: string[] = []
  const counts = { 4: 0, 6: 0 }
  return addresses.map(address => {
    const place = counts[familyOf(address)]++
    pairKeys[place] ??= address
    return pairKeys[place]
  })
}

/** Whether the candidates have changed with the last `Elections.follow`. */
export const hasNewCandidates = ({ group, sync }: Election): boolean =>
  group.hasChanged || sync?.own.hasChanged === true

/** Repeats elections after the nodes have changed. Returns `before` if the same nodes win. */
export function repeated(before: readonly Election[]): readonly Election[] {
  const after = before.map(election => {
    const node = election.group.winner(election.address, election.node)
    return node === election.node ? election : { ...election, node }
  })
  return sameList(before, after) ? before : after
}

/** The elections of a cluster. Services with the same candidates share a group. */
export class Elections {
  #groups = new Map<string, ElectionGroup>()
  #sweepAtSize = minGroupsToSweep
  readonly #byIntent = new WeakMap<Layer2Intent, readonly ElectionGroup[]>()
  #cluster: Cluster = new Map()

  /** Updates the nodes. Returns whether any election `hasNewCandidates`: the caller must then repeat or replace each such election. */
  follow(cluster: Cluster, changes: readonly NodeChange[]): boolean {
    if (cluster === this.#cluster) return false
    this.#cluster = cluster
    let hasChanged = false
    for (const group of this.#groups.values()) {
      group.revise(cluster, changes)
      hasChanged ||= group.hasChanged
    }
    return hasChanged
  }

  /** Deletes the groups that no election uses, once there may be many. */
  sweep(all: () => Iterable<Election>): void {
    if (this.#groups.size < this.#sweepAtSize) return
    this.#groups = new Map()
    for (const { group, sync } of all()) {
      this.#groups.set(group.key, group)
      if (sync) this.#groups.set(sync.own.key, sync.own)
    }
    this.#sweepAtSize = Math.max(minGroupsToSweep, 2 * this.#groups.size)
  }

  /**
   * Runs the elections of a Service: one for each family, or one for each address. Returns none if the
   * Service cannot be announced.
   *
   * @param addresses the pool addresses. They survive an IPv6 prefix change, so the owners do too.
   * @param perAddress whether several addresses of a family may have different owners
   * @param before the previous result for the Service; returned if nothing changed
   */
  hold(
    intent: Layer2Intent | undefined,
    addresses: readonly string[],
    perAddress: boolean,
    before: readonly Election[] = none,
  ): readonly Election[] {
    if (!intent || intent.refused) return none
    const groups = this.#groupsFor(intent)
    const elect = (group: ElectionGroup, address: string, known: Election | undefined): Election => {
      const isSame = known?.group === group && known.address === address
      const node = group.winner(address, isSame ? known.node : undefined)
      return isSame && known.node === node ? known : { group, address, node }
    }
    const [first = ''] = addresses
    const elections =
      perAddress && addresses.length > groups.length
        ? pairKeysOf(addresses).flatMap((pairKey, i) => {
            const group = groups.find(({ family }) => family === familyOf(addresses[i] ?? ''))
            return group ? elect(group, pairKey, before[i]) : []
          })
        : groups.map((group, i) => elect(group, first, before[i]))
    return sameList(before, elections) ? before : elections
  }

  /**
   * Runs the election of a sync group. Returns a function that gives the elections of a member, as `hold` does.
   *
   * @param isIsolated see `PlanInputs.isIsolated`
   */
  holdTogether(
    syncGroup: SyncGroup,
    isIsolated: boolean,
  ): (intent: Layer2Intent | undefined) => readonly Election[] {
    const { name, intents, addresses } = syncGroup
    const scopes = new Map<string, ElectionScope>()
    const keys: string[] = []
    for (const intent of intents)
      for (const family of intent.families) {
        const scope = { ...intent, servingAll: undefined, family }
        const key = electionGroupKey(scope)
        scopes.set(key, scope)
        keys.push(key)
      }
    const members = keys.flatMap(key => scopes.get(key) ?? [])
    const group = this.#groupFor(`sync ${isIsolated} ${keys.sort().join()}`, { members, isIsolated })
    const node = group.winner(name)
    const size = addresses.length
    return intent => {
      if (!intent || intent.refused) return none
      return this.#groupsFor(intent).map(own => ({
        group,
        address: name,
        node,
        sync: { own, size, syncGroup },
      }))
    }
  }

  #groupFor(key: string, scope: ElectionScope | SyncScope): ElectionGroup {
    const group = this.#groups.get(key) ?? new ElectionGroup(key, scope, this.#cluster)
    this.#groups.set(key, group)
    return group
  }

  #groupsFor(intent: Layer2Intent): readonly ElectionGroup[] {
    let groups = this.#byIntent.get(intent)
    if (!groups?.every(group => this.#groups.get(group.key) === group)) {
      groups = intent.families.map(family => {
        const scope = { ...intent, family }
        return this.#groupFor(electionGroupKey(scope), scope)
      })
      this.#byIntent.set(intent, groups)
    }
    return groups
  }
}
