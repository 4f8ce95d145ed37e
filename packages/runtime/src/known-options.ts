import { inspect } from 'node:util'
import { nearest } from './util/nearest.ts'

type Aliases = Readonly<Record<string, string>>

/**
 * Throws a `TypeError` that names the first unknown option and the nearest valid name. `aliases` maps names that
 * users confuse to the valid ones, such as `seeds` to `peers`. An option whose value is undefined counts as absent.
 */
export function checkKnownOptions(
  subject: string,
  options: object,
  known: readonly string[],
  aliases: Aliases = {},
): void {
  if (typeof options !== 'object' || options === null)
    throw new TypeError(`${subject}: options must be an object, not ${describe(options)}`)
  const name = Object.keys(options).find(
    key => !known.includes(key) && Reflect.get(options, key) !== undefined,
  )
  if (name === undefined) return
  const meant = Object.hasOwn(aliases, name) ? aliases[name] : nearest(name, known)
  if (meant !== undefined)
    throw new TypeError(`${subject}: unknown option "${name}"; did you mean "${meant}"?`)
  throw new TypeError(`${subject}: unknown option "${name}"; the options are ${known.join(', ')}`)
}

/**
 * Throws a `TypeError` unless `value` is a boolean, or undefined, which counts as absent. A switch is never
 * coerced, because the text `'false'` of an environment variable would turn it on.
 */
export function checkSwitch(
  subject: string,
  name: string,
  value: unknown,
): asserts value is boolean | undefined {
  if (value === undefined || typeof value === 'boolean') return
  throw new TypeError(`${subject}: ${name} must be true or false, not ${inspect(value)}`)
}

/** Text is not shown, because it may be a key. */
const describe = (value: unknown): string => (typeof value === 'string' ? 'text' : inspect(value))
