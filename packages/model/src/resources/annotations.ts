/** An annotation that Carillon recognizes. */
interface Annotation {
  /** The description in the reference documentation. */
  readonly about: string
  /**
   * Whether the election reads the annotation directly from the object. Such annotations are part of the election
   * config that hosts compare. False for annotations that only act through the allocation or the parsed pools.
   */
  readonly decides: boolean
  /** The value is `true` or `false`. */
  readonly isSwitch?: true
  /** Carillon writes the annotation itself. */
  readonly isWritten?: true
}

/**
 * All annotations that Carillon reads, by kind and name. The spell check of manifests, the election config and the
 * reference documentation are derived from this table.
 */
export const annotations = {
  Service: {
    'metallb.io/loadBalancerIPs': {
      about:
        'Comma-separated IPs to request: one per address family, or as many as `carillon.io/addresses` specifies.',
      decides: false,
    },
    'metallb.io/address-pool': { about: 'The IPAddressPool to allocate from.', decides: false },
    'metallb.io/allow-shared-ip': {
      about: 'Sharing key. Services with the same key can share an IP if their ports differ.',
      decides: true,
    },
    'metallb.io/ip-allocated-from-pool': {
      about: "The pool that the Service's IPs were allocated from, or that it is waiting for.",
      decides: false,
      isWritten: true,
    },
    'carillon.io/addresses': {
      about: 'The number of IPs per address family, from 1 to 32. They are placed on different nodes.',
      decides: false,
    },
    'carillon.io/sync-group': {
      about:
        'The name of a sync group. On layer 2, the IPs of all Services in the namespace with this name have one owner.',
      decides: true,
    },
    'carillon.io/sync-group-name': {
      about:
        'Replaces the name in `carillon.io/sync-group` on hosts, once all speakers support it. `--print-manifests` writes it.',
      decides: false,
    },
    'carillon.io/check-node-ports': {
      about:
        "Health-checks the Service's node ports. The IP fails over from a node that refuses connections.",
      decides: false,
      isSwitch: true,
    },
    'carillon.io/direct-return': {
      about:
        'Enables direct server return (DSR): connections survive a failover, and the client source IP is preserved.',
      decides: false,
      isSwitch: true,
    },
    'carillon.io/egress': {
      about: "Uses the Service's IP as the source IP of its Pods' outbound connections (SNAT).",
      decides: false,
      isSwitch: true,
    },
    'carillon.io/former-addresses': {
      about: 'The IPs that the Service held before it lost them. It gets them back if they are still free.',
      decides: false,
      isWritten: true,
    },
  },
  IPAddressPool: {
    'carillon.io/addresses-from': {
      about: "The external source that allocates the pool's IPs: `ipam` or `dhcp`.",
      decides: false,
    },
    'carillon.io/ipam-vrf': {
      about: "The NetBox VRF or phpIPAM section that contains the pool's prefixes.",
      decides: false,
    },
    'carillon.io/ipam-tenant': { about: "The tenant of the pool's IPAM records.", decides: false },
    'carillon.io/ipam-fields': {
      about: 'Extra fields for the IPAM records, as a JSON object: `{"role": "vip"}`.',
      decides: false,
    },
    'carillon.io/prefix-of': {
      about:
        "The interface that supplies a dynamic IPv6 prefix, such as `eth0`. The pool's IPv6 ranges then specify only the host part, such as `::1:0/112`.",
      decides: false,
    },
    'carillon.io/reserved': {
      about: 'Reserves IPs for specific Services: `192.0.2.1=shop/web`.',
      decides: false,
    },
  },
  BGPAdvertisement: {
    'carillon.io/bgp-as-path-prepend': {
      about:
        'AS path prepending: how many extra times, from 0 to 10, eBGP peers see the local AS. Routers prefer the shorter path.',
      decides: false,
    },
  },
  BGPPeer: {
    'carillon.io/bgp-passive': {
      about: 'Passive mode: nodes wait for the router to connect instead of connecting to it.',
      decides: false,
      isSwitch: true,
    },
    'carillon.io/bgp-ttl-security': {
      about:
        'The maximum number of hops to the router. Packets from farther away are dropped (GTSM, RFC 5082).',
      decides: false,
    },
  },
} as const satisfies Readonly<Record<string, Readonly<Record<string, Annotation>>>>

type Table = typeof annotations

/** The annotation names of these kinds. Constants that repeat a name must satisfy this type. */
export type AnnotationName<Kind extends keyof Table = keyof Table> = Kind extends keyof Table
  ? keyof Table[Kind]
  : never

type OfServices = typeof annotations.Service

/** The boolean annotations of Services. */
type Switch = {
  [Name in keyof OfServices]: OfServices[Name] extends { readonly isSwitch: true } ? Name : never
}[keyof OfServices]

/** The names of a kind's annotations for which a property is true. */
export const annotationsWith = (
  kind: keyof typeof annotations,
  has: 'isSwitch' | 'decides',
): ReadonlySet<string> =>
  new Set(
    Object.entries<Annotation>(annotations[kind]).flatMap(([name, annotation]) =>
      annotation[has] ? name : [],
    ),
  )

/** The domains of all annotations. */
export const annotationDomains: ReadonlySet<string> = new Set(
  Object.values(annotations)
    .flatMap(table => Object.keys(table))
    .map(name => name.slice(0, name.indexOf('/'))),
)

/** The value of a boolean Service annotation. Undefined if it is absent or invalid. */
export function switchOf(
  { metadata }: { readonly metadata: { readonly annotations: Readonly<Record<string, string>> } },
  name: Switch,
): boolean | undefined {
  const value = metadata.annotations[name]
  return value === 'true' ? true : value === 'false' ? false : undefined
}
