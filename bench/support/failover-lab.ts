import type { ChildProcess } from 'node:child_process'
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { setUp } from '../../test/support/lab/lab.ts'
import { memoryOf } from '../../test/support/process-memory.ts'
import { monotonic, type Outage, ProbeClient } from './probe-client.ts'
import { exited, kill, Segment, type SegmentNode } from './segment.ts'
import { type SpeakerKind, vip } from './speakers.ts'

/**
 * Faults injected on the owner of the VIPs. `returned`: the owner rejoins after its link was cut. `other`:
 * the speaker of a standby node is killed and restarted.
 */
export const faults = ['cut', 'unplugged', 'killed', 'frozen', 'stopped', 'returned', 'other'] as const
export type Fault = (typeof faults)[number]

export const families = [4, 6] as const
export type Family = (typeof families)[number]

/** The client's observations for one VIP in one run. */
export interface Failover extends Outage {
  /** Number of nodes that answered while the client's neighbor cache was flushed. Only for `killed` and `frozen`. */
  readonly answering?: number
}

/** The observations of one run, by address family. */
export type Failovers = ReadonlyMap<Family, Failover>

/** Number of neighbor cache flushes after a fault that leaves the speaker's node up. */
const flushes = 40

/** Clients and servers run at real-time priority, so that CPU load on the machine does not affect the result. */
const realTime = ['chrt', '--rr', '2']

const flushEveryMs = 30
const everyMs = 5

/** An owner has settled once it has answered without a gap for this long. Other nodes may answer at first. */
const steadyMs = 1500
const defaultStartSkewMs = 4000

/** Minimum outage of a rejoining node: long enough for its neighbor cache entries to become stale. */
const disconnectMs = 5000

interface Started {
  readonly node: SegmentNode
  readonly process: ChildProcess
}

/** Runs one kind of speaker on a segment, and repeatedly injects and reverts faults on the owner of the VIPs. */
export class FailoverLab implements AsyncDisposable {
  readonly #segment: Segment
  readonly #kind: SpeakerKind
  readonly #families: readonly Family[]
  #program = ''
  /** PIDs of the echo servers by node. They keep running when a speaker is restarted. */
  readonly #servers = new Map<string, number>()
  readonly #speakers = new Map<string, Started>()
  /** The node that owns the VIPs when there is no fault. */
  #expectedOwner: string | undefined

  private constructor(segment: Segment, kind: SpeakerKind, families: readonly Family[]) {
    this.#segment = segment
    this.#kind = kind
    this.#families = families
  }

  static async build(kind: SpeakerKind, count: number, families: readonly Family[]): Promise<FailoverLab> {
    const segment = await Segment.build(kind.name.replace(' ', '-'), count)
    return setUp(new FailoverLab(segment, kind, families), async lab => {
      lab.#program = segment.compile('answers.cc')
      for (const { name } of segment.nodes) {
        const server = segment.spawn(name, [...realTime, lab.#program, 'serve', name])
        lab.#servers.set(name, server.pid as number)
      }
      for (const node of segment.nodes) lab.#start(node)
    })
  }

  /** Performs one run: waits for a stable owner, injects the fault, records the outage, and restores the node. */
  async run(fault: Fault): Promise<Failovers> {
    if (fault === 'returned') return await this.#rejoin()
    if (fault === 'other') return await this.#restartOther()
    const clients = new Map(this.#families.map(family => [family, this.#startClient(family)]))
    let owner: Started | undefined
    try {
      owner = await this.#owner([...clients.values()])
      const { name } = owner.node
      // Faults come at a random phase of all timers.
      await pause(Math.random() * this.#kind.phaseMs)
      const faultAt = await this.#inject(owner, fault)
      const moved = (): true | undefined =>
        [...clients.values()].every(client =>
          [...client.answering(faultAt).keys()].some(node => node !== name),
        ) || undefined
      await until(this.#kind.timeoutMs, moved)
      await pause(700)
      const end = monotonic() - 100
      const seen = [...clients].map(([family, client]) => [family, client.outage(faultAt, end)] as const)
      if (fault !== 'killed' && fault !== 'frozen') return new Map(seen)
      const from = monotonic()
      for (let i = 0; i < flushes; i++) {
        await this.#flushNeighbors()
        await pause(flushEveryMs)
      }
      return new Map(
        seen.map(([family, outage]) => [
          family,
          { ...outage, answering: clients.get(family)?.answering(from).size ?? 0 },
        ]),
      )
    } finally {
      for (const client of clients.values()) client.end()
      if (owner) await this.#restore(owner)
    }
  }

  /** The RSS of each node's speaker in megabytes, summed over its processes, once the VIPs have a stable owner. */
  async residentMemory(): Promise<number[]> {
    const clients = this.#families.map(family => this.#startClient(family))
    await this.#owner(clients).finally(() => {
      for (const client of clients) client.end()
    })
    const speakers = await Promise.all(this.#segment.nodes.map(node => this.#speaker(node)))
    return speakers.map(pids => pids.reduce((sum, pid) => sum + memoryOf(pid).rss, 0))
  }

  /**
   * Disconnects the owner and lets it rejoin. The nodes forward VIP traffic to one server node, so a node
   * that announces before it can forward causes a visible outage.
   */
  async #rejoin(): Promise<Failovers> {
    const before = this.#families.map(family => this.#startClient(family))
    const owner = await this.#owner(before).finally(() => {
      for (const client of before) client.end()
    })
    const { node } = owner
    const [server] = this.#segment.nodes.filter(other => other !== node)
    if (!server) throw new Error('the rejoin scenario needs at least two nodes')
    const forwarders = this.#segment.nodes.filter(other => other !== server)
    for (const forwarder of forwarders) await this.#segment.forward(forwarder, server, [vip[4], vip[6]])
    const clients = new Map(this.#families.map(family => [family, this.#startClient(family)]))
    try {
      await pause(500)
      await this.#segment.disconnect(node.name)
      await pause(Math.max(disconnectMs, this.#kind.timeoutMs) + Math.random() * this.#kind.phaseMs)
      const backAt = monotonic()
      await this.#segment.reconnect(node.name)
      await pause(this.#kind.timeoutMs)
      const end = monotonic() - 100
      return new Map([...clients].map(([family, client]) => [family, client.outage(backAt, end)]))
    } finally {
      for (const client of clients.values()) client.end()
      for (const forwarder of forwarders) await this.#segment.stopForwarding(forwarder)
      await this.#restore(owner)
    }
  }

  /** Restarts the speaker of a standby node. The owner must keep the VIPs. */
  async #restartOther(): Promise<Failovers> {
    const clients = new Map(this.#families.map(family => [family, this.#startClient(family)]))
    try {
      const owner = await this.#owner([...clients.values()])
      const [other] = [...this.#speakers.values()].filter(speaker => speaker !== owner)
      if (!other) throw new Error('there is no other node')
      const from = monotonic()
      await this.#restore(other)
      await pause(this.#kind.timeoutMs)
      const end = monotonic() - 100
      return new Map([...clients].map(([family, client]) => [family, client.outage(from, end)]))
    } finally {
      for (const client of clients.values()) client.end()
    }
  }

  #startClient(family: Family): ProbeClient {
    const args = [...realTime, this.#program, 'ask', vip[family], `${everyMs}`]
    return new ProbeClient(this.#segment.spawn('client', args, true))
  }

  /** Waits until the expected owner (any node, on the first call) answers steadily for every VIP. */
  async #owner(clients: readonly ProbeClient[]): Promise<Started> {
    const ms = this.#expectedOwner === undefined ? (this.#kind.startSkewMs ?? defaultStartSkewMs) : steadyMs
    const settled = (): Started | undefined => {
      const [name, ...others] = new Set(clients.map(client => client.steady(ms)))
      if (name === undefined || others.length > 0 || name !== (this.#expectedOwner ?? name)) return undefined
      return this.#speakers.get(name)
    }
    const owner = await until(90_000, settled)
    if (!owner)
      throw new Error(
        `${this.#kind.name}: the VIPs did not settle on ${this.#expectedOwner ?? 'any node'} within 90 s`,
      )
    this.#expectedOwner = owner.node.name
    return owner
  }

  #start(node: SegmentNode): void {
    const folder = join(this.#segment.folder, node.name)
    rmSync(folder, { recursive: true, force: true })
    mkdirSync(folder)
    const others = this.#segment.nodes.filter(other => other !== node)
    const args = this.#kind.prepare({ ...node, others, folder })
    // `ip netns exec` execs the command, so the child's PID is the speaker's.
    this.#speakers.set(node.name, { node, process: this.#segment.spawn(node.name, args) })
  }

  /** Reverts any fault on a node and restarts its speaker. The other speakers keep running. */
  async #restore({ node, process }: Started): Promise<void> {
    if (process.pid !== undefined) kill(process.pid, 'SIGKILL')
    await this.#clear(node)
    await exited(process)
    await this.#segment.setCarrier(node.name, 'up')
    await this.#segment.reconnect(node.name)
    await this.#flushNeighbors()
    this.#start(node)
  }

  /** Flushes the client's neighbor cache. */
  async #flushNeighbors(): Promise<void> {
    await this.#segment.net.ipIn('client', 'neigh', 'flush', 'dev', 'eth0')
  }

  /** Injects the fault and returns its time. */
  async #inject({ node, process }: Started, fault: Exclude<Fault, 'returned' | 'other'>): Promise<number> {
    const pids = await this.#speaker(node)
    const at = monotonic()
    if (fault === 'cut') await this.#segment.disconnect(node.name)
    else if (fault === 'unplugged') await this.#segment.setCarrier(node.name, 'down')
    else if (fault === 'stopped') kill(process.pid as number, 'SIGTERM')
    else for (const pid of pids) kill(pid, fault === 'killed' ? 'SIGKILL' : 'SIGSTOP')
    return at
  }

  /** Every process of a node's speaker, children first. */
  async #speaker({ name }: SegmentNode): Promise<readonly number[]> {
    const pids = await this.#segment.net.processes(name)
    return pids.filter(pid => pid !== this.#servers.get(name)).sort((a, b) => b - a)
  }

  /** Kills the node's speaker and removes any VIPs that it configured. */
  async #clear(node: SegmentNode): Promise<void> {
    for (const pid of await this.#speaker(node)) kill(pid, 'SIGKILL')
    if (this.#kind.isCarillon) return
    const text = await this.#segment.net.ipIn(node.name, '-o', 'addr', 'show', 'dev', 'eth0')
    const left = text.matchAll(/inet6? ((?:10\.77\.0\.100|fd77::100|fe80::56)\/\d+)/g)
    for (const [, address = ''] of left)
      await this.#segment.net.ipIn(node.name, 'addr', 'del', address, 'dev', 'eth0')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#segment[Symbol.asyncDispose]()
  }
}

/** Polls until the result is not undefined. Returns undefined after `ms`. */
async function until<T>(ms: number, poll: () => T | undefined): Promise<T | undefined> {
  const end = monotonic() + ms
  for (let result = poll(); ; result = poll()) {
    if (result !== undefined || monotonic() > end) return result
    await pause(20)
  }
}
