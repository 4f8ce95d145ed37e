import { inspect } from 'node:util'
import type { Logger } from './logger.ts'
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
  const [name] = unknownNames(subject, options, known)
  if (name === undefined) return
  const meant = intendedName(name, known, aliases)
  if (meant !== undefined) throw new TypeError(misspelled(subject, name, meant))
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

/**
 * `checkKnownOptions` for released functions, whose callers may pass extra keys. Returns a function that logs a warning for
 * each alias or near miss, and one for the other unknown keys.
 */
export function checkMisspelledOptions(
  subject: string,
  options: object,
  known: readonly string[],
  aliases: Aliases = {},
): (log: Logger) => void {
  const unknown = unknownNames(subject, options, known)
  const hints = new Map<string, string>()
  for (const name of unknown) {
    const meant = intendedName(name, known, aliases)
    if (meant !== undefined && Reflect.get(options, meant) === undefined)
      hints.set(name, misspelled(subject, name, meant))
  }
  const others = unknown.filter(name => !hints.has(name))
  return log => {
    for (const hint of hints.values()) log.warn({}, hint)
    if (others.length > 0) log.warn({ function: subject, options: others }, 'unknown options are ignored')
  }
}

function unknownNames(subject: string, options: object, known: readonly string[]): string[] {
  if (options === undefined || options === null || (typeof options === 'string' && options !== ''))
    throw new TypeError(`${subject}: options must be an object, not ${options ? 'text' : options}`)
  return Object.keys(options).filter(
    name => !known.includes(name) && Reflect.get(options, name) !== undefined,
  )
}

const intendedName = (name: string, known: readonly string[], aliases: Aliases): string | undefined =>
  Object.hasOwn(aliases, name) ? aliases[name] : nearest(name, known)

const misspelled = (subject: string, name: string, meant: string): string =>
  `${subject}: unknown option "${name}"; did you mean "${meant}"?`
