import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { setTimeout as pause } from 'node:timers/promises'
import type { LabNet } from '@carillon/cli/unstable'

const STOP_TIMEOUT_MS = 10_000

/** A child process in a lab host. It uses its own files, never those of a system service. */
export class Daemon {
  readonly #child: ChildProcess
  readonly #exit: Promise<void>
  #log = ''
  #ended = false

  constructor(
    net: LabNet,
    host: string,
    command: string,
    args: readonly string[],
    options: SpawnOptions = {},
  ) {
    this.#child = net.spawn(host, command, args, { stdio: ['ignore', 'pipe', 'pipe'], ...options })
    this.#exit = new Promise(resolve => {
      const ended = (): void => {
        this.#ended = true
        resolve()
      }
      this.#child.once('exit', ended)
      this.#child.once('error', error => {
        this.#log += `${error.message}\n`
        ended()
      })
    })
    const keep = (chunk: Buffer): void => {
      this.#log += chunk.toString()
    }
    // If standard input is a pipe, standard output carries the caller's protocol and stays out of the log.
    if (!this.#child.stdin) this.#child.stdout?.on('data', keep)
    this.#child.stderr?.on('data', keep)
  }

  get log(): string {
    return this.#log
  }

  get running(): boolean {
    return !this.#ended
  }

  get pid(): number | undefined {
    return this.#child.pid
  }

  get streams(): Pick<ChildProcess, 'stdin' | 'stdout' | 'stderr'> {
    return this.#child
  }

  /** Sends SIGKILL and waits for the process to exit. */
  async kill(): Promise<void> {
    if (this.#ended) return
    this.#child.kill('SIGKILL')
    await this.#exit
  }

  /** Sends SIGTERM and waits for the process to exit. Kills it after `STOP_TIMEOUT_MS`. */
  async stop(): Promise<void> {
    if (this.#ended) return
    this.#child.kill('SIGTERM')
    const waiting = new AbortController()
    const end = pause(STOP_TIMEOUT_MS, undefined, { signal: waiting.signal }).then(
      () => this.kill(),
      () => {},
    )
    await Promise.race([this.#exit, end])
    waiting.abort()
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }
}
