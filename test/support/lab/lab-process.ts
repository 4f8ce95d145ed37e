import type { ChildProcess } from 'node:child_process'

/** A process in a lab host, with its output. `ip netns exec` execs the program, so the PID is the program's. */
export class LabProcess {
  readonly child: ChildProcess
  /** Resolves to the exit code, or to null after a fatal signal. */
  readonly exited: Promise<number | null>
  /** Standard output and standard error. */
  log = ''

  constructor(child: ChildProcess) {
    this.child = child
    this.exited = new Promise(resolve => child.once('exit', resolve))
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (chunk: Buffer) => {
        this.log += chunk.toString()
      })
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null
  }
}
