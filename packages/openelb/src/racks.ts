import { isRecord, type UnknownRecord } from '@carillon/runtime/unstable'
import { listIn, recordIn, textsIn } from './manifest.ts'

/** The subset of a peer's nodes that share an AS number. */
export interface RackGroup {
  readonly asn: number
  /** Absent for the nodes that are in no rack with an AS number of its own. */
  readonly rack?: string
  /** For `nodeSelectors`; undefined for every node. */
  readonly selector?: UnknownRecord
}

const rackLabel = 'openelb.kubesphere.io/rack'

/** The AS numbers of racks. */
export const rackNumbers = (spec: UnknownRecord): ReadonlyMap<string, number> =>
  new Map(
    Object.entries(recordIn(spec, 'asPerRack')).filter(
      (entry): entry is [string, number] => Number.isInteger(entry[1]) && (entry[1] as number) > 0,
    ),
  )

interface Requirement {
  readonly operator: unknown
  readonly values: readonly unknown[]
}

/** A selector's requirements on the rack label. */
function requirementsOf(selector: UnknownRecord): readonly Requirement[] {
  const value = textsIn(selector, 'matchLabels')[rackLabel]
  const expressions = listIn(selector, 'matchExpressions')
    .filter(isRecord)
    .filter(({ key }) => key === rackLabel)
    .map(expression => ({ operator: expression.operator, values: listIn(expression, 'values') }))
  return value === undefined ? expressions : [{ operator: 'In', values: [value] }, ...expressions]
}

const admitsRack = ({ operator, values }: Requirement, rack: string): boolean =>
  operator === 'In'
    ? values.includes(rack)
    : operator === 'NotIn'
      ? !values.includes(rack)
      : operator !== 'DoesNotExist'

/** A text that two expressions share if only the order of their values differs. */
function textOf(expression: unknown): string {
  if (!isRecord(expression)) return ''
  const values = listIn(expression, 'values').map(value => JSON.stringify(value))
  return JSON.stringify([expression.key, expression.operator, values.sort()])
}

/** Removes duplicate expressions, which MetalLB rejects. */
function dedupeExpressions(selector: UnknownRecord): UnknownRecord {
  const all = listIn(selector, 'matchExpressions')
  if (all.length < 2) return selector
  const matchExpressions = [...new Map(all.map(expression => [textOf(expression), expression])).values()]
  return { ...selector, matchExpressions }
}

/** Splits the nodes of a peer by rack, since a BGPPeer has one AS number for all of its nodes. */
export function groupByRack(
  given: UnknownRecord,
  asn: number | undefined,
  racks: ReadonlyMap<string, number>,
): readonly RackGroup[] {
  const selector = dedupeExpressions(given)
  const requirements = requirementsOf(selector)
  const own = [...racks].filter(([rack]) => requirements.every(requirement => admitsRack(requirement, rack)))
  const groups = own.map(([rack, number]) => ({
    rack,
    asn: number,
    selector: { ...selector, matchLabels: { ...textsIn(selector, 'matchLabels'), [rackLabel]: rack } },
  }))
  const isElsewhere = requirements.every(
    ({ operator, values }) =>
      operator !== 'In' || values.some(value => typeof value !== 'string' || !racks.has(value)),
  )
  if (asn === undefined || (!isElsewhere && own.length > 0)) return groups
  const isWhole = Object.keys(selector).length === 0
  if (own.length === 0) return [...groups, { asn, ...(isWhole ? {} : { selector }) }]
  const others = { key: rackLabel, operator: 'NotIn', values: own.map(([rack]) => rack) }
  const matchExpressions = [...listIn(selector, 'matchExpressions'), others]
  return [...groups, { asn, selector: dedupeExpressions({ ...selector, matchExpressions }) }]
}
