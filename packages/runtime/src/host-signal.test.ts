import { expect, it } from 'vitest'
import { signalOfHost } from './host-signal.ts'

it.each([
  ['ECONNRESET', 'accepted'],
  ['ECONNREFUSED', 'refused'],
  ['ETIMEDOUT', 'silent'],
  ['EHOSTUNREACH', 'silent'],
  ['ENETUNREACH', 'silent'],
  ['EMFILE', 'failed'],
])('a connection that fails with %s counts as %s', async (code, signal) => {
  const network = { connect: () => Promise.reject(Object.assign(new Error(code), { code })) }
  expect(await signalOfHost(network, { address: '192.0.2.1', port: 7946 }, 100)).toBe(signal)
})

it('a missing route on this host proves nothing', async () => {
  const error = { code: 'ENETUNREACH', details: { isLocal: true } }
  const network = { connect: () => Promise.reject(error) }
  expect(await signalOfHost(network, { address: '192.0.2.1', port: 7946 }, 100)).toBe('failed')
})
