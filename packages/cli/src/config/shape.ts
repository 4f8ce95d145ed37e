// The structure of the configuration file, from which its validation, its JSON Schema and its reference all follow.
import { tryParseDuration } from '@carillon/runtime'
import { isRecord, nearest } from '@carillon/runtime/unstable'
import { type Mistake, suggestion } from './mistake.ts'

export type Shape = {
  readonly description?: string
  readonly default?: unknown
  /** The field protects the cluster, so a host does not start if the field has no value. */
  readonly isSafeguard?: true
} & (
  | { readonly type: 'string'; readonly choices?: readonly string[]; readonly form?: TextForm | undefined }
  | {
      readonly type: 'integer'
      readonly min: number
      readonly max?: number
      readonly zeroIsOff?: boolean
      readonly or?: readonly string[]
    }
  | { readonly type: 'boolean' }
  /** A single item stands for a list of one. With `mayBeBlank`, a field without a value is an empty list. */
  | { readonly type: 'list'; readonly of: Shape; readonly mayBeBlank?: true }
  | ObjectShape
)

export interface ObjectShape {
  readonly type: 'object'
  readonly fields: Readonly<Record<string, Shape>>
  readonly required?: readonly string[]
  /** Names from flags and from keepalived, each with the field to suggest. */
  readonly aliases?: Readonly<Record<string, string>>
  /** Values that may stand in for the object. */
  readonly or?: readonly boolean[]
  /** Text stands for an object with only this field. */
  readonly shorthand?: string
}

/** What a text stands for: the name of a host, any other name, or a URL or command. */
export type TextForm = 'host' | 'word' | 'target'

/** The state of one reading. */
export interface Reading {
  readonly mistakes: Mistake[]
  /** The text of a field's unquoted value. */
  readonly sourceOf: (field: string) => string
}

/** Matches a text that was meant as a list. */
const lists: Readonly<Record<TextForm, RegExp>> = {
  host: /[\s,]/,
  // A regular expression may have a comma in braces.
  word: /\s|,(?!\d*\})/,
  target: /^\S+,\s|^(?:https?|tcp):\S*(?:\s|,(?:https?|tcp):)/,
}

/** Whether `readShape` reports the text as a list without brackets. */
export const looksLikeList = (form: TextForm, text: string): boolean => lists[form].test(text)

const describe = (value: unknown): string =>
  Array.isArray(value)
    ? 'a list'
    : isRecord(value)
      ? 'a mapping'
      : typeof value === 'string'
        ? 'text'
        : String(value)

/** Why a valid text is probably not what the user meant. */
function misreading(form: TextForm | undefined, value: unknown, source: () => string): string | undefined {
  if (typeof value === 'string')
    return form && looksLikeList(form, value)
      ? 'is read as one item: put a list in brackets, as in [a, b]'
      : undefined
  if (typeof value !== 'number') return undefined
  if (form === 'host') return 'expected the name of a host, not a number; a numeric name needs quotes'
  // The source of an alias is no number.
  const isChanged = /^[-+.\d]/.test(source()) && source() !== String(value)
  return isChanged ? 'YAML reads this as a number, and so changes it: put it in quotes' : undefined
}

/** A block scalar (`>` or `|`) ends with a line break, which is no part of a name, a URL or a path. */
const unfolded = (shape: Shape, value: unknown): unknown =>
  shape.type === 'string' && shape.form && typeof value === 'string'
    ? value.replace(/^(\S+)\n+$/, '$1')
    : value

/** Returns the value in the form that the shape describes, without empty fields, and appends to `mistakes`. Texts are never quoted: they may be secret. */
export function readShape(shape: Shape, written: unknown, field: string, reading: Reading): unknown {
  const value = unfolded(shape, written)
  const { mistakes } = reading
  const refuse = (message: string): undefined => void mistakes.push({ field, message })
  switch (shape.type) {
    case 'boolean':
      return typeof value === 'boolean' ? value : refuse(`expected true or false, not ${describe(value)}`)
    case 'integer': {
      const { min, max = Number.MAX_SAFE_INTEGER, zeroIsOff } = shape
      if (zeroIsOff && value === 0) return value
      if (typeof value === 'string' && shape.or?.includes(value)) return value
      if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value
      const ms =
        typeof value === 'string' && field.endsWith('Ms')
          ? tryParseDuration(value.replaceAll(' ', ''))
          : undefined
      const unquoted =
        typeof value === 'string' && /^\d+$/.test(value) ? `${value} without quotes` : undefined
      const range = shape.max === undefined ? `from ${min} up` : `from ${min} to ${max}`
      return refuse(
        `expected ${zeroIsOff ? '0, or ' : ''}a whole number ${[range, ...(shape.or ?? [])].join(', or ')}${suggestion(unquoted ?? ms?.toString())}`,
      )
    }
    case 'string': {
      // YAML reads `off` as false, and `2` as a number.
      const text =
        value === false && field === 'http' ? 'off' : typeof value === 'number' ? String(value) : value
      if (typeof text !== 'string' || text.trim() === '')
        return refuse(`expected text, not ${text === '' ? 'an empty value' : describe(value)}`)
      const message = misreading(shape.form, value, () => reading.sourceOf(field))
      if (message !== undefined) mistakes.push({ field, message, isTolerated: true })
      if (!shape.choices || shape.choices.includes(text)) return text
      return refuse(`expected one of ${shape.choices.join(', ')}${suggestion(nearest(text, shape.choices))}`)
    }
    case 'list':
      if (!Array.isArray(value)) return [readShape(shape.of, value, field, reading)]
      return value.map((item, i) => readShape(shape.of, item, `${field}[${i}]`, reading))
    case 'object':
      if (typeof value === 'boolean' && shape.or?.includes(value)) return value
      if (typeof value === 'string' && shape.shorthand) return { [shape.shorthand]: value }
      return isRecord(value)
        ? readObject(shape, value, field, reading)
        : refuse(`expected a mapping, not ${describe(value)}`)
  }
}

function readObject(
  { fields, required = [], aliases = {} }: ObjectShape,
  object: Readonly<Record<string, unknown>>,
  path: string,
  reading: Reading,
): object {
  const { mistakes } = reading
  const read: Record<string, unknown> = {}
  const suggested = new Set<string | undefined>()
  for (const [name, value] of Object.entries(object)) {
    const field = path === '' ? name : `${path}.${name}`
    const shape = Object.hasOwn(fields, name) ? fields[name] : undefined
    if (!shape) {
      const similar = nearest(name.replace(/[-_]/g, ''), [...Object.keys(fields), ...Object.keys(aliases)])
      const meant = similar && (aliases[similar] ?? similar)
      suggested.add(meant)
      mistakes.push({ field, message: `unknown field${suggestion(meant)}`, isKey: true, isUnknown: true })
    } else if (value !== null) read[name] = readShape(shape, value, field, reading)
    else if (shape.type === 'list' && shape.mayBeBlank) read[name] = []
    else if (!required.includes(name)) {
      // The usual cause is an empty template variable, which must not remove a key or a check unnoticed.
      const message = 'has no value: give it one, or remove the field'
      mistakes.push({ field, message, isKey: true, isTolerated: true, isSafeguard: shape.isSafeguard })
    }
  }
  for (const name of required)
    if (!(name in read) && !suggested.has(name)) mistakes.push({ field: path, message: `${name} is missing` })
  return read
}
