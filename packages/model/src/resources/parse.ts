import { isRecord } from '@carillon/runtime/unstable'
import type { Problem } from '../problem.ts'
import { attachedFacts, isGenerated, withFacts } from '../vip-facts.ts'
import { checkKeys } from './advice/known-keys.ts'
import { checkOldFormats, explainAddressPool } from './advice/old-configuration.ts'
import { explainKind } from './advice/unknown-kind.ts'
import { bgpPeerToV1beta2, v1beta1, v1beta2 } from './bgp-peer-conversion.ts'
import { checkStructure, fits } from './check-structure.ts'
import { toJson, withKind } from './client-object.ts'
import { withDefaults } from './defaults.ts'
import { readEndpointSlice } from './endpoint-slice.ts'
import { FieldPath } from './field-path.ts'
import { identify, readOwnMetadata } from './metadata.ts'
import { checkName } from './name.ts'
import { readNamespace } from './namespace.ts'
import { readNode } from './node.ts'
import type { Resource } from './resource.ts'
import { sameJson } from './same-json.ts'
import { generatedSecret, readSecret } from './secret.ts'
import { readService } from './service.ts'
import type { ObjectStructure } from './structure.ts'
import { structures } from './structures.generated.ts'
import { type Fields, InvalidFieldError } from './value.ts'

/**
 * The result of parsing one object. `resource` is absent if the object is invalid, in which case `problems`
 * contains an error, or if its kind is unsupported, in which case warnings point out legacy MetalLB
 * configuration.
 */
export interface ParsedResource {
  readonly resource?: Resource
  readonly problems: readonly Problem[]
}

type Read = (object: Fields) => Resource

const kubernetesKinds: Readonly<Record<string, Read>> = {
  'v1 Service': readService,
  'v1 Node': readNode,
  'v1 Namespace': readNamespace,
  'v1 Secret': readSecret,
  'discovery.k8s.io/v1 EndpointSlice': readEndpointSlice,
}

/** Reads an object of `metallb.io` that has been checked. */
function readOwn(apiVersion: string, kind: string, structure: ObjectStructure, object: Fields): Resource {
  const { spec: specStructure, status: statusStructure } = structure.properties
  let metadata = readOwnMetadata(object)
  let spec = specStructure?.type === 'object' ? withDefaults(specStructure, object.spec ?? {}) : undefined
  const isOld = kind === 'BGPPeer' && apiVersion === v1beta1
  if (isOld) {
    const converted = bgpPeerToV1beta2({ metadata: { annotations: metadata.annotations }, spec })
    const { annotations = {} } = converted.metadata as Pick<typeof metadata, 'annotations'>
    metadata = { ...metadata, annotations }
    spec = withDefaults(structures[`${v1beta2} ${kind}`]?.properties.spec ?? { type: 'any' }, converted.spec)
  }
  // A malformed status is dropped: its controller writes it again.
  const status =
    statusStructure?.type === 'object' && isRecord(object.status) && fits(statusStructure, object.status)
      ? withDefaults(statusStructure, object.status)
      : undefined
  const resource = {
    apiVersion: isOld ? v1beta2 : apiVersion,
    kind,
    metadata,
    ...(spec === undefined ? {} : { spec }),
    ...(status === undefined ? {} : { status }),
  }
  return resource as unknown as Resource
}

function structureOf({ apiVersion, kind }: Fields): ObjectStructure | undefined {
  return typeof apiVersion === 'string' && typeof kind === 'string'
    ? structures[`${apiVersion} ${kind}`]
    : undefined
}

function jsonOf(object: Fields): Fields {
  const structure = structureOf(object)
  return structure ? (toJson(structure, object) as Fields) : object
}

/** Kinds whose identity includes the namespace; for `metallb.io` kinds it is ignored. */
export const namespacedKinds: ReadonlySet<string> = new Set(['Service', 'EndpointSlice', 'Secret'])

/** Handles an object of an unsupported kind. Returns its problems, or the Secret that a controller generates from it. */
function parseOther(apiVersion: string, kind: string, object: Fields): ParsedResource | undefined {
  const secret = generatedSecret(apiVersion, kind, object)
  if (secret) return { resource: secret, problems: [] }
  const problems: Problem[] = []
  const { name, namespace } = identify(object)
  const path = new FieldPath(problems, kind, name, { errorScope: 'none', consequences: [], namespace })
  const wrong = explainKind(apiVersion, kind)
  if (wrong && kind === 'AddressPool') path.at('kind').error(explainAddressPool, 'whole', 'oldFormat')
  else if (wrong) path.at(wrong.field).error(wrong.message, 'whole', 'unknownKind')
  else checkOldFormats(object, path)
  return problems.length === 0 ? undefined : { problems }
}

/**
 * Parses and validates one Kubernetes object. Reports everything that the API server would reject, and
 * settings without effect. Unknown fields are dropped, and a v1beta1 BGPPeer is converted to v1beta2. Returns
 * undefined for unrelated kinds. Accepts the typed objects of `@kubernetes/client-node`. Never throws.
 */
export function parseResource(given: unknown): ParsedResource | undefined {
  if (!isRecord(given)) return undefined
  const object = jsonOf(withKind(given))
  const { apiVersion, kind } = object
  if (typeof apiVersion !== 'string' || typeof kind !== 'string') return undefined
  const key = `${apiVersion} ${kind}`
  const structure = structureOf(object)
  if (!structure) return parseOther(apiVersion, kind, object)
  const problems: Problem[] = []
  const { name, namespace } = identify(object)
  const path = new FieldPath(problems, kind, name, {
    errorScope: 'none',
    consequences: [],
    namespace: namespacedKinds.has(kind) ? (namespace ?? 'default') : undefined,
  })
  const read = kubernetesKinds[key]
  const checked = checkStructure(structure, read ? object : { ...object, status: undefined }, path)
  const meant = read ? checked : { ...checked, status: object.status }
  // Kustomize replaces placeholder Namespace names such as "_", so these are not checked.
  if (name === '' ? path.errorScope === 'none' : kind !== 'Namespace')
    checkName(path.at('metadata').at('name'), name, kind === 'Service' ? 'label' : 'subdomain')
  if (path.errorScope !== 'none') return { problems }
  const resource = read ? read(meant) : readOwn(apiVersion, kind, structure, meant)
  checkKeys(resource, path)
  if (isGenerated(given)) return { resource: withFacts(resource, attachedFacts(given)), problems }
  return { resource, problems }
}

const noProblems: readonly Problem[] = Object.freeze([])

/**
 * A faster `parseResource` for objects that the API server has already validated. Built-in kinds skip
 * validation, unless they turn out to be unusable.
 */
export function readResource(object: unknown): ParsedResource | undefined {
  const key = isRecord(object) ? `${object.apiVersion} ${object.kind}` : ''
  const read = Object.hasOwn(kubernetesKinds, key) ? kubernetesKinds[key] : undefined
  if (!read) return parseResource(object)
  try {
    return { resource: read(object as Fields), problems: noProblems }
  } catch (error) {
    if (!(error instanceof InvalidFieldError)) throw error
    return parseResource(object)
  }
}

/** `readResource` for an object that may contain the Dates and undefined fields of `@kubernetes/client-node`. */
export const readClientObject = (object: Fields): ParsedResource | undefined => readResource(jsonOf(object))

/** Whether an object is already in the internal form: it has a field that only that form has, or reading it changes nothing. */
export function isResource(object: unknown): object is Resource {
  if (!isRecord(object) || !isRecord(object.metadata)) return false
  const structure = structureOf(object)
  const { labels, annotations, appliedAt } = object.metadata
  if (!structure || !isRecord(labels) || !isRecord(annotations)) return false
  if (appliedAt !== undefined || object.isSealed === true) return true
  const { apiVersion, kind } = object as { apiVersion: string; kind: string }
  const read = kubernetesKinds[`${apiVersion} ${kind}`]
  const { spec } = structure.properties
  if (!read && spec && !fits(spec, object.spec ?? {})) return false
  try {
    return sameJson(object, read ? read(object) : readOwn(apiVersion, kind, structure, object))
  } catch (error) {
    if (error instanceof InvalidFieldError) return false
    throw error
  }
}
