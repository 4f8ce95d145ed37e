import { existsSync } from 'node:fs'
import { Help, Option, type Command as Parser } from 'commander'

/** What `--help` prints about a command, in addition to its flags. */
export interface HelpText {
  /** `words` are the arguments after the program's name, with an optional redirection of the output. */
  readonly examples: readonly (readonly [purpose: string, words: string])[]
  /** The page of the manual, relative to `docs`. */
  readonly page: string
  /** A file that an example reads. */
  readonly sample?: { readonly path: string; readonly lines: readonly string[] }
  /** One-line descriptions, by flag key. `--help` then lists only these flags, and `--help-all` lists all. */
  readonly commonFlags?: Readonly<Record<string, string>>
}

/** The program as users type it: kubectl runs `kubectl-carillon` for `kubectl carillon`. */
const programOf = (parser: Parser): string =>
  parser.parent ? programOf(parser.parent) : parser.name().replace('-', ' ')

/** The copy that the Debian package has installed, or else the path in the repository. */
function pathOfPage(page: string): string {
  const installed = `/usr/share/doc/carillon/${page}`
  return existsSync(installed) ? installed : `docs/${page}`
}

function introduction(parser: Parser, { examples, sample, page }: HelpText): string {
  return [
    'Examples:',
    ...examples.flatMap(([purpose, words]) => [`  # ${purpose}`, `  ${programOf(parser)} ${words}`]),
    ...(sample ? ['', `${sample.path}:`, ...sample.lines.map(line => `  ${line}`)] : []),
    '',
    `Manual: ${pathOfPage(page)}`,
  ].join('\n')
}

/** Shortens only the printed help: completion, suggestions and the flag reference still get every flag. */
function limitFlags(parser: Parser, commonFlags: Readonly<Record<string, string>>): void {
  const complete = parser.configureHelp()
  const helpAll = new Option('--help-all', 'display help with all flags').helpGroup('Options:')
  parser.addOption(helpAll).on('option:help-all', () => parser.configureHelp(complete).help())
  const common = parser.options.flatMap(option => {
    const description = commonFlags[option.attributeName()]
    return description === undefined ? [] : [new Option(option.flags, description)]
  })
  parser.configureHelp({ ...complete, visibleOptions: () => [...common, helpAll] })
}

/** Adds examples and the page of the manual to the `--help` of a command whose flags are registered. */
export function addHelp(parser: Parser, text: HelpText): void {
  parser.configureHelp({
    ...parser.configureHelp(),
    formatHelp(command: Parser, helper: Help): string {
      // As part of the description, the examples would be wrapped and could not be copied.
      const [usage, summary, ...lists] = Help.prototype.formatHelp.call(helper, command, helper).split('\n\n')
      return [usage, summary, introduction(parser, text), ...lists].join('\n\n')
    },
  })
  if (text.commonFlags) limitFlags(parser, text.commonFlags)
}
