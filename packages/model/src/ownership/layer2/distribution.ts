import { compareText, digestOf, sameList } from '@carillon/runtime/unstable'
import type { Cluster } from '../cluster.ts'
import type { Election } from './elect-owner.ts'
import type { ElectionGroup } from './election-group.ts'
import type { PreferredOwner, PreferredOwners } from './preferred-owner.ts'

type Owners = ReadonlyMap<string, string>

/**
 * Assigns the addresses of a Service to nodes as evenly as possible. Previous owners keep their addresses up
 * to their fair share; earlier maps in `previousOwners` take precedence. Each remaining address goes to a
 * node with the fewest addresses, and the smallest digest breaks ties.
 *
 * @param loads the number of addresses of other Services on each node. If set, it breaks ties before the
 * digest.
 */
function distribute(
  addresses: readonly string[],
  nodes: readonly string[],
  previousOwners: readonly Owners[],
  loads?: ReadonlyMap<string, number>,
): Owners {
  const owners = new Map<string, string>()
  if (nodes.length === 0) return owners
  const counts = new Map<string, number>()
  const countOf = (node: string): number => counts.get(node) ?? 0
  const assign = (address: string, node: string): void => {
    owners.set(address, node)
    counts.set(node, countOf(node) + 1)
  }
  const fairShare = Math.floor(addresses.length / nodes.length)
  /** The number of nodes that may hold one address more than the fair share. */
  let extra = addresses.length % nodes.length
  for (const former of previousOwners)
    for (const address of addresses) {
      const node = former.get(address)
      if (node === undefined || owners.has(address)) continue
      const count = countOf(node)
      if (count > fairShare || (count === fairShare && extra-- <= 0)) continue
      assign(address, node)
    }
  while (owners.size < addresses.length) {
    const left = addresses.filter(address => !owners.has(address))
    const fewest = nodes.reduce((least, node) => Math.min(least, countOf(node)), Number.POSITIVE_INFINITY)
    const free = nodes.filter(node => countOf(node) === fewest)
    const ranking = left.flatMap(address =>
      free.map(node => ({ address, node, load: loads?.get(node) ?? 0, digest: digestOf(node, address) })),
    )
    for (const { address, node } of ranking.sort(
      (a, b) => a.load - b.load || compareText(a.digest, b.digest),
    ))
      if (!owners.has(address) && countOf(node) === fewest) assign(address, node)
  }
  return owners
}

/** A Service with several addresses of a family. */
interface MultiAddressService {
  /** The election keys: the first address of each dual-stack pair, or the single address. */
  readonly addresses: readonly string[]
  /** One for each family. */
  readonly groups: readonly ElectionGroup[]
  /** The owner of each address while all known nodes are up. */
  readonly baseline: Owners
}

/** The inputs of a `Distribution`. */
export interface DistributionInputs {
  /** The elections of each Service with several addresses of a family. For a shared address, the first Service wins. */
  readonly services: readonly (readonly Election[])[]
  /** All Node objects, treated as alive. This stable baseline ensures that a failure moves only the failed node's addresses. */
  readonly known: Cluster
  /** Sticky owners. See `ElectionOverrides`. */
  readonly incumbents: Owners | undefined
  /** Whether to also balance the total number of these addresses across nodes. */
  readonly isEven: boolean
}

/** Places the addresses of a multi-address Service on different nodes, as long as there are enough nodes. */
export class Distribution implements PreferredOwners {
  readonly #inputs: DistributionInputs
  readonly #services: readonly (readonly [MultiAddressService, Owners])[]
  readonly #preferred: ReadonlyMap<string, PreferredOwner>
  readonly #without = new Map<string, PreferredOwners>()

  /** @param before the previous distribution, whose unchanged parts are reused */
  constructor(inputs: DistributionInputs, before?: Distribution) {
    this.#inputs = inputs
    const former = before ? before.#reusableServices(inputs) : []
    const byAddress = new Map(former.map(service => [service.addresses[0], service]))
    const loads = inputs.isEven ? new Map<string, number>() : undefined
    /** When balancing, a Service depends on all earlier Services, so reuse stops at the first change. */
    let isSame = true
    this.#services = inputs.services.map((elections, i) => {
      const known = loads ? former[i] : byAddress.get(elections[0]?.address)
      const service = this.#serviceOf(elections, loads && !isSame ? undefined : known, loads)
      isSame &&= service === known
      for (const node of service.baseline.values()) loads?.set(node, (loads.get(node) ?? 0) + 1)
      return [service, this.#ownersOf(service)]
    })
    this.#preferred = preferredOwnersFrom(this.#services.map(([, owners]) => owners))
  }

  #reusableServices({ known, isEven }: DistributionInputs): readonly MultiAddressService[] {
    const isSame = known === this.#inputs.known && isEven === this.#inputs.isEven
    return isSame ? this.#services.map(([service]) => service) : []
  }

  #serviceOf(
    elections: readonly Election[],
    before: MultiAddressService | undefined,
    loads: ReadonlyMap<string, number> | undefined,
  ): MultiAddressService {
    const addresses = [...new Set(elections.map(({ address }) => address))]
    const groups = [...new Set(elections.map(({ group }) => group))]
    if (before && sameList(addresses, before.addresses) && sameList(groups, before.groups)) return before
    const nodes = shortest(groups.map(group => group.bestAmong(this.#inputs.known)))
    // Add the addresses one at a time, so that a new address never moves the existing ones.
    const baseline = addresses.reduce<Owners>(
      (owners, _, i) => distribute(addresses.slice(0, i + 1), nodes, [owners], loads),
      new Map(),
    )
    return { addresses, groups, baseline }
  }

  #ownersOf({ addresses, groups, baseline }: MultiAddressService, failed?: string): Owners {
    const candidateSets = groups.map(({ electorate }) => electorate)
    const nodes = shortest(
      candidateSets.map(candidates =>
        failed === undefined ? candidates.best : candidates.bestWithout(failed),
      ),
    )
    const present = (owners: Owners | undefined, isPresent: (node: string) => boolean): Owners =>
      new Map(
        addresses.flatMap(address => {
          const node = owners?.get(address)
          return node !== undefined && node !== failed && isPresent(node) ? [[address, node]] : []
        }),
      )
    const sticky = present(this.#inputs.incumbents, node => groups.some(group => group.retains(node)))
    return distribute(addresses, nodes, [sticky, present(baseline, node => nodes.includes(node))])
  }

  get(address: string): PreferredOwner | undefined {
    return this.#preferred.get(address)
  }

  without(node: string): PreferredOwners {
    let preferredOwners = this.#without.get(node)
    if (!preferredOwners) {
      const affected = this.#services.filter(([, owners]) => [...owners.values()].includes(node))
      const others = preferredOwnersFrom(affected.map(([service]) => this.#ownersOf(service, node)))
      preferredOwners = { get: address => others.get(address) ?? this.#preferred.get(address) }
      this.#without.set(node, preferredOwners)
    }
    return preferredOwners
  }
}

/** If several maps contain an address, the first map wins. */
const preferredOwnersFrom = (lists: readonly Owners[]): ReadonlyMap<string, PreferredOwner> =>
  new Map(
    lists
      .toReversed()
      .flatMap(owners =>
        Array.from(owners, ([address, node]): [string, PreferredOwner] => [address, { node, isFinal: true }]),
      ),
  )

/** The shortest non-empty list. Using one list for both families keeps dual-stack pairs on the same node. */
function shortest(lists: readonly (readonly string[])[]): readonly string[] {
  const [first = [], ...others] = lists.filter(nodes => nodes.length > 0)
  return others.reduce((best, nodes) => (nodes.length < best.length ? nodes : best), first)
}
