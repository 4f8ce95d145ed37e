import { fieldPath } from '@carillon/model/unstable'
import { isRecord } from '@carillon/runtime/unstable'
import type * as Yaml from 'js-yaml'
import { type ParsedYaml, startOf, yaml } from './parse-yaml.ts'
import { scalar } from './scalar.ts'
import { noSlashComments, type YamlError } from './yaml-error.ts'

/** The content of a YAML text. */
export interface YamlValues {
  /** One value per document. Documents may be separated by "...". */
  readonly values: readonly unknown[]
  /** Duplicate keys, with their path from the root. */
  readonly repeated: readonly { readonly path: string; readonly offset: number }[]
}

/** Maximum number of values that aliases may expand to, as a defence against "billion laughs" documents. */
const maxExpanded = 100_000

/** Aborts the conversion of an invalid text. */
class ConversionError extends Error {
  readonly detail: YamlError

  constructor(offset: number, why: string) {
    super(why)
    this.detail = { offset, why }
  }
}

interface Anchored {
  readonly value: unknown
  /** Number of nodes in the value, with aliases expanded. */
  readonly size: number
}

/** Tags that make a scalar resolve as if it were unquoted. */
const typed = /^!!(?:null|bool|int|float)$/

const asnField = /^(?:my|peer|local)ASN$/

/** Parses an AS number in asdot notation (RFC 5396), which YAML would read as a float. */
function asdot(text: string): number | undefined {
  const [, high, low] = /^(\d{1,5})\.(\d{1,5})$/.exec(text) ?? []
  return high === undefined ? undefined : Number(high) * 0x10000 + Number(low)
}

function decodeBinary(text: string, offset: number): string {
  const base64 = text.replaceAll(/\s/g, '')
  if (base64.length % 4 !== 0 || !/^[A-Za-z\d+/]*={0,2}$/.test(base64))
    throw new ConversionError(offset, 'a value with the tag !!binary must be base64')
  return Buffer.from(base64, 'base64').toString()
}

/** Converts parser events into the same values as kubectl. */
class Reader {
  readonly repeated: { path: string; offset: number }[] = []
  readonly #text: string
  readonly #events: readonly Yaml.Event[]
  readonly #library = yaml()
  readonly #anchors = new Map<string, Anchored>()
  readonly #path: (string | number)[] = []
  #at = 0
  #size = 0
  #expandedSize = 0

  constructor({ text, events }: ParsedYaml) {
    this.#text = text
    this.#events = events
  }

  *documents(): Generator<unknown> {
    const { DOCUMENT, POP } = this.#library.EVENT_ID
    while (this.#events[this.#at]?.type === DOCUMENT) {
      this.#at++
      this.#anchors.clear()
      yield this.#events[this.#at]?.type === POP ? null : this.#value()
      this.#at++
    }
  }

  #value(): unknown {
    const event = this.#events[this.#at++] as Yaml.Event
    const { ALIAS, MAPPING, SEQUENCE } = this.#library.EVENT_ID
    const before = this.#size++
    if (event.type === ALIAS) return this.#alias(event)
    const value =
      event.type === SEQUENCE
        ? this.#sequence()
        : event.type === MAPPING
          ? this.#mapping()
          : this.#scalar(event as Yaml.ScalarEvent)
    const { anchorStart = -1, anchorEnd = -1 } = event as Partial<Yaml.ScalarEvent>
    if (anchorStart >= 0)
      this.#anchors.set(this.#text.slice(anchorStart, anchorEnd), { value, size: this.#size - before })
    return value
  }

  #alias({ anchorStart, anchorEnd }: Yaml.AliasEvent): unknown {
    const found = this.#anchors.get(this.#text.slice(anchorStart, anchorEnd))
    if (!found) {
      const why = 'this alias has no preceding anchor (&); text that begins with "*" needs quotes'
      throw new ConversionError(anchorStart - 1, why)
    }
    this.#size += found.size
    this.#expandedSize += found.size
    if (this.#expandedSize > maxExpanded)
      throw new ConversionError(
        anchorStart - 1,
        'its aliases (*) expand to too many values: write the values out',
      )
    return found.value
  }

  #scalar(event: Yaml.ScalarEvent): unknown {
    const text = this.#library.getScalarValue(this.#text, event)
    const isPlain = event.style === this.#library.SCALAR_STYLE.PLAIN
    if (event.tagStart < 0) return isPlain ? this.#plain(text) : text
    const tag = this.#text.slice(event.tagStart, event.tagEnd)
    if (tag === '!!binary') return decodeBinary(text, event.tagStart)
    return typed.test(tag) ? scalar(text) : text
  }

  #plain(text: string): unknown {
    const value = scalar(text)
    return typeof value === 'number' && asnField.test(String(this.#path.at(-1)))
      ? (asdot(text) ?? value)
      : value
  }

  get #hasMore(): boolean {
    return this.#events[this.#at]?.type !== this.#library.EVENT_ID.POP
  }

  #sequence(): unknown[] {
    const items: unknown[] = []
    while (this.#hasMore) {
      this.#path.push(items.length)
      items.push(this.#value())
      this.#path.pop()
    }
    this.#at++
    return items
  }

  #mapping(): Record<string, unknown> {
    const fields: Record<string, unknown> = {}
    const seen = new Set<string>()
    while (this.#hasMore) {
      const event = this.#events[this.#at] as Yaml.Event
      const offset = startOf(this.#text, event) ?? 0
      if ('start' in event) throw new ConversionError(offset, 'text that begins with a bracket needs quotes')
      const name = this.#value()
      const key = name === null ? '' : String(name)
      const isPlain = 'style' in event && event.style === this.#library.SCALAR_STYLE.PLAIN
      // js-yaml joins such a comment with the key in the next line.
      if (isPlain && /^\/[/*].*"$/.test(key)) throw new ConversionError(offset, noSlashComments)
      this.#path.push(key)
      const value = this.#value()
      if (key === '<<' && isPlain) merge(fields, value)
      else {
        // Check `seen` instead of `fields`: overriding a merged key is not a duplicate.
        if (seen.has(key)) this.repeated.push({ path: this.#path.reduce<string>(joined, ''), offset })
        seen.add(key)
        setField(fields, key, value)
      }
      this.#path.pop()
    }
    this.#at++
    return fields
  }
}

const joined = (path: string, step: string | number): string =>
  typeof step === 'number' ? `${path}[${step}]` : fieldPath(path, step)

/** Sets an own property, even if the key is `__proto__`. */
function setField(fields: Record<string, unknown>, key: string, value: unknown): void {
  if (key === '__proto__')
    Object.defineProperty(fields, key, { value, enumerable: true, configurable: true, writable: true })
  else fields[key] = value
}

/** Applies a "<<" merge key as kubectl does: merged fields override earlier fields, and in a list the first mapping wins. */
function merge(fields: Record<string, unknown>, value: unknown): void {
  for (const mapping of [value].flat().reverse())
    if (isRecord(mapping)) for (const [key, field] of Object.entries(mapping)) setField(fields, key, field)
}

/** Returns the values of a parsed text, or its first error. */
export function yamlValues(parsed: ParsedYaml): YamlValues | YamlError {
  const reader = new Reader(parsed)
  try {
    return { values: [...reader.documents()], repeated: reader.repeated }
  } catch (error) {
    if (error instanceof ConversionError) return error.detail
    throw error
  }
}
