import type { ManifestPlace } from '@carillon/model'
import { redactUrlsIn } from '@carillon/runtime/unstable'
import type { ManifestFile } from '../files.ts'
import { type DocumentText, documentsIn } from './documents.ts'

/** Documents and lines with words like these may hold secrets; a reference to a Secret does not. */
const secretDocument = /\b(?:secret(?:list)?|stringData)\b/i
const secretLine = /pass(?:word|wd|phrase)(?!Secret)|token|credential|api_?key/i

/** Matches a line that starts with a key. Any other line continues the value of the previous key. */
const keyStart = /^\s*(?:- +)*["']?[\w./-]+["']?\s*:/

/** Caches each file's documents, because several excerpts may come from one file. */
const documentsOf = new WeakMap<ManifestFile, readonly DocumentText[]>()
/** Caches each document's lines. Empty for a document that may contain a Secret. */
const linesOf = new WeakMap<DocumentText, readonly string[]>()

function find({ file, line }: ManifestPlace, files: readonly ManifestFile[]): string | undefined {
  const holder = files.find(({ path }) => path === file)
  if (!holder) return undefined
  const documents = documentsOf.get(holder) ?? [...documentsIn(holder)]
  documentsOf.set(holder, documents)
  const document = documents.findLast(({ firstLine }) => firstLine <= line)
  if (!document) return undefined
  const lines = linesOf.get(document) ?? (secretDocument.test(document.text) ? [] : document.text.split('\n'))
  linesOf.set(document, lines)
  let at = line - document.firstLine
  const found = lines[at]
  while (at > 0 && !keyStart.test(lines[at] ?? '')) at--
  if (found === undefined || secretLine.test(found) || secretLine.test(lines[at] ?? '')) return undefined
  // A URL may have a password or a token.
  return redactUrlsIn(found) === found ? found : undefined
}

/** Escapes non-ASCII characters, which may be invisible or look like ASCII. */
const visible = (text: string): string =>
  text.replace(/[^\x20-\x7e]/gu, character =>
    character === '\t'
      ? ' '
      : `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`,
  )

/** Maximum number of characters shown before and after the column. */
const [maxBefore, maxAfter] = [70, 40]

const indentation = '    '

/**
 * Returns the source line at a location, and a second line with a caret under the column. Non-ASCII
 * characters appear as codes such as U+00A0. Returns no lines if they could reveal a secret.
 */
export function excerpt(place: ManifestPlace, files: readonly ManifestFile[]): readonly string[] {
  const line = find(place, files)
  if (line === undefined) return []
  const at = place.column - 1
  const before = visible(line.slice(Math.max(0, at - maxBefore), at))
  const after = visible(line.slice(at, at + maxAfter))
  return [`${indentation}${before}${after}`, `${indentation}${' '.repeat(before.length)}^`]
}
