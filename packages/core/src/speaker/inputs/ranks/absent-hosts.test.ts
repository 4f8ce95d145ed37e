import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import type { SpeakerOptions } from '../../options.ts'
import { AbsentHosts } from './absent-hosts.ts'

const filtered = { address: '192.0.2.1:7946' }
const dead = { address: '192.0.2.2:7946' }

it.each([
  ['its last peer is dead', [], [dead], true],
  ['a peer may have lost only gossip', [], [dead, filtered], false],
  ['that peer had lost gossip earlier', [filtered], [dead], true],
])('decides whether a node behind a router takes over if %s', async (_, earlier, last, expected) => {
  const clock = new FakeClock()
  const connect = ({ address, port }: { address: string; port: number }) =>
    Promise.reject({ code: address === '192.0.2.1' && port !== 7946 ? 'ECONNREFUSED' : 'ETIMEDOUT' })
  using hosts = new AbsentHosts({ clock, network: { connect } } as unknown as SpeakerOptions, {
    probeRouters: async () => true,
    isOnLink: () => false,
    failed() {},
    changed() {},
  })
  hosts.sessionUp()
  for (const host of earlier) hosts.add(host)
  await clock.run(2000)
  for (const host of last) hosts.add(host)
  hosts.update(true, () => false)
  await clock.run(200)
  expect(hosts.allowsTakeover).toBe(expected)
})

it.each([
  ['ends just before', (ms: number) => ms < 900],
  ['begins just after', (ms: number) => ms >= 900],
])('takes nothing over if a cut %s the late answer of a router', async (_, isCutAt) => {
  const clock = new FakeClock()
  const startedAt = clock.now()
  const connect = ({ port }: { port: number }) =>
    Promise.reject({ code: port === 7946 || isCutAt(clock.now() - startedAt) ? 'ETIMEDOUT' : 'ECONNREFUSED' })
  using hosts = new AbsentHosts({ clock, network: { connect } } as unknown as SpeakerOptions, {
    probeRouters: () => new Promise(resolve => clock.after(900, () => resolve(true))),
    isOnLink: () => false,
    failed() {},
    changed() {},
  })
  hosts.sessionUp()
  hosts.add(filtered)
  hosts.update(true, () => false)
  await clock.run(1200)
  expect([hosts.allowsTakeover, hosts.isAnyFiltered]).toEqual([false, true])
})
