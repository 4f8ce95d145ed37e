import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'

const program = fileURLToPath(new URL('./neighbour-requests.py', import.meta.url))

/** `broadcast` is multicast for IPv6, and `probe` is duplicate address detection. */
export const requestKinds = ['broadcast', 'unicast', 'probe'] as const
export type RequestKind = (typeof requestKinds)[number]

export interface NeighbourRequestsOptions {
  /** The IPv4 and the IPv6 address of the sending host. */
  readonly own: readonly [string, string]
  /** The destination of unicast requests. */
  readonly peerMac: string
}

/** Sends single ARP requests and neighbour solicitations from `eth0` of a lab host. It stops with the lab. */
export class NeighbourRequests {
  readonly #child: ChildProcess
  readonly #lines: AsyncIterator<string> | undefined
  readonly #peerMac: string

  constructor(net: LabNet, host: string, { own, peerMac }: NeighbourRequestsOptions) {
    this.#child = net.spawn(host, 'python3', [program, 'eth0', ...own], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    const { stdout } = this.#child
    this.#lines = stdout ? createInterface(stdout)[Symbol.asyncIterator]() : undefined
    this.#peerMac = peerMac
  }

  /**
   * Sends one request, and resolves to the source MAC address of each reply. Unlike `arping`, it lists a host twice
   * if both its kernel and its speaker reply.
   *
   * @param waitMs timeout for the first reply
   */
  async replies(kind: RequestKind, address: string, waitMs: number): Promise<readonly string[]> {
    this.#child.stdin?.write(`${kind} ${address} ${this.#peerMac} ${waitMs}\n`)
    const line = await this.#lines?.next()
    if (!line || line.done) throw new Error('neighbour-requests.py has exited')
    return line.value.split(' ').filter(Boolean)
  }
}
