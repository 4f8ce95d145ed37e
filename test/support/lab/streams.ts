import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'
import { eventually } from '../../support/eventually.ts'

const program = fileURLToPath(new URL('../programs/stream-client.mjs', import.meta.url))

/** The outcome of one connection. */
export interface Stream {
  /** The names of the servers that responded. */
  readonly servers: readonly string[]
  /** The client address that the server saw. */
  readonly client: string
  /** Longest time without an answer, in milliseconds. */
  readonly silence: number
  /** When that silence ended, to find it in logs. */
  readonly resumedAt?: string
  /** When another server first responded. */
  readonly movedAt?: string
  readonly error?: string
}

/** Opens twenty connections to a `stream-server.mjs`, acts, and reports the state of each connection a second later. */
export async function streamsWhile(
  net: Pick<LabNet, 'spawn'>,
  {
    to,
    port,
    protocol = 'tcp',
    from = 'client',
  }: {
    readonly to: string
    readonly port: number
    readonly protocol?: 'tcp' | 'udp'
    readonly from?: string
  },
  act: () => Promise<unknown>,
): Promise<readonly Stream[]> {
  const client = net.spawn(from, process.execPath, [program, to, String(port), '20', protocol])
  let printed = ''
  client.stdout?.on('data', (chunk: Buffer) => {
    printed += chunk.toString()
  })
  // The client prints a line when it starts to connect, which may take seconds on a busy machine.
  await eventually('the stream client to start', () => printed.includes('\n') || undefined)
  await pause(500)
  await act()
  await pause(1000)
  client.kill('SIGTERM')
  await once(client, 'close')
  return JSON.parse(printed.split('\n')[1] ?? '')
}

/**
 * The limit for `broken` where a test causes several outages in a row. A retransmission can fall into the next outage, and TCP then
 * doubles its timeout. Observe the connections for longer than this after the last outage.
 */
export const repeatedLossMs = 1900

/**
 * The connections that ended, changed their server, or were silent for longer than `longestMs`. TCP retransmits 200, 600 and 1,400 ms
 * after a loss, so the default allows an outage of up to 600 ms.
 */
export const broken = (all: readonly Stream[], longestMs = 900): readonly Stream[] =>
  all.filter(
    ({ servers, error, silence }) => error !== undefined || servers.length !== 1 || silence > longestMs,
  )
