import { canonicalAddress, type Family, familyOf, tryParseAddress } from '@carillon/runtime'
import { sameList } from '@carillon/runtime/unstable'
import { annotationOf, annotationPrefix, formerAnnotation } from '../resources/annotation.ts'
import type { Service } from '../resources/service.ts'
import {
  type AddressCount,
  addressCountOf,
  addressesAnnotation,
  isFromPool,
  sharingKeyOf,
} from '../resources/service.ts'
import { invalidValue } from '../resources/value-kinds.ts'
import type { Reason } from './assignment.ts'

const nothing: readonly never[] = []

/** A parsed Service: everything that does not depend on the pools or on other Services. */
export interface ServiceRequest {
  /** Set if Carillon does not manage the Service. */
  readonly ignored: Reason | undefined
  readonly families: Families
  readonly requested: Request
  readonly addressCount: AddressCount
  readonly sharing: Sharing
  /** The addresses in its status, canonical and distinct. */
  readonly status: readonly string[]
  /** The addresses that the Service held earlier. Only set if its status has no addresses. */
  readonly former: readonly string[]
  /** The addresses that did not come from a pool. They are not assigned to other Services. */
  readonly others: ExternalAddresses
}

/** The addresses of a Service that did not come from a pool. */
export interface ExternalAddresses {
  /** `spec.externalIPs`. A Service with different ports may request the same address. */
  readonly external: readonly string[]
  /** The status addresses that another load balancer assigned and announces. */
  readonly announced: readonly string[]
}

const noExternalAddresses: ExternalAddresses = { external: nothing, announced: nothing }

/** Not used in standalone mode, where `externalIPs` have no effect and there is no other load balancer. */
function externalAddressesOf(
  service: Service,
  status: readonly string[],
  ignored: Reason | undefined,
): ExternalAddresses {
  const { externalIPs = nothing } = service.spec
  const announced = isFromPool(service) || ignored?.code === 'notLoadBalancer' ? nothing : status
  if (announced.length + externalIPs.length === 0) return noExternalAddresses
  return { external: externalIPs.flatMap(ip => canonicalAddress(ip) ?? []), announced }
}

/** Parses a Service once per object, so that allocation need not parse it again. */
export function parseServiceRequest(
  service: Service,
  options: ClassOptions,
  standalone: boolean,
): ServiceRequest {
  const addressCount = addressCountOf(service)
  const request = requestOf(service, addressCount.count)
  const { ingress } = service.status.loadBalancer
  const status =
    ingress.length === 0
      ? nothing
      : ingress.map(({ ip }) => canonicalAddress(ip)).filter(address => address !== undefined)
  // Without Kubernetes, addresses follow from the manifests alone.
  const ignored = notOurs(service, options)
  const former = standalone || status.length > 0 ? undefined : service.metadata.annotations[formerAnnotation]
  return {
    ignored,
    families: familiesOf(service, request, standalone),
    requested: request,
    addressCount,
    sharing: sharingOf(service),
    status: status.length > 1 ? [...new Set(status)] : status,
    former: former?.split(',').flatMap(text => canonicalAddress(text.trim()) ?? []) ?? nothing,
    others: standalone ? noExternalAddresses : externalAddressesOf(service, status, ignored),
  }
}

/** The pool and addresses that a Service requests. */
export interface Request {
  /** The requested addresses: canonical, distinct and in request order. If empty, any address is acceptable. */
  readonly addresses: readonly string[]
  /** Name of the requested pool. */
  readonly pool?: string
  /** Why the request is malformed, including the valid form. */
  readonly malformed?: string
}

const anyAddress: Request = { addresses: nothing }

const field = `${annotationPrefix}loadBalancerIPs`

function readAddresses(
  texts: readonly string[],
  where: string,
  count: number,
): Pick<Request, 'addresses' | 'malformed'> {
  const addresses: string[] = []
  for (const text of texts) {
    const address = canonicalAddress(text)
    if (address === undefined)
      return { addresses: [], malformed: `${where}: ${invalidValue('address', text)}` }
    addresses.push(address)
  }
  for (const family of [4, 6]) {
    const same = addresses.filter(address => familyOf(address) === family)
    if (same.length > count)
      return {
        addresses: [],
        malformed: `${where} asks for ${same.length} IPv${family} addresses, ${same.join(' and ')}: a Service can have ${count === 1 ? 'one' : count} of each family, or as many as its annotation ${addressesAnnotation} says`,
      }
  }
  return { addresses: [...new Set(addresses)] }
}

/** Reads the requested pool and addresses of a Service; errors are in `malformed`. */
function requestOf({ metadata, spec }: Service, count: number): Request {
  const pool = annotationOf(metadata.annotations, 'address-pool')
  const list = annotationOf(metadata.annotations, 'loadBalancerIPs')
  const single = spec.loadBalancerIP
  const requestedPool = pool ? { pool } : {}
  if (list && single) {
    return {
      addresses: [],
      malformed: `both spec.loadBalancerIP and the annotation ${field} ask for addresses: keep the annotation and remove spec.loadBalancerIP`,
      ...requestedPool,
    }
  }
  if (list)
    return {
      ...readAddresses(
        list.split(',').map(text => text.trim()),
        field,
        count,
      ),
      ...requestedPool,
    }
  if (single) return { ...readAddresses([single.trim()], 'spec.loadBalancerIP', count), ...requestedPool }
  return pool ? { addresses: nothing, pool } : anyAddress
}

/**
 * The address families of a Service: `one`; `both` or nothing; `prefer`: both where possible, else one, the
 * primary first; `any`: the pool decides.
 */
export type FamilyRequest =
  | { readonly mode: 'one'; readonly family: Family }
  | { readonly mode: 'both' }
  | { readonly mode: 'prefer'; readonly primary: Family }
  | { readonly mode: 'any' }

/** The address families of a Service, or why they are unknown. */
export type Families =
  | { readonly wanted: FamilyRequest }
  | {
      readonly refused: Reason /** Whether the Service may keep its current addresses. */
      readonly keeps: boolean
    }

const fewClusterIPs = (count: number): Families => ({
  refused: {
    code: 'NotEnoughClusterIPs',
    message: `ipFamilyPolicy is RequireDualStack, but the Service has ${count === 1 ? 'one cluster IP' : `${count} cluster IPs`}: use PreferDualStack or SingleStack, or give the cluster both address families`,
  },
  keeps: false,
})

const noClusterIPs = (message: string, keeps = false): Families => ({
  refused: { code: 'NoClusterIPs', message },
  keeps,
})

const primaryOf = (service: Service): Family => (service.spec.ipFamilies[0] === 'IPv6' ? 6 : 4)

/** Families from the cluster IPs, as Kubernetes sets them. */
function fromClusterIPs(service: Service, clusterIPs: readonly string[]): Families {
  const policy = service.spec.ipFamilyPolicy
  if (policy === 'RequireDualStack' && clusterIPs.length < 2) return fewClusterIPs(clusterIPs.length)
  if (clusterIPs.includes('None')) {
    return noClusterIPs(
      'the Service is headless (clusterIP: None), so nothing would serve its address: remove clusterIP',
    )
  }
  const families = clusterIPs.map(text => tryParseAddress(text)).map(bytes => bytes && familyOf(bytes))
  const [first, second] = families
  if (families.length > 2 || families.includes(undefined) || first === second || first === undefined) {
    return noClusterIPs(
      `the cluster IPs ${clusterIPs.join(', ')} are neither one address nor one of each family: correct spec.clusterIPs`,
      true,
    )
  }
  if (second === undefined) return singleStack[first]
  if (policy !== 'PreferDualStack') return both
  return { wanted: { mode: 'prefer', primary: primaryOf(service) } }
}

const any: Families = { wanted: { mode: 'any' } }
const both: Families = { wanted: { mode: 'both' } }
const singleStack: Readonly<Record<Family, Families>> = {
  4: { wanted: { mode: 'one', family: 4 } },
  6: { wanted: { mode: 'one', family: 6 } },
}

/** Without Kubernetes there are no cluster IPs: the request in the manifest decides, then the pool. */
function fromManifest(service: Service, request: Request): Families {
  const { ipFamilies, ipFamilyPolicy: policy } = service.spec
  if (policy === 'RequireDualStack') return both
  if (
    policy === 'PreferDualStack' &&
    (ipFamilies.length > 1 || (ipFamilies.length === 0 && request.addresses.length === 0))
  ) {
    return { wanted: { mode: 'prefer', primary: primaryOf(service) } }
  }
  if (ipFamilies.length === 0) return any
  if (ipFamilies.length > 1 && policy !== 'SingleStack') return both
  return singleStack[primaryOf(service)]
}

const withoutClusterIP = noClusterIPs(
  'the Service has no cluster IP, which Kubernetes should assign: check its events',
)

/** The address families of a Service. `standalone`: without Kubernetes, which would set cluster IPs. */
export function familiesOf(service: Service, request: Request, standalone: boolean): Families {
  const given = service.spec.clusterIPs
  const clusterIPs = given.includes('') ? given.filter(text => text !== '') : given
  if (standalone && (clusterIPs.length === 0 || clusterIPs.includes('None')))
    return fromManifest(service, request)
  if (clusterIPs.length === 0) return withoutClusterIP
  return fromClusterIPs(service, clusterIPs)
}

/** The properties that determine whether Services may share an address. */
export interface Sharing {
  /** The sharing key; empty: no sharing. */
  readonly key: string
  /**
   * Services on one address must have the same backends: `cluster` for externalTrafficPolicy Cluster, or the
   * selector for Local. A Local Service without a selector differs from a Cluster Service.
   */
  readonly backend: string
  /** Key and backend together; empty: no sharing. Services of a group need different ports on an address. */
  readonly group: string
  /** `TCP/80`, distinct, in the order of the Service. */
  readonly ports: readonly string[]
}

/** The sharing key, traffic policy and ports of a Service. */
export function sharingOf({ metadata, spec }: Service): Sharing {
  const key = sharingKeyOf({ metadata })
  const backend =
    spec.externalTrafficPolicy === 'Local'
      ? `local:${Object.keys(spec.selector)
          .sort()
          .map(name => `${name}=${spec.selector[name]}`)
          .join(',')}`
      : 'cluster'
  const ports = [...new Set(spec.ports.map(({ protocol, port }) => `${protocol}/${port}`))]
  return { key, backend, group: key === '' ? '' : `${key}\n${backend}`, ports }
}

/** The first port that both use, if any. */
export const commonPort = (a: Sharing, b: Sharing): string | undefined =>
  a.ports.find(port => b.ports.includes(port))

/** Whether two Services may hold the same address. */
export const mayShare = (a: Sharing, b: Sharing): boolean =>
  a.group !== '' && a.group === b.group && commonPort(a, b) === undefined

/** Whether two Services have identical sharing settings. */
export const sameSharing = (a: Sharing, b: Sharing): boolean =>
  a === b || (a.key === b.key && a.backend === b.backend && sameList(a.ports, b.ports))

/** Selects the Services to serve, by load balancer class. */
export interface ClassOptions {
  /** Manage Services with this loadBalancerClass. If unset or empty, manage Services without a class. */
  readonly loadBalancerClass?: string
  /**
   * With `loadBalancerClass`: also serve Services without a class.
   * @default false
   */
  readonly alsoUnclassed?: boolean
}

/** Why Carillon does not manage a Service, or undefined if it does. */
export function notOurs(
  { metadata, spec }: Service,
  { loadBalancerClass = '', alsoUnclassed = false }: ClassOptions,
): Reason | undefined {
  if (spec.type !== 'LoadBalancer') {
    return { code: 'notLoadBalancer', message: `the Service is of type ${spec.type}, not LoadBalancer` }
  }
  const own = spec.loadBalancerClass ?? ''
  if (own === loadBalancerClass || (own === '' && alsoUnclassed)) {
    if (metadata.deletionTimestamp === undefined) return undefined
    return {
      code: 'beingDeleted',
      message:
        'the Service is being deleted, so its address was released; finalizers still block the deletion',
    }
  }
  const ours = loadBalancerClass === '' ? 'Services without a class' : `class "${loadBalancerClass}"`
  return {
    code: 'otherClass',
    message:
      own === ''
        ? `the Service has no loadBalancerClass; this controller serves ${ours}`
        : `the Service has loadBalancerClass "${own}"; this controller serves ${ours}`,
  }
}
