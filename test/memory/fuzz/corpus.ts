import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'

const fileOf = (parser: string): URL => new URL(`./corpus/${parser}.jsonl`, import.meta.url)

/** An input of the corpus. */
export interface Input {
  readonly name: string
  readonly bytes: Uint8Array
}

/** One line of a corpus file. Printable ASCII is stored as text, so that a reviewer can read it. */
type Line = { readonly name: string } & ({ readonly text: string } | { readonly hex: string })

function inputOf(line: Line): Input {
  const bytes = 'text' in line ? Buffer.from(line.text) : Buffer.from(line.hex, 'hex')
  return { name: line.name, bytes: new Uint8Array(bytes) }
}

function lineOf({ name, bytes }: Input): Line {
  const buffer = Buffer.from(bytes)
  const text = buffer.toString('latin1')
  return /^[\t\n\r -~]*$/.test(text) ? { name, text } : { name, hex: buffer.toString('hex') }
}

/** Returns a parser's corpus, in the order of its file. */
export function corpusOf(parser: string): readonly Input[] {
  const lines = readFileSync(fileOf(parser), 'utf8').split('\n').filter(Boolean)
  return lines.map(line => inputOf(JSON.parse(line)))
}

/** Returns the names of the parsers that have a corpus. */
export const corpora = (): readonly string[] =>
  readdirSync(new URL('./corpus/', import.meta.url))
    .map(file => basename(file, '.jsonl'))
    .sort()

/** Adds an input to the corpus under its content hash, and returns the file's path with the input's name. */
export function keep(parser: string, kind: 'failing' | 'found', bytes: Uint8Array): string {
  const file = fileOf(parser)
  const name = `${kind}-${createHash('sha256').update(bytes).digest('hex').slice(0, 12)}`
  const isKnown = existsSync(file) && corpusOf(parser).some(input => input.name === name)
  if (!isKnown) appendFileSync(file, `${JSON.stringify(lineOf({ name, bytes }))}\n`)
  return `${fileURLToPath(file)}: ${name}`
}
