import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { commandLine } from '../program.ts'
import { invoke } from './invoke.ts'

const root = new URL('../../../../', import.meta.url)

/** The arguments of every `carillon` command in a guide's code blocks and inline code. */
function commandsIn(path: string): readonly string[] {
  const page = readFileSync(new URL(path, root), 'utf8').replaceAll(/ *\\\n\s*/g, ' ')
  const blocks = [...page.matchAll(/^ *```(?:sh|ini)\n(.*?)```/gms)].flatMap(([, text = '']) =>
    text.split('\n'),
  )
  const inline = [...page.matchAll(/`([^`\n]+(?:\n[^`\n]+)?)`/g)].map(([, text = '']) =>
    text.replace('\n', ' '),
  )
  return [...blocks, ...inline].flatMap(
    line => /(?:^|sudo |-- |=|\| )carillon ([^#|;&>]+)/.exec(line.trim())?.[1]?.trim() ?? [],
  )
}

it('accepts every command line in the guides', async () => {
  const guides = readdirSync(fileURLToPath(new URL('docs', root)), { recursive: true, encoding: 'utf8' })
  const pages = ['README.md', ...guides.filter(name => name.endsWith('.md')).map(name => `docs/${name}`)]
  const found = pages.flatMap(path => commandsIn(path).map(words => ({ path, words })))
  expect(found.length).toBeGreaterThan(40)
  for (const { path, words } of found) {
    const lines: string[] = []
    const output = { print: () => {}, warn: (text: string) => void lines.push(text), colour: false }
    const argv = words.replace('./manifests', '.').split(' ')
    await invoke(terminal => commandLine(terminal, () => {}), 'carillon', argv, output)
    // Prose may mention a command without its required arguments.
    const mistakes = lines.filter(
      text => !/missing required argument|specify a (manifest|configuration) file/.test(text),
    )
    expect([path, words, ...mistakes]).toEqual([path, words])
  }
})
