import { type Problem, parseResource, type Snapshot } from '@carillon/model'
import { type Examined, examine, lostAddresses, poolsHave } from '@carillon/model/unstable'
import { listed } from '@carillon/runtime/unstable'
import { isFields } from '../fields.ts'
import { added } from './differences.ts'
import { type ConfigKind, type ConfigResource, isConfigResource } from './kinds.ts'
import { substituted, withOnly } from './substitution.ts'
import { withNewest } from './with-newest.ts'

/** A change to an object of the configuration. */
export interface Change {
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE'
  readonly kind: ConfigKind
  readonly name: string
  readonly namespace: string
  /** The next version; absent for a deletion. */
  readonly object?: unknown
}

/** Result of the validation. */
export interface Verdict {
  readonly allowed: boolean
  /** Why it is denied: the errors that the change would cause. */
  readonly problems: readonly Problem[]
  /** Problems that do not block the change, such as missing references or Services that lose their IPs. */
  readonly warnings: readonly string[]
}

/** One line for a problem: `BGPPeer "tor" spec.bfdProfile: there is no…` */
export const problemLine = ({ kind, name, field, message }: Problem): string =>
  `${kind} "${name}"${field === '' ? '' : ` ${field}`}: ${message}`

/**
 * Validates a change to a configuration object.
 *
 * Denied:
 * - a change that introduces an error, in this object or in another; existing errors are ignored
 * - an object outside Carillon's namespace, where it would not be read
 * - deleting a BFDProfile that a BGPPeer uses
 *
 * Allowed with a warning:
 * - a reference to a missing object, which may be applied next
 * - a pool that conflicts with other objects, because a range that moves between pools is briefly in both or
 *   in neither
 * - any other deletion that causes a problem
 */
export function validateChange(change: Change, snapshot: Snapshot, ownNamespace: string): Verdict {
  if (change.operation === 'DELETE')
    return change.namespace === ownNamespace ? validateDeletion(change, snapshot) : allow
  const object = named(change)
  // The removal of the last finalizer must not be prevented.
  if (isBeingDeleted(object)) return allow
  if (change.namespace !== ownNamespace) return denied([wrongNamespace(change, ownNamespace)])
  const parsed = parseResource(object)
  const { kind, name } = change
  const resource = parsed?.resource && isConfigResource(parsed.resource) ? parsed.resource : undefined
  const next = substituted(snapshot, {
    kind,
    name,
    problems: parsed?.problems ?? [],
    ...(resource ? { resource } : {}),
  })
  const before = examine(withNewest(snapshot, kind, name))
  const after = examine(withNewest(next, kind, name))
  const problems =
    kind === 'IPAddressPool'
      ? newErrors(examine(withOnly(snapshot, kind, name)), examine(withOnly(next, kind, name)))
      : newErrors(before, after)
  if (problems.length > 0) return denied(problems)
  const warnings = [...remainingProblems(change, before, after), ...lossWarnings(snapshot, before, after)]
  return { allowed: true, problems: [], warnings }
}

/** The errors that a change introduces. Missing references are ignored, because the object may be applied next. */
const newErrors = (before: Examined, after: Examined): readonly Problem[] =>
  added(before.problems, after.problems).filter(
    problem => isError(problem) && problem.code !== 'missingObject',
  )

const allow: Verdict = { allowed: true, problems: [], warnings: [] }

const denied = (problems: readonly Problem[]): Verdict => ({ allowed: false, problems, warnings: [] })

const isError = ({ severity }: Problem): boolean => severity === 'error'

function isBeingDeleted(object: unknown): boolean {
  const metadata = isFields(object) && isFields(object.metadata) ? object.metadata : {}
  return typeof metadata.deletionTimestamp === 'string'
}

/** With generateName the object has no name yet: `Change.name` stands in for it. */
function named({ object, name }: Change): unknown {
  if (!isFields(object) || !isFields(object.metadata) || object.metadata.name) return object
  return { ...object, metadata: { ...object.metadata, name } }
}

const wrongNamespace = ({ kind, name }: Change, ownNamespace: string): Problem => ({
  severity: 'error',
  kind,
  name,
  field: 'metadata.namespace',
  message: `must be created in the namespace ${ownNamespace}: it is ignored in other namespaces`,
  code: 'noEffect',
})

/** Warnings for the problems that remain in the object, and for new problems in other objects. */
function remainingProblems(
  { kind, name, operation }: Change,
  before: Examined,
  after: Examined,
): readonly string[] {
  const isOwn = (problem: Problem): boolean => problem.kind === kind && problem.name === name
  const own = after.problems.filter(isOwn)
  const others = added(before.problems, after.problems).filter(problem => !isOwn(problem))
  return [
    ...own.map(problem => warningOf(problem, operation === 'CREATE')),
    ...others.map(problem => warningOf(problem)),
  ]
}

/** The effect of an error on the object until the error is fixed. */
function consequence({ kind, code }: Problem, isNew: boolean): string {
  if (kind === 'IPAddressPool' && code === 'conflict') return 'the older pool takes precedence'
  return `this ${kind} ${isNew ? 'is ignored' : 'keeps its last valid version, or is ignored'}`
}

function warningOf(problem: Problem, isNew = false): string {
  const line = problemLine(problem)
  return isError(problem) ? `${line}; until then ${consequence(problem, isNew)}` : line
}

/** Warnings for Services that lose their addresses by a change of pools. */
function lossWarnings({ services }: Snapshot, before: Examined, after: Examined): readonly string[] {
  const all = lostAddresses(
    services.filter(({ spec }) => spec.type === 'LoadBalancer'),
    address => poolsHave(after.config.pools, address) || !poolsHave(before.config.pools, address),
  )
  if (all.length === 0) return []
  const affected = all.map(
    ({ service: { metadata }, addresses }) =>
      `${metadata.namespace}/${metadata.name} (${addresses.join(', ')})`,
  )
  const subject =
    all.length === 1 ? '1 Service loses its address' : `${all.length} Services lose their addresses`
  return [`${subject}, which no pool contains any more: ${listed(affected, 3)}`]
}

function validateDeletion(change: Change, snapshot: Snapshot): Verdict {
  const { kind, name } = change
  if (kind === 'BFDProfile') {
    const users = snapshot.bgpPeers.filter(({ spec }) => spec.bfdProfile === name)
    if (users.length > 0) return denied(users.map(user => inUse(user, name)))
  }
  const [before, after] = [examine(snapshot), examine(substituted(snapshot, { kind, name }))]
  const others = added(before.problems, after.problems).filter(
    problem => problem.kind !== kind || problem.name !== name,
  )
  const warnings = [...others.map(problem => warningOf(problem)), ...lossWarnings(snapshot, before, after)]
  return { allowed: true, problems: [], warnings }
}

const inUse = ({ kind, metadata }: ConfigResource, profile: string): Problem => ({
  severity: 'error',
  kind,
  name: metadata.name,
  field: 'spec.bfdProfile',
  message: `uses BFDProfile "${profile}", which can only be deleted when no BGPPeer does: change the peer first`,
  code: 'conflict',
})
