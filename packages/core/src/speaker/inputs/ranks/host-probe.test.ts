import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { probeHost } from './host-probe.ts'

const gossip = { address: '192.0.2.1', port: 7946 }
const via = '198.51.100.1'

it.each([
  ['ETIMEDOUT', undefined, 'dead'],
  ['EHOSTUNREACH', undefined, 'dead'],
  ['ENETUNREACH', undefined, 'dead'],
  ['ENETUNREACH', 'ENETUNREACH', 'dead'],
  ['ENETUNREACH', 'ECONNREFUSED', 'filtered'],
  ['ETIMEDOUT', 'EADDRNOTAVAIL', 'dead'],
  ['EMFILE', undefined, 'filtered'],
  ['EMFILE', 'EMFILE', 'filtered'],
])('a host with %s at its gossip address and %s at its BGP address is %s', async (atGossip, atVia, state) => {
  const clock = new FakeClock()
  const connect = ({ address }: { address: string }) =>
    Promise.reject({ code: address === via ? atVia : atGossip })
  const probing = probeHost({ network: { connect }, clock }, gossip, atVia && via, 40)
  await clock.run(40)
  expect(await probing).toBe(state)
})
