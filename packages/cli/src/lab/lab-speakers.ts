import type { ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { SpeakerStatus } from '@carillon/core'
import type { LabNet } from './lab-net.ts'

const bin = fileURLToPath(new URL('../../bin/carillon.js', import.meta.url))
const webServer = fileURLToPath(new URL('./web-server.js', import.meta.url))

/** The nodes of a lab. Each runs `carillon run` on the same manifests, and a web server that responds with the node's name. */
export class LabSpeakers implements AsyncDisposable {
  readonly #net: LabNet
  /** Address by node. */
  readonly #nodes: ReadonlyMap<string, string>
  /** Further flags of `carillon run`. */
  readonly #flags: readonly string[]
  readonly #speakers = new Map<string, ChildProcess>()
  #folder = ''

  constructor(net: LabNet, nodes: ReadonlyMap<string, string>, flags: readonly string[] = []) {
    this.#net = net
    this.#nodes = nodes
    this.#flags = flags
  }

  /** Replaces the manifests atomically. */
  async edit(manifests: string): Promise<void> {
    if (this.#folder === '') await this.#createFolder()
    const file = join(this.#folder, 'cluster.yaml')
    await writeFile(`${file}.new`, manifests)
    await rename(`${file}.new`, file)
  }

  /** Creates the private folder of the manifests, with a random gossip key that the nodes share. */
  async #createFolder(): Promise<void> {
    this.#folder = await mkdtemp(join(tmpdir(), 'carillon-lab-'))
    await writeFile(this.#keyFile, `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 })
  }

  get #keyFile(): string {
    return join(this.#folder, 'gossip.key')
  }

  serveWeb(node: string): void {
    this.#net.spawn(node, process.execPath, [webServer, node, '80'], { stdio: 'ignore' })
  }

  start(node: string): void {
    const peers = [...this.#nodes]
      .filter(([other]) => other !== node)
      .flatMap(([, address]) => ['--gossip-join', address])
    const key = ['--gossip-key-file', this.#keyFile]
    const what = ['run', '--node', node, '--manifests', this.#folder, ...key, ...peers, ...this.#flags]
    // Each node of a lab has the VIPs on lo already.
    const args = [bin, ...what, '--accept', 'none', '--log-level', 'error', '--log-format', 'pretty']
    const stdio = ['ignore', 'ignore', 'inherit'] as const
    this.#speakers.set(node, this.#net.spawn(node, process.execPath, args, { stdio: [...stdio] }))
  }

  /** Sends a signal to the speaker of a node. Its web server keeps running. */
  signal(node: string, signal: NodeJS.Signals): void {
    this.#speakers.get(node)?.kill(signal)
  }

  /** Starts the speaker of a node again, once the previous process has exited. */
  async restart(node: string): Promise<void> {
    const previous = this.#speakers.get(node)
    if (previous?.exitCode === null && previous.signalCode === null) await once(previous, 'exit')
    this.start(node)
  }

  async status(node: string): Promise<SpeakerStatus | undefined> {
    const { code, stdout } = await this.#net.exec(node, process.execPath, [bin, 'status', '--json'])
    return code === 0 ? (JSON.parse(stdout) as SpeakerStatus) : undefined
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#folder !== '') await rm(this.#folder, { recursive: true, force: true })
  }
}
