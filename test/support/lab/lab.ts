import type { SpawnOptions } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { rename, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LabNet, type LabPort } from '@carillon/cli/unstable'
import { writeKeyFile } from './gossip-key.ts'
import { LabProcess } from './lab-process.ts'

/** Runs the set-up of a lab and returns the lab. Disposes of the lab if the set-up fails. */
export async function setUp<T extends AsyncDisposable>(
  lab: T,
  body: (lab: T) => Promise<unknown>,
): Promise<T> {
  try {
    await body(lab)
    return lab
  } catch (error) {
    await lab[Symbol.asyncDispose]()
    throw error
  }
}

/**
 * The harness of all labs and benchmarks: hosts in network namespaces, the speakers and other processes on them, and
 * faults. A subclass adds a topology and the queries of its subject. Disposal removes everything.
 */
export class Lab implements AsyncDisposable {
  readonly net: LabNet
  /** A temporary folder. */
  readonly folder: string = mkdtempSync(join(tmpdir(), 'carillon-test-'))
  /** The file with the gossip key that the lab's speakers and groups share. */
  readonly keyFile: string = writeKeyFile(this.folder)
  /** The flags that pass `keyFile` to `carillon run`, `gossip` or `doctor`. */
  readonly keyFlags: readonly string[] = ['--gossip-key-file', this.keyFile]
  /** The newest process that was launched under each name. */
  readonly processes = new Map<string, LabProcess>()
  readonly #bridges = new Set<string>()
  #ports: readonly LabPort[] = []
  readonly #resources: AsyncDisposable[] = []

  /** @param name short; part of the names of the namespaces */
  constructor(name: string) {
    this.net = new LabNet(name)
  }

  /** Adds a host whose `eth0` has these addresses (`10.0.0.1/24`). */
  async addHost(host: string, addresses: readonly string[], bridge = 'switch'): Promise<LabPort> {
    await this.net.host(host)
    return await this.addLink(host, 'eth0', addresses, bridge)
  }

  /** Adds an interface to a host, and creates the bridge on first use. */
  async addLink(
    host: string,
    name: string,
    addresses: readonly string[],
    bridge = 'switch',
  ): Promise<LabPort> {
    if (!this.#bridges.has(bridge)) await this.net.bridge(bridge)
    this.#bridges.add(bridge)
    const port = await this.net.join(bridge, host, addresses, name)
    this.#ports = [...this.#ports.filter(other => other.host !== host || other.interface !== name), port]
    return port
  }

  /** The switch port of an interface. */
  port(host: string, name = 'eth0'): LabPort {
    const port = this.#portsOf(host).find(port => port.interface === name)
    if (!port) throw new Error(`${host} has no ${name}`)
    return port
  }

  #portsOf(host: string): readonly LabPort[] {
    const ports = this.#ports.filter(port => port.host === host)
    if (ports.length === 0) throw new Error(`the lab has no host ${host}`)
    return ports
  }

  async mac(host: string, name = 'eth0'): Promise<string> {
    return JSON.parse(await this.net.ipIn(host, '-j', 'link', 'show', name))[0].address
  }

  /** Runs a command in a host, and resolves to its output. Throws if the command fails. */
  async run(host: string, command: string, ...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.net.exec(host, command, args)
    if (code !== 0) throw new Error(`"${[command, ...args].join(' ')}" failed on ${host}: ${stderr}`)
    return stdout
  }

  /** Replaces a file in the lab's folder atomically, and returns its path. */
  async file(name: string, content: string | Uint8Array): Promise<string> {
    const path = join(this.folder, name)
    await writeFile(`${path}.new`, content)
    await rename(`${path}.new`, path)
    return path
  }

  /** Starts a process. Its name defaults to that of the host, which suits the host's speaker. */
  launch(
    host: string,
    [command = '', ...args]: readonly string[],
    { name = host, ...options }: SpawnOptions & { readonly name?: string } = {},
  ): LabProcess {
    // A speaker with hooks stores its roles, which must reach neither this machine's state nor a later test.
    const env = { STATE_DIRECTORY: join(this.folder, 'state'), ...(options.env ?? process.env) }
    const launched = new LabProcess(this.net.spawn(host, command, args, { ...options, env }))
    this.processes.set(name, launched)
    return launched
  }

  isRunning(name: string): boolean {
    return this.processes.get(name)?.isRunning ?? false
  }

  log(name: string): string {
    return this.processes.get(name)?.log ?? ''
  }

  pid(name: string): number | undefined {
    return this.processes.get(name)?.child.pid
  }

  signal(name: string, signal: NodeJS.Signals): void {
    this.processes.get(name)?.child.kill(signal)
  }

  /** Resolves to the exit code of a process. */
  exited(name: string): Promise<number | null> {
    return this.processes.get(name)?.exited ?? Promise.resolve(null)
  }

  /** Signals a process, and resolves to its exit code. */
  stop(name: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.signal(name, signal)
    return this.exited(name)
  }

  /** Makes the switches drop all frames from and to a host, which keeps its carrier. */
  disconnect(host: string): Promise<void> {
    return this.#setPortStates(host, 'disabled')
  }

  reconnect(host: string): Promise<void> {
    return this.#setPortStates(host, 'forwarding')
  }

  async #setPortStates(host: string, state: string): Promise<void> {
    await Promise.all(
      this.#portsOf(host).map(({ bridge, port }) =>
        this.run(bridge, 'bridge', 'link', 'set', 'dev', port, 'state', state),
      ),
    )
  }

  /** Takes the switch port of an interface down, so that the host loses its carrier, or up again. */
  async setCarrier(host: string, state: 'up' | 'down', name = 'eth0'): Promise<void> {
    const { bridge, port } = this.port(host, name)
    await this.net.ipIn(bridge, 'link', 'set', port, state)
  }

  /** Drops the inbound packets of a host that match an nftables expression. */
  async dropInbound(host: string, match: string): Promise<void> {
    await this.run(
      host,
      'nft',
      `table inet lab { chain input { type filter hook input priority 0; ${match} drop; }; }`,
    )
  }

  /** Disposes of a resource with the lab: in reverse order, and before the hosts. */
  use<T extends AsyncDisposable>(resource: T): T {
    this.#resources.push(resource)
    return resource
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      for (const resource of this.#resources.splice(0).reverse()) await resource[Symbol.asyncDispose]()
    } finally {
      await this.net[Symbol.asyncDispose]()
      rmSync(this.folder, { recursive: true, force: true })
    }
  }
}
