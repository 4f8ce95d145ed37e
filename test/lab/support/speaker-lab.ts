import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { LabNet, type LabPort, type Outcome } from '@carillon/cli/unstable'
import type { SpeakerStatus } from '@carillon/core'
import { eventually } from '../../support/eventually.ts'
import { HttpClient, type HttpResponse } from './asker.ts'

/** The built program. */
export const bin = fileURLToPath(new URL('../../../packages/cli/bin/carillon.js', import.meta.url))

/** Milliseconds to wait for a second responder after the first ARP reply. */
const othersMs = 250

/** As `ip -j neigh` prints it. */
export interface NeighbourEntry {
  readonly lladdr?: string
  readonly state?: readonly string[]
}

interface RunningSpeaker {
  readonly process: ChildProcess
  readonly exit: Promise<number | null>
  log: string
}

/**
 * Nodes on one bridge that run the real program, and a client at `10.77.0.1` and `fd77::1`. Node i (from 1)
 * has `10.77.0.1<i>` and `fd77::1<i>`. All nodes watch the same folder, which holds `cluster.yaml`.
 */
export class SpeakerLab implements AsyncDisposable {
  readonly net: LabNet
  readonly nodes: readonly string[]
  readonly ports = new Map<string, LabPort>()
  readonly #speakers = new Map<string, RunningSpeaker>()
  readonly #httpClients = new Map<string, HttpClient>()
  folder = ''
  /** The program that the lab starts from now on. Upgrade tests change it. */
  program = bin

  constructor(name: string, nodes: readonly string[]) {
    this.net = new LabNet(name)
    this.nodes = nodes
  }

  static async build(
    name: string,
    options: { readonly nodes?: readonly string[]; readonly manifests: string },
  ): Promise<SpeakerLab> {
    const lab = new SpeakerLab(name, options.nodes ?? ['node-a', 'node-b', 'node-c'])
    try {
      lab.folder = await mkdtemp(join(tmpdir(), 'carillon-test-'))
      await lab.edit(options.manifests)
      await lab.net.bridge('switch')
      await lab.net.host('client')
      lab.ports.set('client', await lab.net.join('switch', 'client', ['10.77.0.1/24', 'fd77::1/64']))
      for (const [i, node] of lab.nodes.entries()) {
        await lab.net.host(node)
        lab.ports.set(
          node,
          await lab.net.join('switch', node, [`${lab.#address(node)}/24`, `fd77::1${i + 1}/64`]),
        )
      }
      return lab
    } catch (error) {
      await lab[Symbol.asyncDispose]()
      throw error
    }
  }

  /** Starts `carillon run` on a node, or on several that join each other, and waits until each is ready. */
  async start(
    nodes: readonly string[] = this.nodes,
    args: readonly string[] = [],
    options: SpawnOptions = {},
  ): Promise<void> {
    for (const node of nodes) {
      const others = args.includes('--gossip-join') ? [] : nodes.filter(other => other !== node)
      const joining = others.flatMap(other => ['--gossip-join', this.#address(other)])
      const all = [this.program, 'run', '--node', node, '--manifests', this.folder, ...joining, ...args]
      const child = this.net.spawn(node, process.execPath, all, options)
      const exit = new Promise<number | null>(resolve => child.once('exit', code => resolve(code)))
      const speaker: RunningSpeaker = { process: child, exit, log: '' }
      const keep = (chunk: Buffer): void => {
        speaker.log += chunk.toString()
      }
      child.stdout?.on('data', keep)
      child.stderr?.on('data', keep)
      this.#speakers.set(node, speaker)
    }
    for (const node of nodes) {
      await eventually(`${node} to start`, () => this.status(node)).catch((error: Error) => {
        throw new Error(`${error.message}\n${this.log(node)}`)
      })
    }
  }

  #address(node: string): string {
    return `10.77.0.1${this.nodes.indexOf(node) + 1}`
  }

  /** All output of a node's speaker. */
  log(node: string): string {
    return this.#speakers.get(node)?.log ?? ''
  }

  /** Sends a signal to a node's speaker. */
  async signal(node: string, signal: NodeJS.Signals): Promise<void> {
    const speaker = this.#speakers.get(node)
    // "ip netns exec" execs the program, so this PID is the speaker's.
    if (speaker?.process.pid !== undefined) process.kill(speaker.process.pid, signal)
  }

  /** Process id of a node's speaker. */
  pid(node: string): number | undefined {
    return this.#speakers.get(node)?.process.pid
  }

  /** Stops a node's speaker gracefully and removes it from the lab's records. */
  async stop(node: string): Promise<void> {
    await this.signal(node, 'SIGTERM')
    await this.exited(node)
    this.#speakers.delete(node)
  }

  /** Resolves with the exit code of a node's speaker. */
  exited(node: string): Promise<number | null> {
    return this.#speakers.get(node)?.exit ?? Promise.resolve(null)
  }

  /** Replaces a manifest file atomically. */
  async edit(text: string, file = 'cluster.yaml'): Promise<void> {
    const path = join(this.folder, file)
    await writeFile(`${path}.new`, text)
    await rename(`${path}.new`, path)
  }

  read(file = 'cluster.yaml'): Promise<string> {
    return readFile(join(this.folder, file), 'utf8')
  }

  /** The status of a node's speaker, or undefined if it does not respond. */
  async status(node: string): Promise<SpeakerStatus | undefined> {
    const { code, text } = await this.httpGet(node, '/api/v1/status')
    return code === 200 ? (JSON.parse(text) as SpeakerStatus) : undefined
  }

  /** Sends an HTTP GET from inside a host, to a path on its speaker or to a full URL. `code` is 0 on failure. */
  httpGet(node: string, path: string): Promise<HttpResponse> {
    let httpClient = this.#httpClients.get(node)
    if (!httpClient) {
      httpClient = new HttpClient(this.net, node)
      this.#httpClients.set(node, httpClient)
    }
    return httpClient.get(path)
  }

  /** Sum of a metric of a node's speaker, over the label sets that contain `labels` (`ip="10.0.0.1"`). */
  async metric(node: string, name: string, labels = ''): Promise<number> {
    const { text } = await this.httpGet(node, '/metrics')
    const lines = text
      .split('\n')
      .filter(line => /^[{ ]/.test(line.slice(name.length)) && line.startsWith(name))
    const chosen = lines.filter(line => line.includes(labels))
    return chosen.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' ') + 1)), 0)
  }

  /** Polls a node's status until `select` returns a truthy value. */
  waitForStatus<T>(
    node: string,
    what: string,
    select: (status: SpeakerStatus) => T | undefined | false,
  ): Promise<T> {
    return eventually(`${node}: ${what}`, async () => {
      const status = await this.status(node)
      return (status && select(status)) || undefined
    })
  }

  /** Waits until all running speakers name the same owner of a Service (null: none), which `accept` accepts. */
  async waitForOwner(service: string, accept: (owner: string | null) => boolean): Promise<string | null> {
    const { owner } = await eventually(`an owner of ${service}`, async () => {
      const found = await this.owner(service).catch(() => undefined)
      return found !== undefined && accept(found) ? { owner: found } : undefined
    })
    return owner
  }

  /** Runs the program inside a host. */
  carillon(host: string, ...args: readonly string[]): Promise<Outcome> {
    return this.net.exec(host, process.execPath, [this.program, ...args])
  }

  client(command: string, ...args: readonly string[]): Promise<Outcome> {
    return this.net.exec('client', command, args)
  }

  /** MAC address of an interface of a host. */
  async mac(host: string, name = 'eth0'): Promise<string> {
    const text = await this.net.ipIn(host, '-j', 'link', 'show', name)
    const [link] = JSON.parse(text) as readonly { readonly address: string }[]
    return link?.address ?? ''
  }

  /** The MAC address in the client's neighbour table for an address, unless resolution failed. */
  async neighbour(address: string): Promise<string | undefined> {
    const entry = await this.neighbourEntry(address)
    return entry?.state?.includes('FAILED') ? undefined : entry?.lladdr
  }

  /** The client's neighbour table entry for an address. */
  async neighbourEntry(address: string): Promise<NeighbourEntry | undefined> {
    const text = await this.net.ipIn('client', '-j', 'neigh', 'show', address)
    return (JSON.parse(text.trim() || '[]') as readonly NeighbourEntry[])[0]
  }

  /**
   * Every MAC address that answers the client's ARP requests for an address. Sends one request a second until
   * the first reply, for at most three seconds, because a loaded machine may need more than one.
   */
  async arping(address: string): Promise<readonly string[]> {
    // With a count, arping would exit after the first reply and miss a second responder.
    const child = this.net.spawn('client', 'arping', ['-I', 'eth0', '-w', '3', address])
    let printed = ''
    let end: NodeJS.Timeout | undefined
    child.stdout?.on('data', (chunk: Buffer) => {
      printed += chunk.toString()
      if (printed.includes(' reply ')) end ??= setTimeout(() => child.kill('SIGINT'), othersMs)
    })
    await once(child, 'close')
    clearTimeout(end)
    return [
      ...new Set([...printed.matchAll(/\[([0-9A-F:]{17})\]/gi)].map(match => (match[1] ?? '').toLowerCase())),
    ]
  }

  /** Every MAC address that answers the client's neighbour solicitations for an address. */
  async ndisc(address: string): Promise<readonly string[]> {
    const { stdout } = await this.client('ndisc6', '-m', '-r', '6', '-w', '500', address, 'eth0')
    return [
      ...new Set(
        [...stdout.matchAll(/Target link-layer address:\s*([0-9A-F:]+)/gi)].map(match =>
          normal(match[1] ?? ''),
        ),
      ),
    ]
  }

  /** The owner of a Service according to all running speakers. Throws if they disagree. */
  async owner(service: string): Promise<string | null> {
    const owners = new Set<string | null>()
    for (const node of this.#speakers.keys()) {
      const status = await this.status(node)
      const found = status?.services.find(entry => `${entry.namespace}/${entry.name}` === service)
      if (status) owners.add(found?.owner ?? null)
    }
    if (owners.size > 1)
      throw new Error(`nodes disagree on the owner of ${service}: ${[...owners].join(', ')}`)
    return [...owners][0] ?? null
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.net[Symbol.asyncDispose]()
    if (this.folder !== '') await rm(this.folder, { recursive: true, force: true })
  }
}

/** ndisc6 omits leading zeros in MAC addresses. */
const normal = (mac: string): string =>
  mac
    .toLowerCase()
    .split(':')
    .map(part => part.padStart(2, '0'))
    .join(':')
