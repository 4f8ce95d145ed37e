import { fileURLToPath } from 'node:url'
import { CarillonError } from '@carillon/runtime'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { commandLine, program } from '../program.ts'
import { emptyCommandLine, invoke } from './invoke.ts'

const file = fileURLToPath(import.meta.url)

beforeEach(
  () => void vi.spyOn(process, 'stdin', 'get').mockReturnValue({ isTTY: true } as typeof process.stdin),
)
afterEach(() => vi.restoreAllMocks())

/** Parses a command line without running the command. Returns the usage error, if any. */
async function usageErrorOf(argv: readonly string[]): Promise<string> {
  const lines: string[] = []
  const output = { print: () => {}, warn: (text: string) => void lines.push(text), colour: false }
  await invoke(terminal => commandLine(terminal, () => {}), 'carillon', argv, output)
  return lines.join('\n')
}

/** The output of a command line. */
async function printed(...argv: readonly string[]): Promise<string> {
  const lines: string[] = []
  const print = (text: string): void => void lines.push(text)
  expect(await program(argv, { print, warn: print, colour: false })).toBe(0)
  return lines.join('\n')
}

it('suggests valid next commands when run without arguments', async () => {
  const steps = [...(await printed()).matchAll(/^ {2}carillon (.+?) {2}/gm)].map(([, words = '']) => words)
  expect(steps.length).toBeGreaterThan(3)
  for (const words of steps)
    expect(await usageErrorOf(words.replace('cluster.json', file).split(' '))).toBe('')
})

it('lists the most common commands first', async () => {
  const [, commands = ''] = /^Commands:\n(.*?)\n\n/ms.exec(await printed('--help')) ?? []
  expect(commands.match(/^ {2}\w+/gm)?.map(name => name.trim())).toEqual([
    ...['lab', 'run', 'plan', 'status', 'explain', 'doctor', 'help'],
  ])
  const [, options = ''] = /^Options:\n(.*?)\n\n/ms.exec(await printed('run', '--help-all')) ?? []
  expect(options.match(/^ {2}--[\w-]+/gm)?.slice(0, 5)).toEqual([
    ...['  --config', '  --address', '  --gossip-join', '  --check', '  --accept'],
  ])
})

it.each([
  [['plna', file], 'plna', 'plan'],
  [['plan', '--mainfests', file], '--mainfests', '--manifests'],
  [['plan', '--Manifests', file], '--Manifests', '--manifests'],
  [['status', '--josn'], '--josn', '--json'],
])('suggests a valid correction for %j', async (argv, wrong, suggestion) => {
  expect(/id you mean (.+?)\?/.exec(await usageErrorOf(argv))?.[1]).toBe(suggestion)
  expect(await usageErrorOf(argv.map(word => (word === wrong ? suggestion : word)))).toBe('')
})

it.each([
  [['plan'], 'specify a manifest file, a directory, or - for standard input'],
  [
    ['validate'],
    'specify a configuration file such as /etc/carillon/carillon.yaml, manifests, or - for standard input',
  ],
  [
    ['run'],
    'specify a configuration file such as /etc/carillon/carillon.yaml, a VIP with --address, or manifests',
  ],
  [['bgp', 'sesions'], 'bgp needs a subcommand: sessions, routes'],
  [
    ['plan', file, '--alive', 'node-a', 'node-b'],
    'no such file or directory: node-b; --alive takes a comma-separated list',
  ],
])('reports the usage error of %j in one line', async (argv, expected) => {
  expect(await usageErrorOf(argv)).toBe(`carillon: ${expected} (add --help for more)`)
})

it.each([
  ['the server refuses\ntoken expired\n', 'the server refuses; token expired'],
  ['cannot start:\n  no such device', 'cannot start: no such device'],
])('joins a multi-line error into one line: %j', async (message, expected) => {
  const lines: string[] = []
  const output = { print: () => {}, warn: (text: string) => void lines.push(text), colour: false }
  const code = await invoke(
    (terminal, act) =>
      emptyCommandLine('c', 'carillon', terminal).action(() =>
        act(() => Promise.reject(new CarillonError('NOT_FOUND', message, {}))),
      ),
    'carillon',
    ['--'],
    output,
  )
  expect([code, ...lines]).toEqual([1, `carillon: ${expected}`])
})
