import type { ManifestTranslation } from '@carillon/core'
import { Allocator, type Problem, type Service, type Snapshot } from '@carillon/model'
import {
  addressCountOf,
  automaticPoolsOf,
  examine,
  ipv6LimitMessage,
  isGenerated,
  maxLocalIpv6Vips,
  serviceKey,
} from '@carillon/model/unstable'
import { definedFields, sameList } from '@carillon/runtime/unstable'

/** The result of `ServiceLimit.admit`. */
export interface AdmittedServices {
  readonly services: readonly Service[]
  /** An error for each Service past the limit. */
  readonly refusals: readonly Problem[]
}

/** The VIPs by `namespace/name`. */
type Vips = ReadonlyMap<string, readonly string[]>

const isIpv6 = (text: string): boolean => text.includes(':')

const allIpv6In = (vips: Vips): ReadonlySet<string> => new Set([...vips.values()].flat().filter(isIpv6))

/** Spares most hosts a second allocation. */
function mayExceedLimit({ pools, services }: Snapshot): boolean {
  if (!pools.some(({ spec }) => spec.addresses.some(isIpv6))) return false
  return services.reduce((sum, service) => sum + addressCountOf(service).count, 0) > maxLocalIpv6Vips
}

const refusalOf = ({ metadata: { namespace, name } }: Service): Problem => ({
  severity: 'error',
  kind: 'Service',
  namespace,
  name,
  field: '',
  message: `is refused, because ${ipv6LimitMessage}`,
  code: 'badValue',
})

/**
 * Refuses the Services past the limit of IPv6 VIPs, for a host that accepts its VIPs locally.
 *
 * A refused Service is treated as an invalid object: the last version stays if it has a VIP, and otherwise the snapshot lacks the Service.
 * Hosts with different histories may admit different Services, and a VIP then goes to a host that has its Service.
 */
export class ServiceLimit implements ManifestTranslation {
  readonly kinds: readonly never[] = []
  readonly #loadBalancerClass: string | undefined
  #last: { readonly from: Snapshot; readonly to: Snapshot } | undefined

  constructor(loadBalancerClass: string | undefined) {
    this.#loadBalancerClass = loadBalancerClass
  }

  translate(from: Snapshot): Snapshot {
    if (this.#last?.from === from) return this.#last.to
    const before = this.#last?.to
    const { services, refusals } = this.admit(from, before)
    const stable = before && sameList(before.services, services) ? before.services : services
    const to =
      refusals.length === 0 ? from : { ...from, services: stable, problems: [...from.problems, ...refusals] }
    this.#last = { from, to }
    return to
  }

  /** @param before the snapshot that the host serves */
  admit(snapshot: Snapshot, before?: Snapshot): AdmittedServices {
    const { services } = snapshot
    if (!mayExceedLimit(snapshot)) return { services, refusals: [] }
    const wanted = this.#vipsOf(snapshot)
    if (allIpv6In(wanted).size <= maxLocalIpv6Vips) return { services, refusals: [] }

    const served: Vips = before ? this.#vipsOf(before) : new Map()
    const refused = pastLimit(services, wanted, served)
    const withVips = before?.services.filter(service => served.get(serviceKey(service))?.length)
    const lastVersions = new Map(withVips?.map(service => [serviceKey(service), service]))
    return {
      services: services.flatMap(service =>
        refused.has(service) ? (lastVersions.get(serviceKey(service)) ?? []) : service,
      ),
      refusals: Array.from(refused, refusalOf),
    }
  }

  #vipsOf(snapshot: Snapshot): Vips {
    const { services, namespaces, pools } = snapshot
    const { config, nodeAddresses } = examine(snapshot)
    const classes = definedFields({ loadBalancerClass: this.#loadBalancerClass })
    const input = { services, namespaces, config, nodeAddresses, automaticPools: automaticPoolsOf(pools) }
    const allocation = new Allocator({ standalone: true, ...classes }).update(input)
    return new Map(Array.from(allocation.services, ([key, { addresses }]) => [key, addresses]))
  }
}

/** Admits the VIPs that are being served, then those of the host's own list, and then the Services in their order. */
function pastLimit(services: readonly Service[], wanted: Vips, served: Vips): ReadonlySet<Service> {
  const wantedBy = (service: Service): readonly string[] =>
    wanted.get(serviceKey(service))?.filter(isIpv6) ?? []
  const servedBy = (service: Service): readonly string[] =>
    served.get(serviceKey(service))?.filter(isIpv6) ?? []
  const allServed = allIpv6In(served)
  const grows = (service: Service): boolean => wantedBy(service).length > servedBy(service).length
  const keepsVips = (service: Service): boolean => !grows(service)
  const hasServedVips = (service: Service): boolean => wantedBy(service).every(vip => allServed.has(vip))

  // Services may share a VIP.
  const admitted = new Set(services.filter(keepsVips).flatMap(wantedBy))
  const growing = services.filter(grows)
  // A growing Service keeps its room, because its last version stays if it is refused.
  let reserved = growing.flatMap(servedBy).length
  const refused = new Set<Service>()
  for (const service of new Set([
    ...growing.filter(hasServedVips),
    ...growing.filter(isGenerated),
    ...growing,
  ])) {
    const added = wantedBy(service).filter(vip => !admitted.has(vip))
    const own = servedBy(service).length
    const exceedsLimit = admitted.size + reserved - own + added.length > maxLocalIpv6Vips
    if (added.length > 0 && exceedsLimit) {
      refused.add(service)
      continue
    }
    reserved -= own
    for (const vip of added) admitted.add(vip)
  }
  return refused
}
