import { familyOf } from '@carillon/runtime'
import { byName, objectKey } from '@carillon/runtime/unstable'
import type { LabelMap } from '../config/config.ts'
import type { Prefixes } from '../prefixes.ts'
import type { Namespace } from '../resources/namespace.ts'
import type { Service } from '../resources/service.ts'
import type { ServiceAttributes } from './admission.ts'
import type { Assignment, Reason } from './assignment.ts'
import type { AwaitedAddress } from './fetched-addresses.ts'
import type { PoolAddress, PoolState } from './pool-state.ts'
import { publishedAddresses } from './published-addresses.ts'
import type { ServiceRequest, Sharing } from './service-request.ts'

/** The pools for a Service that requests no pool: restricted pools that admit it, then unrestricted pools. */
export type PoolTiers = readonly (readonly PoolState[])[]

/** An address in use. */
export interface AllocatedAddress extends PoolAddress {
  bindings: Binding[]
}

/** One Service that holds one address. */
export interface Binding {
  readonly holder: ServiceState
  readonly allocated: AllocatedAddress
  /** The Service's sharing when the binding was made. */
  readonly sharing: Sharing
}

/** A use of an address outside the pools' control. */
export interface ExternalUse {
  /** The user of the address, as shown in messages: `node a`. */
  readonly user: string
  /** Set if the user is a Service. */
  readonly holder?: ServiceState
  /** The address is in the holder's `externalIPs`, so Services with different ports may use it too. */
  readonly isByPort?: true
}

/** The allocator's state of one Service. */
export class ServiceState implements ServiceAttributes {
  readonly key: string
  readonly name: string
  readonly namespace: string
  service: Service
  request: ServiceRequest
  namespaceLabels: LabelMap | undefined
  /** Its addresses, in publishing order. */
  bindings: readonly Binding[] = []
  reason: Reason | undefined = undefined
  /** The addresses to fetch from an IPAM or DHCP. */
  awaited: readonly AwaitedAddress[] = []
  assignment: Assignment | undefined = undefined

  constructor(service: Service, request: ServiceRequest, namespaceLabels: LabelMap | undefined) {
    this.key = objectKey(service.metadata)
    this.name = service.metadata.name
    this.namespace = service.metadata.namespace
    this.service = service
    this.request = request
    this.namespaceLabels = namespaceLabels
  }

  get labels(): LabelMap {
    return this.service.metadata.labels
  }

  /** Whether the Service had an address of each family before this update. */
  get hadPair(): boolean {
    return new Set((this.assignment?.addresses ?? this.request.status).map(familyOf)).size > 1
  }
}

const requestsAddresses = ({ request }: ServiceState): boolean => request.requested.addresses.length > 0

/** The allocation order: Services that request specific addresses first, then by name. */
export const byAllocationOrder = (a: ServiceState, b: ServiceState): number =>
  Number(requestsAddresses(b)) - Number(requestsAddresses(a)) || byName(a, b)

/** The published form of a Service's state. */
export function assignmentOf(
  { bindings, reason, request, awaited, assignment }: ServiceState,
  prefixes?: Prefixes,
  expiredPrefixes?: ReadonlySet<string>,
): Assignment {
  const { announced } = request.others
  const publish = announced.length > 0 ? 'asIs' : 'nothing'
  if (reason?.code === 'notLoadBalancer' || reason?.code === 'beingDeleted')
    return { state: 'ignored', addresses: [], reason, publish }
  if (reason?.code === 'otherClass') return { state: 'ignored', addresses: [], reason, publish: 'asIs' }
  const [first] = bindings
  if (!first && reason && announced.length > 0) {
    const message = `${reason.message}. It keeps ${announced.join(' and ')}, which another load balancer assigned: to ignore such Services, start Carillon with its own --lb-class`
    return { state: 'pending', addresses: [], reason: { ...reason, message }, publish }
  }
  if (!first) {
    const pool = awaited[0] && { pool: awaited[0].pool }
    return { state: 'pending', addresses: [], ...pool, ...(reason && { reason }), publish: 'nothing' }
  }
  const { lacking, ...published } = publishedAddresses(
    bindings.map(({ allocated }) => allocated),
    prefixes,
    [...(assignment?.addresses ?? []), ...request.status],
    expiredPrefixes,
  )
  const why = reason ?? lacking
  const hasSome = published.addresses.length > 0
  return {
    state: hasSome ? 'assigned' : 'pending',
    ...published,
    ...(hasSome && { pool: first.allocated.pool.pool.name }),
    ...(why && { reason: why }),
    publish: hasSome ? 'addresses' : 'nothing',
  }
}

/** Labels of a Namespace, with the name label that Kubernetes adds and manifests may omit. */
export const labelsOf = ({ metadata: { name, labels } }: Namespace): LabelMap => ({
  'kubernetes.io/metadata.name': name,
  ...labels,
})
