import { type Plan, Planner } from '@carillon/model'
import { noMetrics } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import {
  ad,
  assigned,
  bgpAd,
  type ClusterSketch,
  config,
  inputs,
  node,
  peer,
  service,
} from '../../../../../model/src/test-support/plan-fixtures.ts'
import { MemoryGossip } from '../../../test-support/memory-gossip.ts'
import { operatorMessages } from '../../messages.ts'
import { Faults } from './faults.ts'
import { UnannouncedAddresses } from './unannounced-addresses.ts'

const names = ['a', 'b', 'c']
const nodes = names.map(name => node(name))
const forgotten = config({ first: [] })
const complete = config({ first: [ad()] })

/** Speakers that read the same objects. */
function cluster() {
  const clock = new FakeClock()
  const gossip = new MemoryGossip(clock)
  const events: string[] = []
  const start = (name: string) => {
    const membership = gossip.join(name)
    membership.publish?.(new Uint8Array([1]))
    const isReader = (): boolean => true
    let changed = (): void => {}
    const faults = new Faults({
      node: name,
      clock,
      metrics: noMetrics,
      membership,
      isReader,
      report: ({ type }) => events.push(`${name} ${type}`),
      changed: () => changed(),
    })
    membership.events.on('membership:changed', () => faults.follow())
    changed = () => finder.peersChanged()
    const planner = new Planner()
    const finder = new UnannouncedAddresses({
      downMembers: () => [],
      announces: () => false,
      messages: operatorMessages(true),
      node: name,
      clock,
      membership,
      faults,
      isReader,
    })
    let latest: Plan | undefined
    const read = (sketch: ClusterSketch): void => {
      latest = planner.update(inputs({ nodes, alive: names, ...sketch }))
      finder.update(latest)
    }
    return { name, membership, faults, read, again: () => latest && finder.update(latest), finder }
  }
  const speakers = names.map(start)
  const read = (sketch: ClusterSketch): void => {
    for (const speaker of speakers) speaker.read(sketch)
  }
  const seen = (): readonly string[] =>
    speakers[2]?.faults.all().map(({ address, code, foundBy }) => `${address} ${code} by ${foundBy}`) ?? []
  return { clock, gossip, events, speakers, read, seen, start }
}

it('one speaker reports a missing advertisement until it is added', async () => {
  const { clock, events, read, seen } = cluster()
  read({ config: complete })
  await clock.advanceAsync(60_000)
  expect(events).toEqual([])
  read({ config: forgotten })
  await clock.advanceAsync(5000)
  expect(seen()).toEqual(['192.168.1.240 unannounced by a'])
  read({ config: complete })
  await clock.advanceAsync(2000)
  expect(seen()).toEqual([])
  expect(events).toEqual(['a addressUnannounced', 'a faultResolved'])
})

it('tolerates objects that are created one by one, and starting Pods', async () => {
  const { clock, events, read } = cluster()
  for (let i = 0; i < 20; i++) {
    read({ config: forgotten })
    await clock.advanceAsync(2000)
    read({ config: complete, slices: [] })
    await clock.advanceAsync(5000)
    read({ config: complete })
    await clock.advanceAsync(3000)
  }
  expect(events).toEqual([])
})

it('another speaker takes over reporting when the first leaves, and keeps the start time', async () => {
  const { clock, gossip, speakers, read, seen } = cluster()
  read({ config: forgotten })
  await clock.advanceAsync(5000)
  const since = speakers[2]?.faults.all()[0]?.since
  gossip.remove('a')
  await clock.advanceAsync(1000)
  for (const speaker of speakers.slice(1)) speaker.read({ config: forgotten, alive: ['b', 'c'] })
  await clock.advanceAsync(2000)
  expect(seen()).toEqual(['192.168.1.240 unannounced by b'])
  expect(speakers[2]?.faults.all()[0]?.since).toBe(since)
})

it('an isolated speaker resolves its fault once it announces the address, and reports no new fault', async () => {
  const { clock, events, speakers, read } = cluster()
  const reporter = speakers[0] ?? expect.unreachable()
  read({ config: forgotten })
  await clock.advanceAsync(5000)
  reporter.membership.standing = () => 'isolated'
  reporter.read({ config: forgotten, alive: ['a'] })
  await clock.advanceAsync(5000)
  expect(reporter.faults.all()).toMatchObject([{ code: 'unannounced' }])
  reporter.read({ config: complete, alive: ['a'] })
  await clock.advanceAsync(1000)
  expect(reporter.faults.all()).toEqual([])
  reporter.read({ config: forgotten, alive: ['a'] })
  await clock.advanceAsync(20_000)
  expect(events.filter(event => event.startsWith('a '))).toEqual(['a addressUnannounced', 'a faultResolved'])
})

it('updates a fault when its cause changes, and resolves it once', async () => {
  const { clock, events, speakers, read, seen } = cluster()
  read({ config: forgotten })
  await clock.advanceAsync(5000)
  read({ config: complete, slices: [] })
  await clock.advanceAsync(1000)
  expect(seen()).toHaveLength(1)
  await clock.advanceAsync(11_000)
  expect(speakers[1]?.faults.all()).toMatchObject([{ message: expect.stringContaining('no endpoint') }])
  read({ config: complete })
  await clock.advanceAsync(2000)
  expect(events).toEqual(['a addressUnannounced', 'a faultResolved'])
})

it('reports a shared address until it is announced for all of its Services', async () => {
  const { clock, events, read, seen } = cluster()
  const both = { 'default/udp': assigned('192.168.1.240'), 'default/web': assigned('192.168.1.240') }
  const sharing = { services: [service('udp'), service('web')], assigned: both, slices: [] }
  read({ config: complete, ...sharing })
  await clock.advanceAsync(20_000)
  expect(seen()).toHaveLength(1)
  read({ config: complete, ...sharing, services: [sharing.services[1] ?? service('web')] })
  await clock.advanceAsync(60_000)
  expect(seen()).toHaveLength(1)
  read({ config: complete, services: [] })
  await clock.advanceAsync(1000)
  expect(seen()).toEqual([])
  expect(events).toEqual(['a addressUnannounced', 'a faultResolved'])
})

it('counts a route as announced while any node has a session for it', async () => {
  const { clock, speakers, read, seen } = cluster()
  read({ config: config({ first: { bgp: [bgpAd()], families: [4] } }, [peer('tor-1'), peer('tor-2')]) })
  await clock.advanceAsync(1000)
  for (const { faults } of speakers.slice(1)) faults.setLostPeers(['tor-1', 'tor-2'])
  speakers[0]?.faults.setLostPeers(['tor-1'])
  await clock.advanceAsync(20_000)
  expect(seen()).toEqual([])
  speakers[0]?.faults.setLostPeers(['tor-1', 'tor-2'])
  await clock.advanceAsync(5000)
  expect(speakers[2]?.faults.all()).toMatchObject([
    { code: 'unannounced', message: expect.stringContaining('no BGP session with tor-1, tor-2') },
  ])
  speakers[1]?.faults.setLostPeers([])
  await clock.advanceAsync(2000)
  expect(seen()).toEqual([])
})
