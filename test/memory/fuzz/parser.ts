import { Buffer } from 'node:buffer'
import { CarillonError } from '@carillon/core'

/** A fuzz target: a parser of untrusted input. */
export interface Parser {
  /** The target's name, which is also the name of its corpus file. */
  readonly name: string
  /**
   * Parses an input and returns a short description of the outcome. Inputs with a new outcome become seeds
   * for further mutation. Any exception is a finding.
   */
  readonly read: (bytes: Uint8Array) => string | Promise<string>
  /** Dictionary of tokens that the mutator inserts. */
  readonly words?: readonly string[]
}

/** Runs a parser and treats a `CarillonError` as a normal outcome. Other errors are rethrown. */
export async function coded(read: () => string | Promise<string>): Promise<string> {
  try {
    return await read()
  } catch (error) {
    if (error instanceof CarillonError) return `${error.code} ${error.details.field ?? ''}`
    throw error
  }
}

/** Decodes bytes as UTF-8, as for files and HTTP bodies. */
export const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('utf8')

/** The input as JSON; undefined if it is not valid JSON. */
export function jsonOf(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(textOf(bytes))
  } catch {
    return undefined
  }
}

/** Joins the distinct items of a list in sorted order. */
export const kindsOf = (list: readonly string[]): string => [...new Set(list)].sort().join(' ')

/** Throws if parsing has polluted `Object.prototype`. */
export function assertUnpolluted(): void {
  const bare: object = {}
  for (const key in bare) {
    // Otherwise all later inputs would fail too.
    Reflect.deleteProperty(Object.prototype, key)
    throw new Error(`Object.prototype was polluted with ${key}`)
  }
}
