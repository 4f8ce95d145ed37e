import { readFileSync } from 'node:fs'

/** Returns the code blocks of a language between a heading and the next one. `page` is relative to the repository. */
export function snippets(page: string, heading: string, language = 'sh'): readonly string[] {
  const text = readFileSync(new URL(`../../../../${page}`, import.meta.url), 'utf8')
  const [, rest = ''] = text.replaceAll(/^<!-- published\n.*?^-->\n/gms, '').split(`# ${heading}\n`)
  const [section = ''] = rest.split(/^#+ /m)
  const found = [...section.matchAll(new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 'gs'))]
  if (found.length === 0) throw new Error(`${page} has no ${language} block below "${heading}"`)
  return found.map(([, block = '']) => block)
}
