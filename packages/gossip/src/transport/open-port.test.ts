import type { Datagrams, Endpoint, Streams } from '@carillon/runtime'
import { expect, it } from 'vitest'
import { openPort } from './open-port.ts'

it.each([
  ['chooses another port for port 0', 0, 40_001],
  ['rejects an explicit port', 40_000, 'in use'],
])('%s if the TCP port is in use, and closes the UDP socket', async (_, port, expected) => {
  const closed: number[] = []
  const network = {
    async datagrams(at: Endpoint) {
      const local = { ...at, port: at.port || 40_000 + closed.length }
      return { local, [Symbol.asyncDispose]: async () => closed.push(local.port) } as unknown as Datagrams
    },
    async listen(at: Endpoint) {
      if (at.port === 40_000) throw new Error('in use')
      return {} as Streams
    },
  }
  const result = await openPort(network, { address: '127.0.0.1', port }).then(
    ({ datagrams }) => datagrams.local.port,
    error => error.message,
  )
  expect([result, closed]).toEqual([expected, [40_000]])
})
