import { type CompiledList, ItemSum } from '@carillon/core/unstable'
import { changedKeys, withItems } from '@carillon/runtime/unstable'
import { sharedPoolName } from '../address-resources.ts'
import type { ListedSpec, PoolMember } from './compiled-policy.ts'
import { itemsOf, ownTexts, poolText } from './list-item-texts.ts'

type Specs = ReadonlyMap<string, ListedSpec>

const addressOf = ({ address }: PoolMember): string => address

/**
 * Keeps the hash of an address list's election config, at the cost of each change. The hash is a sum over the items, so a change
 * subtracts the old items of an address and adds its new ones. The items themselves are written only when a peer requests them.
 */
export class ListItems {
  readonly #sum = new ItemSum()
  #specs: Specs | undefined
  /** The shared pools by the digest of their policy, each with the hash of its item. */
  readonly #pools = new Map<string, { readonly members: readonly PoolMember[]; readonly hash?: string }>()

  update(specs: Specs): CompiledList['listed'] {
    const before = this.#specs
    const changed = changedKeys(before, specs)
    const wasUniform = this.#pools.size < 2
    this.#specs = specs

    const edited = this.#updateMembers(changed, before, specs)
    const isUniform = this.#pools.size < 2

    // A second policy renames the pool of the first. Every Service names its pool, so all items change then.
    const areRenamed = wasUniform !== isUniform
    for (const id of areRenamed ? new Set([...changed, ...specs.keys()]) : changed) {
      const [oldService, oldPool, oldSlice] = ownTexts(before?.get(id), wasUniform)
      const [service, pool, slice] = ownTexts(specs.get(id), isUniform)
      this.#sum.replace(oldService, service)
      this.#sum.replace(oldPool, pool)
      this.#sum.replace(oldSlice, slice)
    }
    for (const digest of areRenamed ? this.#pools.keys() : edited) this.#hashPool(digest, isUniform)

    return {
      digest: this.#sum.digest,
      get items() {
        return itemsOf(specs)
      },
    }
  }

  /** Returns the digests of the pools whose members have changed. */
  #updateMembers(ids: ReadonlySet<string>, before: Specs | undefined, after: Specs): readonly string[] {
    // For each pool, the new member at each changed address, or undefined if the address has left.
    const byPool = new Map<string, Map<string, PoolMember | undefined>>()
    const record = (member: PoolMember | undefined, isPresent: boolean): void => {
      const digest = member?.policy.digest
      if (!member || digest === undefined) return
      const changes = byPool.get(digest) ?? new Map<string, PoolMember | undefined>()
      byPool.set(digest, changes.set(member.address, isPresent ? member : undefined))
    }
    // Removals come first, because an address that has only changed its id must stay in its pool.
    for (const id of ids) record(before?.get(id)?.member, false)
    for (const id of ids) record(after.get(id)?.member, true)

    const edited: string[] = []
    for (const [digest, changes] of byPool) {
      const pool = this.#pools.get(digest)
      const members = withItems(pool?.members ?? [], addressOf, changes.keys(), address =>
        changes.get(address),
      )
      if (members === pool?.members) continue

      // The old item leaves the sum here, and `#hashPool` adds the new one once the pool's name is known.
      if (pool?.hash !== undefined) this.#sum.add(pool.hash, -1)
      if (members.length === 0) this.#pools.delete(digest)
      else this.#pools.set(digest, { members })
      edited.push(digest)
    }
    return edited
  }

  /** Replaces the item of a shared pool in the sum. */
  #hashPool(digest: string, isUniform: boolean): void {
    const pool = this.#pools.get(digest)
    if (!pool) return
    if (pool.hash !== undefined) this.#sum.add(pool.hash, -1)
    const hash = ItemSum.hashOf(poolText(sharedPoolName(digest, isUniform), pool.members))
    this.#sum.add(hash)
    this.#pools.set(digest, { members: pool.members, hash })
  }
}
