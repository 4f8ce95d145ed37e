import type { ManifestPlace, Problem } from '@carillon/model'
import { identify, identityOf } from '@carillon/model/unstable'
import { isRecord } from '@carillon/runtime/unstable'
import type { ManifestFile } from './files.ts'
import { countLines, type DocumentText, documentsIn, placeIn } from './text/documents.ts'
import { maxPlaced, placeOfField } from './text/field-place.ts'
import { readDocument } from './text/read-document.ts'
import { unpack } from './unpack.ts'

/** The location of an object in a file. */
interface ObjectLocation {
  readonly document: DocumentText
  /** Index of the YAML value within the document. */
  readonly position: number
  /** Path of the object within that value. */
  readonly path: string
}

const identityOfProblem = ({ kind, name, namespace }: Problem): string => identityOf(kind, name, namespace)

/** Locates the objects that these problems refer to. */
function findObjects(
  problems: readonly Problem[],
  files: readonly ManifestFile[],
): ReadonlyMap<string, ObjectLocation> {
  const wanted = new Set(problems.map(identityOfProblem))
  const names = [...new Set(problems.map(({ name }) => name))]
  // Skip texts that contain none of the names. With many names, searching would be slower than parsing.
  const mayHold = (text: string): boolean => names.length > 10 || names.some(name => text.includes(name))
  const found = new Map<string, ObjectLocation>()
  const find = (document: DocumentText): void => {
    for (const [position, value] of readDocument(document).values.entries())
      for (const [object, path] of unpack(value)) {
        if (!isRecord(object) || typeof object.kind !== 'string') continue
        const { name, namespace } = identify(object)
        const identity = identityOf(object.kind, name, namespace)
        if (wanted.has(identity) && !found.has(identity)) found.set(identity, { document, position, path })
      }
  }
  for (const file of files)
    if (mayHold(file.text))
      for (const document of documentsIn(file)) if (mayHold(document.text)) find(document)
  return found
}

const nameField = /\bname["']?[ \t]*:[ \t]*["']?([^\s"',}]+)/g

/** Maps each `name:` value to the first line on which it appears. */
function linesOfNames({ path, firstLine, text }: DocumentText): ReadonlyMap<string, ManifestPlace> {
  const places = new Map<string, ManifestPlace>()
  let [line, from] = [firstLine, 0]
  for (const { index, 1: name = '' } of text.matchAll(nameField)) {
    line += countLines(text.slice(from, index))
    from = index
    if (!places.has(name)) places.set(name, { file: path, line, column: 1 })
  }
  return places
}

/**
 * Adds a file, line and column to each problem that has none and refers to an object in these files. The
 * location is that of the field, or of its nearest existing ancestor. Once a parsing budget is used up, it is
 * the line with the object's name.
 */
export function locate(problems: readonly Problem[], files: readonly ManifestFile[]): readonly Problem[] {
  const unlocated = problems.filter(({ place }) => !place)
  if (unlocated.length === 0) return problems
  const locations = findObjects(unlocated, files)
  let budget = maxPlaced
  const lines = new Map<DocumentText, ReadonlyMap<string, ManifestPlace> | undefined>()
  const placeOf = (
    { name, field, code }: Problem,
    { document, position, path }: ObjectLocation,
  ): ManifestPlace => {
    const { length } = document.text
    if (!lines.has(document)) {
      lines.set(document, length > budget ? linesOfNames(document) : undefined)
      if (length <= budget) budget -= length
    }
    const names = lines.get(document)
    return names
      ? (names.get(name) ?? placeIn(document, 0))
      : placeOfField(document, position, `${path}.${field}`, code === 'unknownField')
  }
  return problems.map(problem => {
    const location = problem.place ? undefined : locations.get(identityOfProblem(problem))
    return location ? { ...problem, place: placeOf(problem, location) } : problem
  })
}
