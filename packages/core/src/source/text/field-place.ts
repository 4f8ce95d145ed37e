import type { ManifestPlace } from '@carillon/model'
import type * as Yaml from 'js-yaml'
import type { DocumentText } from './documents.ts'
import { type ParsedYaml, parseYaml, startOf, yaml } from './parse-yaml.ts'
import { scalar } from './scalar.ts'

/** Maximum number of characters to parse for exact field locations. More would take too long. */
export const maxPlaced = 1.5 * 1024 * 1024

/** `[0]`, `["example.com/name"]` or `spec` */
const steps = /\[(\d+)\]|\[("(?:[^"\\]|\\.)*")\]|([\w-]+)/g

/** Returns the index of the first event after the value that starts at index `at`. */
function skipValue(events: readonly Yaml.Event[], at: number): number {
  const { MAPPING, POP, SEQUENCE } = yaml().EVENT_ID
  let depth = 0
  do {
    const type = events[at++]?.type
    if (type === MAPPING || type === SEQUENCE) depth++
    else if (type === POP) depth--
  } while (depth > 0)
  return at
}

/** The event indexes of a value in a collection, and of its key. An item of a sequence is its own key. */
interface Child {
  readonly key: number
  readonly value: number
}

/** The children of a collection: by position in a sequence, and by key in a mapping. */
type Children = ReadonlyMap<number | string, Child>

function childrenOf({ text, events }: ParsedYaml, at: number): Children {
  const { getScalarValue, EVENT_ID } = yaml()
  const { MAPPING, POP, SCALAR, SEQUENCE } = EVENT_ID
  const children = new Map<number | string, Child>()
  const type = events[at]?.type
  if (type !== SEQUENCE && type !== MAPPING) return children

  let key = at + 1
  while (events[key]?.type !== POP) {
    const event = events[key]
    const value = type === SEQUENCE ? key : skipValue(events, key)
    if (type === SEQUENCE) children.set(children.size, { key, value })
    else if (event?.type === SCALAR) children.set(String(scalar(getScalarValue(text, event))), { key, value })
    key = skipValue(events, value)
  }
  return children
}

interface Outline {
  /** The event index of each top-level value. */
  readonly roots: readonly number[]
  /** By the event index of a collection. Filled on demand. */
  readonly children: Map<number, Children>
}

/** A document may have thousands of mistakes, and none of them may cost a walk over the whole document. */
const outlines = new WeakMap<ParsedYaml, Outline>()

function outlineOf(parsed: ParsedYaml): Outline {
  const { DOCUMENT } = yaml().EVENT_ID
  const outline = outlines.get(parsed) ?? {
    roots: parsed.events.flatMap(({ type }, i) => (type === DOCUMENT ? [i + 1] : [])),
    children: new Map(),
  }
  outlines.set(parsed, outline)
  return outline
}

function stepOf([, index, quoted, name = '']: RegExpExecArray): number | string {
  if (index !== undefined) return Number(index)
  return quoted === undefined ? name : JSON.parse(quoted)
}

/**
 * Locates a field in a document: its value, or its key if the value is a block on the following lines. For a
 * missing field, locates the nearest existing ancestor.
 *
 * @param position index of the value, for a text with several values separated by "..."
 * @param path from the root of the document: `items[0].spec.type`
 * @param isKey locate the key, regardless of the value's style
 */
export function placeOfField(
  document: DocumentText,
  position: number,
  path: string,
  isKey = false,
): ManifestPlace {
  const { COLLECTION_STYLE, EVENT_ID } = yaml()
  const { ALIAS, SCALAR } = EVENT_ID
  const parsed = parseYaml(document)
  const { text, events, placeOf } = parsed
  const outline = outlineOf(parsed)
  let at = outline.roots[position] ?? events.length
  let start = startOf(text, events[at])
  for (const step of path.matchAll(steps)) {
    const children = outline.children.get(at) ?? childrenOf(parsed, at)
    outline.children.set(at, children)
    const child = children.get(stepOf(step))
    if (!child) break
    start = startOf(text, events[child.key]) ?? start
    at = child.value
  }
  const value = events[at]
  const isInline =
    value?.type === SCALAR ||
    value?.type === ALIAS ||
    (value !== undefined && 'style' in value && value.style === COLLECTION_STYLE.FLOW)
  return placeOf((isInline && !isKey ? startOf(text, value) : undefined) ?? start ?? 0)
}
