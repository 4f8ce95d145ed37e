import { readFileSync } from 'node:fs'
import { snippets } from './snippets.ts'

const { version } = JSON.parse(readFileSync(new URL('../../../../package.json', import.meta.url), 'utf8'))

/** The image that the guide installs. */
export const image = `carillon:${version}-1a2b3c4`

/** Returns the first shell block in a section of docs/kubernetes/install.md. */
export const commands = (heading: string): string => snippets('docs/kubernetes/install.md', heading)[0] ?? ''
