import { tryParseDuration } from '@carillon/runtime'
import { InvalidArgumentError, Option } from 'commander'
import { type LogLevel, logLevels } from '../../log/log.ts'

/** Types that the text of a flag is parsed into. */
export interface FlagTypes {
  readonly count: number
  /** Comma-separated. */
  readonly names: readonly string[]
  /** A repeatable flag. */
  readonly many: readonly string[]
  readonly logLevel: LogLevel
  readonly versions: readonly [min: number, max: number, current: number]
  /** Without white space. */
  readonly name: string
}

/** A flag. Its name is the key in its table: `garpCount` is `--garp-count`. */
export interface Flag {
  readonly description?: string
  /** Placeholder of the value: `<n>`, or `[n]` if it is optional. Absent for a boolean flag. */
  readonly value?: string
  /** @default text */
  readonly type?: keyof FlagTypes
  /** Minimum value of a `count`. */
  readonly min?: number
  /** A `count` also accepts 0, below its minimum, which turns the feature off. */
  readonly zeroIsOff?: true
  readonly choices?: readonly string[]
  readonly default?: unknown
  /** One-letter short form. */
  readonly short?: string
  /** Environment variable to read if the flag is not given. */
  readonly env?: string
  /** Only for `manifests`: at least one path is required, as a flag or as a positional argument. */
  readonly required?: true
  /** With this flag, the command does not require a manifest path. */
  readonly needsNoManifests?: true
  /** A MetalLB flag that has no effect, accepted so that MetalLB's manifests work unchanged. */
  readonly ignored?: true
}

export type Flags = Readonly<Record<string, Flag>>

type ValueOf<F> = F extends { readonly type: infer T extends keyof FlagTypes }
  ? FlagTypes[T]
  : F extends { readonly choices: readonly (infer C)[] }
    ? C | (F extends { readonly value: `[${string}` } ? true : never)
    : F extends { readonly value: string }
      ? string
      : boolean

type Present<F> = {
  [K in keyof F]: F[K] extends { readonly default: unknown } | { readonly required: true } ? K : never
}[keyof F]

/** The parsed options for a table of flags. */
export type Options<F> = { readonly [K in Present<F>]: ValueOf<F[K]> } & {
  readonly [K in Exclude<keyof F, Present<F>>]?: ValueOf<F[K]>
}

/** MetalLB's names of log levels, where they differ from ours. */
const metallbLevels: Readonly<Record<string, string>> = { all: 'trace', none: 'silent' }

const numberOf = (text: string): number => (text.trim() === '' ? Number.NaN : Number(text))

interface TimeUnit {
  readonly name: string
  readonly ms: number
}

/** The unit of a duration flag's bare numbers and of its parsed value, by value placeholder. */
const units: Readonly<Record<string, TimeUnit>> = {
  '<ms>': { name: 'milliseconds', ms: 1 },
  '<seconds>': { name: 'seconds', ms: 1000 },
}

const unitHint = 'units such as 5s or 2m also work'

function count(text: string, { min = 0, value = '', zeroIsOff }: Flag): number {
  const unit = units[value]
  const ms = tryParseDuration(text.trim())
  const number = unit && ms !== undefined ? ms / unit.ms : numberOf(text)
  if (zeroIsOff && number === 0) return 0
  const max = value === '<port>' ? 65535 : Number.POSITIVE_INFINITY
  if (Number.isInteger(number) && number >= min && number <= max) return number
  const range = `from ${min} ${max === 65535 ? 'to 65535' : 'up'}`
  const expected = unit ? `of ${unit.name} ${range}; ${unitHint}` : range
  throw new InvalidArgumentError(`expected ${zeroIsOff ? '0, or ' : ''}a whole number ${expected}.`)
}

function logLevel(text: string): LogLevel {
  const level = logLevels.find(known => known === (metallbLevels[text] ?? text))
  if (level === undefined) throw new InvalidArgumentError(`choose one of ${logLevels.join(', ')}.`)
  return level
}

function versions(text: string): FlagTypes['versions'] {
  const [min, max, current, ...more] = text.split(',').map(numberOf)
  const byte = (number: number | undefined): number is number =>
    number !== undefined && Number.isInteger(number) && number >= 0 && number < 255
  if (!byte(min) || !byte(max) || !byte(current) || more.length > 0)
    throw new InvalidArgumentError('expected three numbers from 0 to 254, such as 2,5,5.')
  return [min, max, current]
}

function name(text: string): string {
  if (/^\S+$/.test(text)) return text
  throw new InvalidArgumentError('expected a name without spaces, such as node-a.')
}

function names(text: string, before: readonly string[] = []): readonly string[] {
  const found = text
    .split(',')
    .map(name => name.trim())
    .filter(name => name !== '')
  if (found.some(name => /[\s;]/.test(name)))
    throw new InvalidArgumentError(
      `separate the values with commas; did you mean ${text
        .trim()
        .split(/[\s,;]+/)
        .join(',')}?`,
    )
  return [...before, ...found]
}

const parsers: {
  readonly [T in keyof FlagTypes]: (
    text: string,
    before: FlagTypes[T] | undefined,
    flag: Flag,
  ) => FlagTypes[T]
} = {
  count: (text, _, flag) => count(text, flag),
  names,
  many: (text, before = []) => [...before, text],
  logLevel,
  versions,
  name: text => name(text),
}

/** The name of a flag on the command line: `--garp-count`. */
export const nameOf = (key: string): string =>
  `--${key.replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)}`

function descriptionOf({ ignored, value = '', description }: Flag): string | undefined {
  if (ignored) return 'ignored; accepted for compatibility with MetalLB'
  return units[value] ? description?.replace(/(?= \(default: )|$/, `; ${unitHint}`) : description
}

/** Converts a flag into a commander option. */
export function optionOf(key: string, flag: Flag): Option {
  const name = nameOf(key)
  const flags = [flag.short === undefined ? name : `-${flag.short}, ${name}`, flag.value ?? []].flat()
  const option = new Option(flags.join(' '), descriptionOf(flag))
  const parse = flag.type && parsers[flag.type]
  if (flag.choices) option.choices(flag.choices)
  if (parse) option.argParser<unknown>((text, before) => parse(text, before as never, flag))
  if ('default' in flag) option.default(flag.default)
  if (flag.env !== undefined) option.env(flag.env)
  return option.hideHelp(flag.ignored === true)
}
