import type { Branch, Value } from './tree.ts'

/** Quotes a word for bash and zsh. */
export const quote = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`

/** `case` patterns that match the path of every subcommand. */
export const subcommandPatterns = (branches: readonly Branch[]): string =>
  branches
    .slice(1)
    .map(({ path }) => quote(path.join(' ')))
    .join(' | ')

/** `case` branches over "command flag" that complete the flag's value. `complete` returns the shell code for a kind of value. */
export const values = (branches: readonly Branch[], complete: (value: Value) => string): string =>
  branches
    .flatMap(({ path, flags }) =>
      flags.flatMap(({ name, value }) =>
        value ? `    ${quote(`${path.join(' ')} ${name}`)}) ${complete(value)}; return ;;` : [],
      ),
    )
    .join('\n')

/** `case` branches over the command. `words` returns the shell code that completes what may follow it. */
export const commands = (branches: readonly Branch[], words: (branch: Branch) => string): string =>
  branches.map(branch => `    ${quote(branch.path.join(' '))}) ${words(branch)} ;;`).join('\n')
