import { commands, quote, subcommandPatterns, values } from './posix.ts'
import type { Branch, Value } from './tree.ts'

/** A word with its description, in the format of _describe. */
const described = (name: string, description: string): string =>
  quote(`${name.replaceAll(':', '\\:')}:${description}`)

/** The zsh code that completes the value of a flag. */
function completeValue(value: Value): string {
  if (value.kind === 'text') return ':'
  if (value.kind === 'choice') return `compadd -- ${value.choices.map(quote).join(' ')}`
  return value.kind === 'file' ? '_files' : '_files -/'
}

/** The zsh code that lists the subcommands, arguments and flags of a command. */
function completeCommand({ commands, words, flags, files }: Branch): string {
  const candidates = [
    ...commands.map(command => described(command.name, command.description)),
    ...words.map(quote),
    ...flags.map(flag => described(flag.name, flag.description)),
  ]
  return `completions=(${candidates.join(' ')})${files ? '; _files' : ''}`
}

/** The completion script for zsh, to be sourced, or saved as `_carillon` in a folder of fpath. */
export function zshScript(branches: readonly Branch[]): string {
  const name = branches[0]?.path[0] ?? ''
  return `#compdef ${name}
# zsh completion for ${name}: source <(${name} completion zsh)
_${name}() {
  local command_path=${quote(name)} word
  local -a completions
  for word in "\${(@)words[2,CURRENT-1]}"; do
    case "$command_path $word" in
    ${subcommandPatterns(branches)}) command_path="$command_path $word" ;;
    esac
  done
  case "$command_path \${words[CURRENT-1]}" in
${values(branches, completeValue)}
  esac
  case "$command_path" in
${commands(branches, completeCommand)}
  esac
  _describe ${quote(name)} completions
}
if [[ "\${funcstack[1]}" == _${name} ]]; then
  _${name} "$@"
else
  compdef _${name} ${name}
fi
`
}
