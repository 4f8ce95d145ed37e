import { setTimeout as pause } from 'node:timers/promises'
import type { LabProcess } from '../../../test/support/lab/lab-process.ts'
import { kill } from '../segment.ts'

/** A daemon that has not exited this long after a restart was requested is killed. */
const stopTimeoutMs = 5000

/** The daemon of one host, across restarts. keepalived forks, so signals other than SIGTERM reach the process group. */
export class Daemon implements AsyncDisposable {
  readonly #launch: () => LabProcess
  #process: LabProcess
  #restarted: Promise<void> = Promise.resolve()

  /** @param launch starts the daemon as the leader of a new process group */
  constructor(launch: () => LabProcess) {
    this.#launch = launch
    this.#process = launch()
  }

  /** The newest process. */
  get process(): LabProcess {
    return this.#process
  }

  /** Signals the daemon, after any pending restart. Throws if the daemon has exited by itself. */
  async signal(signal: NodeJS.Signals): Promise<void> {
    await this.#restarted
    if (!this.#process.isRunning) throw new Error(`a daemon exited unexpectedly:\n${this.#process.log}`)
    this.#send(signal)
  }

  /** Starts a new process as soon as the current one has exited. Does not wait, so that other faults stay on schedule. */
  restart(): void {
    this.#restarted = this.#replace()
  }

  async #replace(): Promise<void> {
    await Promise.race([this.#process.exited, pause(stopTimeoutMs)])
    this.#send('SIGKILL')
    await this.#process.exited
    this.#process = this.#launch()
  }

  #send(signal: NodeJS.Signals): void {
    const { pid } = this.#process.child
    if (pid === undefined || !this.#process.isRunning) return
    kill(signal === 'SIGTERM' ? pid : -pid, signal)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#restarted
    this.#send('SIGKILL')
  }
}
