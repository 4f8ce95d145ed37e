import { CarillonError } from '@carillon/runtime'
import { isFlag } from '../setting-error.ts'

/** A mistake in a field, such as `addresses[0].onMove`. */
export interface Mistake {
  readonly field: string
  readonly message: string
  /** The mistake is located at the field's name, and not at its value. */
  readonly isKey?: boolean
  readonly isUnknown?: boolean
  /** The mistake refuses a reload, but the other settings can be read. Unless it is a safeguard, a node starts with them. */
  readonly isTolerated?: boolean
  /** The settings can be read, as `--clean-up` needs, but a node must not start with them. */
  readonly isSafeguard?: boolean | undefined
}

/**
 * Runs a parser, and turns its `settingError` for a field into a mistake. That of a flag is thrown.
 *
 * @param indexOf the position of a value in the list of a field, or -1
 */
export function attempt<T>(
  mistakes: Mistake[],
  parse: () => T,
  indexOf: (field: string, value: unknown) => number = () => -1,
): T | undefined {
  try {
    return parse()
  } catch (error) {
    const {
      flag: field,
      value,
      reason,
    } = error instanceof CarillonError ? error.details : ({} as CarillonError['details'])
    if (typeof field !== 'string' || isFlag(field)) throw error
    const index = indexOf(field, value)
    mistakes.push({ field: index < 0 ? field : `${field}[${index}]`, message: String(reason) })
    return undefined
  }
}

export const suggestion = (text: string | undefined): string => (text ? `; did you mean ${text}?` : '')
