import { env } from 'node:process'
import type { Client, ResourceType } from '@carillon/kubernetes'
import { CarillonError } from '@carillon/runtime'
import { definedFields } from '@carillon/runtime/unstable'
import { parseClass } from '../../kubernetes/classes.ts'
import type { IngressFacts } from '../ingress-backends.ts'
import { type RoutingObjects, uncoveredBackends } from '../uncovered-backends.ts'

/** Timeout for each request to the API server, in milliseconds. */
const timeoutMs = 5000
const pageSize = 500
const controllerLabel = 'carillon.io/process=controller'

const ingressType: ResourceType = {
  group: 'networking.k8s.io',
  version: 'v1',
  plural: 'ingresses',
  kind: 'Ingress',
  namespaced: true,
}

interface ControllerPod {
  readonly metadata: { readonly deletionTimestamp?: string }
  readonly spec: {
    readonly containers: readonly {
      readonly command?: readonly string[]
      readonly args?: readonly string[]
    }[]
  }
  readonly status?: { readonly phase?: string }
}

const isActive = ({ metadata, status }: ControllerPod): boolean =>
  metadata.deletionTimestamp === undefined && status?.phase === 'Running'

/** The last value of a flag in the Pod's arguments, as `--flag=value` or `--flag value`. */
function flagOf({ spec }: ControllerPod, flag: string): string | undefined {
  const words = spec.containers.flatMap(({ command = [], args = [] }) => [...command, ...args])
  const split = words.flatMap(word =>
    word.startsWith(`${flag}=`) ? [flag, word.slice(flag.length + 1)] : [word],
  )
  const index = split.lastIndexOf(flag)
  return index < 0 ? undefined : split[index + 1]
}

/** Queries the API server of this Pod or of `--kubeconfig`. It never falls back to kubectl's configuration. */
export async function probeIngressBackends(kubeconfig: string | undefined): Promise<IngressFacts> {
  if (kubeconfig === undefined && !env.KUBERNETES_SERVICE_HOST)
    return { unknown: 'not running in a Kubernetes Pod: specify --kubeconfig' }
  const { connect } = await import('@carillon/kubernetes')
  try {
    const connection = await connect({ timeoutMs, ...definedFields({ kubeconfig }) })
    await using client = connection.client
    // The namespace of a kubeconfig's context is rarely Carillon's.
    return await readIngressFacts(client, kubeconfig === undefined ? connection.namespace : undefined)
  } catch (error) {
    if (error instanceof CarillonError) return { unknown: error.message }
    throw error
  }
}

/** @param namespace of the controllers; undefined searches all namespaces */
export async function readIngressFacts(client: Client, namespace: string | undefined): Promise<IngressFacts> {
  const { resourceTypes } = await import('@carillon/kubernetes')
  const list = async (type: ResourceType, selection: object = {}): Promise<readonly unknown[]> =>
    (await client.listAll(type, { ...selection, limit: pageSize })).items
  const pods = await list(resourceTypes.pods, {
    labelSelector: controllerLabel,
    ...definedFields({ namespace }),
  })
  const controllers = (pods as readonly ControllerPod[]).filter(isActive)
  const [controller] = controllers
  if (!controller) return { unknown: `no running Pod has the label ${controllerLabel}` }
  const scopes = new Set(controllers.map(pod => flagOf(pod, '--pod-failover') ?? 'load-balancers'))
  const [scope] = scopes
  if (scopes.size > 1) return { unknown: `the controllers have different scopes: ${[...scopes].join(', ')}` }
  if (scope === 'all') return { uncovered: [] }
  // The kubelet may expand the value from a variable, and `none` leaves no scope to compare with.
  if (scope !== 'load-balancers') return { unknown: `the controllers run with --pod-failover=${scope}` }
  const ingresses = await list(ingressType)
  if (ingresses.length === 0) return { uncovered: [] }
  const [services, slices] = await Promise.all([
    list(resourceTypes.services),
    list(resourceTypes.endpointSlices),
  ])
  const objects = { ingresses, services, slices } as RoutingObjects
  return { uncovered: uncoveredBackends(objects, parseClass(flagOf(controller, '--lb-class'))) }
}
