import type { Assignment } from '../allocation/assignment.ts'
import type { Service } from '../resources/service.ts'
import type { VipFacts } from '../vip-facts.ts'
import type { BgpPolicy } from './bgp/policy.ts'
import type { Layer2Ad } from './layer2/node-matcher.ts'
import type { SilenceReason } from './node-verdict.ts'

/** The entry of a program's address list behind a VIP. */
export interface VipEntry {
  readonly key: string
  readonly data: unknown
}

/** The nodes on which the backend of a VIP runs. */
interface Backends {
  /** The only eligible nodes. Absent: no such restriction. */
  readonly locals?: ReadonlySet<string> | undefined
  /** Those of `locals` that are only a fallback, because their endpoints terminate or wait for kube-proxy. */
  readonly terminating?: ReadonlySet<string> | undefined
}

/** How VIPs should be announced on layer 2. */
export interface Layer2Spec extends Backends {
  /** These select and rank nodes by their labels, so that a change of a node changes no specification. */
  readonly ads: readonly Layer2Ad[]
  /** Why no node may announce the VIPs. */
  readonly refused?: SilenceReason | undefined
}

/** How VIPs should be announced by BGP. */
export interface BgpSpec extends Backends {
  readonly policy: BgpPolicy
  /** At least one endpoint can serve. */
  readonly serving: boolean
}

/**
 * The input of the engine for one Service, or for one address of a list. MetalLB's resources and address lists both compile to it.
 * Immutable: a change replaces it.
 */
export interface VipSpec extends VipFacts {
  /** `namespace/name`. It breaks ties, and is the same on all nodes and in all versions. */
  readonly id: string
  /** Absent for an address of a list. */
  readonly service?: Service
  /** Absent for a Service. */
  readonly entry?: VipEntry
  /** A hash of the entry, by which a newer list outdates it. */
  readonly entryHash?: string | undefined
  /** The IPs, or the reason for none. */
  readonly assignment: Assignment
  /** False if the assignment names a pool that does not exist. */
  readonly pooled: boolean
  readonly layer2?: Layer2Spec | undefined
  readonly bgp?: BgpSpec | undefined
  /** `namespace/name` of the group whose VIPs have one owner. */
  readonly syncGroup?: string | undefined
}

/** By `id`. The engine finds the changes of a `VersionedMap` without comparing all specifications. */
export type VipSpecs = ReadonlyMap<string, VipSpec>
