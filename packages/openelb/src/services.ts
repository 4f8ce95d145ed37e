import { canonicalAddress } from '@carillon/runtime'
import { isRecord, type UnknownRecord } from '@carillon/runtime/unstable'
import { keyOf, listIn, type Manifest, nameOf, recordIn, textIn, textsIn } from './manifest.ts'
import type { Note, Notes } from './notes.ts'
import type { Pool } from './pool.ts'

/** A Service that OpenELB manages. */
export interface ServedService {
  readonly object: UnknownRecord
  readonly namespace: string
  /** The current address, or else the requested address. */
  readonly address?: string
  /** Name of the requested Eip. */
  readonly pool?: string
  /** Whether the address was assigned without a request for an address or pool. */
  readonly isAutomatic: boolean
}

const providerAnnotation = 'lb.kubesphere.io/v1alpha1'
/** Up to version 0.5: the protocol that the pool must have. */
export const protocolAnnotation = 'protocol.openelb.kubesphere.io/v1alpha1'
const nodeProxy = 'node-proxy.openelb.kubesphere.io/type'

/** Prefix of the pool and address annotations. Up to version 0.4.3, OpenELB was named Porter. */
const prefixes: Readonly<Record<string, string>> = {
  openelb: 'eip.openelb.kubesphere.io/',
  porter: 'eip.porter.kubesphere.io/',
}

const annotationsOf = (object: UnknownRecord): Readonly<Record<string, string>> =>
  textsIn(recordIn(object, 'metadata'), 'annotations')

const addressOf = (text: string | undefined): string | undefined =>
  text === undefined ? undefined : canonicalAddress(text.trim())

/** The first address in the status. */
function addressInStatus(object: UnknownRecord): string | undefined {
  const ingress = listIn(recordIn(recordIn(object, 'status'), 'loadBalancer'), 'ingress')
  return ingress
    .filter(isRecord)
    .map(entry => addressOf(textIn(entry, 'ip')))
    .find(address => address !== undefined)
}

/** The address and Eip that a Service requests from OpenELB. */
export interface OpenElbRequest {
  readonly address?: string
  /** Name of the Eip. */
  readonly pool?: string
}

/** Whether OpenELB publishes node IPs for a Service instead of an Eip address. */
export const isNodeProxy = (annotations: Readonly<Record<string, string>>): boolean =>
  /^(deployment|daemonset)$/.test(annotations[nodeProxy] ?? '') &&
  Object.hasOwn(prefixes, annotations[providerAnnotation] ?? '')

/** A Service's request. Undefined if OpenELB does not assign it an Eip address. */
export function openElbRequest(
  annotations: Readonly<Record<string, string>>,
  loadBalancerIP: string | undefined,
): OpenElbRequest | undefined {
  const own = annotations[providerAnnotation] ?? ''
  if (!Object.hasOwn(prefixes, own) || nodeProxy in annotations) return undefined
  const pool = annotations[`${prefixes[own]}v1alpha2`]
  const address = addressOf(annotations[`${prefixes[own]}v1alpha1`]) ?? addressOf(loadBalancerIP)
  return { ...(address === undefined ? {} : { address }), ...(pool ? { pool } : {}) }
}

/** Explains why a LoadBalancer Service is not migrated. */
function explainOther(object: UnknownRecord, note: Note): void {
  // Another load balancer serves it.
  if (textIn(recordIn(object, 'spec'), 'loadBalancerClass') !== undefined) return
  if (nodeProxy in annotationsOf(object))
    note(
      `metadata.annotations["${nodeProxy}"]`,
      'Carillon assigns this Service a pool address: to keep the node IPs, recreate it with a loadBalancerClass, and run "carillon servicelb --lb-class" with that class',
    )
  else
    note(
      'spec.loadBalancerClass',
      'OpenELB ignored this Service, but Carillon serves every Service without a class: if another load balancer serves it, recreate it with the class of that load balancer',
    )
}

/**
 * The Services that OpenELB manages.
 *
 * @param used the address of each Service, from the Eips' status
 */
export function readServices(
  services: readonly UnknownRecord[],
  used: ReadonlyMap<string, string>,
  notes: Notes,
): readonly ServedService[] {
  return services.flatMap(object => {
    const spec = recordIn(object, 'spec')
    if (spec.type !== 'LoadBalancer') return []
    const key = keyOf(object)
    const [namespace = ''] = key.split('/')
    const request = openElbRequest(annotationsOf(object), textIn(spec, 'loadBalancerIP'))
    if (!request) {
      explainOther(object, notes.on('Service', nameOf(object), namespace))
      return []
    }
    const { address: requested, pool } = request
    const held = addressInStatus(object) ?? used.get(key)
    const address = held ?? requested
    return {
      object,
      namespace,
      ...(address === undefined ? {} : { address }),
      ...(pool ? { pool } : {}),
      isAutomatic: held !== undefined && requested === undefined && !pool,
    }
  })
}

/** The `metadata` fields to copy. The API server sets the rest. */
const ownMetadata = ['name', 'namespace', 'labels'] as const
const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration'

/** Whether a Service is dual-stack. OpenELB assigns it only one address. */
const isDualStack = (spec: UnknownRecord): boolean => listIn(spec, 'clusterIPs').length > 1

/**
 * A Service that requests its current address from MetalLB. OpenELB's annotations stay, so that OpenELB
 * reserves the address while it runs, and a rollback is possible.
 *
 * @param isShared whether other Services have the same address
 */
export function writeService(
  { object, address, pool: wanted, namespace }: ServedService,
  pools: readonly Pool[],
  isShared: boolean,
  notes: Notes,
): Manifest {
  const name = nameOf(object)
  const note = notes.on('Service', name, namespace)
  const { loadBalancerIP, ...spec } = recordIn(object, 'spec')
  const annotations: Record<string, string> = { ...annotationsOf(object) }
  delete annotations[lastApplied]
  const pool = address === undefined ? undefined : pools.find(candidate => candidate.has(address))
  if (wanted !== undefined && (pool ?? pools.find(candidate => candidate.name === wanted))?.name === wanted)
    annotations['metallb.io/address-pool'] = wanted
  else if (wanted !== undefined)
    note(
      `metadata.annotations["${prefixes.openelb}v1alpha2"]`,
      address === undefined
        ? `asks for Eip "${wanted}", which is missing from the input: add it, or ask for another pool`
        : `asks for Eip "${wanted}", and the Service has ${address}, which is not in it: it keeps the address`,
    )
  // MetalLB rejects `loadBalancerIP` together with the annotation, and omitting the field would not remove it
  // from the cluster.
  if (loadBalancerIP !== undefined) Object.assign(spec, { loadBalancerIP: address ?? loadBalancerIP })
  else if (address !== undefined && !isDualStack(spec)) annotations['metallb.io/loadBalancerIPs'] = address
  else if (address !== undefined)
    note(
      'spec.ipFamilyPolicy',
      `the Service is dual-stack, but OpenELB assigned only one address: it keeps ${address}, and gets an address of the other family if its pool has one`,
    )
  if (isShared) annotations['metallb.io/allow-shared-ip'] = address ?? ''
  const from = recordIn(object, 'metadata')
  const metadata = Object.fromEntries(ownMetadata.flatMap(key => (key in from ? [[key, from[key]]] : [])))
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...metadata, name, namespace, annotations },
    spec,
    ...(address === undefined || !addressInStatus(object)
      ? {}
      : { status: { loadBalancer: { ingress: [{ ip: address }] } } }),
  }
}
