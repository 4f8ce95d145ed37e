import type { ClassOptions, Service } from '@carillon/model'
import { notOurs } from '@carillon/model/unstable'
import type { UncoveredBackend } from './ingress-backends.ts'

interface Named {
  readonly metadata: {
    readonly namespace: string
    readonly name: string
    readonly labels?: Readonly<Record<string, string>>
  }
}

interface Backend {
  readonly service?: { readonly name: string }
}

interface RawIngress extends Named {
  readonly spec?: {
    readonly defaultBackend?: Backend
    readonly rules?: readonly {
      readonly http?: { readonly paths?: readonly { readonly backend: Backend }[] }
    }[]
  }
}

interface RawService extends Named {
  readonly spec: {
    readonly type: string
    readonly selector?: Readonly<Record<string, string>>
    readonly publishNotReadyAddresses?: boolean
  }
}

interface RawSlice extends Named {
  readonly endpoints?: readonly { readonly targetRef?: { readonly uid?: string } }[] | null
}

/** Objects as the API server lists them. */
export interface RoutingObjects {
  readonly ingresses: readonly RawIngress[]
  readonly services: readonly RawService[]
  readonly slices: readonly RawSlice[]
}

const keyOf = ({ metadata: { namespace, name } }: Named): string => `${namespace}/${name}`

function backendsOf({ metadata, spec = {} }: RawIngress): readonly string[] {
  const paths = (spec.rules ?? []).flatMap(({ http }) => http?.paths ?? [])
  const backends = [spec.defaultBackend, ...paths.map(({ backend }) => backend)]
  return [
    ...new Set(
      backends.flatMap(backend => (backend?.service ? `${metadata.namespace}/${backend.service.name}` : [])),
    ),
  ]
}

/** Whether the Service's endpoints follow the readiness of Pods. Otherwise, no scope covers the Service. */
const followsPods = ({ spec }: RawService): boolean =>
  spec.type !== 'ExternalName' &&
  Object.keys(spec.selector ?? {}).length > 0 &&
  !spec.publishNotReadyAddresses

/** The backends that the scope `all` covers, and the scope `load-balancers` does not. */
export function uncoveredBackends(
  { ingresses, services, slices }: RoutingObjects,
  classes: ClassOptions,
): readonly UncoveredBackend[] {
  const podsByService = new Map<string, readonly string[]>()
  for (const { metadata, endpoints } of slices) {
    const key = `${metadata.namespace}/${metadata.labels?.['kubernetes.io/service-name']}`
    const pods = (endpoints ?? []).flatMap(({ targetRef }) => targetRef?.uid ?? [])
    podsByService.set(key, [...(podsByService.get(key) ?? []), ...pods])
  }
  const podsOf = (service: RawService): readonly string[] => podsByService.get(keyOf(service)) ?? []
  const candidates = services.filter(followsPods)
  const isServed = (service: RawService): boolean =>
    notOurs(service as unknown as Service, classes) === undefined
  const coveredPods = new Set(candidates.filter(isServed).flatMap(podsOf))
  // A marked Pod leaves all of its Services, so a LoadBalancer Service covers others with the same Pods.
  const isCovered = (service: RawService): boolean => {
    const pods = podsOf(service)
    return isServed(service) || (pods.length > 0 && pods.every(uid => coveredPods.has(uid)))
  }
  const uncovered = new Set(candidates.filter(service => !isCovered(service)).map(keyOf))
  return ingresses.flatMap(ingress =>
    backendsOf(ingress)
      .filter(service => uncovered.has(service))
      .map(service => ({ ingress: keyOf(ingress), service })),
  )
}
