import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'

const program = fileURLToPath(new URL('./arp-watch.py', import.meta.url))

/** Milliseconds from one round of requests to the next. */
const everyMs = 40

interface Round {
  readonly at: number
  /** MAC addresses that answered, by address. */
  readonly replies: ReadonlyMap<string, readonly string[]>
}

/** The monotonic clock in milliseconds. All times in this file use it. */
export const monotonic = (): number => Number(process.hrtime.bigint()) / 1e6

/** A client that continuously sends ARP requests for some addresses and records the replies. It stops with the lab. */
export class ArpWatch {
  readonly #rounds: Round[] = []

  constructor(net: LabNet, host: string, own: string, addresses: readonly string[]) {
    const args = [program, 'eth0', own, String(everyMs), ...addresses]
    const { stdout } = net.spawn(host, 'python3', args, { stdio: ['ignore', 'pipe', 'inherit'] })
    if (stdout) createInterface(stdout).on('line', line => this.#read(line))
  }

  #read(line: string): void {
    const [at, ...answers] = line.split(' ')
    const replies = new Map<string, string[]>()
    for (const answer of answers) {
      const [address = '', mac = ''] = answer.split('=')
      replies.set(address, [...(replies.get(address) ?? []), mac])
    }
    this.#rounds.push({ at: Number(at), replies })
  }

  /** Every MAC address that has answered for an address after `since`. */
  answering(address: string, since: number): readonly string[] {
    return [...new Set(this.#since(since).flatMap(({ replies }) => replies.get(address) ?? []))]
  }

  /** The longest gap without a reply for an address after `since`. */
  silenceMs(address: string, since: number): number {
    let last = since
    let longest = 0
    for (const { at, replies } of this.#since(since)) {
      longest = Math.max(longest, at - last)
      if (replies.has(address)) last = at
    }
    return longest
  }

  /** The total time after `since` during which more than one host answered for an address. */
  conflictMs(address: string, since: number): number {
    return (
      everyMs * this.#since(since).filter(({ replies }) => (replies.get(address) ?? []).length > 1).length
    )
  }

  #since(since: number): readonly Round[] {
    const first = this.#rounds.findLastIndex(({ at }) => at < since) + 1
    return this.#rounds.slice(first)
  }
}
