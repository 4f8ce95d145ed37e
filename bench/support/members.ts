import { type ChildProcess, execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { env, execPath } from 'node:process'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { gossipKey } from '../../test/support/lab/gossip-key.ts'
import { setUp } from '../../test/support/lab/lab.ts'
import { totalProcessorTime } from './processor-time.ts'
import { Segment } from './segment.ts'

/** A gossip implementation. Each member prints its membership events as JSON lines. */
export interface MemberKind {
  readonly name: string
  /** Returns the command line of one member. */
  command(member: {
    readonly name: string
    readonly address: string
    readonly join: string
    /** Contains `gossipKey`. */
    readonly keyFile: string
  }): readonly string[]
}

const root = (path: string): string => fileURLToPath(new URL(`../../../../${path}`, import.meta.url))

/** `carillon gossip`. */
export const carillonMember = (profile: 'fastest' | 'fast' | 'lan'): MemberKind => ({
  name: profile,
  command: ({ name, address, join: first, keyFile }) => {
    const args = ['--name', name, '--bind', address, '--join', first, '--profile', profile]
    return [execPath, root('packages/cli/bin/carillon.js'), 'gossip', ...args, '--key-file', keyFile]
  },
})

/** Builds Go's memberlist peer (LAN profile) into `folder`. Returns undefined if Go or the library is missing. */
export function memberlistMember(folder: string): MemberKind | undefined {
  if (!existsSync('/usr/share/gocode/src/github.com/hashicorp/memberlist')) return undefined
  const program = join(folder, 'memberlist-peer')
  try {
    execFileSync('go', ['build', '-o', program, '.'], {
      cwd: root('test/support/peers/memberlist-peer'),
      env: {
        ...env,
        GO111MODULE: 'off',
        GOPATH: '/usr/share/gocode',
        GOCACHE: root('node_modules/.cache/carillon/go'),
      },
      stdio: ['ignore', 'ignore', 'inherit'],
    })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
  return {
    name: 'Go memberlist',
    command: ({ name, address, join: first }) => [
      program,
      ...['-name', name, '-bind', address, '-profile', 'lan', '-bare', '-join', `${first}:7946`],
      ...['-key', Buffer.from(gossipKey, 'base64').toString('hex')],
    ],
  }
}

/** Mean resource usage of one member. */
export interface Usage {
  /** Percent of one core. */
  readonly cpuPercent: number
  /** Bytes sent, including Ethernet, IP and UDP or TCP headers. */
  readonly bytesPerSecond: number
  readonly packetsPerSecond: number
}

interface Counters {
  readonly at: number
  readonly cpuNs: number
  readonly bytes: number
  readonly packets: number
}

interface MemberEvent {
  readonly event: string
  readonly name?: string
}

/** A fully joined gossip cluster of one implementation, on its own segment. */
export class MemberCluster implements AsyncDisposable {
  readonly segment: Segment
  readonly #members: ChildProcess[] = []
  readonly #eventCounts = new Map<string, number>()
  readonly #joins = new Set<string>()

  private constructor(segment: Segment) {
    this.segment = segment
  }

  static async build(label: string, kind: MemberKind, count: number): Promise<MemberCluster> {
    return setUp(new MemberCluster(await Segment.build(label, count)), cluster => cluster.#start(kind))
  }

  async #start(kind: MemberKind): Promise<void> {
    const { nodes } = this.segment
    for (const { name, address } of nodes) {
      const other = nodes.find(node => node.name !== name)?.address ?? address
      // All members join through the first, which starts before them.
      const first = nodes[0]?.address === address ? other : (nodes[0]?.address ?? other)
      const member = this.segment.spawn(
        name,
        kind.command({ name, address, join: first, keyFile: this.segment.keyFile }),
        true,
      )
      this.#members.push(member)
      if (member.stdout) createInterface(member.stdout).on('line', line => this.#read(name, line))
      await pause(300)
    }
    const all = nodes.length ** 2
    for (let waited = 0; this.#joins.size < all && waited < 30_000; waited += 100) await pause(100)
    if (this.#joins.size < all)
      throw new Error(`${kind.name}: the members did not find each other within 30 s`)
  }

  #read(by: string, line: string): void {
    if (!line.startsWith('{')) return
    const { event, name } = JSON.parse(line) as MemberEvent
    this.#eventCounts.set(event, (this.#eventCounts.get(event) ?? 0) + 1)
    if (event === 'join' && name !== undefined) this.#joins.add(`${by} ${name}`)
  }

  /** Total number of events of this type across all members. */
  eventCount(event: string): number {
    return this.#eventCounts.get(event) ?? 0
  }

  /** Drops this percentage of each member's incoming UDP packets. */
  async drop(percent: number): Promise<void> {
    for (const { name } of this.segment.nodes)
      await this.segment.dropInbound(name, `meta l4proto udp numgen random mod 100 < ${percent}`)
  }

  /** Measures resource usage over `seconds`. */
  async usage(seconds: number): Promise<Usage> {
    const before = await this.#counters()
    await pause(seconds * 1000)
    const after = await this.#counters()
    const span = (after.at - before.at) / 1000
    const members = this.#members.length
    return {
      cpuPercent: (after.cpuNs - before.cpuNs) / 1e7 / span / members,
      bytesPerSecond: (after.bytes - before.bytes) / span / members,
      packetsPerSecond: (after.packets - before.packets) / span / members,
    }
  }

  async #counters(): Promise<Counters> {
    let [cpuNs, bytes, packets] = [0, 0, 0]
    for (const member of this.#members) cpuNs += totalProcessorTime(member.pid as number)
    for (const { name } of this.segment.nodes) {
      const text = await this.segment.net.ipIn(name, '-s', '-j', 'link', 'show', 'eth0')
      const [link] = JSON.parse(text) as readonly { readonly stats64: { readonly tx: Sent } }[]
      bytes += link?.stats64.tx.bytes ?? 0
      packets += link?.stats64.tx.packets ?? 0
    }
    return { at: performance.now(), cpuNs, bytes, packets }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.segment[Symbol.asyncDispose]()
  }
}

interface Sent {
  readonly bytes: number
  readonly packets: number
}
