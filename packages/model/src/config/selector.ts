import { nearest } from '@carillon/runtime/unstable'
import type { ErrorScope, FieldPath } from '../resources/field-path.ts'
import type { LabelSelector } from '../resources/types.generated.ts'
import { invalidValue } from '../resources/value-kinds.ts'
import type { LabelMap, Selector } from './config.ts'

/** One condition of a selector. `values` is empty for `Exists` and `DoesNotExist`. */
export interface Requirement {
  readonly key: string
  readonly operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist'
  readonly values: ReadonlySet<string>
}

/** A selector with its requirements, so that two of them can be compared without trying them on objects. */
export interface CompiledSelector extends Selector {
  readonly requirements: readonly Requirement[]
}

const label = /^[A-Za-z0-9](?:[-A-Za-z0-9_.]*[A-Za-z0-9])?$/
const domain = /^[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/

const isKey = (text: string): boolean => {
  const slash = text.indexOf('/')
  const prefix = slash < 0 ? undefined : text.slice(0, slash)
  const name = text.slice(slash + 1)
  if (prefix !== undefined && !(prefix.length <= 253 && domain.test(prefix))) return false
  return name.length <= 63 && label.test(name)
}

/** Whether Kubernetes accepts the text as the value of a label. */
export const isLabelValue = (text: string): boolean => text === '' || (text.length <= 63 && label.test(text))

const operators = ['In', 'NotIn', 'Exists', 'DoesNotExist'] as const

function explainOperator(text: string): string {
  const near = nearest(text, operators)
  return `"${text}" is not a valid operator: write ${near ?? 'In, NotIn, Exists or DoesNotExist'}`
}

function holds({ key, operator, values }: Requirement, labels: LabelMap): boolean {
  const value = Object.hasOwn(labels, key) ? labels[key] : undefined
  switch (operator) {
    case 'In':
      return value !== undefined && values.has(value)
    case 'NotIn':
      return value === undefined || !values.has(value)
    case 'Exists':
      return value !== undefined
    case 'DoesNotExist':
      return value === undefined
  }
}

function write({ key, operator, values }: Requirement): string {
  const sorted = [...values].sort()
  switch (operator) {
    case 'In':
      return sorted.length === 1 ? `${key}=${sorted[0]}` : `${key} in (${sorted.join(',')})`
    case 'NotIn':
      return sorted.length === 1 ? `${key}!=${sorted[0]}` : `${key} notin (${sorted.join(',')})`
    case 'Exists':
      return key
    case 'DoesNotExist':
      return `!${key}`
  }
}

/** Compiles requirements, all of which must hold. */
export function compiled(requirements: readonly Requirement[]): CompiledSelector {
  return {
    requirements,
    text: [...new Set(requirements.map(write))].sort().join(', '),
    matches: labels => requirements.every(requirement => holds(requirement, labels)),
  }
}

/** Replaces an invalid selector: it selects nothing, so that no further problems follow from it. */
const nothing = compiled([{ key: '', operator: 'In', values: new Set() }])

/** Whether the selector is the placeholder for an invalid selector. */
export const isBroken = (selector: Selector): boolean => selector === nothing

/** The text of a selector as written, apart from the order of labels and values. */
const spelling = ({ matchLabels = {}, matchExpressions = [] }: LabelSelector): string =>
  JSON.stringify([Object.entries(matchLabels).sort(), matchExpressions.map(writeExpression)])

const writeExpression = (expression: NonNullable<LabelSelector['matchExpressions']>[number]): string =>
  JSON.stringify([expression.key, expression.operator, [...(expression.values ?? [])].sort()])

/** Compiles a LabelSelector. Problems are reported at `path`; an invalid selector selects nothing. */
export function compileSelector(
  selector: LabelSelector,
  path: FieldPath,
  errorScope: ErrorScope = 'whole',
): CompiledSelector {
  const requirements: Requirement[] = []
  let valid = true
  const refuse = (where: FieldPath, message: string): void => {
    valid = false
    where.error(message, errorScope)
  }
  const checkKey = (key: string, where: FieldPath): void => {
    if (!isKey(key)) refuse(where, invalidValue('labelKey', key))
  }
  const checkValue = (value: string, where: FieldPath): void => {
    if (!isLabelValue(value)) refuse(where, invalidValue('labelValue', value))
  }
  for (const [key, value] of Object.entries(selector.matchLabels ?? {})) {
    const where = path.at('matchLabels').at(key)
    checkKey(key, where)
    checkValue(value, where)
    requirements.push({ key, operator: 'In', values: new Set([value]) })
  }
  const seen = new Map<string, number>()
  for (const [i, expression] of (selector.matchExpressions ?? []).entries()) {
    const { key, operator, values = [] } = expression
    const where = path.at('matchExpressions').at(i)
    const text = writeExpression(expression)
    const earlier = seen.get(text)
    if (earlier === undefined) seen.set(text, i)
    else refuse(where, `is the same as [${earlier}]: remove one of them`)
    checkKey(key, where.at('key'))
    if (!operators.some(one => one === operator)) {
      refuse(where.at('operator'), explainOperator(operator))
      continue
    }
    const takesValues = operator === 'In' || operator === 'NotIn'
    if (takesValues && values.length === 0)
      refuse(where.at('values'), `is empty: ${operator} needs at least one value`)
    if (!takesValues && values.length > 0)
      refuse(where.at('values'), `must be empty: ${operator} takes no values`)
    const first = new Map<string, number>()
    for (const [j, value] of values.entries()) {
      checkValue(value, where.at('values').at(j))
      const at = first.get(value)
      if (at === undefined) first.set(value, j)
      else
        refuse(where.at('values').at(j), `"${value}" is in the list already, at [${at}]: remove one of them`)
    }
    requirements.push({ key, operator: operator as Requirement['operator'], values: new Set(values) })
  }
  return valid ? compiled(requirements) : nothing
}

/** Compiles alternative selectors. A duplicate selector is an error; an equivalent selector is a warning. */
export function compileSelectors(
  selectors: readonly LabelSelector[] | undefined,
  path: FieldPath,
  errorScope: ErrorScope = 'whole',
): readonly CompiledSelector[] {
  const spellings = new Map<string, number>()
  const meanings = new Map<string, number>()
  return (selectors ?? []).map((selector, i) => {
    const result = compileSelector(selector, path.at(i), errorScope)
    const text = spelling(selector)
    const same = spellings.get(text)
    const alike = meanings.get(result.text)
    if (same !== undefined) path.at(i).error(`is the same as [${same}]: remove one of them`, 'none')
    else if (alike !== undefined && result !== nothing) path.at(i).warning(`selects the same as [${alike}]`)
    if (same === undefined) spellings.set(text, i)
    if (alike === undefined) meanings.set(result.text, i)
    return result
  })
}

/** True when one of the alternatives matches, or there are none. */
export function matchesAny(selectors: readonly Selector[], labels: LabelMap): boolean {
  return selectors.length === 0 || selectors.some(selector => selector.matches(labels))
}

function contradicts(a: Requirement, b: Requirement): boolean {
  if (a.operator === 'In' && a.values.size === 0) return true
  if (a.key !== b.key) return false
  if (a.operator === 'In' && b.operator === 'In') return ![...a.values].some(value => b.values.has(value))
  if (a.operator === 'In' && b.operator === 'NotIn') return [...a.values].every(value => b.values.has(value))
  return b.operator === 'DoesNotExist' && (a.operator === 'In' || a.operator === 'Exists')
}

/** True when no labels can match both. May miss contradictions between more than two requirements. */
export function excludeEachOther(a: CompiledSelector, b: CompiledSelector): boolean {
  const all = [...a.requirements, ...b.requirements]
  return all.some(one => all.some(other => contradicts(one, other)))
}

const writtenOut = (selector: CompiledSelector): readonly string[] => selector.requirements.map(write)

/** Whether the requirements of `a` are a subset of `b`'s, so that every match of `b` also matches `a`. */
const includes = (a: CompiledSelector, b: CompiledSelector): boolean => {
  const required = new Set(writtenOut(b))
  return writtenOut(a).every(text => required.has(text))
}

const whole = compiled([])

const alternatives = (selectors: readonly CompiledSelector[]): readonly CompiledSelector[] =>
  selectors.length === 0 ? [whole] : selectors

const textOf = (selectors: readonly CompiledSelector[]): string =>
  alternatives(selectors)
    .map(({ text }) => `(${text})`)
    .join(' or ')

/** Set difference: `selectors` minus `others`. Undefined if the result is provably empty. */
export function except(
  selectors: readonly CompiledSelector[],
  others: readonly (readonly CompiledSelector[])[],
): readonly CompiledSelector[] | undefined {
  if (others.length === 0) return selectors
  const taken = others.flatMap(alternatives)
  const left = alternatives(selectors).filter(one => !taken.some(other => includes(other, one)))
  if (left.length === 0) return undefined
  const text = `${textOf(left)} except ${others.map(textOf).join(' or ')}`
  return [
    {
      // A unique label, so that no other selector counts as equal or contradictory.
      requirements: [{ key: text, operator: 'Exists', values: new Set() }],
      text,
      matches: labels => matchesAny(left, labels) && !others.some(other => matchesAny(other, labels)),
    },
  ]
}
