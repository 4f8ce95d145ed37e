import { readFileSync } from 'node:fs'
import { snippets } from './snippets.ts'

/** The parts that both examples have. */
interface Example {
  /** Shell commands that install Carillon. */
  readonly install: string
  /** The command whose output the README shows. */
  readonly command: string
  readonly output: string
  /** A client's `curl` command for the VIP. */
  readonly request: string
}

const readme = readFileSync(new URL('../../../../README.md', import.meta.url), 'utf8')

/** Reads the last shell block, the last console block and the request of a section. */
function exampleBelow(heading: string): Example {
  const last = (language: string): string => snippets('README.md', heading, language).at(-1) ?? ''
  const [, command = '', output = ''] = /^\$ (.*?)\n(.*)/s.exec(last('console')) ?? []
  const [, request = ''] = /`(curl [^`]+)`/.exec(readme.slice(readme.indexOf(`# ${heading}\n`))) ?? []
  return { install: last('sh'), command, output, request }
}

/** The README's example of the library. The reader saves `program` as `file`. */
export const libraryExample: Example & { readonly file: string; readonly program: string } = {
  ...exampleBelow('In your program'),
  file: /Save this as `(.+?)`/.exec(readme)?.[1] ?? '',
  program: snippets('README.md', 'In your program', 'ts').join(''),
}

/** The README's example of two hosts. */
export const hostsExample: Example & { readonly createKey: string } = {
  ...exampleBelow('Quick start'),
  createKey: snippets('README.md', 'Quick start').at(-2) ?? '',
}
