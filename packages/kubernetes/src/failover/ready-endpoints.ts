import { Interner } from '@carillon/runtime/unstable'
import type { KubeObject, WatchEvent } from '../client/object.ts'
import { isKubeObject } from '../client/object.ts'
import type { Store } from '../source/informer.ts'

/** A Pod, as an EndpointSlice refers to it. */
export interface PodReference {
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

/** An endpoint that gets new connections. */
export interface ReadyEndpoint {
  /** Its position in the EndpointSlice. */
  readonly index: number
  /** Absent if the endpoint has no node. */
  readonly node?: string
  /** Absent if the endpoint is not a Pod. */
  readonly pod?: PodReference
}

/** The ready endpoints of one EndpointSlice. */
export interface ReadySlice {
  /** `namespace/name` of the Service. */
  readonly service: string
  readonly endpoints: readonly ReadyEndpoint[]
  /** Set if the EndpointSlice controller of Kubernetes manages it, and so restores an endpoint when its Pod is ready again. */
  readonly followsPods?: true
}

/** The position of a Pod's endpoint in an EndpointSlice. */
export interface EndpointLocation {
  /** UID of the Pod. */
  readonly uid: string
  readonly namespace: string
  readonly slice: string
  readonly index: number
}

interface RawEndpoint {
  readonly conditions?: { readonly ready?: boolean | null; readonly serving?: boolean | null } | null
  readonly nodeName?: string | null
  readonly targetRef?: {
    readonly kind?: string
    readonly namespace?: string
    readonly name?: string
    readonly uid?: string
  } | null
}

const serviceLabel = 'kubernetes.io/service-name'
const managedByLabel = 'endpointslice.kubernetes.io/managed-by'
const sliceController = 'endpointslice-controller.k8s.io'

/** The ready endpoints of all Services. The rest of each EndpointSlice is discarded to save memory: there may be thousands. */
export class ReadyEndpoints implements Store {
  #slices = new Map<string, ReadySlice>()
  #staged = new Map<string, ReadySlice>()
  /** Interns node names. */
  readonly #nodes = new Interner<string>()

  get size(): number {
    return this.#slices.size
  }

  slices(): Iterable<ReadySlice> {
    return this.#slices.values()
  }

  /** The endpoints of these Pods. Skips EndpointSlices of other controllers, which would never revert a patch. */
  locationsOf(uids: ReadonlySet<string>): readonly EndpointLocation[] {
    const locations: EndpointLocation[] = []
    for (const [key, { endpoints, followsPods }] of this.#slices)
      for (const { index, pod } of endpoints) {
        if (!followsPods || !pod || !uids.has(pod.uid)) continue
        const [namespace = '', slice = ''] = key.split('/')
        locations.push({ uid: pod.uid, namespace, slice, index })
      }
    return locations
  }

  begin(): void {
    this.#staged = new Map()
  }

  stage(objects: readonly unknown[]): void {
    for (const object of objects) if (isKubeObject(object)) this.#put(this.#staged, object)
  }

  commit(): number {
    const before = this.#slices.size
    this.#slices = this.#staged
    this.#staged = new Map()
    return Math.max(before, this.#slices.size)
  }

  apply(events: readonly WatchEvent[]): number {
    let changed = 0
    for (const { type, object } of events) {
      if (type === 'BOOKMARK' || !isKubeObject(object)) continue
      changed++
      if (type === 'DELETED') this.#slices.delete(keyOf(object))
      else this.#put(this.#slices, object)
    }
    return changed
  }

  #put(slices: Map<string, ReadySlice>, object: KubeObject): void {
    const { namespace = '', labels } = object.metadata
    const name = labels?.[serviceLabel]
    const endpoints = Array.isArray(object.endpoints) ? (object.endpoints as readonly RawEndpoint[]) : []
    const ready = endpoints
      .map((endpoint, index) => ({ endpoint, index }))
      // With `publishNotReadyAddresses`, `ready` is always true, and only `serving` reflects the Pod.
      .filter(({ endpoint: { conditions } }) => conditions?.ready !== false && conditions?.serving !== false)
    if (name === undefined || ready.length === 0) slices.delete(keyOf(object))
    else
      slices.set(keyOf(object), {
        service: `${namespace}/${name}`,
        endpoints: ready.map(({ endpoint, index }) => this.#endpoint(endpoint, index, namespace)),
        ...(labels?.[managedByLabel] === sliceController && { followsPods: true }),
      })
  }

  #endpoint({ nodeName, targetRef }: RawEndpoint, index: number, inNamespace: string): ReadyEndpoint {
    const { kind, namespace = inNamespace, name, uid } = targetRef ?? {}
    const pod =
      kind === 'Pod' && name !== undefined && uid !== undefined ? { namespace, name, uid } : undefined
    return { index, ...(nodeName ? { node: this.#nodes.of(nodeName, nodeName) } : {}), ...(pod && { pod }) }
  }
}

const keyOf = ({ metadata: { namespace, name } }: KubeObject): string => `${namespace}/${name}`
