import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'
import { expect } from 'vitest'
import { eventually } from '../../support/eventually.ts'

const program = fileURLToPath(new URL('../programs/steady-client.mjs', import.meta.url))

/** How long the notification of a route change may take to reach this process. */
const notificationDelayMs = 500

interface Connection {
  /** `ok`, or the error code. */
  readonly result: string
  readonly from: number
  readonly until: number
}

interface Client {
  readonly host: string
  readonly processes: readonly ChildProcess[]
  readonly results: readonly Connection[]
  /** The times at which the host's next hop to the VIP changed: its route, or on layer 2 the VIP's MAC address. */
  readonly nextHopChanges: readonly number[]
  readonly lostBefore: number
}

/**
 * Whether a connection was reset while its next hop changed, which sends its next packet to a host that does not
 * know the connection. A refused SYN has another code.
 */
const isRehashed = ({ result, from, until }: Connection, nextHopChanges: readonly number[]): boolean =>
  result === 'ECONNRESET' && nextHopChanges.some(at => at >= from && at <= until + notificationDelayMs)

const macIn = (neighbour: string): string | undefined => /lladdr (\S+)/.exec(neighbour)?.[1]

function onLine({ stdout }: ChildProcess, listener: (line: string) => void): void {
  if (stdout) createInterface(stdout).on('line', listener)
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
        // With a socket as its input, bash would run the user's ~/.bashrc, which may take longer than the timeout.
        () => net.exec(host, 'timeout', ['1', 'bash', '--norc', '-c', `: </dev/tcp/${vip}/${port}`]),
        ({ code }) => code === 0,
      )
      const lostBefore = await lostSyns(net, host)
      const nextHopChanges: number[] = []
      let mac = macIn((await net.exec(host, 'ip', ['neighbour', 'show', vip])).stdout)
      const monitor = net.spawn(host, 'ip', ['monitor', 'label', 'route', 'neigh'])
      onLine(monitor, line => {
        if (!line.split(/[ \]]/).includes(vip)) return
        const before = mac
        mac = macIn(line) ?? before
        if (line.startsWith('[ROUTE]') || mac !== before) nextHopChanges.push(Date.now())
      })
      const results: Connection[] = []
      const child = net.spawn(host, process.execPath, [program, vip, String(port)])
      onLine(child, line => results.push(JSON.parse(line)))
      await eventually(`a connection from ${host}`, () => results[0])
      return { host, processes: [child, monitor], results, nextHopChanges, lostBefore }
    })
    return new SteadyClients(net, await Promise.all(clients))
  }

  /** Checks that no connection has failed, except by a change of the next hop during its handshake, and that no SYN was retransmitted. */
  async expectNoLoss(step: string): Promise<void> {
    for (const { host, lostBefore, results, nextHopChanges } of this.#clients) {
      const failed = results.filter(
        connection => connection.result !== 'ok' && !isRehashed(connection, nextHopChanges),
      )
      const lost = (await lostSyns(this.#net, host)) - lostBefore
      const delayed = results.filter(({ from, until }) => until - from >= 1000)
      expect({ failed, lost }, `${host}, ${step}: ${JSON.stringify({ delayed, nextHopChanges })}`).toEqual({
        failed: [],
        lost: 0,
      })
    }
  }

  /** Waits until the kernel would have retransmitted a lost SYN, which is after a second or 50 connections. */
  async waitForRetransmissions(): Promise<void> {
    const later = this.#clients.map(({ results }) => ({ results, count: results.length + 75 }))
    for (const { results, count } of later) await eventually('75 more connections', () => results[count])
  }

  [Symbol.dispose](): void {
    for (const child of this.#clients.flatMap(({ processes }) => processes)) child.kill()
  }
}
