import { CarillonError } from '@carillon/runtime'
import { redactUrlsIn } from '@carillon/runtime/unstable'
import { Command, CommanderError, Help, type Option } from 'commander'
import { Printer, type Terminal } from '../terminal.ts'
import { version } from '../version.ts'
import type { Action } from './command.ts'

/** A command and all its subcommands. */
const everyCommand = (command: Command): readonly Command[] => [
  command,
  ...command.commands.flatMap(everyCommand),
]

/** Joins the lines of a message with "; ", or with a space after punctuation. */
const oneLine = (text: string): string =>
  text
    .trim()
    .split(/\s*\n\s*/)
    .reduce((before, line) => `${before}${/[.:;,]$/.test(before) || line.startsWith('(') ? '' : ';'} ${line}`)

/** Formats an error for the terminal. Errors repeat arguments, and any argument may be a URL, also by mistake. */
const errorLine = (message: string): string => oneLine(redactUrlsIn(message))

/** Describes a flag in `--help`. Switches are off unless given, so their default is omitted. */
function optionDescription(this: Help, option: Option): string {
  return Help.prototype.optionDescription.call(this, option).replace(' (default: false)', '')
}

/** Creates a root command that writes to the terminal. `displayName` prefixes error messages. */
export function emptyCommandLine(name: string, displayName: string, terminal: Printer): Command {
  return new Command(name)
    .version(version)
    .configureHelp({ optionDescription })
    .configureOutput({
      writeOut: text => terminal.print(text.trimEnd().split('\n')),
      writeErr: text => terminal.warn(text.trimEnd().split('\n')),
      outputError: (text, write) =>
        write(`${displayName}: ${errorLine(text.replace(/^error: /, ''))} (add --help for more)`),
    })
    .exitOverride()
}

/**
 * Parses the arguments (without node and the script) and runs the selected command. Returns the exit code: 0
 * for success, 1 for a negative result or invalid input, 2 for a usage error.
 *
 * @param build creates the root command, whose handlers pass the selected action to `act`
 */
export async function invoke(
  build: (terminal: Printer, act: (action: Action) => void) => Command,
  displayName: string,
  argv: readonly string[],
  output: Terminal,
): Promise<number> {
  const terminal = new Printer(output)
  let action: Action | undefined
  try {
    const root = build(terminal, chosen => {
      action = chosen
    })
    for (const command of everyCommand(root)) command.exitOverride()
    root.parse(argv.length === 0 ? ['--help'] : [...argv], { from: 'user' })
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2
    throw error
  }
  if (!action) return 0
  try {
    return await action()
  } catch (error) {
    if (!(error instanceof CarillonError)) throw error
    terminal.warn(`${displayName}: ${errorLine(error.message)}`)
    return error.code === 'USAGE' ? 2 : 1
  }
}
