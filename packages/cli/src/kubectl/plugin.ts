import type { Command as Parser } from 'commander'
import { type Action, addCommands, type Command } from '../command-line/command.ts'
import { doctorFlags } from '../command-line/flags/doctor.ts'
import { jsonFlag } from '../command-line/flags/shared.ts'
import { addHelp } from '../command-line/help.ts'
import { emptyCommandLine, invoke } from '../command-line/invoke.ts'
import { queryCommands } from '../command-line/queries.ts'
import type { Printer, Terminal } from '../terminal.ts'
import { podDoctor, podEvents, podFlags, podSpeaker } from './pod-client.ts'

const queries = queryCommands({ flags: podFlags, getStatus: podSpeaker, listen: podEvents, onHost: false })

const { podPort: _, ...execFlags } = podFlags

const doctor: Command = {
  name: 'doctor',
  summary: "Check a speaker's node for common problems; needs permission to exec into its Pod",
  help: {
    examples: [['Check one node', 'doctor --node node-a']],
    page: 'operations/troubleshooting.md',
  },
  flags: { ...execFlags, all: doctorFlags.all, ...jsonFlag },
  run: podDoctor,
}

/** Builds the plugin's root command. `act` receives the selected action. */
export function commandLine(terminal: Printer, act: (action: Action) => void): Parser {
  const root = emptyCommandLine('kubectl-carillon', 'kubectl carillon', terminal)
    .usage('[options] [command]')
    .description('Queries a Carillon speaker in the cluster through the API server. Read-only.')
  addCommands(root, [...queries, doctor], terminal, act)
  addHelp(root, {
    examples: [['List the owner and the standby of each VIP', 'status']],
    page: 'operations/troubleshooting.md',
  })
  return root
}

/** The kubectl plugin: `kubectl carillon status`. It has the same exit codes as `carillon`. */
export const plugin = (argv: readonly string[], terminal: Terminal): Promise<number> =>
  invoke(commandLine, 'kubectl carillon', argv, terminal)
