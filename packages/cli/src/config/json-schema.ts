import type { Shape } from './shape.ts'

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
      const others = [...(shape.zeroIsOff ? [0] : []), ...(shape.or ?? [])]
      return others.length > 0 ? { anyOf: [range, ...others.map(value => ({ const: value }))] } : range
    }
    case 'string':
      return shape.choices
        ? { enum: shape.choices.flatMap(text => (/^\d+$/.test(text) ? [text, Number(text)] : text)) }
        : { type: ['string', 'number'] }
    case 'list': {
      const list = { type: shape.mayBeBlank ? ['array', 'null'] : 'array', items: jsonSchemaOf(shape.of) }
      return { anyOf: [list, jsonSchemaOf(shape.of)] }
    }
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
