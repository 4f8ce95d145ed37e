import { type ChildProcess, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { redactUrlsIn } from '@carillon/runtime/unstable'
import { childEnvironment } from './child-environment.ts'

/** Options of `runCommand`. */
export interface SubprocessOptions {
  readonly timeoutMs: number
  readonly env?: NodeJS.ProcessEnv
  /** Kills the command. */
  readonly signal?: AbortSignal
}

/** The result of a command. */
export interface CommandResult {
  /** Such as `exited with code 3`. Undefined on success. */
  readonly failure: string | undefined
  /** Present if the command itself exited with a code other than 0. */
  readonly exitCode?: number
  /** The last line of each stream, which usually has the error. */
  readonly stdout: string
  readonly stderr: string
}

/** How long the output is read after the command has exited. */
const lastOutputMs = 50
const maxLine = 100
/** Enough for the last line. */
const maxKept = 4096

/** Redacts before it truncates, because a URL that is cut within its password has no `@` to recognize it by. */
const lastLine = (text: string): string =>
  redactUrlsIn(text.trim().split('\n').at(-1)?.trim() ?? '').slice(0, maxLine)

const spawnFailure = ({ code }: NodeJS.ErrnoException): string => `cannot run (${code})`

/** The name of a command in messages: its first word, because the rest may contain a password. */
export const programOf = (line: string): string => line.trimStart().replace(/[\s;&|<>].*/s, '')

/**
 * Runs a command. Never rejects. On timeout the whole process group is killed: the hung process is usually
 * the child of a script, and would leak on every run.
 */
export function runCommand(command: readonly string[], options: SubprocessOptions): Promise<CommandResult> {
  // `spawn` throws synchronously on ENOMEM.
  return run(command, options).catch(error => ({ failure: spawnFailure(error), stdout: '', stderr: '' }))
}

/**
 * Runs a line of shell, as `runCommand` does. The line reaches the shell in its environment: as an argument, it would make the shell
 * itself a match for a `pgrep -f` or `pkill -f` in the line.
 */
export function runShell(line: string, options: SubprocessOptions): Promise<CommandResult> {
  const env = { ...(options.env ?? process.env), CARILLON_COMMAND: line }
  return runCommand(['/bin/sh', '-c', 'eval "$CARILLON_COMMAND"'], { ...options, env })
}

async function run(
  [file = '', ...args]: readonly string[],
  { timeoutMs, env, signal }: SubprocessOptions,
): Promise<CommandResult> {
  const written = { stdout: '', stderr: '' }
  let failure: string | undefined
  let exit: Pick<CommandResult, 'exitCode'> = {}
  let hasEnded = false
  // The child has no streams if file descriptors are exhausted.
  const child: ChildProcess = spawn(file, args, {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: childEnvironment(env),
  })
  for (const name of ['stdout', 'stderr'] as const)
    child[name]?.on('data', (chunk: Buffer) => {
      written[name] = (written[name] + chunk.toString()).slice(-maxKept)
    })
  const stop = (why: string): void => {
    if (!hasEnded && child.pid !== undefined) {
      failure = why
      process.kill(-child.pid, 'SIGKILL')
    }
    // A background process of the command may keep the pipes open.
    child.stdout?.destroy()
    child.stderr?.destroy()
  }
  const abort = (): void => stop('was cancelled')
  signal?.addEventListener('abort', abort)
  let timer = setTimeout(() => stop(`timed out after ${timeoutMs} ms`), timeoutMs)
  await new Promise<void>(resolve => {
    child.once('exit', (code, by) => {
      // A daemon that the command has started keeps the pipes open. They are still read, or its next write would kill it.
      clearTimeout(timer)
      timer = setTimeout(() => {
        for (const pipe of [child.stdout, child.stderr]) (pipe as Socket | null)?.unref()
        setImmediate(resolve)
      }, lastOutputMs)
      hasEnded = true
      if (code && failure === undefined) exit = { exitCode: code }
      if (code !== 0) failure ??= code === null ? `was killed by ${by}` : `exited with code ${code}`
    })
    child.once('close', resolve)
    child.once('error', error => {
      failure = spawnFailure(error)
      resolve()
    })
  })
  clearTimeout(timer)
  signal?.removeEventListener('abort', abort)
  return { failure, ...exit, stdout: lastLine(written.stdout), stderr: lastLine(written.stderr) }
}
