import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const repository = fileURLToPath(new URL('../../../..', import.meta.url))

/** The environment of a maintainer's shell, without the variables that `npm run` sets for this repository. */
export const shellEnvironment = (): NodeJS.ProcessEnv =>
  Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !/^(npm_(package|lifecycle|config_local_prefix)|INIT_CWD)/.test(name),
    ),
  )

/** Runs shell commands, and resolves to their standard output. Rejects with all output if one fails. */
export function shell(script: string, cwd: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const options = { cwd, env: { ...shellEnvironment(), ...env }, maxBuffer: 1 << 26 }
  return new Promise((resolve, reject) =>
    execFile('sh', ['-ec', script], options, (error, stdout, stderr) =>
      error ? reject(new Error(`${script}\n${stdout}${stderr}`)) : resolve(stdout.trim()),
    ),
  )
}

/** A maintainer's clone of the last commit. It has no remote, so nothing can be pushed. */
export class Clone {
  readonly folder: string

  private constructor(folder: string) {
    this.folder = folder
  }

  static async create(folder: string): Promise<Clone> {
    await shell('git clone --quiet --no-tags "$FROM" "$TO"', repository, { FROM: repository, TO: folder })
    const clone = new Clone(folder)
    await clone.run(`git checkout --quiet -B main
      git remote remove origin
      git config user.name rehearsal
      git config user.email rehearsal@localhost`)
    return clone
  }

  get version(): string {
    return JSON.parse(readFileSync(join(this.folder, 'package.json'), 'utf8')).version
  }

  run(script: string): Promise<string> {
    return shell(script, this.folder)
  }
}
