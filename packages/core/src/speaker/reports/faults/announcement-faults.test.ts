import { type Advertisement, type AnnouncementStatus, plan } from '@carillon/model'
import { CarillonError } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { assigned, inputs, service } from '../../../../../model/src/test-support/plan-fixtures.ts'
import { loneFaults } from '../../../test-support/lone-faults.ts'
import { operatorMessages } from '../../messages.ts'
import { AnnouncementFaults } from './announcement-faults.ts'

const advertisement = (address: string, ...services: readonly string[]): Advertisement => ({
  address,
  services,
  options: {},
})
const failed = (address: string, why = 'eth0 has no IPv6 address'): AnnouncementStatus => ({
  address,
  state: 'failed',
  via: [],
  error: new CarillonError('NO_NEXT_HOP', why),
})
const announced = (address: string): AnnouncementStatus => ({ address, state: 'announced', via: ['eth0'] })

function speaker(...desired: readonly Advertisement[]) {
  const clock = new FakeClock()
  const faults = loneFaults('a', clock)
  const services = ['web', 'mail'].map(name => service(name))
  const addresses = { 'default/web': assigned('192.0.2.1'), 'default/mail': assigned('192.0.2.9') }
  const planned = plan(inputs({ services, assigned: addresses }))
  const finder = new AnnouncementFaults({
    messages: operatorMessages(true),
    node: 'a',
    clock,
    faults,
    plan: () => planned,
    diagnoser: { diagnose: async ({ mac }) => ({ message: `${mac} has it`, advice: 'look for it' }) },
  })
  const announcer = { announcer: { name: 'test' }, desired }
  const seen = (): readonly string[] => faults.all().map(({ address, code }) => `${address} ${code}`)
  return { clock, faults, finder, announcer, seen }
}

it('reports an announcement that fails for two seconds, until it succeeds', () => {
  const { clock, faults, finder, announcer, seen } = speaker(advertisement('192.0.2.1', 'default/web'))
  finder.changed(announcer, failed('192.0.2.1'))
  clock.advance(1999)
  finder.changed(announcer, announced('192.0.2.1'))
  clock.advance(10_000)
  expect(seen()).toEqual([])
  finder.changed(announcer, failed('192.0.2.1'))
  clock.advance(2000)
  const [fault] = faults.all()
  expect(fault).toMatchObject({ node: 'a', message: expect.stringContaining('eth0 has no IPv6 address') })
  finder.changed(announcer, failed('192.0.2.1', 'eth0 is gone'))
  clock.advance(2000)
  expect(faults.all()).toMatchObject([
    { since: fault?.since, message: expect.stringContaining('eth0 is gone') },
  ])
  finder.changed(announcer, announced('192.0.2.1'))
  clock.advance(1)
  expect(seen()).toEqual([])
})

it('reports every address within a prefix that cannot be announced', () => {
  const routes = [
    advertisement('192.0.2.0/29', 'default/mail', 'default/web'),
    advertisement('192.0.2.9/32', 'default/mail'),
  ]
  const { clock, finder, announcer, seen } = speaker(...routes)
  finder.changed(announcer, failed('192.0.2.0/29'))
  clock.advance(2000)
  expect(seen()).toEqual(['192.0.2.1 failed'])
  finder.changed(announcer, failed('192.0.2.9/32'))
  clock.advance(2000)
  expect(seen()).toEqual(['192.0.2.1 failed', '192.0.2.9 failed'])
})

it('resolves the faults of a withdrawn address', async () => {
  const { clock, finder, announcer, seen } = speaker(advertisement('192.0.2.1', 'default/web'))
  finder.changed(announcer, failed('192.0.2.1'))
  await finder.conflict({ address: '192.0.2.1', interface: 'eth0', mac: '02:00:00:00:00:09' })
  clock.advance(2000)
  expect(seen()).toEqual(['192.0.2.1 failed', '192.0.2.1 conflict'])
  Object.assign(announcer, { desired: [] })
  finder.update([announcer])
  clock.advance(1)
  expect(seen()).toEqual([])
})

it('keeps a conflict while the announcer repeats it, and resolves it on a clean status', async () => {
  const { clock, faults, finder, announcer, seen } = speaker(advertisement('192.0.2.1', 'default/web'))
  const conflict = { address: '192.0.2.1', interface: 'eth0', mac: '02:00:00:00:00:09' }
  for (let i = 0; i < 5; i++) {
    await finder.conflict(conflict)
    expect(faults.all()).toMatchObject([{ code: 'conflict', message: expect.stringContaining(conflict.mac) }])
    clock.advance(60_000)
  }
  clock.advance(60_000)
  expect(seen()).toEqual([])
  await finder.conflict(conflict)
  finder.changed(announcer, announced('192.0.2.1'))
  expect(seen()).toEqual([])
})
