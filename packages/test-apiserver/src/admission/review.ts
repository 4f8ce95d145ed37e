import { apiVersionOf, type Fields, fieldsOf, isFields, type KubeObject, listOf } from '../api/object.ts'
import { userInfo } from '../auth/user.ts'
import type { ApiType } from '../kinds/api-type.ts'
import type { AdmissionAttributes } from './match.ts'

/** The response of an admission webhook. */
export interface AdmissionResponse {
  readonly allowed: boolean
  readonly status: Fields
  readonly warnings: readonly string[]
  /** A JSON patch, or undefined. */
  readonly patch: unknown
}

const optionsKinds = { CREATE: 'CreateOptions', UPDATE: 'UpdateOptions', DELETE: 'DeleteOptions' } as const

/** The `request` of an AdmissionReview; the objects have the version that the webhook matched. */
export function reviewRequest(
  { call, operation }: AdmissionAttributes,
  matched: ApiType,
  objects: { readonly object: KubeObject | undefined; readonly old: KubeObject | undefined },
  uid: string,
): Fields {
  const { type, subresource, namespace, user, dryRun } = call
  const kind = (of: ApiType) => ({ group: of.group, version: of.version, kind: of.kind })
  const resource = (of: ApiType) => ({ group: of.group, version: of.version, resource: of.plural })
  const name = call.name === '' ? (objects.object?.metadata.name ?? '') : call.name
  return {
    uid,
    kind: kind(matched),
    resource: resource(matched),
    ...(subresource === '' ? {} : { subResource: subresource, requestSubResource: subresource }),
    requestKind: kind(type),
    requestResource: resource(type),
    ...(name === '' || call.inCollection ? {} : { name }),
    ...(namespace === undefined ? {} : { namespace }),
    operation,
    userInfo: userInfo(user),
    object: objects.object ?? null,
    oldObject: objects.old ?? null,
    dryRun,
    options: { kind: optionsKinds[operation], apiVersion: 'meta.k8s.io/v1' },
  }
}

/** Wraps a request in an AdmissionReview. */
export const review = (request: Fields): object => ({
  kind: 'AdmissionReview',
  apiVersion: apiVersionOf('admission.k8s.io', 'v1'),
  request,
})

/** Parses the response to a request. @throws Error if it is invalid */
export function parseAdmissionResponse(body: unknown, uid: unknown): AdmissionResponse {
  const { response, apiVersion, kind } = fieldsOf(body)
  if (apiVersion !== 'admission.k8s.io/v1' || kind !== 'AdmissionReview')
    throw new Error(
      `expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got ${String(apiVersion)}, Kind=${String(kind)}`,
    )
  if (!isFields(response)) throw new Error('webhook response was absent')
  if (response.uid !== uid)
    throw new Error(`expected response.uid="${String(uid)}", got "${String(response.uid ?? '')}"`)
  const { patch, patchType } = response
  if (
    (patch === undefined) !== (patchType === undefined) ||
    (patchType !== undefined && patchType !== 'JSONPatch')
  )
    throw new Error('response.patch and a response.patchType of JSONPatch belong together')
  return {
    allowed: response.allowed === true,
    status: fieldsOf(response.status),
    warnings: listOf(response.warnings).map(String),
    patch: typeof patch === 'string' ? JSON.parse(Buffer.from(patch, 'base64').toString('utf8')) : undefined,
  }
}
