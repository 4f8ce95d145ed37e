import type { Config } from '../config/config.ts'
import type { NodeAddresses, UsedAddresses } from '../node-addresses.ts'
import type { Prefixes } from '../prefixes.ts'
import type { Namespace } from '../resources/namespace.ts'
import type { Service } from '../resources/service.ts'
import type { FetchedAddresses } from './fetched-addresses.ts'

/** The input of an allocation. Unchanged values must be the same objects; Services have distinct names. */
export interface AllocatorInput {
  readonly services: readonly Service[]
  readonly namespaces: readonly Namespace[]
  readonly config: Pick<Config, 'pools'>
  /** Node addresses, which are never assigned; see `nodeAddresses`. @default none */
  readonly nodeAddresses?: NodeAddresses
  /**
   * Addresses in use elsewhere. They are not assigned, but a Service that already holds one keeps it.
   * @default none
   */
  readonly usedAddresses?: UsedAddresses
  /** Addresses obtained from an IPAM or DHCP. Services keep such addresses even if this is omitted. @default none */
  readonly fetchedAddresses?: FetchedAddresses
  /** The IPv6 prefixes for pools with a dynamic prefix. @default none is known */
  readonly prefixes?: Prefixes
  /**
   * The subset of `prefixes` in which Services keep their addresses, but get no new ones. Ignored with `standalone`, where
   * the allocation must not depend on history.
   * @default none
   */
  readonly expiredPrefixes?: ReadonlySet<string>
  /**
   * @internal With `standalone`: the only pools from which a Service gets an address that it has neither requested nor reserved.
   * @default all pools
   */
  readonly automaticPools?: ReadonlySet<string>
}
