import { snippets } from './snippets.ts'

/** The image that the guide installs. */
export const image = 'carillon:0.4.0-1a2b3c4'

/** Returns the first shell block in a section of docs/kubernetes/install.md. */
export const commands = (heading: string): string => snippets('docs/kubernetes/install.md', heading)[0] ?? ''
