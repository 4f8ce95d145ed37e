import { CarillonError } from './errors.ts'

/** Throws a `TypeError` that names the argument. The message omits the value, which may be a secret. */
export function checkArgument(isValid: boolean, name: string, expected: string): void {
  if (!isValid) throw new TypeError(`${name} must be ${expected}`)
}

/** Whether `value` is an iterable other than text, whose characters would be taken for items. */
export const isList = (value: unknown): boolean =>
  value === '' || (typeof value === 'object' && value !== null && Symbol.iterator in value)

/** Refuses text in place of bytes, which would be read as zeros. Throws a `CarillonError` if `code` is set, and otherwise a `TypeError`. */
export function refuseText(fields: Readonly<Record<string, unknown>>, code?: string): void {
  for (const field in fields) {
    if (typeof fields[field] !== 'string' || fields[field] === '') continue
    const message: string = `${field} must be a Uint8Array, not a string`
    throw code === undefined ? new TypeError(message) : new CarillonError(code, message, { field })
  }
}
