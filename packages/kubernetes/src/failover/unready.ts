import type { CarillonError, Clock } from '@carillon/runtime'
import type { CallOptions, Client } from '../client/client.ts'
import type { KubeObject } from '../client/object.ts'
import { resourceTypes } from '../client/resource-type.ts'
import { timestamp } from '../timestamp.ts'
import type { EndpointLocation } from './ready-endpoints.ts'
import type { StrandedPod } from './stranded-pods.ts'

const codeOf = (error: unknown): string => (error as CarillonError).code

const reason = 'HostDead'

/**
 * Sets a Pod's `Ready` condition to `False`. Resolves to the patched Pod, or to undefined if the name now
 * belongs to a Pod with another UID.
 */
export async function makePodUnready(
  { client, clock }: { readonly client: Client; readonly clock: Clock },
  { namespace, name, uid, node }: StrandedPod,
  options: CallOptions,
): Promise<KubeObject | undefined> {
  const ready = {
    type: 'Ready',
    status: 'False',
    reason,
    message: `Carillon: the host of node ${node} is down`,
    lastTransitionTime: timestamp(clock.date()),
  }
  const patch = { metadata: { uid }, status: { conditions: [ready] } }
  const at = { namespace, name, subresource: 'status' }
  try {
    return await client.patch(resourceTypes.pods, at, patch, { ...options, type: 'strategic' })
  } catch (error) {
    if (codeOf(error) === 'API_INVALID' && (error as CarillonError).message.includes('metadata.uid'))
      return undefined
    throw error
  }
}

interface Condition {
  readonly type: string
  readonly status: string
}

/**
 * Reverts `makePodUnready`, provided that its condition is still in place and the Pod's containers and
 * readiness gates are ready. Resolves to false otherwise, and if the request is forbidden.
 */
export async function makePodReadyAgain(
  { client, clock }: { readonly client: Client; readonly clock: Clock },
  { metadata: { namespace = '', name = '', uid }, spec, status }: KubeObject,
  options: CallOptions,
): Promise<boolean> {
  const { conditions = [] } = (status ?? {}) as { readonly conditions?: readonly Condition[] }
  const { readinessGates = [] } = (spec ?? {}) as {
    readonly readinessGates?: readonly { readonly conditionType: string }[]
  }
  const readyIndex = conditions.findIndex(({ type }) => type === 'Ready')
  const needed = ['ContainersReady', ...readinessGates.map(({ conditionType }) => conditionType)].map(type =>
    conditions.findIndex(condition => condition.type === type),
  )
  if (readyIndex < 0 || needed.includes(-1)) return false
  const at = (index: number, field = ''): string => `/status/conditions/${index}${field}`
  const patch = [
    { op: 'test', path: '/metadata/uid', value: uid },
    { op: 'test', path: at(readyIndex, '/reason'), value: reason },
    ...needed.flatMap(index => [
      { op: 'test', path: at(index, '/type'), value: conditions[index]?.type },
      { op: 'test', path: at(index, '/status'), value: 'True' },
    ]),
    {
      op: 'replace',
      path: at(readyIndex),
      value: { type: 'Ready', status: 'True', lastTransitionTime: timestamp(clock.date()) },
    },
  ]
  try {
    const pod = { namespace, name, subresource: 'status' }
    await client.patch(resourceTypes.pods, pod, patch, { ...options, type: 'json' })
    return true
  } catch (error) {
    if (['API_INVALID', 'API_FORBIDDEN', 'API_NOT_FOUND'].includes(codeOf(error))) return false
    throw error
  }
}

/**
 * Sets the conditions of an endpoint as Kubernetes does for an unready Pod. Resolves to false if the
 * EndpointSlice has changed, or if the RBAC permission is missing.
 */
export async function makeEndpointUnready(
  client: Client,
  { uid, namespace, slice, index }: EndpointLocation,
  options: CallOptions,
): Promise<boolean> {
  const endpoint = `/endpoints/${index}`
  const patch = [
    { op: 'test', path: `${endpoint}/targetRef/uid`, value: uid },
    ...['ready', 'serving'].map(name => ({
      op: 'add',
      path: `${endpoint}/conditions/${name}`,
      value: false,
    })),
  ]
  try {
    await client.patch(resourceTypes.endpointSlices, { namespace, name: slice }, patch, {
      ...options,
      type: 'json',
    })
    return true
  } catch (error) {
    if (['API_INVALID', 'API_FORBIDDEN'].includes(codeOf(error))) return false
    throw error
  }
}
