import { type Problem, parseResource, type Resource } from '@carillon/model'
import { attachedFacts } from '@carillon/model/unstable'
import type { UnknownRecord } from '@carillon/runtime/unstable'
import { fileProblem } from './file-problem.ts'
import type { ManifestFile } from './files.ts'
import { type ManifestDocument, readObjects } from './objects.ts'
import { documentsIn } from './text/documents.ts'

export type { ManifestDocument } from './objects.ts'

/** A parsed document and the location at which it was parsed. */
interface CachedDocument {
  readonly document: ManifestDocument
  readonly path: string
  readonly firstLine: number
}

/** Maximum number of documents per file. */
const maxDocuments = 200_000

/** Whether a file exceeds `maxDocuments`. Counting separators is about 100 times faster than parsing. */
function hasTooMany(text: string): boolean {
  let count = 1
  for (let at = text.indexOf('\n---'); at >= 0 && count <= maxDocuments; at = text.indexOf('\n---', at + 4))
    count++
  return count > maxDocuments
}

/** Returns a document with the problem that makes a file unusable, or undefined for a usable file. */
function rejectUnusable({ path, text, problem }: ManifestFile): ManifestDocument | undefined {
  if (problem) return { resources: [], problems: [problem] }
  if (!hasTooMany(text)) return undefined
  const message = `has more than ${maxDocuments} documents: split it into several files`
  return { resources: [], problems: [fileProblem(path, 'unreadableFile', message)] }
}

function documentOf(object: object): ManifestDocument {
  const { resource, problems = [] } = parseResource(object) ?? {}
  return { resources: resource ? [resource] : [], problems }
}

/** Parses all objects and problems of a file, without caching. `found` is called with each raw object. */
export function readFileOnce(file: ManifestFile, found?: (object: UnknownRecord) => void): ManifestDocument {
  const unusable = rejectUnusable(file)
  if (unusable) return unusable
  const resources: Resource[] = []
  const problems: Problem[] = []
  for (const text of documentsIn(file)) {
    const document = readObjects(text, found)
    for (const resource of document.resources) resources.push(resource)
    for (const problem of document.problems) problems.push(problem)
  }
  return { resources, problems }
}

/**
 * Parses manifests and caches each document by its text. An edit in a file of 10,000 objects reparses one
 * document, and unchanged resources keep their identity.
 */
export class ManifestReader {
  #documents = new Map<string, CachedDocument>()
  readonly #isWanted: ((object: UnknownRecord) => boolean) | undefined

  /** @param isWanted selects raw objects of other kinds to return in `others` */
  constructor(isWanted?: (object: UnknownRecord) => boolean) {
    this.#isWanted = isWanted
  }

  read(files: readonly ManifestFile[]): readonly ManifestDocument[] {
    return this.readEach(files).flat()
  }

  /** Like `read`, but groups the documents by file. */
  readEach(files: readonly ManifestFile[]): readonly (readonly ManifestDocument[])[] {
    const next = new Map<string, CachedDocument>()
    const each = files.map(file => {
      if (file.objects) return file.objects.map(object => this.#readGenerated(object, file.path, next))
      const unusable = rejectUnusable(file)
      if (unusable) return [unusable]
      return Array.from(documentsIn(file), part => {
        const { path, firstLine, text } = part
        const known = next.get(text) ?? this.#documents.get(text)
        // Problems contain line numbers, so a document with problems is reparsed when it moves.
        const isSame =
          known &&
          (known.document.problems.length === 0 || (known.path === path && known.firstLine === firstLine))
        const document = isSame ? known.document : readObjects(part, undefined, this.#isWanted)
        next.set(text, isSame ? known : { document, path, firstLine })
        return document
      })
    })
    this.#documents = next
    return each
  }

  #readGenerated(object: object, path: string, next: Map<string, CachedDocument>): ManifestDocument {
    const key = `\0${JSON.stringify([object, attachedFacts(object)])}`
    const known = this.#documents.get(key) ?? { document: documentOf(object), path, firstLine: 0 }
    next.set(key, known)
    return known.document
  }
}
