import { spawn } from 'node:child_process'
import { dirname, join } from 'node:path'
import { root } from './project.mjs'

/**
 * @typedef {object} RunOptions
 * @property {NodeJS.ProcessEnv | undefined} [env] added to the environment of this process
 * @property {boolean} [capture]
 * @property {boolean} [copyErrors] without `capture`: stderr is printed, and also returned as the output
 * @property {string} [cwd]
 */

/**
 * On Windows, npm and npx are batch files, which need a shell. Their scripts are next to Node, and need no quoting.
 *
 * @param {string} command
 * @param {readonly string[]} args
 * @returns {[string, readonly string[]]}
 */
export function withoutShell(command, args, platform = process.platform) {
  if (platform !== 'win32' || !['npm', 'npx'].includes(command)) return [command, args]
  const script = join(dirname(process.execPath), 'node_modules', 'npm', 'bin', `${command}-cli.js`)
  return [process.execPath, [script, ...args]]
}

/**
 * Runs a command, by default in the repository root. Resolves to its exit code and, with `capture`, its
 * combined stdout and stderr. The code is 130 after SIGINT, 143 after any other signal, and 127 if the
 * command could not be started.
 *
 * @param {string} command
 * @param {readonly string[]} args
 * @param {RunOptions} [options]
 * @returns {Promise<{ code: number, output: string }>}
 */
export function run(command, args, { env = {}, capture = false, copyErrors = false, cwd = root } = {}) {
  return new Promise(resolve => {
    const child = spawn(...withoutShell(command, args), {
      cwd,
      env: { ...process.env, ...env },
      stdio: capture ? ['ignore', 'pipe', 'pipe'] : ['inherit', 'inherit', copyErrors ? 'pipe' : 'inherit'],
    })
    if (copyErrors) child.stderr?.pipe(process.stderr)
    let output = ''
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', text => {
        output += text
      })
    }
    // Ctrl-C reaches the child through the process group. Wait for the child to clean up.
    const interrupt = () => {}
    const forward = () => child.kill('SIGTERM')
    process.on('SIGINT', interrupt)
    process.on('SIGTERM', forward)
    /** @param {number} code */
    const done = code => {
      process.off('SIGINT', interrupt)
      process.off('SIGTERM', forward)
      resolve({ code, output })
    }
    child.on('error', error => {
      output += `${command}: ${error.message}\n`
      if (!capture) console.error(`${command}: ${error.message}`)
      done(127)
    })
    child.on('close', (code, signal) => done(code ?? 128 + (signal === 'SIGINT' ? 2 : 15)))
  })
}

/** Aborts a script with a user-facing message and no stack trace. */
export class Stop extends Error {
  /** @param {string} message */
  constructor(message, exitCode = 1) {
    super(message)
    this.exitCode = exitCode
  }
}

/**
 * Runs a script's main function; a `Stop` becomes its message on stderr and its exit code.
 *
 * @param {() => Promise<number | void>} body
 */
export async function main(body) {
  try {
    process.exitCode = (await body()) ?? 0
  } catch (error) {
    if (!(error instanceof Stop)) throw error
    console.error(error.message)
    process.exitCode = error.exitCode
  }
}
