import type { SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Outcome } from '@carillon/cli/unstable'
import type { SpeakerStatus } from '@carillon/core'
import { eventually } from '../../support/eventually.ts'
import { insecureEnv } from './gossip-key.ts'
import { HttpClient, type HttpResponse } from './http-client.ts'
import { Lab, setUp } from './lab.ts'

/** The built program. */
export const bin = fileURLToPath(new URL('../../../packages/cli/bin/carillon.js', import.meta.url))

/** Milliseconds to wait for a second responder after the first ARP reply. */
const othersMs = 250

/** As `ip -j neigh` prints it. */
export interface NeighbourEntry {
  readonly lladdr?: string
  readonly state?: readonly string[]
}

export interface SpeakerLabOptions {
  readonly nodes?: readonly string[]
  readonly manifests: string
  /**
   * `fast`, the product's default, is for labs that test failure detection. With `lan`, a paused machine causes no failover.
   * @default 'lan'
   */
  readonly gossip?: 'lan' | 'fast'
}

interface StartOptions extends SpawnOptions {
  /** Passes no gossip key, and sets the variable that allows this. @default false */
  readonly isKeyless?: boolean
}

/**
 * Nodes on one bridge that run the real program, and a client at `10.77.0.1` and `fd77::1`. Node i (from 1)
 * has `10.77.0.1<i>` and `fd77::1<i>`. All nodes watch the same folder, which holds `cluster.yaml`.
 */
export class SpeakerLab extends Lab {
  readonly nodes: readonly string[]
  /** The flags that select the lab's gossip profile. */
  readonly gossipFlags: readonly string[]
  readonly #httpClients = new Map<string, HttpClient>()
  /** The program for speakers that start later. Upgrade tests change it. */
  program = bin

  private constructor(
    name: string,
    { nodes = ['node-a', 'node-b', 'node-c'], gossip = 'lan' }: SpeakerLabOptions,
  ) {
    super(name)
    this.nodes = nodes
    this.gossipFlags = gossip === 'fast' ? [] : ['--gossip-profile', gossip]
  }

  static build(name: string, options: SpeakerLabOptions): Promise<SpeakerLab> {
    return setUp(new SpeakerLab(name, options), async lab => {
      await lab.edit(options.manifests)
      await lab.addHost('client', ['10.77.0.1/24', 'fd77::1/64'])
      for (const [i, node] of lab.nodes.entries())
        await lab.addHost(node, [`${lab.address(node)}/24`, `fd77::1${i + 1}/64`])
    })
  }

  /**
   * Starts `carillon run` on a node, or on several that join each other, and waits until each is ready. The speakers use
   * the lab's gossip key, unless `args` name another. Without `--accept`, they only announce the Services of the manifests, as the
   * DaemonSet does, because most labs have no server behind those.
   */
  async start(
    nodes: readonly string[] = this.nodes,
    args: readonly string[] = [],
    { isKeyless = false, ...options }: StartOptions = {},
  ): Promise<void> {
    const key = isKeyless || args.includes('--gossip-key-file') ? [] : this.keyFlags
    if (isKeyless) options.env = insecureEnv(options.env)
    for (const node of nodes) {
      const joining = this.#peersOf(node, nodes, args).flatMap(peer => ['--gossip-join', this.address(peer)])
      const common = ['--node', node, '--manifests', this.folder, ...this.gossipFlags, ...joining]
      const flags = [...common, ...(this.#onlyAnnounces(args, options) ? ['--accept', 'none'] : []), ...args]
      this.launch(node, [process.execPath, this.program, 'run', ...key, ...flags], options)
    }
    for (const node of nodes) {
      await eventually(`${node} to start`, () => this.status(node)).catch((error: Error) => {
        throw new Error(`${error.message}\n${this.log(node)}`)
      })
    }
    if (nodes.length > 1) await this.waitForCluster(nodes)
  }

  #peersOf(node: string, nodes: readonly string[], args: readonly string[]): readonly string[] {
    if (args.includes('--gossip-join')) return []
    // A single host with `--address` lists itself.
    if (nodes.length === 1 && args.includes('--address')) return nodes
    return nodes.filter(other => other !== node)
  }

  /** Older releases only announce the Services of manifests by default, and do not know `--accept none`. */
  #onlyAnnounces(args: readonly string[], { env }: StartOptions): boolean {
    const isStated = args.some(arg => /^--(?:accept|address|config)\b/.test(arg)) || env?.CARILLON_ACCEPT
    return this.program === bin && !isStated
  }

  address(node: string): string {
    return `10.77.0.1${this.nodes.indexOf(node) + 1}`
  }

  /** Replaces a manifest file atomically. */
  async edit(text: string, file = 'cluster.yaml'): Promise<void> {
    await this.file(file, text)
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

  /** Waits until the speakers of these nodes see each other as alive and out of hold-down, after which no VIP moves. */
  async waitForCluster(nodes: readonly string[] = this.nodes): Promise<void> {
    for (const node of nodes)
      await this.waitForStatus(node, `${nodes.join(', ')} are alive`, ({ members }) => {
        const alive = members.filter(({ name, liveness }) => nodes.includes(name) && liveness === 'alive')
        return alive.length === nodes.length && !JSON.stringify(alive).includes('heldDown')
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

  /** The owner of a Service according to the running speakers of these nodes. Throws if they disagree. */
  async owner(service: string, nodes: readonly string[] = this.nodes): Promise<string | null> {
    const owners = new Set<string | null>()
    for (const node of nodes.filter(node => this.isRunning(node))) {
      const status = await this.status(node)
      const found = status?.services.find(entry => `${entry.namespace}/${entry.name}` === service)
      if (status) owners.add(found?.owner ?? null)
    }
    if (owners.size > 1)
      throw new Error(`nodes disagree on the owner of ${service}: ${[...owners].join(', ')}`)
    return [...owners][0] ?? null
  }
}

/** ndisc6 omits leading zeros in MAC addresses. */
const normal = (mac: string): string =>
  mac
    .toLowerCase()
    .split(':')
    .map(part => part.padStart(2, '0'))
    .join(':')
