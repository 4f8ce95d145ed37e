import type { LabelMap } from '@carillon/model'
import type { AddressLike } from '@carillon/runtime/unstable'

/** Options that may be passed as `undefined`, even under `exactOptionalPropertyTypes`. */
export type Optional<Options> = { readonly [Name in keyof Options]?: Options[Name] | undefined }

/**
 * A health check: an `http:`, `https:` or `tcp:` URL, or a function. The function fails if it returns `false`, throws, or
 * outlasts its signal.
 */
export type HealthCheck =
  | string
  | ((signal: AbortSignal) => boolean | Promise<boolean>)
  | ((signal: AbortSignal) => void | Promise<void>)

/** A Kubernetes label selector. */
export type NodeSelector = Optional<{
  matchLabels: LabelMap
  matchExpressions: readonly { key: string; operator: string; values?: readonly string[] | undefined }[]
}>

/** How an address is announced by ARP, NDP and custom announcers that run on one node. */
export type Layer2Announcing = Optional<{
  /** @default all interfaces */
  interfaces: readonly string[]
}>

/** How an address is announced by BGP. */
export type BgpAnnouncing = Optional<{
  /** Such as `65000:1`, `large:65000:1:2` or `no-export`. */
  communities: readonly string[]
  /** LOCAL_PREF, for peers in the same AS. */
  localPref: number
  /** AS path prepending: how many extra times, from 1 to 10, routers in another AS see the local AS. */
  asPathPrepend: number
  /** Routers send all traffic to the elected owner, instead of to every healthy node. Needs `rankRoutes`, and ARP or NDP for the election. */
  singleOwner: boolean
  /** The peers, by `name`. @default all peers */
  peers: readonly string[]
}>

/** A virtual IP (VIP), with the rules for its election. Every node must be given the same addresses. */
export interface VirtualAddress<Data = unknown> {
  /** An IPv4 or IPv6 address. For several with the same owner, such as a dual-stack pair, give `key` and `addresses` instead. */
  readonly address: string
  /** Identifies the address in events and queries. @default the address */
  readonly key?: string | undefined
  /** Passed to custom announcers. Replace the value to change it, which repeats the claim. */
  readonly data?: Data | undefined
  /**
   * The only nodes that may announce the address: names in any order, and with repeats. With an empty list, the key keeps its
   * address, and no node announces it.
   * @default all nodes
   */
  readonly nodes?: readonly string[] | undefined
  /**
   * The eligible nodes: labels that must match, or a label selector. Labels come from `setNodes`; every node has
   * `kubernetes.io/hostname`.
   * @default all nodes
   */
  readonly nodeSelector?: LabelMap | NodeSelector | undefined
  /** Node names, highest priority first. */
  readonly preferredNodes?: readonly string[] | undefined
  /** Runs on every node. A node whose check fails hands the address over. If the check fails everywhere, the last healthy owner keeps it. */
  readonly healthCheck?: HealthCheck | undefined
  /** A node whose `healthCheck` fails does not hold or announce the address, even if no other node can. @default false */
  readonly strictHealthCheck?: boolean | undefined
  /** `false` disables ARP and NDP for this address. */
  readonly layer2?: Layer2Announcing | false | undefined
  /** `false` disables BGP for this address. */
  readonly bgp?: BgpAnnouncing | false | undefined
}

/** Several VIPs that always have the same owner, such as an IPv4 and an IPv6 address. */
export interface VirtualAddressGroup<Data = unknown> extends Omit<VirtualAddress<Data>, 'address'> {
  readonly key: string
  /** Instead of `address`: several IPs that always have the same owner, such as a dual-stack pair. The entry then needs a `key`. */
  readonly addresses: readonly string[]
}

/** An entry of `setAddresses`. */
export type AddressEntry<Data = unknown> = VirtualAddress<Data> | VirtualAddressGroup<Data>

/** What `setAddresses` accepts: an entry, or only its IP. Each IP is text, or an `Address4` or `Address6` of `ip-address`. */
export type AddressInput<Data = unknown> =
  | AddressLike
  | (Omit<VirtualAddress<Data>, 'address'> & { readonly address: AddressLike })
  | (Omit<VirtualAddressGroup<Data>, 'addresses'> & { readonly addresses: readonly AddressLike[] })

/** Options of `setAddresses`. */
export interface ListOptions {
  /**
   * An integer that grows with each version of the list, such as a Kubernetes `resourceVersion`. A node with an older list
   * releases the entries that a newer list has deleted or changed. A revision from `followInformer` is compared for each informer.
   * @default none: an address is announced for as long as any node lists it
   */
  readonly revision?: number | bigint | string | undefined
}

/** A node with labels, for `nodeSelector`: a plain object, or a Kubernetes Node. */
export type NodeDescription =
  | { readonly name: string; readonly labels?: LabelMap | undefined; readonly address?: string | undefined }
  | Optional<{
      metadata: Optional<{ name: string; labels: LabelMap }>
      status: Optional<{ addresses: readonly { type: string; address: string }[] }>
    }>

/** An entry of `setAddresses` that is invalid. The last valid entry of its key stays active, if there is one. */
export interface InvalidAddress {
  readonly key: string
  /** The invalid field, such as `address` or `bgp.communities`; empty for the entry as a whole. */
  readonly field: string
  readonly message: string
}
