import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'

const program = fileURLToPath(new URL('connections.mjs', import.meta.url))

/** A connection that a client opened. */
export interface Connection {
  /** Milliseconds since 1970. */
  readonly at: number
  /** Index of the URL. */
  readonly url: number
  /** The error message, if the connection failed. */
  readonly failure?: string
}

/** A client that opens a connection every 20 ms, round-robin over the URLs, with a timeout of one second. */
export class ConnectingClient {
  readonly #process: ChildProcess
  readonly #output: Promise<string>

  private constructor(process: ChildProcess) {
    this.#process = process
    this.#output = text(process.stdout as NonNullable<ChildProcess['stdout']>)
  }

  static async start(net: LabNet, host: string, urls: readonly string[]): Promise<ConnectingClient> {
    const client = net.spawn(host, process.execPath, [program, ...urls], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    await once(client, 'spawn')
    return new ConnectingClient(client)
  }

  /** Stops the client and returns all connections in the order in which they were opened. */
  async stop(): Promise<readonly Connection[]> {
    this.#process.stdin?.end()
    return JSON.parse(await this.#output) as readonly Connection[]
  }
}

/** Returns the last of the ascending `times` before the first gap of more than a second. */
export function lastBeforePause(times: readonly number[]): number {
  let last = 0
  for (const time of times) {
    if (time - last > 1000) break
    last = time
  }
  return last
}
