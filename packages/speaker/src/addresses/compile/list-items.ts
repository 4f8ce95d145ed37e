import { type CompiledList, ItemSum, itemTexts } from '@carillon/core/unstable'
import type { AddressRange } from '@carillon/model'
import { changedKeys, compareText, withItems } from '@carillon/runtime/unstable'
import { ownPoolName, serviceResource, sharedPoolName } from '../address-resources.ts'
import type { ListedSpec, PoolMember } from './compiled-policy.ts'

type Specs = ReadonlyMap<string, ListedSpec>

const addressOf = ({ address }: PoolMember): string => address

/** Joins the addresses that are consecutive both as text and as numbers. */
function rangesOf(members: readonly PoolMember[]): readonly AddressRange[] {
  const ranges: { family: AddressRange['family']; first: bigint; last: bigint }[] = []
  for (const { family, first, last } of members) {
    const previous = ranges.at(-1)
    if (previous?.family === family && previous.last + 1n === first) previous.last = last
    else ranges.push({ family, first, last })
  }
  return ranges
}

/** @param members sorted as text. Their policies may differ in the order of keys, and the first decides. */
function poolText(name: string, members: readonly PoolMember[]): string {
  const l2Ad = members[0]?.policy.l2Ad
  return itemTexts.pool({
    name,
    labels: {},
    entries: [],
    ranges: rangesOf(members),
    autoAssign: false,
    avoidBuggyIPs: false,
    l2Advertisements: l2Ad ? [{ ...l2Ad, name }] : [],
    bgpAdvertisements: [],
  })
}

/** Peers of every version replay `nodes` as the endpoints of a Service with `externalTrafficPolicy: Local`. */
function sliceText(service: string, nodes: readonly string[]): string {
  return itemTexts.slice({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name: service,
      namespace: 'default',
      labels: { 'kubernetes.io/service-name': service },
      annotations: {},
    },
    addressType: 'IPv4',
    endpoints: nodes.map(nodeName => ({ addresses: [], conditions: {}, nodeName })),
  })
}

/** The items of one address, with its pool if it has its own. The IP of a node is in a pool, but has no Service. */
function ownTexts(
  spec: ListedSpec | undefined,
  isUniform: boolean,
): readonly [service?: string | undefined, pool?: string | undefined, slice?: string | undefined] {
  if (!spec) return []
  const { listed, member, assignment, entryHash, syncGroup } = spec
  const { digest } = member.policy
  const { nodes } = listed.entry
  const pool = digest === undefined ? ownPoolName(listed.name) : sharedPoolName(digest, isUniform)
  const generated = serviceResource({
    name: listed.name,
    address: listed.address,
    entryHash,
    syncGroup: syncGroup?.slice('default/'.length),
  })
  const { metadata } = generated
  const service = {
    apiVersion: generated.apiVersion,
    kind: generated.kind,
    metadata: { namespace: 'default', labels: {}, ...metadata },
    spec: {
      type: generated.spec.type,
      externalTrafficPolicy: nodes ? ('Local' as const) : ('Cluster' as const),
    },
  }
  return [
    assignment.state === 'assigned' ? itemTexts.service(service, { ...assignment, pool }) : undefined,
    digest === undefined ? poolText(pool, [member]) : undefined,
    nodes && sliceText(metadata.name, nodes),
  ]
}

function itemsOf(specs: Specs): readonly string[] {
  const pools = new Map<string, PoolMember[]>()
  for (const { member } of specs.values()) {
    const { digest } = member.policy
    if (digest === undefined) continue
    const members = pools.get(digest) ?? []
    members.push(member)
    pools.set(digest, members)
  }
  const isUniform = pools.size < 2
  const shared = Array.from(pools, ([digest, members]) =>
    poolText(
      sharedPoolName(digest, isUniform),
      members.sort((a, b) => compareText(a.address, b.address)),
    ),
  )
  const own = [...specs.values()].flatMap(spec => ownTexts(spec, isUniform))
  return [...shared, ...own.filter(text => text !== undefined)]
}

/**
 * Writes an address list as the items of an election config: the objects of `addressResources`, as a speaker would send them after
 * parsing. That is the wire format, which peers of all versions hash and replay. The hash is updated for each change, and the items are
 * written when a peer requests them.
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
    // The second policy renames the pool of the first, and every Service names its pool.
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
    const edited: string[] = []
    const byPool = new Map<string, Map<string, PoolMember | undefined>>()
    const record = (member: PoolMember | undefined, isPresent: boolean): void => {
      const digest = member?.policy.digest
      if (!member || digest === undefined) return
      const changes = byPool.get(digest) ?? new Map<string, PoolMember | undefined>()
      byPool.set(digest, changes.set(member.address, isPresent ? member : undefined))
    }
    // Removals come first, because an address may have a new id.
    for (const id of ids) record(before?.get(id)?.member, false)
    for (const id of ids) record(after.get(id)?.member, true)
    for (const [digest, changes] of byPool) {
      const pool = this.#pools.get(digest)
      const members = withItems(pool?.members ?? [], addressOf, changes.keys(), address =>
        changes.get(address),
      )
      if (members === pool?.members) continue
      if (pool?.hash !== undefined) this.#sum.add(pool.hash, -1)
      if (members.length === 0) this.#pools.delete(digest)
      else this.#pools.set(digest, { members })
      edited.push(digest)
    }
    return edited
  }

  #hashPool(digest: string, isUniform: boolean): void {
    const pool = this.#pools.get(digest)
    if (!pool) return
    if (pool.hash !== undefined) this.#sum.add(pool.hash, -1)
    const hash = ItemSum.hashOf(poolText(sharedPoolName(digest, isUniform), pool.members))
    this.#sum.add(hash)
    this.#pools.set(digest, { members: pool.members, hash })
  }
}
