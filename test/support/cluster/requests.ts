import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'

const program = fileURLToPath(new URL('requests.mjs', import.meta.url))

/** The outcome of a client's requests. */
export interface Requests {
  readonly answered: number
  /** The cause of each retry, typically a connection that was open when the IP moved. */
  readonly repeated: readonly string[]
  /** The cause of each request that also failed on retry. */
  readonly failures: readonly string[]
}

/** Sends requests from a host to a URL for as long as `body` runs. */
export async function requestsWhile(
  net: LabNet,
  host: string,
  url: string,
  body: () => Promise<unknown>,
): Promise<Requests> {
  const client = net.spawn(host, process.execPath, [program, url], { stdio: ['pipe', 'pipe', 'inherit'] })
  const output = text(client.stdout as NonNullable<typeof client.stdout>)
  await once(client, 'spawn')
  try {
    await body()
  } finally {
    client.stdin?.end()
  }
  return JSON.parse(await output) as Requests
}
