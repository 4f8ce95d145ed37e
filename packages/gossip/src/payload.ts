import { types } from 'node:util'

/**
 * The bytes of application data from plain JavaScript: text is encoded as UTF-8. Throws a `TypeError` that names `argument`,
 * and does not show its value.
 */
export function toPayload(argument: string, value: unknown): Uint8Array {
  if (types.isUint8Array(value)) return value
  if (typeof value === 'string') return new TextEncoder().encode(value)
  if (types.isAnyArrayBuffer(value)) return new Uint8Array(value)
  if (isByteList(value)) return Uint8Array.from(value)
  throw new TypeError(`${argument} must be a Uint8Array or a string, not of type ${typeof value}`)
}

/** Whether `Uint8Array.from` reads the value as bytes. It turns the letters of a text into zeros. */
export const isByteList = (value: unknown): value is ArrayLike<number> =>
  types.isTypedArray(value) || (Array.isArray(value) && value.every(Number.isInteger))
