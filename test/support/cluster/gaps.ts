import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'
import { eventually } from '../../support/eventually.ts'

const program = fileURLToPath(new URL('gaps.mjs', import.meta.url))

/** Polls the URLs from the client while `body` runs. Returns the longest time without a response from one of them, in milliseconds. */
export async function longestGapWhile(
  net: LabNet,
  urls: readonly string[],
  body: () => Promise<unknown>,
): Promise<number> {
  const client = net.spawn('client', process.execPath, [program, ...urls], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const closed = once(client, 'close')
  let output = ''
  client.stdout?.on('data', (chunk: Buffer) => {
    output += chunk
  })
  try {
    await eventually('a response from every URL', () => output.startsWith('ready\n') || undefined)
    await body()
  } finally {
    client.stdin?.end()
  }
  await closed
  return Number.parseInt(output.slice('ready\n'.length), 10)
}
