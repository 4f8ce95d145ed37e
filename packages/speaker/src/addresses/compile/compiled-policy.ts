import type { AddressRange, BgpAd, L2Ad } from '@carillon/model'
import {
  BgpPolicy,
  type BgpSpec,
  type Layer2Spec,
  layer2AdOf,
  type PeerSet,
  type VipSpec,
} from '@carillon/model/unstable'
import { parseGenerated } from '../../config-errors.ts'
import {
  type AddressPolicy,
  digestOf,
  hasPreference,
  poolResources,
  sharedPoolName,
} from '../address-resources.ts'
import type { ListedAddress } from '../listed-addresses.ts'

/** An `AddressPolicy` for the engine. All its addresses share it. */
export interface CompiledPolicy {
  readonly source: AddressPolicy
  readonly l2Ad: L2Ad | undefined
  readonly bgpAd: BgpAd | undefined
  readonly layer2: Layer2Spec | undefined
  readonly bgp: BgpSpec | undefined
  /** Addresses with the same digest share a pool. Undefined with preferred nodes: each address then has its own. */
  readonly digest: string | undefined
  /** The hostname labels of the preferred nodes. */
  readonly preferredHosts: readonly string[]
  readonly warnings: readonly string[]
}

/** An address as a member of its pool. It keeps its identity while its policy does. */
export interface PoolMember extends AddressRange {
  readonly address: string
  readonly policy: CompiledPolicy
}

/** The specification of an address of a list. */
export interface ListedSpec extends VipSpec {
  readonly listed: ListedAddress
  readonly member: PoolMember
}

/** What a policy is compiled for. */
export interface PolicyContext {
  /** The hostname label of each node, if it differs from the name. */
  readonly hostnames: ReadonlyMap<string, string>
  readonly peers: PeerSet
  readonly peerNames: ReadonlySet<string>
}

/**
 * Compiles a valid policy with the parser of MetalLB's resources, so that its selectors mean exactly what they mean to a peer that
 * fetches them as advertisements.
 *
 * @param sample one of its addresses
 */
export function compilePolicy(
  source: AddressPolicy,
  sample: string,
  { hostnames, peers, peerNames }: PolicyContext,
): CompiledPolicy {
  const { config, problems } = parseGenerated(
    poolResources(sharedPoolName('', true), [sample], source, { hostnames }),
  )
  const [pool] = config.pools
  const [l2Ad] = pool?.l2Advertisements ?? []
  const [bgpAd] = pool?.bgpAdvertisements ?? []
  const unknownPeers = (source.bgp?.peers ?? []).filter(name => !peerNames.has(name))
  return {
    source,
    l2Ad,
    bgpAd,
    layer2: l2Ad && { ads: [layer2AdOf(l2Ad)] },
    bgp: pool && bgpAd && { policy: new BgpPolicy([bgpAd], [bgpAd], pool, peers), serving: true },
    digest: hasPreference(source) ? undefined : digestOf(source),
    preferredHosts: (source.preferredNodes ?? []).map(node => hostnames.get(node) ?? node),
    warnings: [
      // The parser has not seen the BGP peers.
      ...problems.filter(({ code }) => code !== 'missingObject').map(({ message }) => message),
      ...unknownPeers.map(name => `bgp.peers names "${name}", but this node has no BGP peer of that name`),
    ],
  }
}
