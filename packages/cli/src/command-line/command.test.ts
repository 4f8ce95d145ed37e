import { Command as Parser } from 'commander'
import { describe, expect, it } from 'vitest'
import { Printer } from '../terminal.ts'
import { type Action, addCommands, command } from './command.ts'
import type { Options } from './flags/flag.ts'

const flags = {
  node: { value: '<name>', short: 'n' },
  garpCount: { value: '<n>', type: 'count', min: 1 },
  join: { value: '<address>', type: 'many' },
  alive: { value: '<names>', type: 'names' },
  policy: { value: '<policy>', choices: ['announce', 'silent'], default: 'announce' },
  router: { value: '[name]', choices: ['bird', 'frr'] },
  json: { default: false },
  frrk8sNamespace: { value: '<name>', ignored: true },
} as const

describe('command', () => {
  /** Parses these arguments, and returns what the command received. */
  async function parse(...words: readonly string[]): Promise<unknown> {
    let got: { readonly options: Options<typeof flags>; readonly argument: string } | undefined
    const show = command({
      name: 'show',
      summary: 'Shows',
      help: { examples: [], page: 'README.md' },
      argument: '<what>',
      flags,
      run: async (options, _, argument) => {
        got = { options, argument }
        return 3
      },
    })
    let action: Action | undefined
    const root = new Parser().exitOverride()
    addCommands(root, [show], new Printer({ print() {}, warn() {}, colour: false }), chosen => {
      action = chosen
    })
    root.parse(['show', ...words], { from: 'user' })
    expect(got).toBeUndefined()
    expect(await action?.()).toBe(3)
    return got
  }

  it('receives its typed flags and its argument', async () => {
    const words = '-n a --garp-count 2 --join x --join y --alive a,,b --policy silent --router --json it'
    expect(await parse(...words.split(' '))).toEqual({
      argument: 'it',
      options: {
        node: 'a',
        garpCount: 2,
        join: ['x', 'y'],
        alive: ['a', 'b'],
        policy: 'silent',
        router: true,
        json: true,
      },
    })
  })

  it('receives defaults, and no value for other absent flags', async () => {
    const options = { policy: 'announce', json: false }
    expect(await parse('it')).toEqual({ argument: 'it', options })
    const ignored = { ...options, frrk8sNamespace: 'x' }
    expect(await parse('it', '--frrk8s-namespace=x')).toEqual({ argument: 'it', options: ignored })
  })
})
