import { Argument, type Command as Parser } from 'commander'
import { markAsDaemon } from '../shutdown/signals.ts'
import type { Printer } from '../terminal.ts'
import { type Flags, nameOf, type Options, optionOf } from './flags/flag.ts'
import { grouped } from './flags/groups.ts'
import { addHelp, type HelpText } from './help.ts'
import { manifestPaths, missingPathHint, type PathTexts, splitPositionals } from './paths.ts'
import { waitForInput } from './piped-input.ts'

/** Runs a command and returns the exit code. */
export type Action = () => Promise<number>

/** Where the user has set each flag. A flag that has its default because it was not given is absent. */
export type FlagOrigins = ReadonlyMap<string, 'cli' | 'env'>

function originsOf(parser: Parser): FlagOrigins {
  const origins = new Map<string, 'cli' | 'env'>()
  for (const key of Object.keys(parser.opts())) {
    const source = parser.getOptionValueSource(key)
    if (source === 'cli' || source === 'env') origins.set(key, source === 'cli' ? 'cli' : 'env')
  }
  return origins
}

/** Declaration of a command. Its implementation is imported only when it runs. */
export interface Command {
  readonly name: string
  readonly summary: string
  readonly help: HelpText
  readonly flags?: Flags
  /** For a command whose paths are not only manifests. */
  readonly paths?: PathTexts
  /** Placeholder of the positional argument, such as `<node>`. */
  readonly argument?: string
  /** Allowed values of the argument. */
  readonly choices?: readonly string[]
  /** Reads manifests from standard input if no path is given and standard input is not a terminal. */
  readonly isFilter?: true
  /** Runs until it is stopped, also after its terminal hangs up. */
  readonly isDaemon?: true
  readonly commands?: readonly Command[]
  /** Absent for a command that only groups subcommands. */
  run?(options: never, terminal: Printer, argument: string, origins: FlagOrigins): Promise<number>
}

/** Types the options of a command by its flags. */
export const command = <F extends Flags>(
  value: Omit<Command, 'flags' | 'run'> & {
    readonly flags: F
    run(options: Options<F>, terminal: Printer, argument: string, origins: FlagOrigins): Promise<number>
  },
): Command => value

/** Registers commands with commander. After parsing, `act` receives the selected action. */
export function addCommands(
  parent: Parser,
  commands: readonly Command[],
  terminal: Printer,
  act: (action: Action) => void,
): void {
  for (const value of commands) {
    const { name, summary, flags = {}, argument, choices, commands: inner = [], isFilter, run } = value
    const parser = parent.command(name).description(summary)
    for (const [key, flag, heading] of grouped(flags)) {
      const option = optionOf(key, flag)
      parser.addOption(heading === undefined ? option : option.helpGroup(heading))
    }
    if (argument !== undefined) {
      const added = new Argument(argument)
      parser.addArgument(choices ? added.choices(choices) : added)
    }
    const { description, missing } = value.paths ?? manifestPaths
    if (flags.manifests) parser.argument('[path...]', description)
    addCommands(parser, inner, terminal, act)
    addHelp(parser, value.help)
    if (!run) {
      const names = inner.map(subcommand => subcommand.name).join(', ')
      parser.allowExcessArguments().action(() => parser.error(`error: ${name} needs a subcommand: ${names}`))
      continue
    }
    parser.action(() => {
      const options = parser.opts()
      const { argument: given, paths } = splitPositionals(parser.args, argument !== undefined)
      const start: Action = () => {
        if (value.isDaemon) markAsDaemon()
        return run.call(value, options as never, terminal, given, originsOf(parser))
      }
      if (!flags.manifests) return act(start)
      const list = Object.keys(options).find(key => flags[key]?.type === 'names')
      const why = list === undefined ? undefined : missingPathHint(paths, nameOf(list))
      if (why !== undefined) parser.error(`error: ${why}`)
      const { filename = [], manifests = [] } = options
      const all = [...filename, ...manifests, ...paths]
      const isPiped = all.length === 0 && isFilter && !process.stdin.isTTY
      const hasOwn = Object.entries(options).some(
        ([key, value]) => value !== false && flags[key]?.needsNoManifests,
      )
      if (all.length === 0 && flags.manifests.required && !isPiped && !hasOwn)
        parser.error(`error: ${missing}`)
      if (all.length > 0 || hasOwn) options.manifests = all
      if (!isPiped) return act(start)
      options.manifests = ['-']
      act(() => waitForInput(missing).then(start))
    })
  }
}
