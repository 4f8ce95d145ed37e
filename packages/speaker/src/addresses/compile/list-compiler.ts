import type { CompiledList, ListContext } from '@carillon/core/unstable'
import type { Assignment, Peer, Pool } from '@carillon/model'
import { addressToNumber, PeerSet } from '@carillon/model/unstable'
import { familyOf, parseAddress } from '@carillon/runtime'
import { changedKeys, compareText, sameList, VersionedMap } from '@carillon/runtime/unstable'
import { parseGenerated } from '../../config-errors.ts'
import { type AddressPolicy, digestOf, poolResources, poolsOf } from '../address-resources.ts'
import { impliesLayer2 } from '../list-warnings.ts'
import type { ListedAddress, ListedAddresses } from '../listed-addresses.ts'
import {
  type CompiledPolicy,
  compilePolicy,
  type ListedSpec,
  type PolicyContext,
  type PoolMember,
} from './compiled-policy.ts'
import { ListItems } from './list-items.ts'
import { PoolSummary } from './pool-summary.ts'

/** What `bgp` calls the settings of a peer. */
const terms: Peer['terms'] & object = {
  peer: 'BGP peer',
  localAs: 'asn',
  password: 'password',
  holdTime: 'holdTimeSeconds',
  dualStack: 'dualStack',
}

/** The distinct texts among those of many policies. */
class Tally {
  readonly #counts = new Map<string, number>()
  #texts: readonly string[] | undefined

  count(texts: readonly string[], change: 1 | -1): void {
    for (const text of texts) {
      const before = this.#counts.get(text) ?? 0
      if (before + change === 0) this.#counts.delete(text)
      else this.#counts.set(text, before + change)
      if (before === 0 || before + change === 0) this.#texts = undefined
    }
  }

  /** Sorted. The same list while it does not change. */
  get texts(): readonly string[] {
    this.#texts ??= [...this.#counts.keys()].sort()
    return this.#texts
  }
}

/** Compiles an address list to VIP specifications, at the cost of the addresses that have changed. */
export class ListCompiler {
  readonly #node: string
  readonly #addresses: ListedAddresses
  readonly #items = new ListItems()
  readonly #preferredHosts = new Tally()
  readonly #warnings = new Tally()
  #specs = VersionedMap.empty<ListedSpec>()
  #policyContext: PolicyContext = { hostnames: new Map(), peers: new PeerSet([]), peerNames: new Set() }
  #policies = new WeakMap<AddressPolicy, CompiledPolicy>()
  #summary: PoolSummary | undefined
  #last: { readonly context: ListContext; readonly result: CompiledList } | undefined

  constructor(node: string, addresses: ListedAddresses) {
    this.#node = node
    this.#addresses = addresses
  }

  /** @param hostnames see `PolicyContext`. Compared by identity. */
  compile(context: ListContext, hostnames: PolicyContext['hostnames']): CompiledList {
    const last = this.#last
    const stale = this.#staleAddresses(context, hostnames)
    const isSame =
      stale.size === 0 && last?.context.labels === context.labels && last.context.peers === context.peers
    const result = isSame ? last.result : this.#compile(stale, context)
    this.#last = { context, result }
    return result
  }

  /** The addresses to compile, by id. Undefined: removed. */
  #staleAddresses(
    context: ListContext,
    hostnames: PolicyContext['hostnames'],
  ): ReadonlyMap<string, ListedAddress | undefined> {
    const stale = this.#addresses.takeChanges()
    const before = this.#last?.context
    for (const address of changedKeys(before?.nodeAddresses, context.nodeAddresses)) {
      const listed = this.#addresses.get(address)
      if (listed) stale.set(listed.id, listed)
    }
    const { peers } = context
    const hasSamePeers = before?.peers === peers || PeerSet.textOf(peers) === this.#policyContext.peers.text
    if (hasSamePeers && hostnames === this.#policyContext.hostnames) return stale
    this.#policyContext = {
      hostnames,
      peers: new PeerSet(peers),
      peerNames: new Set(peers.map(({ name }) => name)),
    }
    this.#policies = new WeakMap()
    for (const { id, listed } of this.#specs.values()) if (!stale.has(id)) stale.set(id, listed)
    return stale
  }

  #compile(stale: ReadonlyMap<string, ListedAddress | undefined>, context: ListContext): CompiledList {
    if (this.#summary?.labels !== context.labels)
      this.#summary = new PoolSummary(context.labels, membersOf(this.#specs))
    const summary = this.#summary
    const changes = new Map<string, ListedSpec | undefined>()
    for (const [id, listed] of stale) {
      const before = this.#specs.get(id)?.member
      const spec = listed && this.#specOf(listed, before, context)
      changes.set(id, spec)
      if (before === spec?.member) continue
      if (before) this.#count(before, -1, summary)
      if (spec) this.#count(spec.member, 1, summary)
    }
    const specs = this.#specs.with(changes)
    const { hostnames } = this.#policyContext
    const last = this.#last
    let pools: readonly Pool[] | undefined
    this.#specs = specs
    return {
      specs,
      listed: this.#items.update(specs),
      summary: summary.pools,
      summaryOn: labels => new PoolSummary(labels, membersOf(specs)).pools,
      pools() {
        pools ??= generatedPools(specs, hostnames)
        return pools
      },
      peers:
        last?.context.peers === context.peers
          ? last.result.peers
          : context.peers.map(peer => ({ ...peer, terms })),
      problems: this.#problems(),
      preferredHosts: this.#preferredHosts.texts,
    }
  }

  #problems(): CompiledList['problems'] {
    const before = this.#last?.result.problems ?? []
    const { texts } = this.#warnings
    if (
      sameList(
        texts,
        before.map(({ message }) => message),
      )
    )
      return before
    return texts.map(message => ({
      severity: 'warning',
      kind: 'Speaker',
      name: this.#node,
      field: 'addresses',
      message,
    }))
  }

  #count(member: PoolMember, change: 1 | -1, summary: PoolSummary): void {
    this.#preferredHosts.count(member.policy.preferredHosts, change)
    this.#warnings.count(member.policy.warnings, change)
    if (change > 0) summary.add(member)
    else summary.delete(member)
  }

  #specOf(listed: ListedAddress, before: PoolMember | undefined, { nodeAddresses }: ListContext): ListedSpec {
    const { id, address, entry, isHashed } = listed
    const { key, isGroup, nodes } = entry
    const source = entry.policies[familyOf(address)]
    const policy = this.#policies.get(source) ?? compilePolicy(source, address, this.#policyContext)
    this.#policies.set(source, policy)
    const node = nodeAddresses.get(address)
    const isAssigned = node === undefined
    // The protocols depend on the announcers of a node, so only the election rules are hashed.
    const rules = [key, isGroup, source.nodeSelector, source.preferredNodes, ...(nodes ? [nodes] : [])]
    const locals = nodes && new Set(nodes)
    const restricted = <Spec extends object>(spec: Spec | undefined): Spec | undefined =>
      spec && locals ? { ...spec, locals } : spec
    return {
      id,
      entry,
      origin: 'list',
      singleOwner: source.bgp?.singleOwner,
      impliedLayer2: impliesLayer2(entry),
      entryHash: isHashed ? digestOf(rules) : undefined,
      assignment: isAssigned ? assignmentOf(listed) : refusal(address, node),
      pooled: true,
      layer2: isAssigned ? restricted(policy.layer2) : undefined,
      bgp: isAssigned ? restricted(policy.bgp) : undefined,
      syncGroup: isGroup ? `default/${digestOf({ key })}` : undefined,
      listed,
      member: before?.policy === policy && before.address === address ? before : memberOf(address, policy),
    }
  }
}

const assignmentOf = ({ address, entry }: ListedAddress): Assignment => ({
  state: 'assigned',
  addresses: entry.addresses.length === 1 ? entry.addresses : [address],
  publish: 'addresses',
})

const refusal = (address: string, node: string): Assignment => ({
  state: 'pending',
  addresses: [],
  reason: { code: 'AllocationFailed', message: `${address} is the address of node ${node}` },
  publish: 'nothing',
})

function memberOf(address: string, policy: CompiledPolicy): PoolMember {
  const value = addressToNumber(parseAddress(address))
  return { family: familyOf(address), first: value, last: value, address, policy }
}

const membersOf = (specs: ReadonlyMap<string, ListedSpec>): readonly PoolMember[] =>
  Array.from(specs.values(), ({ member }) => member)

/** For announcers that read `AnnouncerSettings.config.pools`. */
function generatedPools(
  specs: ReadonlyMap<string, ListedSpec>,
  hostnames: PolicyContext['hostnames'],
): readonly Pool[] {
  const addresses = Array.from(specs.values(), ({ listed, member }) => ({
    ...listed,
    policy: member.policy.source,
  }))
  const pools = poolsOf(addresses.sort((a, b) => compareText(a.address, b.address)))
  const objects = [...pools].flatMap(([name, members]) =>
    poolResources(
      name,
      members.map(({ address }) => address),
      members[0].policy,
      { hostnames, joinsRanges: true },
    ),
  )
  return parseGenerated(objects).config.pools
}
