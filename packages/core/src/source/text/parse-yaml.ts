import { createRequire } from 'node:module'
import type { ManifestPlace } from '@carillon/model'
import { moduleFile } from '@carillon/runtime/unstable'
import type * as Yaml from 'js-yaml'
import type { DocumentText } from './documents.ts'
import { enclosingFlowStart, indentFlow } from './flow-text.ts'
import { maxDepth } from './json.ts'
import { placesIn } from './text-place.ts'
import { type YamlError, yamlErrorOf } from './yaml-error.ts'

let loaded: typeof Yaml | undefined

/** For a bundle that contains js-yaml, and cannot load it from a file. */
export function setYaml(library: typeof Yaml): void {
  loaded = library
}

/** Loaded on first use: many programs read no YAML. */
export function yaml(): typeof Yaml {
  loaded ??= createRequire(moduleFile(import.meta.url))('js-yaml') as typeof Yaml
  return loaded
}

/** A YAML text as parser events: the start and end of each collection, and each scalar. */
export interface ParsedYaml {
  readonly text: string
  readonly events: readonly Yaml.Event[]
  readonly syntaxError?: YamlError
  /** Converts an offset in `text` to a location in the file. */
  readonly placeOf: (offset: number) => ManifestPlace
}

interface Attempt {
  readonly events: readonly Yaml.Event[]
  readonly error?: Yaml.YAMLException
}

function attempt(text: string): Attempt {
  const { parseEvents, YAMLException } = yaml()
  try {
    return { events: parseEvents(text, { maxDepth }) }
  } catch (error) {
    if (error instanceof YAMLException) return { events: [], error }
    throw error
  }
}

/** Rewrites a construct that kubectl accepts and js-yaml rejects. Returns undefined if the error has another cause. */
function rewriteForParser(text: string, { mark }: Yaml.YAMLException): string | undefined {
  const at = mark?.position ?? 0
  // A comment directly after a closing quote or bracket.
  if (text[at] === '#' && /["'\]}]/.test(text[at - 1] ?? '')) return `${text.slice(0, at)} ${text.slice(at)}`
  const start = enclosingFlowStart(text, at)
  return start === undefined ? undefined : indentFlow(text, start)
}

/**
 * Quotes plain scalars that end in `::` directly before `,`, `]` or `}`, as in `[fd00::]`. kubectl reads the last colon
 * as text, but js-yaml as the end of a key. Parsing with that colon masked tells such scalars from parts of a string.
 */
function quoteTrailingColons(text: string): string {
  const masked = text.replaceAll(/::(?=[,\]}])/g, ':0')
  if (masked === text) return text
  const { PLAIN } = yaml().SCALAR_STYLE
  let [quoted, from] = ['', 0]
  for (const event of attempt(masked).events) {
    if (!('valueStart' in event) || event.style !== PLAIN) continue
    const { valueStart, valueEnd } = event
    if (text[valueEnd - 1] === masked[valueEnd - 1]) continue
    quoted += `${text.slice(from, valueStart)}'${text.slice(valueStart, valueEnd).replaceAll("'", "''")}'`
    from = valueEnd
  }
  return quoted + text.slice(from)
}

/** Maximum number of rewrites per document. */
const maxRounds = 100

/** Converts offsets in the rewritten text of a document to locations in its file. */
function locator({ path, firstLine, text: written }: DocumentText, text: string): ParsedYaml['placeOf'] {
  const placeAt = placesIn(text)
  const [lines, writtenLines] = text === written ? [[], []] : [text.split('\n'), written.split('\n')]
  return offset => {
    const { line, column } = placeAt(offset)
    const added = (lines[line - 1] ?? '').length - (writtenLines[line - 1] ?? '').length
    return { file: path, line: firstLine + line - 1, column: Math.max(1, column - added) }
  }
}

function parse(document: DocumentText): ParsedYaml {
  let text = quoteTrailingColons(document.text)
  let result = attempt(text)
  for (let round = 0; result.error && round < maxRounds; round++) {
    const next = rewriteForParser(text, result.error)
    if (next === undefined) break
    text = quoteTrailingColons(next)
    result = attempt(text)
  }
  let locate: ParsedYaml['placeOf'] | undefined
  const placeOf = (offset: number): ManifestPlace => {
    locate ??= locator(document, text)
    return locate(offset)
  }
  const { events, error } = result
  return error ? { text, events, syntaxError: yamlErrorOf(error, text), placeOf } : { text, events, placeOf }
}

const cache = new WeakMap<DocumentText, ParsedYaml>()

/** Parses a document with js-yaml. The result is cached. */
export function parseYaml(document: DocumentText): ParsedYaml {
  const parsed = cache.get(document) ?? parse(document)
  cache.set(document, parsed)
  return parsed
}

/** Returns the offset at which a value starts, or undefined for an empty value. */
export function startOf(text: string, event: Yaml.Event | undefined): number | undefined {
  if (event === undefined) return undefined
  if ('start' in event) return event.start
  // `anchorStart` of an alias points after the "*".
  if (!('valueStart' in event)) return 'anchorStart' in event ? event.anchorStart - 1 : undefined
  const { valueStart, style } = event
  if (valueStart < 0) return undefined
  const { DOUBLE_QUOTED, FOLDED_BLOCK, LITERAL_BLOCK, SINGLE_QUOTED } = yaml().SCALAR_STYLE
  if (style === SINGLE_QUOTED || style === DOUBLE_QUOTED) return valueStart - 1
  if (style !== LITERAL_BLOCK && style !== FOLDED_BLOCK) return valueStart
  // The indicator of a block scalar is on the line before its text, or ends the file.
  const lineStart = text.lastIndexOf('\n', valueStart - 2) + 1
  return lineStart + text.slice(lineStart, valueStart).search(/[|>][-+\d]*[ \t]*(?:#.*)?\n?$/)
}
