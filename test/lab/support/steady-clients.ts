import type { ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'
import { expect } from 'vitest'
import { eventually } from '../../support/eventually.ts'

const program = fileURLToPath(new URL('../programs/steady-client.mjs', import.meta.url))

interface Client {
  readonly host: string
  readonly process: ChildProcess
  /** `ok` or the error, for each connection. */
  readonly results: readonly string[]
  readonly lostBefore: number
}

/** The number of SYNs that a host has retransmitted. */
async function lostSyns(net: LabNet, host: string): Promise<number> {
  const { stdout } = await net.exec(host, 'cat', ['/proc/net/netstat'])
  const [names = [], values = []] = stdout.split('\n').map(line => line.split(' '))
  return Number(values[names.indexOf('TCPSynRetrans')])
}

/** Clients that each open a TCP connection every 20 ms. Their hosts must open no other connections that may lose a SYN. */
export class SteadyClients implements Disposable {
  readonly #net: LabNet
  readonly #clients: readonly Client[]

  private constructor(net: LabNet, clients: readonly Client[]) {
    this.#net = net
    this.#clients = clients
  }

  /** @param targets the VIP that the client on each host connects to */
  static async start(
    net: LabNet,
    targets: Readonly<Record<string, string>>,
    port = 80,
  ): Promise<SteadyClients> {
    const clients = Object.entries(targets).map(async ([host, vip]): Promise<Client> => {
      await eventually(
        `${host} to reach ${vip}`,
        () => net.exec(host, 'timeout', ['1', 'bash', '-c', `: </dev/tcp/${vip}/${port}`]),
        ({ code }) => code === 0,
      )
      const lostBefore = await lostSyns(net, host)
      const results: string[] = []
      const child = net.spawn(host, process.execPath, [program, vip, String(port)])
      child.stdout?.on('data', (chunk: Buffer) => results.push(...chunk.toString().trim().split('\n')))
      await eventually(`a connection from ${host}`, () => results[0])
      return { host, process: child, results, lostBefore }
    })
    return new SteadyClients(net, await Promise.all(clients))
  }

  /** Checks that no connection has failed, and that no SYN was retransmitted. */
  async expectNoLoss(step: string): Promise<void> {
    for (const { host, lostBefore, results } of this.#clients) {
      const failed = results.filter(result => result !== 'ok')
      const lost = (await lostSyns(this.#net, host)) - lostBefore
      expect({ failed, lost }, `${host}, ${step}`).toEqual({ failed: [], lost: 0 })
    }
  }

  /** Waits until the kernel would have retransmitted a lost SYN, which is after a second or 50 connections. */
  async waitForRetransmissions(): Promise<void> {
    const later = this.#clients.map(({ results }) => ({ results, count: results.length + 75 }))
    for (const { results, count } of later) await eventually('75 more connections', () => results[count])
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients) client.process.kill()
  }
}
