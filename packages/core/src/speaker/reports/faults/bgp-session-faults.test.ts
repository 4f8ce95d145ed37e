import type { Advertisement, AnnouncementStatus, Announcer } from '@carillon/model'
import { silentLogger } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { loneFaults } from '../../../test-support/lone-faults.ts'
import { AnnouncerRunner } from '../../announcers/announcer-runner.ts'
import { BgpSessionFaults } from './bgp-session-faults.ts'

it('reports the BGP peers of routes that no peer has received for ten seconds', async () => {
  const clock = new FakeClock()
  const nothing = (): void => {}
  const faults = loneFaults('a', clock)
  const peers = ['tor-2', 'tor-1'].map(peer => ({ peer, localPref: 0, communities: [] }))
  const route: Advertisement = { address: '192.0.2.1/32', services: ['default/web'], options: { peers } }
  let status: AnnouncementStatus = { address: route.address, state: 'pending', via: [] }
  const announcer: Announcer = {
    name: 'bgp',
    speakers: 'each',
    families: [4, 6],
    events: new EventEmitter(),
    start: async () => {},
    announce: nothing,
    status: () => [status],
    [Symbol.asyncDispose]: async () => {},
  }
  const runner = new AnnouncerRunner(announcer, {
    clock,
    log: silentLogger,
    report: nothing,
    announced: nothing,
  })
  const sessionFaults = new BgpSessionFaults({ clock, faults, runners: [runner] })
  announcer.events.on('announcement:changed', state => sessionFaults.changed(runner, state))
  await runner.start()
  runner.apply([route], { config: {} as never, labels: {} })
  const become = (state: AnnouncementStatus['state'], ...via: readonly string[]): void => {
    status = { address: route.address, state, via }
    announcer.events.emit('announcement:changed', status)
  }
  const known = (): readonly string[] => [...(faults.lostPeers.get('a') ?? [])]
  become('pending')
  clock.advance(9999)
  expect(known()).toEqual([])
  clock.advance(1)
  expect(known()).toEqual(['tor-1', 'tor-2'])
  become('announced', 'tor-2')
  clock.advance(1)
  expect(known()).toEqual([])
  clock.advance(60_000)
  become('pending')
  clock.advance(5000)
  become('announced', 'tor-1')
  clock.advance(60_000)
  expect(known()).toEqual([])
})
