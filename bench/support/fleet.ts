import { type ChildProcess, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { createInterface, type Interface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { type FleetProduct, fleetVips, type View } from './fleet-products.ts'
import { monotonic } from './probe-client.ts'
import { totalProcessorTime } from './processor-time.ts'
import { Segment, type SegmentNode } from './segment.ts'

/** The client and the fault injection run at real-time priority, so that an overloaded fleet cannot delay them. */
const realTime = ['--fifo', '60']
const pingIntervalMs = 10

const macOf = ({ number }: SegmentNode): string => `02:00:00:00:00:${number.toString(16).padStart(2, '0')}`

/** The sum of the resources that hosts have used since their start. */
export interface Usage {
  readonly cpuMs: number
  readonly packets: number
}

interface Host {
  readonly pid: number
  readonly log: string
  readonly view: View
  /** Characters of the log that `view` reflects. */
  read: number
}

/** Many hosts on one segment that each run a product, and a client that pings all VIPs. */
export class Fleet implements AsyncDisposable {
  readonly product: FleetProduct
  readonly #segment: Segment
  readonly #hosts = new Map<SegmentNode, Host>()
  readonly #switch: ChildProcess
  readonly #client: ChildProcess
  readonly #reports: Interface

  private constructor(segment: Segment, product: FleetProduct) {
    this.product = product
    this.#segment = segment
    const spawn = (host: string, ...command: string[]): ChildProcess =>
      segment.net.spawn(host, 'chrt', [...realTime, ...command], { stdio: ['pipe', 'pipe', 'inherit'] })
    this.#switch = spawn('switch', 'ip', '-batch', '-')
    const targets = product.announces ? fleetVips : [segment.nodes[0]?.address ?? '']
    this.#client = spawn('client', segment.compile('downtime.cc'), `${pingIntervalMs}`, ...targets)
    this.#reports = createInterface(this.#client.stdout as NodeJS.ReadableStream)
  }

  static async build(product: FleetProduct, size: number): Promise<Fleet> {
    // All namespaces share one neighbor table, whose default size fits 32 hosts.
    const limit = Number(readFileSync('/proc/sys/net/ipv4/neigh/default/gc_thresh3', 'utf8'))
    if (limit < 2 * size ** 2)
      throw new Error(`for ${size} hosts, raise net.ipv4.neigh.default.gc_thresh2 and 3 to ${2 * size ** 2}`)
    execFileSync('chrt', ['--reset-on-fork', '--pid', ...realTime, `${process.pid}`])
    const segment = await Segment.build('fleet', size)
    try {
      for (const node of segment.nodes)
        await segment.net.ipIn(node.name, 'link', 'set', 'eth0', 'address', macOf(node))
      return new Fleet(segment, product)
    } catch (error) {
      await segment[Symbol.asyncDispose]()
      throw error
    }
  }

  get nodes(): readonly SegmentNode[] {
    return this.#segment.nodes
  }

  /** Starts the product on all hosts at once. The first three hosts are the join targets. */
  start(): void {
    const { net, folder } = this.#segment
    const seeds = this.nodes.slice(0, 3).map(({ address }) => address)
    for (const node of this.nodes) {
      const log = join(folder, `${node.name}.log`)
      const file = openSync(log, 'w')
      const [command, ...args] = this.product.command(node, seeds, this.#segment.keyFile)
      const { pid = 0 } = net.spawn(node.name, command, args, { stdio: ['ignore', file, file] })
      closeSync(file)
      this.#hosts.set(node, { pid, log, view: { alive: 0, failed: new Set() }, read: 0 })
    }
  }

  setLinks(nodes: readonly SegmentNode[], state: 'up' | 'down'): void {
    this.#switch.stdin?.write(nodes.map(({ port }) => `link set ${port.port} ${state}\n`).join(''))
  }

  /** Keeps all cores busy with two processes each, until the result is disposed. */
  loadCores(): Disposable {
    const spin = (): ChildProcess => this.#segment.spawn('switch', ['sh', '-c', 'while :; do :; done'])
    const spinners = Array.from({ length: 2 * availableParallelism() }, spin)
    return {
      [Symbol.dispose]() {
        for (const spinner of spinners) spinner.kill('SIGKILL')
      },
    }
  }

  /** Makes the switch drop a share of all gossip packets. */
  async dropGossip(percent: number): Promise<void> {
    const chain = 'add chain bridge loss forward { type filter hook forward priority 0; }'
    const rule = `add rule bridge loss forward th dport 7946 numgen random mod 100 < ${percent} drop`
    await this.#segment.run(
      'switch',
      'nft',
      `add table bridge loss; ${chain}; flush table bridge loss; ${rule}`,
    )
  }

  #host(node: SegmentNode): Host {
    const host = this.#hosts.get(node)
    if (!host) throw new TypeError('the fleet has not been started')
    return host
  }

  #view(node: SegmentNode): View {
    const host = this.#host(node)
    const text = readFileSync(host.log, 'latin1')
    const end = text.lastIndexOf('\n') + 1
    for (const line of text.slice(host.read, end).split('\n')) this.product.read(line, host.view)
    host.read = end
    return host.view
  }

  /** Waits until each of `nodes` counts that many alive members. Returns the time that this took, or Infinity after `limitMs`. */
  async converge(nodes: readonly SegmentNode[], limitMs: number): Promise<number> {
    const from = monotonic()
    while (!nodes.every(node => this.#view(node).alive === nodes.length)) {
      if (monotonic() - from > limitMs) return Number.POSITIVE_INFINITY
      await pause(50)
    }
    return monotonic() - from
  }

  /** Counts the hosts among `healthy` that one of them has declared dead since the last call. */
  falseFailures(healthy: readonly SegmentNode[]): number {
    const failed = new Set(healthy.flatMap(node => [...this.#view(node).failed]))
    for (const node of this.nodes) this.#view(node).failed.clear()
    return healthy.filter(({ name }) => failed.has(name)).length
  }

  /** The longest time without a reply for each VIP since the last call, in milliseconds. */
  async downtimes(): Promise<readonly number[]> {
    this.#client.stdin?.write('\n')
    const [line] = await once(this.#reports, 'line')
    return JSON.parse(line)
  }

  /** The host to which the client sends the traffic of each VIP. */
  async owners(): Promise<readonly (SegmentNode | undefined)[]> {
    const table: { dst: string; lladdr?: string }[] = JSON.parse(
      await this.#segment.net.ipIn('client', '-json', 'neigh'),
    )
    const macs = fleetVips.map(vip => table.find(({ dst }) => dst === vip)?.lladdr)
    return macs.map(mac => this.nodes.find(node => macOf(node) === mac))
  }

  usage(): Usage {
    let [cpuMs, packets] = [0, 0]
    for (const { pid } of this.#hosts.values()) {
      cpuMs += totalProcessorTime(pid) / 1e6
      const counters = readFileSync(`/proc/${pid}/net/snmp`, 'latin1')
      packets += counterOf(counters, 'Udp', 'OutDatagrams') + counterOf(counters, 'Tcp', 'OutSegs')
    }
    return { cpuMs, packets }
  }

  /** The sum of a field of `smaps_rollup` over all hosts, in MB. */
  memory(field: 'Pss' | 'Private_Dirty'): number {
    const pattern = new RegExp(`^${field}:\\s+(\\d+)`, 'm')
    let kilobytes = 0
    for (const { pid } of this.#hosts.values())
      kilobytes += Number(pattern.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'latin1'))?.[1])
    return kilobytes / 1024
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#segment[Symbol.asyncDispose]()
  }
}

/** Reads a counter from `/proc/net/snmp`, which has a line of names and a line of values for each protocol. */
function counterOf(snmp: string, protocol: string, name: string): number {
  const lines = snmp.split('\n').filter(line => line.startsWith(`${protocol}:`))
  const [names = [], values = []] = lines.map(line => line.split(' '))
  return Number(values[names.indexOf(name)])
}
