import { existsSync } from 'node:fs'

/** How a command describes its paths. */
export interface PathTexts {
  /** For `--help`. */
  readonly description: string
  /** The usage error if no path is given. */
  readonly missing: string
}

/** For commands that read only manifests. */
export const manifestPaths: PathTexts = {
  description: 'manifest file, directory, or - for standard input',
  missing: 'specify a manifest file, a directory, or - for standard input',
}

/** The positional arguments of a command line. */
interface Positionals {
  readonly argument: string
  readonly paths: readonly string[]
}

/** Separates a command's argument from manifest paths in any order: it is the first word that is not a file. */
export function splitPositionals(words: readonly string[], wantsArgument: boolean): Positionals {
  if (!wantsArgument) return { argument: '', paths: words }
  const first = words.findIndex(word => !existsSync(word))
  const at = Math.max(0, first)
  return { argument: words[at] ?? '', paths: words.filter((_, i) => i !== at) }
}

/** Returns a hint if a path does not exist, as it may belong to the comma-separated list of `flag`. */
export function missingPathHint(paths: readonly string[], flag: string): string | undefined {
  const name = paths.find(path => path !== '-' && !existsSync(path))
  return name === undefined
    ? undefined
    : `no such file or directory: ${name}; ${flag} takes a comma-separated list`
}
