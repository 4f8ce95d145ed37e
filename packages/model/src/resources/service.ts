import { annotationOf } from './annotation.ts'
import type { AnnotationName } from './annotations.ts'
import { switchOf } from './annotations.ts'
import { type NamespacedMeta, readNamespacedMetadata } from './metadata.ts'
import { readClients, type ServiceClients } from './service-clients.ts'
import {
  type Fields,
  InvalidFieldError,
  itemsIn,
  objectIn,
  textIn,
  textMapIn,
  textsIn,
  type Writable,
} from './value.ts'
import { quoted } from './value-kinds.ts'

/** A port of a Service. */
export interface ServicePort {
  readonly name?: string
  /** `TCP` when unset. */
  readonly protocol: string
  readonly port: number
  /** The backend port. Absent if it equals `port`, or is a named port. */
  readonly targetPort?: number
  /** The `targetPort`, if it is the name of a container port. */
  readonly targetPortName?: string
  /** The node port. The Kubernetes source keeps it only for Services with `carillon.io/check-node-ports`. */
  readonly nodePort?: number
}

/** The fields of a Service that Carillon reads. Absent lists and maps are represented as empty. */
export interface Service {
  readonly apiVersion: 'v1'
  readonly kind: 'Service'
  readonly metadata: NamespacedMeta
  readonly spec: ServiceSpec
  readonly status: {
    readonly loadBalancer: {
      /** Entries with an address; host names are left out. */
      readonly ingress: readonly { readonly ip: string }[]
    }
  }
}

/** Whether the Service enables health checks of its node ports. */
export const hasNodePortCheck = (service: Pick<Service, 'metadata'>): boolean =>
  switchOf(service, 'carillon.io/check-node-ports') === true

/** Whether the Service enables direct server return (DSR). Undefined if it does not specify. */
export const directReturnOf = (service: Pick<Service, 'metadata'>): boolean | undefined =>
  switchOf(service, 'carillon.io/direct-return')

/** Whether the Service's address is the egress IP of its Pods. */
export const hasEgress = (service: Pick<Service, 'metadata'>): boolean =>
  switchOf(service, 'carillon.io/egress') === true

/** The annotation with the number of addresses that a Service gets of each of its families. */
export const addressesAnnotation = 'carillon.io/addresses' satisfies AnnotationName<'Service'>

/** More addresses would only make DNS responses longer. */
const maxAddresses = 32

/** How many addresses of each of its families a Service gets. */
export interface AddressCount {
  readonly count: number
  /** Why the annotation is invalid and was ignored. */
  readonly misfit?: string
}

const oneAddress: AddressCount = { count: 1 }

/** Whether a text is a valid value of the annotation `carillon.io/addresses`. */
export const isAddressCount = (text: string): boolean =>
  /^[1-9]\d?$/.test(text) && Number(text) <= maxAddresses

/**
 * Reads how many addresses of each of its families a Service asks for. If the annotation is invalid, that is as
 * many as the Service has in its status.
 */
export function addressCountOf({
  metadata,
  status = noStatus,
}: Pick<Service, 'metadata'> & Partial<Pick<Service, 'status'>>): AddressCount {
  const text = metadata.annotations[addressesAnnotation]
  if (text === undefined) return oneAddress
  if (isAddressCount(text)) return { count: Number(text) }
  const { ingress } = status.loadBalancer
  const ipv6 = ingress.filter(({ ip }) => ip.includes(':')).length
  const misfit = `${quoted(text)} has no effect: write a number from 1 to ${maxAddresses}, such as "3"`
  return { count: Math.min(Math.max(1, ipv6, ingress.length - ipv6), maxAddresses), misfit }
}

/** The pool that the controller allocated from, or is waiting for, as recorded in the Service's annotation. */
export const poolOf = ({ metadata }: Pick<Service, 'metadata'>): string | undefined =>
  annotationOf(metadata.annotations, 'ip-allocated-from-pool')

/** Whether its addresses are from a pool. */
export const isFromPool = (service: Pick<Service, 'metadata'>): boolean => poolOf(service) !== undefined

/** The sharing key. Services with the same key may share an address; an empty key disables sharing. */
export const sharingKeyOf = ({ metadata }: Pick<Service, 'metadata'>): string =>
  annotationOf(metadata.annotations, 'allow-shared-ip') ?? ''

/** The sync group of the Service, as `namespace/name`. An empty annotation counts as absent. */
export function syncGroupOf({ metadata }: Pick<Service, 'metadata'>): string | undefined {
  const name = metadata.annotations['carillon.io/sync-group' satisfies AnnotationName<'Service'>]
  return name ? `${metadata.namespace}/${name}` : undefined
}

/** The specification of a Service. */
export interface ServiceSpec extends ServiceClients {
  /** `ClusterIP` when unset. */
  readonly type: string
  readonly loadBalancerClass?: string
  readonly loadBalancerIP?: string
  /** Externally routed addresses at which nodes accept the Service's traffic. Absent if there are none. */
  readonly externalIPs?: readonly string[]
  /** `clusterIPs`, else the one `clusterIP`; may be `None`. */
  readonly clusterIPs: readonly string[]
  readonly ipFamilyPolicy?: string
  /** `IPv4`, `IPv6` */
  readonly ipFamilies: readonly string[]
  /** `Cluster` when unset. */
  readonly externalTrafficPolicy: string
  readonly selector: Readonly<Record<string, string>>
  readonly ports: readonly ServicePort[]
}

export const isPort = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= 65535

function readPort(from: Fields): ServicePort {
  const { port, targetPort, nodePort } = from
  if (!isPort(port)) throw new InvalidFieldError('port')
  const name = textIn(from, 'name')
  const protocol = textIn(from, 'protocol') || 'TCP'
  const read: Writable<ServicePort> = name === undefined ? { protocol, port } : { name, protocol, port }
  if (isPort(targetPort) && targetPort !== port) read.targetPort = targetPort
  if (typeof targetPort === 'string' && /[a-z]/.test(targetPort)) read.targetPortName = targetPort
  if (isPort(nodePort)) read.nodePort = nodePort
  return read
}

function readSpec(from: Fields): ServiceSpec {
  const clusterIPs = textsIn(from, 'clusterIPs')
  const clusterIP = textIn(from, 'clusterIP')
  const spec: Writable<ServiceSpec> = {
    type: textIn(from, 'type') || 'ClusterIP',
    clusterIPs: clusterIPs.length === 0 && clusterIP ? [clusterIP] : clusterIPs,
    ipFamilies: textsIn(from, 'ipFamilies'),
    externalTrafficPolicy: textIn(from, 'externalTrafficPolicy') || 'Cluster',
    selector: textMapIn(from, 'selector'),
    ports: itemsIn(from, 'ports', readPort),
  }
  const loadBalancerClass = textIn(from, 'loadBalancerClass')
  const loadBalancerIP = textIn(from, 'loadBalancerIP')
  const ipFamilyPolicy = textIn(from, 'ipFamilyPolicy')
  if (loadBalancerClass !== undefined) spec.loadBalancerClass = loadBalancerClass
  if (loadBalancerIP !== undefined) spec.loadBalancerIP = loadBalancerIP
  if (ipFamilyPolicy !== undefined) spec.ipFamilyPolicy = ipFamilyPolicy
  const { externalIPs } = from
  if (Array.isArray(externalIPs) && externalIPs.length > 0)
    spec.externalIPs = externalIPs.filter(ip => typeof ip === 'string')
  return Object.assign(spec, readClients(from))
}

const noStatus: Service['status'] = { loadBalancer: { ingress: [] } }

function readStatus(from: Fields): Service['status'] {
  const ingress = itemsIn(objectIn(from, 'loadBalancer'), 'ingress', item => textIn(item, 'ip'))
  if (ingress.length === 0) return noStatus
  // `map` comes last: V8 gives the result of `flatMap` room for 17 items.
  return { loadBalancer: { ingress: ingress.flatMap(ip => ip || []).map(ip => ({ ip })) } }
}

/** Reads the fields of a Service that Carillon uses. */
export const readService = (object: Fields): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: readNamespacedMetadata(object),
  spec: readSpec(objectIn(object, 'spec')),
  status: readStatus(objectIn(object, 'status')),
})
