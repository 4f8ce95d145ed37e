import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const folder = (parser: string): URL => new URL(`./corpus/${parser}/`, import.meta.url)

/** An input of the corpus. */
export interface Input {
  readonly name: string
  readonly bytes: Uint8Array
}

/** Returns a parser's corpus, sorted by file name. */
export function corpusOf(parser: string): readonly Input[] {
  const names = readdirSync(folder(parser)).sort()
  return names.map(name => ({ name, bytes: new Uint8Array(readFileSync(new URL(name, folder(parser)))) }))
}

/** Returns the names of the parsers that have a corpus. */
export const corpora = (): readonly string[] => readdirSync(new URL('./corpus/', import.meta.url)).sort()

/** Saves an input to the corpus under its content hash, and returns the file's path. */
export function keep(parser: string, kind: 'failing' | 'found', bytes: Uint8Array): string {
  const digest = createHash('sha256').update(bytes).digest('hex').slice(0, 12)
  mkdirSync(folder(parser), { recursive: true })
  const file = new URL(`${kind}-${digest}`, folder(parser))
  writeFileSync(file, bytes)
  return fileURLToPath(file)
}
