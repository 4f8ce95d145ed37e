import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { loneFaults } from '../../../test-support/lone-faults.ts'
import { operatorMessages } from '../../messages.ts'
import { AnnouncementFaults } from '../../reports/faults/announcement-faults.ts'
import { MisplacedAddresses } from '../../reports/faults/misplaced-addresses.ts'
import { OwnerFaults } from './owner-faults.ts'

const owned = { address: '192.0.2.1', owner: 'a' }
const mac = '02:00:00:00:00:09'

/** The three detectors of conflicts on node b, with one fault list. */
function detectors() {
  const clock = new FakeClock()
  const faults = loneFaults('b', clock)
  const diagnoser = {
    diagnose: async (_: unknown, owner: string) => ({ message: `conflict with ${owner}`, advice: '' }),
  }
  const common = { node: 'b', clock, faults, diagnoser }
  const { address, owner } = owned
  const link = { index: 1, name: 'eth0', mac: new Uint8Array(6), mtu: 1500, up: true, carrier: true }
  const addresses = [{ address, prefixLength: 24, scope: 'global', usable: true }] as const
  const misplaced = new MisplacedAddresses({
    originOf: () => 'the pool',
    ...common,
    links: () => [{ ...link, broadcast: true, loopback: false, noArp: false, addresses }],
    isExclusive: () => true,
  })
  const planned = { address, services: [], node: owner, decidedBy: undefined, advertisement: undefined }
  return {
    clock,
    owners: new OwnerFaults(common),
    announcements: new AnnouncementFaults({
      messages: operatorMessages(true),
      ...common,
      plan: () => undefined,
    }),
    setMisplaced(isMisplaced: boolean): void {
      misplaced.update({ addresses: new Map(isMisplaced ? [[address, planned]] : []) })
      clock.advance(3000)
    },
    messages: () => faults.all().map(({ message }) => message),
  }
}

it('keeps a probed conflict when the conflict that the local announcer reported expires', async () => {
  const { clock, owners, announcements, messages } = detectors()
  await announcements.conflict({ address: owned.address, interface: 'eth0', mac })
  await owners.setConflict(owned, 'eth0', mac)
  clock.advance(100_000)
  expect(messages()).toEqual(['conflict with a'])
  await owners.setConflict(owned, 'eth0', undefined)
  expect(messages()).toEqual([])
})

it('keeps the conflict of a misplaced address when a probed conflict ends', async () => {
  const { owners, setMisplaced, messages } = detectors()
  const onInterface = [expect.stringContaining('is also configured on eth0')]
  setMisplaced(true)
  await owners.setConflict(owned, 'eth0', mac)
  await owners.setConflict(owned, 'eth0', undefined)
  expect(messages()).toEqual(onInterface)
  await owners.setConflict(owned, 'eth0', mac)
  expect(messages()).toEqual(onInterface)
  setMisplaced(false)
  expect(messages()).toEqual(['conflict with a'])
})

it('forgets the indirect probe result of an address that is no longer monitored', () => {
  const { owners } = detectors()
  owners.setReachableFrom(owned, 'c')
  owners.retain(() => true)
  expect(owners.reachableFrom(owned)).toBe('c')
  owners.retain(() => false)
  expect(owners.reachableFrom(owned)).toBeUndefined()
})
