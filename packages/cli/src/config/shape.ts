// The structure of the configuration file, from which its validation, its JSON Schema and its reference all follow.
import { tryParseDuration } from '@carillon/runtime'
import { isRecord, nearest } from '@carillon/runtime/unstable'

export type Shape = { readonly description?: string; readonly default?: unknown } & (
  | { readonly type: 'string'; readonly choices?: readonly string[] }
  | { readonly type: 'integer'; readonly min: number; readonly max?: number; readonly zeroIsOff?: boolean }
  | { readonly type: 'boolean' }
  /** A single item stands for a list of one. */
  | { readonly type: 'list'; readonly of: Shape }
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

/** A mistake in a field, such as `addresses[0].onMove`. */
export interface Mistake {
  readonly field: string
  readonly message: string
  readonly isKey?: boolean
}

const describe = (value: unknown): string =>
  Array.isArray(value)
    ? 'a list'
    : isRecord(value)
      ? 'a mapping'
      : typeof value === 'string'
        ? 'text'
        : String(value)

const suggestion = (text: string | undefined): string => (text === undefined ? '' : `; did you mean ${text}?`)

/** Returns the value in the form that the shape describes, without empty fields, and appends to `mistakes`. Texts are never quoted: they may be secret. */
export function readShape(shape: Shape, value: unknown, field: string, mistakes: Mistake[]): unknown {
  const refuse = (message: string): undefined => void mistakes.push({ field, message })
  switch (shape.type) {
    case 'boolean':
      return typeof value === 'boolean' ? value : refuse(`expected true or false, not ${describe(value)}`)
    case 'integer': {
      const { min, max = Number.MAX_SAFE_INTEGER, zeroIsOff } = shape
      if (zeroIsOff && value === 0) return value
      if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value
      const ms =
        typeof value === 'string' && field.endsWith('Ms')
          ? tryParseDuration(value.replaceAll(' ', ''))
          : undefined
      const unquoted =
        typeof value === 'string' && /^\d+$/.test(value) ? `${value} without quotes` : undefined
      const range = shape.max === undefined ? `from ${min} up` : `from ${min} to ${max}`
      return refuse(
        `expected ${zeroIsOff ? '0, or ' : ''}a whole number ${range}${suggestion(unquoted ?? ms?.toString())}`,
      )
    }
    case 'string': {
      // YAML reads `off` as false, and `2` as a number.
      const text =
        value === false && field === 'http' ? 'off' : typeof value === 'number' ? String(value) : value
      if (typeof text !== 'string' || text.trim() === '')
        return refuse(`expected text, not ${text === '' ? 'an empty value' : describe(value)}`)
      if (!shape.choices || shape.choices.includes(text)) return text
      return refuse(`expected one of ${shape.choices.join(', ')}${suggestion(nearest(text, shape.choices))}`)
    }
    case 'list':
      if (!Array.isArray(value)) return [readShape(shape.of, value, field, mistakes)]
      return value.map((item, i) => readShape(shape.of, item, `${field}[${i}]`, mistakes))
    case 'object':
      if (typeof value === 'boolean' && shape.or?.includes(value)) return value
      if (typeof value === 'string' && shape.shorthand) return { [shape.shorthand]: value }
      return isRecord(value)
        ? readObject(shape, value, field, mistakes)
        : refuse(`expected a mapping, not ${describe(value)}`)
  }
}

function readObject(
  { fields, required = [], aliases = {} }: ObjectShape,
  object: Readonly<Record<string, unknown>>,
  path: string,
  mistakes: Mistake[],
): object {
  const read: Record<string, unknown> = {}
  const suggested = new Set<string | undefined>()
  for (const [name, value] of Object.entries(object)) {
    const field = path === '' ? name : `${path}.${name}`
    const shape = Object.hasOwn(fields, name) ? fields[name] : undefined
    if (!shape) {
      const similar = nearest(name.replace(/[-_]/g, ''), [...Object.keys(fields), ...Object.keys(aliases)])
      const meant = similar && (aliases[similar] ?? similar)
      suggested.add(meant)
      mistakes.push({ field, message: `unknown field${suggestion(meant)}`, isKey: true })
      // A field whose items are all commented out is empty.
    } else if (value !== null) read[name] = readShape(shape, value, field, mistakes)
  }
  for (const name of required)
    if (!(name in read) && !suggested.has(name)) mistakes.push({ field: path, message: `${name} is missing` })
  return read
}

/** The shape as JSON Schema, draft 7. */
export function jsonSchemaOf(shape: Shape): object {
  const { description, default: value } = shape
  return {
    ...(description && { description }),
    ...(value !== undefined && { default: value }),
    ...constraintsOf(shape),
  }
}

function constraintsOf(shape: Shape): object {
  switch (shape.type) {
    case 'boolean':
      return { type: 'boolean' }
    case 'integer': {
      const range = {
        type: 'integer',
        minimum: shape.min,
        ...(shape.max !== undefined && { maximum: shape.max }),
      }
      return shape.zeroIsOff ? { anyOf: [range, { const: 0 }] } : range
    }
    case 'string':
      return shape.choices
        ? { enum: shape.choices.flatMap(text => (/^\d+$/.test(text) ? [text, Number(text)] : text)) }
        : { type: ['string', 'number'] }
    case 'list':
      return { anyOf: [{ type: ['array', 'null'], items: jsonSchemaOf(shape.of) }, jsonSchemaOf(shape.of)] }
    case 'object': {
      const { fields, required, or = [], shorthand } = shape
      const properties = Object.fromEntries(
        Object.entries(fields).map(([name, field]) => [name, jsonSchemaOf(field)]),
      )
      const object = {
        type: 'object',
        properties,
        additionalProperties: false,
        ...(required && { required }),
      }
      const others = [...or.map(value => ({ const: value })), ...(shorthand ? [{ type: 'string' }] : [])]
      return others.length > 0 ? { anyOf: [object, ...others] } : object
    }
  }
}
