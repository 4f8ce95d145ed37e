import { existsSync } from 'node:fs'
import type { Command as Parser } from 'commander'
import { describe, expect, it } from 'vitest'
import { parseConfig } from '../config/read-config.ts'
import { commandLine as pluginCommandLine } from '../kubectl/plugin.ts'
import { commandLine } from '../program.ts'
import { Printer } from '../terminal.ts'
import { nameOf } from './flags/flag.ts'
import { runFlags } from './flags/run.ts'
import { invoke } from './invoke.ts'

const root = new URL('../../../../', import.meta.url)
const silent = new Printer({ print() {}, warn() {}, colour: false })

/** Parses a valid command line without running the command, and returns what the parser printed. */
async function parse(build: typeof commandLine, argv: readonly string[]): Promise<string> {
  const lines: string[] = []
  const errors: string[] = []
  const code = await invoke(terminal => build(terminal, () => {}), 'carillon', argv, {
    print: text => void lines.push(text),
    warn: text => void errors.push(text),
    colour: false,
  })
  expect({ argv, code, errors }).toEqual({ argv, code: 0, errors: [] })
  return lines.join('\n')
}

const pathsOf = (parser: Parser, path: readonly string[] = []): readonly { path: readonly string[] }[] => [
  { path },
  ...parser.commands.flatMap(child => pathsOf(child, [...path, child.name()])),
]

const flagsIn = (help: string): readonly string[] => help.match(/(?<=^ {2}(-\w, )?)--[\w-]+/gm) ?? []

describe.each([
  ['carillon', commandLine],
  ['kubectl carillon', pluginCommandLine],
])('%s', (program, build) => {
  it.each(pathsOf(build(silent, () => {})))(
    'starts the help of $path with valid examples, and names an existing page',
    async ({ path }) => {
      const help = await parse(build, [...path, '--help'])
      const [, , first = ''] = help.split('\n\n')
      expect(first).toMatch(new RegExp(`^Examples:(\n  # .+\n  ${[program, ...path].join(' ')}.*){1,2}$`))
      for (const [, words = ''] of first.matchAll(new RegExp(`^  ${program} ([^>\n]+)`, 'gm')))
        await parse(build, words.replace('./manifests', '.').trim().split(' '))
      const [, page = 'none'] = /^Manual: (.+\.md)$/m.exec(help) ?? []
      expect(existsSync(new URL(page, root)), page).toBe(true)
    },
  )
})

describe('carillon run', () => {
  it('shows a valid configuration file and the common flags on one screen', async () => {
    const help = await parse(commandLine, ['run', '--help'])
    const [, text = ''] = /carillon\.yaml:\n(.*?)\n\n/s.exec(help) ?? []
    expect(text).toContain('address: 192.168.1.240')
    expect(parseConfig({ path: 'carillon.yaml', text }).problems).toEqual([])
    expect(flagsIn(help).join(' ')).toBe(
      '--config --address --gossip-join --check --on-move --node --print-config --gossip-key-file --help-all',
    )
    expect(help.split('\n').length).toBeLessThanOrEqual(30)
  })

  it('lists every flag with --help-all', async () => {
    expect(flagsIn(await parse(commandLine, ['run', '--help-all'])).toSorted()).toEqual(
      [...Object.keys(runFlags).map(nameOf), '--help', '--help-all'].toSorted(),
    )
  })
})
