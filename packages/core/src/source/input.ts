import { Buffer } from 'node:buffer'
import { createReadStream } from 'node:fs'
import { readFile, realpath, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'

/** Maximum file size. */
const maxBytes = 128 * 2 ** 20

/** Thrown for a file that exceeds `maxBytes`. */
export class TooLarge extends Error {
  constructor() {
    super(`has more than ${maxBytes / 2 ** 20} MiB: split it into several files`)
  }
}

/** The content and modification time of a file. */
export interface FileContent {
  readonly bytes: Buffer
  readonly modifiedAt: number
}

/** Whether a path means the standard input of this process. */
export const isStandardInput = (path: string): boolean => path === '-' || path === '/dev/stdin'

/** Returns the name of a path for use in messages. */
export const nameOfInput = (path: string): string => (path === '-' ? 'standard input' : path)

async function readStream(stream: NodeJS.ReadableStream): Promise<FileContent> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of stream) {
    const bytes = Buffer.from(chunk)
    chunks.push(bytes)
    size += bytes.length
    if (size > maxBytes) throw new TooLarge()
  }
  return { bytes: Buffer.concat(chunks), modifiedAt: Date.now() }
}

/** The first `length` bytes of a regular file that has more. Undefined for any other input. */
export async function readHead(path: string, length: number): Promise<Buffer | undefined> {
  if (isStandardInput(path)) return undefined
  const stats = await stat(path)
  if (!stats.isFile() || stats.size <= length) return undefined
  return (await readStream(createReadStream(path, { end: length - 1 }))).bytes
}

/** Reads files repeatedly. A pipe can be read only once, so its content is cached. */
export class Inputs {
  readonly #streams = new Map<string, Promise<FileContent>>()

  async read(path: string): Promise<FileContent> {
    const known = this.#streams.get(path)
    if (known) return known
    if (isStandardInput(path)) return this.#keep(path, process.stdin)
    const stats = await stat(path)
    if (!stats.isFile() && !stats.isDirectory()) return this.#keep(path, createReadStream(path))
    if (stats.size > maxBytes) throw new TooLarge()
    return { bytes: await readFile(path), modifiedAt: stats.mtimeMs }
  }

  #keep(path: string, stream: NodeJS.ReadableStream): Promise<FileContent> {
    const content = readStream(stream)
    this.#streams.set(path, content)
    return content
  }
}

/** Returns a canonical path, which is the same for every spelling of a path and for symlinks to it. */
export const identityOfPath = (path: string): Promise<string> =>
  isStandardInput(path) ? Promise.resolve('-') : realpath(path).catch(() => resolve(path))

/** Returns the `paths` that are neither a used file nor the folder of a used file. */
export async function unusedPaths(
  paths: readonly string[],
  usedFiles: readonly string[],
): Promise<readonly string[]> {
  const used = new Set(usedFiles)
  for (const file of usedFiles) used.add(await identityOfPath(file))
  for (const folder of new Set(usedFiles.map(file => dirname(file)))) used.add(await identityOfPath(folder))
  const unused = await Promise.all(
    paths.map(async path =>
      used.has(nameOfInput(path)) || used.has(await identityOfPath(path)) ? [] : [path],
    ),
  )
  return unused.flat().map(nameOfInput)
}
