import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'

/** PID 1 of a machine. It exits when its stdin closes, which happens however the test process ends. */
const first = `mount --make-rshared / && mount -t tmpfs tmpfs /run && exec 3<&0 && echo ready
cat <&3 >/dev/null & wait`

/**
 * A simulated machine: PID, mount and UTS namespaces inside a network namespace. Disposing of it kills all
 * its processes and removes all its mounts.
 */
export class Machine implements AsyncDisposable {
  readonly #holder: ChildProcess
  readonly #pid: number
  readonly #group: string | undefined

  private constructor(holder: ChildProcess, pid: number, group: string | undefined) {
    this.#holder = holder
    this.#pid = pid
    this.#group = group
  }

  /**
   * @param network name of the network namespace, as in `ip netns`; defaults to the current namespace
   * @param group the `cgroup.procs` file of the cgroup for the machine's programs
   */
  static async start(network?: string, group?: string): Promise<Machine> {
    const own = [
      'unshare',
      '--mount',
      '--pid',
      '--uts',
      '--fork',
      '--kill-child',
      '--mount-proc',
      'sh',
      '-c',
      first,
    ]
    const enter = network === undefined ? [] : ['nsenter', `--net=/run/netns/${network}`]
    const [command = '', ...args] = [...enter, ...own]
    const holder = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    const ended = once(holder, 'exit').then(([code]) => {
      throw new Error(`${command} ended with ${code}: namespaces need root`)
    })
    await Promise.race([once(holder.stdout as NonNullable<typeof holder.stdout>, 'data'), ended])
    ended.catch(() => {})
    const children = readFileSync(`/proc/${holder.pid}/task/${holder.pid}/children`, 'utf8')
    return new Machine(holder, Number(children.trim()), group)
  }

  /** Returns the path at which a file of this machine is accessible from outside. */
  path(inside: string): string {
    return `/proc/${this.#pid}/root${inside}`
  }

  /** Runs a program to completion and resolves to its stdout. */
  run(command: string, args: readonly string[], seconds = 60): Promise<string> {
    const options = { timeout: seconds * 1000, maxBuffer: 1 << 26 }
    return new Promise((resolve, reject) =>
      execFile('nsenter', this.#enter(command, args), options, (error, stdout, stderr) =>
        error ? reject(new Error(`${[command, ...args].join(' ')}:\n${stdout}${stderr}`)) : resolve(stdout),
      ),
    )
  }

  /** Starts a long-running program and appends its output to the file `log`. */
  start(log: string, command: string, args: readonly string[]): ChildProcess {
    const output = openSync(log, 'a')
    const words = this.#enter(command, args)
    // Outside a cgroup, each thread of the program would get the same CPU weight as all Pods of a node
    // together.
    const joined = ['-c', 'echo 0 >"$0" && exec nsenter "$@"', this.#group ?? '/dev/null', ...words]
    const child = spawn('sh', joined, { stdio: ['ignore', output, output] })
    closeSync(output)
    return child
  }

  // Not `ip netns exec`, which hides the control groups.
  #enter(command: string, args: readonly string[]): string[] {
    return ['--target', `${this.#pid}`, '--mount', '--pid', '--uts', '--net', command, ...args]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#holder.exitCode !== null || this.#holder.signalCode !== null) return
    const ended = once(this.#holder, 'exit')
    this.#holder.kill('SIGKILL')
    await ended
  }
}
