import { CarillonError } from '@carillon/runtime'
import type { Command as Parser } from 'commander'
import { speakerAt } from './client.ts'
import { type Action, addCommands, type Command } from './command-line/command.ts'
import {
  controller,
  controlPlane,
  doctor,
  gossip,
  lab,
  migrate,
  plan,
  run,
  servicelb,
  speaker,
  validate,
} from './command-line/commands.ts'
import { speakerHttpFlag } from './command-line/flags/shared.ts'
import { addHelp } from './command-line/help.ts'
import { emptyCommandLine, invoke } from './command-line/invoke.ts'
import { queryCommands } from './command-line/queries.ts'
import type { Shell } from './completion/index.ts'
import { eventsAt } from './follow-events.ts'
import { localHttpAddress } from './local-speaker/http-address.ts'
import { inUnitMode } from './systemd/unit-mode.ts'
import { Printer, type Terminal } from './terminal.ts'

/** Rethrows an error. If no speaker answers and its service has failed, starting another speaker is the wrong advice. */
async function explainAbsence(error: unknown): Promise<never> {
  if (!(error instanceof CarillonError) || error.code !== 'NO_SPEAKER') throw error
  const { journalAdvice, serviceFailure } = await import('./local-speaker/service-unit.ts')
  const failure = await serviceFailure()
  if (!failure) throw error
  const message = `no speaker answers at ${error.details.address}; on this host, ${failure}: ${journalAdvice}`
  throw new CarillonError('NO_SPEAKER', message, error.details, { cause: error })
}

const queries = queryCommands({
  flags: speakerHttpFlag,
  locate: async ({ http }, origins) => ({ http: origins.has('http') ? http : await localHttpAddress(http) }),
  getStatus:
    ({ http }) =>
    of =>
      speakerAt(http)(of).catch(explainAbsence),
  listen: ({ http }) => eventsAt(http),
  onHost: true,
})

/** `carillon completion`, for the whole command line. */
const completion = (root: Parser): Command => ({
  name: 'completion',
  summary: 'Print a shell completion script: source <(carillon completion bash)',
  help: {
    examples: [
      ['Install the completion for fish', 'completion fish > ~/.config/fish/completions/carillon.fish'],
    ],
    page: 'reference/flags.md',
  },
  argument: '<shell>',
  choices: ['bash', 'zsh', 'fish'],
  async run(_: unknown, terminal: Printer, shell: string) {
    const { completionScript } = await import('./completion/index.ts')
    terminal.print(
      completionScript(shell as Shell, root)
        .trimEnd()
        .split('\n'),
    )
    return 0
  },
})

/** Sections of the command list in `--help`: the most common commands first, the rest by topic. */
const sections: Readonly<Record<string, readonly string[]>> = {
  'Commands:': ['lab', 'run', 'plan', 'status', 'explain', 'doctor'],
  'Inspecting a running speaker:': ['where', 'members', 'pools', 'bgp', 'events', 'drain'],
  'Working with files:': ['validate', 'migrate'],
  'In Kubernetes:': ['controller', 'speaker', 'servicelb', 'control-plane'],
  'Other commands:': ['gossip', 'completion'],
}

/** The output of `carillon` without arguments. */
const firstSteps = `Carillon provides highly available virtual IPs, with or without Kubernetes.

  carillon lab                 run a failover demo on this machine
  carillon run --help          share a virtual IP with other Linux hosts
  carillon plan cluster.json   preview IP assignments for a cluster (dry run)
  carillon status              show the state and problems of a running speaker

"carillon --help" lists all commands.`

/** Builds the root command. `act` receives the selected action. */
export function commandLine(terminal: Printer, act: (action: Action) => void): Parser {
  const root = emptyCommandLine('carillon', 'carillon', terminal).description(
    'Provides highly available virtual IPs, with or without Kubernetes.',
  )
  const commands = [
    run,
    controller,
    speaker,
    servicelb,
    gossip,
    plan,
    validate,
    migrate,
    controlPlane,
    ...queries,
    doctor,
    completion(root),
    lab,
  ].map(inUnitMode)
  const names = Object.values(sections).flat()
  addCommands(
    root,
    commands.toSorted((a, b) => names.indexOf(a.name) - names.indexOf(b.name)),
    terminal,
    act,
  )
  for (const [heading, members] of Object.entries(sections))
    for (const command of root.commands) if (members.includes(command.name())) command.helpGroup(heading)
  addHelp(root, {
    examples: [
      ['Watch a failover on this machine', 'lab'],
      ['Learn how to share a VIP between hosts', 'run --help'],
    ],
    page: 'README.md',
  })
  return root
}

/**
 * Runs the program with these arguments (without node and the script). Returns the exit code: 0 for success,
 * 1 for a negative result or invalid input, 2 for a usage error.
 */
export async function program(argv: readonly string[], terminal: Terminal): Promise<number> {
  if (argv.length > 0) return invoke(commandLine, 'carillon', argv, terminal)
  new Printer(terminal).print(firstSteps.split('\n'))
  return 0
}
