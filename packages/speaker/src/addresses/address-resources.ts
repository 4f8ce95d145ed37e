import { createHash } from 'node:crypto'
import type { LabelMap } from '@carillon/model'
import { entryLabel, withFacts } from '@carillon/model/unstable'
import { formatAddress, maskAddress, parseAddress } from '@carillon/runtime'
import type { BgpAnnouncing, Layer2Announcing, NodeSelector } from '../virtual-address.ts'

/** Which nodes announce an address, and how. */
export interface AddressPolicy {
  readonly nodeSelector?: NodeSelector
  readonly preferredNodes?: readonly string[]
  /** Absent: not announced on layer 2. */
  readonly layer2?: Layer2Announcing
  /** Absent: not announced by BGP. `prefixLength` announces the enclosing prefix instead of a host route. */
  readonly bgp?: BgpAnnouncing & { readonly prefixLength?: number }
}

/** An address in canonical text. `name` is a DNS label from `addressNames`. */
export interface NamedAddress {
  readonly address: string
  readonly name: string
  readonly policy: AddressPolicy
  /** Addresses with the same sync group have one owner. */
  readonly syncGroup?: string | undefined
  /** Replaces `syncGroup` once all speakers support it. */
  readonly syncGroupName?: string | undefined
  /** See `VipFacts`. */
  readonly impliedLayer2?: boolean | undefined
  /** See `entryLabel`. */
  readonly entryHash?: string | undefined
}

const poolPrefix = 'host-addresses'

/** Selects the nodes with these host names. */
export const hostsSelector = (names: readonly string[]): NodeSelector => ({
  matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: names.toSorted() }],
})

/** An address with preferred nodes has a pool of its own. */
export const ownPoolName = (name: string): string => `${poolPrefix}-${name}`

/** @param isUniform all addresses without preferred nodes have the same policy */
export const sharedPoolName = (policyDigest: string, isUniform: boolean): string =>
  isUniform ? poolPrefix : `${poolPrefix}-${policyDigest}`

/** The name of the Service that stands for an address. */
export const serviceNameOf = (name: string): string => `address-${name}`

/**
 * A name for each address, such as `fd00-5-1`. Uses all 16 bytes in hex if the name would be ambiguous (fd00::5:1 and
 * fd00:5::1) or end with "-".
 */
export function addressNames(addresses: readonly string[]): readonly string[] {
  const names = addresses.map(shortNameOf)
  const counts = new Map<string, number>()
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1)
  return addresses.map((address, i) => nameOf(address, counts.get(names[i] as string) !== 1))
}

export const shortNameOf = (address: string): string => address.replace(/[.:]+/g, '-')

/** See `addressNames`. */
export function nameOf(address: string, isAmbiguous: boolean): string {
  const name = shortNameOf(address)
  return isAmbiguous || name.endsWith('-') ? Buffer.from(parseAddress(address)).toString('hex') : name
}

/**
 * Expresses plain addresses as MetalLB resources, for `--address`: a Service for each address, and a pool with advertisements for
 * each policy. `ListItems` writes the same objects for the peers of a speaker with an address list.
 *
 * Speakers compare a hash of these objects, so their names and layer 2 fields must stay the same across versions.
 */
export function addressResources(addresses: readonly NamedAddress[]): readonly object[] {
  const pools = [...poolsOf(addresses)].flatMap(([name, members]) =>
    poolResources(
      name,
      members.map(({ address }) => address),
      members[0].policy,
    ),
  )
  const services = addresses.map(named =>
    withFacts(serviceResource(named), {
      origin: 'host',
      singleOwner: named.policy.bgp?.singleOwner,
      impliedLayer2: named.impliedLayer2,
    }),
  )
  return [...pools.map(object => withFacts(object, { origin: 'host' })), ...services]
}

/** The Service that stands for an address, as a manifest has it. */
interface GeneratedService {
  readonly apiVersion: 'v1'
  readonly kind: 'Service'
  readonly metadata: { readonly name: string; readonly labels?: LabelMap; readonly annotations: LabelMap }
  readonly spec: { readonly type: 'LoadBalancer' }
}

/** The addresses that share a pool. */
export type PoolMembers<Member> = [Member, ...Member[]]

/** Groups addresses into pools, by name. */
export function poolsOf<Member extends NamedAddress>(
  addresses: readonly Member[],
): ReadonlyMap<string, PoolMembers<Member>> {
  const pools = new Map<string, PoolMembers<Member>>()
  // Pools with preferred nodes come last.
  const ordered = addresses.toSorted(
    (a, b) => Number(hasPreference(a.policy)) - Number(hasPreference(b.policy)),
  )
  const shared = [...new Set(addresses.map(({ policy }) => policy))].filter(policy => !hasPreference(policy))
  const digests = new Map(shared.map(policy => [policy, digestOf(policy)]))
  const isUniform = new Set(digests.values()).size < 2
  for (const member of ordered) {
    const { name, policy } = member
    const digest = digests.get(policy)
    const poolName = digest === undefined ? ownPoolName(name) : sharedPoolName(digest, isUniform)
    const pool = pools.get(poolName)
    if (pool) pool.push(member)
    else pools.set(poolName, [member])
  }
  return pools
}

export const serviceResource = ({
  address,
  name,
  syncGroup,
  syncGroupName,
  entryHash,
}: Omit<NamedAddress, 'policy'>): GeneratedService => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: {
    name: serviceNameOf(name),
    ...(entryHash !== undefined && { labels: { [entryLabel]: entryHash } }),
    annotations: {
      'metallb.io/loadBalancerIPs': address,
      ...(syncGroup !== undefined && { 'carillon.io/sync-group': syncGroup }),
      ...(syncGroupName !== undefined && { 'carillon.io/sync-group-name': syncGroupName }),
    },
  },
  spec: { type: 'LoadBalancer' },
})

export const hasPreference = ({ preferredNodes = [] }: AddressPolicy): boolean => preferredNodes.length > 0

/** JSON with sorted keys, so that the order in which a program writes fields does not matter. */
const textOf = (object: object): string =>
  JSON.stringify(object, (_, value: unknown) =>
    value && typeof value === 'object' && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  )

export const digestOf = (object: object): string =>
  createHash('sha256').update(textOf(object)).digest('hex').slice(0, 16)

/** Lists consecutive IPv4 addresses as one range. Parsing joins them too, but at a far higher cost. */
function joinedRanges(addresses: readonly string[]): readonly string[] {
  const ranges: string[] = []
  let first: string | undefined
  for (const [i, address] of addresses.entries()) {
    const at = address.lastIndexOf('.') + 1
    first ??= address
    if (at > 0 && addresses[i + 1] === address.slice(0, at) + (Number(address.slice(at)) + 1)) continue
    ranges.push(`${first}-${address}`)
    first = undefined
  }
  return ranges
}

interface PoolOptions {
  /** The hostname label of each node, if it differs from the name. */
  readonly hostnames?: ReadonlyMap<string, string>
  readonly joinsRanges?: boolean
}

/** A pool of these addresses, and its advertisements. */
export function poolResources(
  name: string,
  addresses: readonly string[],
  policy: AddressPolicy,
  { hostnames, joinsRanges }: PoolOptions = {},
): readonly object[] {
  const { nodeSelector, preferredNodes = [], layer2, bgp } = policy
  const { prefixLength, singleOwner: _, ...attributes } = bgp ?? {}
  const resource = (kind: string, spec: object): object => ({
    apiVersion: 'metallb.io/v1beta1',
    metadata: { name },
    kind,
    spec,
  })
  const rangeOf = (address: string): string =>
    prefixLength === undefined
      ? `${address}-${address}`
      : `${formatAddress(maskAddress(parseAddress(address), prefixLength))}/${prefixLength}`
  const ranges =
    joinsRanges && prefixLength === undefined ? joinedRanges(addresses) : [...new Set(addresses.map(rangeOf))]
  const selection = { ipAddressPools: [name], ...(nodeSelector && { nodeSelectors: [nodeSelector] }) }
  const preferredNodeSelectors = preferredNodes.map((node, place) => ({
    weight: Math.max(1, 100 - 10 * place),
    preference: { matchLabels: { 'kubernetes.io/hostname': hostnames?.get(node) ?? node } },
  }))
  const aggregation = addresses[0]?.includes(':') ? 'aggregationLengthV6' : 'aggregationLength'
  return [
    resource('IPAddressPool', { addresses: ranges, autoAssign: false }),
    layer2 &&
      resource('L2Advertisement', {
        ...selection,
        ...layer2,
        ...(hasPreference(policy) && { preferredNodeSelectors }),
      }),
    bgp &&
      resource('BGPAdvertisement', {
        ...selection,
        ...attributes,
        ...(prefixLength !== undefined && { [aggregation]: prefixLength }),
      }),
  ].flatMap(object => object ?? [])
}
