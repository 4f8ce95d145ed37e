import type { ChildProcess } from 'node:child_process'
import { getuid } from 'node:process'
import type { LabPort } from '@carillon/cli/unstable'
import { Lab, setUp } from '../../test/support/lab/lab.ts'
import { compile } from './compile.ts'

/** A host of a segment. */
export interface SegmentNode {
  readonly name: string
  readonly number: number
  readonly address: string
  readonly port: LabPort
}

/** A layer 2 segment: nodes and a client on one bridge, plus a temporary folder. Cleans up on disposal, SIGINT and SIGTERM. */
export class Segment extends Lab {
  readonly nodes: SegmentNode[] = []
  readonly #interrupted = (): void => {
    void this[Symbol.asyncDispose]().finally(() => process.exit(130))
  }

  private constructor(name: string) {
    super(`bench-${name}`)
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, this.#interrupted)
  }

  /** Creates `count` nodes: `n1` at `10.77.0.11` and `fd77::11`, and so on. */
  static async build(name: string, count: number): Promise<Segment> {
    if (getuid?.() !== 0) throw new Error('this benchmark creates network namespaces: run it as root')
    return setUp(new Segment(name), async segment => {
      await segment.addHost('client', ['10.77.0.1/24', 'fd77::1/64'])
      for (let number = 1; number <= count; number++) {
        const name = `n${number}`
        const address = `10.77.0.${10 + number}`
        const port = await segment.addHost(name, [`${address}/24`, `fd77::${10 + number}/64`])
        segment.nodes.push({ name, number, address, port })
      }
    })
  }

  /** Runs a program on a node; its output is ignored unless `listen` is set. */
  spawn(host: string, commandLine: readonly string[], listen = false): ChildProcess {
    const [command = '', ...args] = commandLine
    return this.net.spawn(host, command, args, { stdio: ['ignore', listen ? 'pipe' : 'ignore', 'ignore'] })
  }

  /** Makes `node` forward traffic for these addresses to another node with DNAT, as kube-proxy does. */
  async forward(node: SegmentNode, to: SegmentNode, addresses: readonly string[]): Promise<void> {
    await this.net.sysctl(node.name, { 'net.ipv4.ip_forward': 1, 'net.ipv6.conf.all.forwarding': 1 })
    const rules = addresses.map(address => {
      const [family, target] = address.includes(':')
        ? ['ip6', `[fd77::${10 + to.number}]`]
        : ['ip', to.address]
      return `add rule inet forward in ${family} daddr ${address} dnat ${family} to ${target}`
    })
    const chains = [
      'add table inet forward',
      'add chain inet forward in { type nat hook prerouting priority dstnat; }',
      'add chain inet forward out { type nat hook postrouting priority srcnat; }',
      'add rule inet forward out ct status dnat masquerade',
    ]
    await this.run(node.name, 'nft', [...chains, ...rules].join('; '))
  }

  /** Reverts `forward`. */
  async stopForwarding(node: SegmentNode): Promise<void> {
    await this.run(node.name, 'nft', 'delete table inet forward')
  }

  /** Compiles a C++ file of bench/support into the segment's folder. Returns the path of the binary. */
  compile(source: string): string {
    return compile(source, this.folder)
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.removeListener(signal, this.#interrupted)
    await super[Symbol.asyncDispose]()
  }
}

/** Signals a process that may already have exited. */
export function kill(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

/** Resolves when a process has exited. */
export const exited = (child: ChildProcess): Promise<void> =>
  new Promise(resolve => {
    if (child.exitCode !== null || child.signalCode !== null) resolve()
    else child.once('exit', () => resolve())
  })
