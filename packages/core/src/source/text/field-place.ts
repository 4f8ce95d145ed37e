import type { ManifestPlace } from '@carillon/model'
import type * as Yaml from 'js-yaml'
import type { DocumentText } from './documents.ts'
import { parseYaml, startOf, yaml } from './parse-yaml.ts'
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
  const { getScalarValue, COLLECTION_STYLE, EVENT_ID } = yaml()
  const { text, events, placeOf } = parseYaml(document)
  const { ALIAS, DOCUMENT, MAPPING, POP, SCALAR, SEQUENCE } = EVENT_ID
  const documents = events.flatMap(({ type }, i) => (type === DOCUMENT ? [i + 1] : []))
  let at = documents[position] ?? events.length
  let start = startOf(text, events[at])
  for (const [, index, quoted, name] of path.matchAll(steps)) {
    const node = events[at]
    let next = at + 1
    let found: number | undefined
    if (node?.type === SEQUENCE) {
      for (let i = Number(index); i > 0 && events[next]?.type !== POP; i--) next = skipValue(events, next)
      if (events[next]?.type === POP || index === undefined) break
      found = next
      start = startOf(text, events[next]) ?? start
    } else if (node?.type === MAPPING) {
      const wanted = quoted === undefined ? name : JSON.parse(quoted)
      for (; events[next]?.type !== POP; next = skipValue(events, skipValue(events, next))) {
        const key = events[next]
        if (key?.type !== SCALAR || String(scalar(getScalarValue(text, key))) !== wanted) continue
        found = skipValue(events, next)
        start = startOf(text, key) ?? start
      }
    }
    if (found === undefined) break
    at = found
  }
  const value = events[at]
  const isInline =
    value?.type === SCALAR ||
    value?.type === ALIAS ||
    (value !== undefined && 'style' in value && value.style === COLLECTION_STYLE.FLOW)
  return placeOf((isInline && !isKey ? startOf(text, value) : undefined) ?? start ?? 0)
}
