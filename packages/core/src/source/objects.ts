import { type Problem, parseResource, type Resource } from '@carillon/model'
import {
  explainOldConfiguration,
  identify,
  namespacedKinds,
  withWrittenAutoAssign,
} from '@carillon/model/unstable'
import { isRecord, type UnknownRecord } from '@carillon/runtime/unstable'
import { fileProblem } from './file-problem.ts'
import { type DocumentText, placeIn } from './text/documents.ts'
import { maxPlaced, placeOfField } from './text/field-place.ts'
import { type RepeatedKey, readDocument } from './text/read-document.ts'
import { type Packed, unpack } from './unpack.ts'

/** One YAML document, or one JSON text: its resources, in order, and its problems. */
export interface ManifestDocument {
  readonly resources: readonly Resource[]
  readonly problems: readonly Problem[]
  /** Raw objects of other kinds that the caller selected. */
  readonly others?: readonly UnknownRecord[]
}

/** Maximum number of problems listed per object. A malformed list can cause one per line. */
const maxProblems = 100

function limitProblems(problems: readonly Problem[]): readonly Problem[] {
  const last = problems[maxProblems]
  if (last === undefined) return problems
  const rest = problems.slice(maxProblems)
  const severity = rest.some(problem => problem.severity === 'error') ? 'error' : 'warning'
  const message = `and ${rest.length} more problems with this object: correct those above first`
  return [...problems.slice(0, maxProblems), { ...last, severity, field: '', message }]
}

/** Whether a file is a Kustomization, which may omit `kind`. */
const isKustomization = (path: string): boolean => /(?:^|[\\/])kustomization(?:\.ya?ml)?$/i.test(path)

const isEmpty = (value: unknown): boolean =>
  typeof value === 'object' && Object.keys(value ?? {}).length === 0

/** The fields that every Kubernetes object has. */
const requiredFields = ['apiVersion', 'kind'] as const

/** Explains why a value is not a Kubernetes object. */
function explainNonObject(document: DocumentText, position: number, [value, path]: Packed): Problem {
  const old = explainOldConfiguration(value)
  const lacking = requiredFields.filter(name => !isRecord(value) || typeof value[name] !== 'string')
  const why = old ?? `it has no ${lacking.join(' and no ')}`
  const { text } = document
  const start = /^[ \t]*(?=[^\s#])/m.exec(text)
  const place =
    path === '' || text.length > maxPlaced
      ? placeIn(document, start ? start.index + start[0].length : 0)
      : placeOfField(document, position, path)
  const message = `contains a value that is not a Kubernetes object: ${why}`
  return fileProblem(document.path, old === undefined ? 'notAnObject' : 'oldFormat', message, place)
}

/** Matches the path of an object's `apiVersion` or `kind`. A duplicate of these keys means a missing `---`. */
const objectKeyPattern = /^(?:items\[\d+\]\.)*(apiVersion|kind)$/

/** Groups duplicate keys by the path of each object that contains them: the root, `items[0]`, and so on. */
function byObject(repeated: readonly RepeatedKey[]): ReadonlyMap<string, readonly RepeatedKey[]> {
  const groups = new Map<string, RepeatedKey[]>()
  for (const key of repeated) {
    const ends = Array.from(key.path.matchAll(/items\[\d+\]\./gy), found => found.index + found[0].length - 1)
    for (const path of [0, ...ends].map(end => key.path.slice(0, end))) {
      const group = groups.get(path) ?? []
      groups.set(path, group)
      group.push(key)
    }
  }
  return groups
}

/** Returns a warning for each duplicate key of an object. */
function duplicateKeyWarnings(
  object: UnknownRecord,
  path: string,
  repeated: readonly RepeatedKey[],
): readonly Problem[] {
  const kind = String(object.kind)
  const { name, namespace = 'default' } = identify(object)
  const start = path === '' ? '' : `${path}.`
  return repeated.map(key => ({
    severity: 'warning',
    kind,
    name,
    ...(namespacedKinds.has(kind) ? { namespace } : {}),
    field: key.path.slice(start.length),
    message: 'is a duplicate key: the last value is used',
    code: 'duplicateKey',
    place: key.place,
  }))
}

function withWrittenFields(resource: Resource, { spec }: UnknownRecord): Resource {
  const isWritten = resource.kind === 'IPAddressPool' && isRecord(spec) && spec.autoAssign === true
  return isWritten ? withWrittenAutoAssign(resource) : resource
}

/** Parses the objects of a document. `found` is called with each raw object, of any kind. */
export function readObjects(
  document: DocumentText,
  found?: (object: UnknownRecord) => void,
  isWanted: (object: UnknownRecord) => boolean = () => false,
): ManifestDocument {
  const { values, repeated, problem } = readDocument(document)
  if (problem) return { resources: [], problems: [problem] }
  const joined = repeated.find(({ path }) => objectKeyPattern.test(path))
  if (joined) {
    const why = `has "${objectKeyPattern.exec(joined.path)?.[1]}" twice in one object`
    const message = `${why}: put a line with "---" between two objects`
    return { resources: [], problems: [fileProblem(document.path, 'duplicateKey', message, joined.place)] }
  }
  const resources: Resource[] = []
  const problems: Problem[] = []
  const others: UnknownRecord[] = []
  const repeatedIn = byObject(repeated)
  for (const [position, value] of values.entries())
    for (const packed of unpack(value)) {
      const [object, path] = packed
      if (!isRecord(object) || typeof object.kind !== 'string' || typeof object.apiVersion !== 'string') {
        if (!isEmpty(object) && !isKustomization(document.path))
          problems.push(explainNonObject(document, position, packed))
        continue
      }
      if (object.kind !== 'List' && object.kind.toLowerCase() === 'list') {
        const message = `has the unknown kind ${object.kind}, so its items are ignored: write List`
        const problem = fileProblem(document.path, 'unknownKind', message, placeIn(document, 0))
        problems.push({ ...problem, severity: 'warning' })
        continue
      }
      found?.(object)
      const parsed = parseResource(object)
      if (isWanted(object)) others.push(object)
      if (!parsed) continue
      if (parsed.resource) resources.push(withWrittenFields(parsed.resource, object))
      const duplicates =
        repeated.length > 0 ? duplicateKeyWarnings(object, path, repeatedIn.get(path) ?? []) : []
      problems.push(
        ...limitProblems(duplicates.length > 0 ? [...duplicates, ...parsed.problems] : parsed.problems),
      )
    }
  return others.length > 0 ? { resources, problems, others } : { resources, problems }
}
