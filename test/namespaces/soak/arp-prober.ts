import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'

const program = fileURLToPath(new URL('./support/arp-prober.py', import.meta.url))

/** A process on a lab host that sends ARP requests. */
export class ArpProber {
  readonly #process: ChildProcess
  readonly #waiting: ((line: string) => void)[] = []

  constructor(net: LabNet, host: string, address: string) {
    this.#process = net.spawn(host, 'python3', [program, 'eth0', address], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    // Ignore write errors: if the process exits, the missing response reveals it.
    this.#process.stdin?.on('error', () => {})
    if (this.#process.stdout)
      createInterface(this.#process.stdout).on('line', line => this.#waiting.shift()?.(line))
  }

  /** Returns the MAC addresses that reply for each IP. */
  async probe(addresses: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
    const line = await new Promise<string>(resolve => {
      this.#waiting.push(resolve)
      this.#process.stdin?.write(`${addresses.join(' ')}\n`)
    })
    return new Map(Object.entries(JSON.parse(line) as Record<string, readonly string[]>))
  }
}
