import type { ChildProcess } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { setUp } from '../../../test/support/lab/lab.ts'
import { memoryOf } from '../../../test/support/process-memory.ts'
import { CommandChannel } from '../command-channel.ts'
import { exited, Segment, type SegmentNode } from '../segment.ts'
import { wallClock } from '../wall-clock.ts'
import { nodeName } from './objects.ts'

const bin = fileURLToPath(new URL('../../../../../packages/cli/bin/carillon.js', import.meta.url))
const program = (name: string): string => fileURLToPath(new URL(`./${name}.js`, import.meta.url))
const port = 7472

/** A running controller or speaker. */
export interface Running {
  readonly process: ChildProcess
  readonly startedAt: number
  /** The lab host on which the process serves its metrics. */
  readonly host: string
}

/** A Service that the user process created. Times in milliseconds of wall-clock time. */
export interface CreatedService {
  readonly from: number
  /** When the user process saw an address in its status. */
  readonly at: number
  readonly address: string
}

/** Runs an API server, an API client, a controller and speakers as separate processes on one segment. */
export class ClusterLab implements AsyncDisposable {
  readonly segment: Segment
  readonly node: SegmentNode
  readonly #kubeconfig: string
  #server: CommandChannel | undefined

  private constructor(segment: Segment) {
    this.segment = segment
    this.node = segment.nodes[0] as SegmentNode
    this.#kubeconfig = join(segment.folder, 'kubeconfig')
  }

  /** Resolves when the API server is ready, with no Services yet. `nodes` is the number of Nodes backed by a lab host. */
  static async build(nodes = 1): Promise<ClusterLab> {
    return setUp(new ClusterLab(await Segment.build('kubernetes', nodes)), async lab => {
      const addresses = lab.segment.nodes.map(({ address }) => address)
      const args = [program('api-server'), '10.77.0.1', lab.#kubeconfig, ...addresses]
      lab.#server = new CommandChannel(lab.#spawn('client', args))
      await lab.#server.next()
      const secret = join(lab.segment.folder, 'secret')
      mkdirSync(secret)
      writeFileSync(join(secret, 'secretkey'), 'A'.repeat(22))
    })
  }

  /** Sends a command to the API server. */
  async server<Reply>(line: string): Promise<Reply> {
    if (!this.#server) throw new Error('the API server was not started')
    return this.#server.request(line)
  }

  /** A process that creates and watches Services. */
  async user(): Promise<CommandChannel> {
    const user = new CommandChannel(this.#spawn('client', [program('user'), this.#kubeconfig]))
    await user.next()
    return user
  }

  controller(): Running {
    return this.#start('client', ['controller', '--webhook-mode', 'disabled'])
  }

  /**
   * @param gossips whether to use gossip; without it, the speaker assumes that all Nodes are up
   * @param number index of the speaker's node
   * @param nodeFlags the flags of Node.js
   */
  speaker(gossips: boolean, number = 0, nodeFlags: readonly string[] = []): Running {
    const node = this.segment.nodes[number] ?? this.node
    const gossip = ['--ml-labels', 'component=speaker', '--ml-bindaddr', node.address]
    const secret = ['--ml-secret-key-path', join(this.segment.folder, 'secret')]
    const own = ['--node-name', nodeName(number), '--pod-name', `speaker-${nodeName(number)}`]
    return this.#start(node.name, ['speaker', ...own, ...secret, ...(gossips ? gossip : [])], nodeFlags)
  }

  /** The sum of a metric of a process over all its labels. */
  async metric({ host }: Running, name: string): Promise<number> {
    const script = `require('http').get('http://127.0.0.1:${port}/metrics', r => r.pipe(process.stdout))`
    const { stdout } = await this.segment.net.exec(host, execPath, ['-e', script])
    const lines = stdout
      .split('\n')
      .filter(line => line.startsWith(name) && /^[{ ]/.test(line.slice(name.length)))
    return lines.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' ') + 1)), 0)
  }

  /** Waits until a metric has been unchanged for `seconds`, and returns its value. */
  async waitUntilStable(running: Running, name: string, seconds = 12): Promise<number> {
    let value = -1
    let since = wallClock()
    for (;;) {
      const now = await this.metric(running, name)
      if (now !== value) {
        value = now
        since = wallClock()
      } else if (wallClock() - since > seconds * 1000) return value
      // Scrape rarely: the response is large and increases the memory being measured.
      await pause(4000)
    }
  }

  /** Resident memory in megabytes. */
  memory({ process }: Running): number {
    return memoryOf(process.pid as number).rss
  }

  async end({ process }: Running): Promise<void> {
    process.kill('SIGTERM')
    await exited(process)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.segment[Symbol.asyncDispose]()
  }

  #start(host: string, args: readonly string[], nodeFlags: readonly string[] = []): Running {
    const startedAt = wallClock()
    const where = ['--kubeconfig', this.#kubeconfig, '--namespace', 'metallb-system']
    const all = [...nodeFlags, bin, ...args, ...where, '--http', `127.0.0.1:${port}`, '--log-level', 'warn']
    return { process: this.#spawn(host, all), startedAt, host }
  }

  #spawn(host: string, args: readonly string[]): ChildProcess {
    // `ip netns exec` execs the command, so the child's PID is Node's.
    return this.segment.net.spawn(host, execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  }
}
