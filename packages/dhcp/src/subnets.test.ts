import type { LinkAddress } from '@carillon/runtime'
import { describe, expect, it } from 'vitest'
import { ipv6, Lab, minute } from './test-support/lab.ts'

const addressesOf = (...texts: readonly string[]): readonly LinkAddress[] =>
  ['fe80::a', ...texts].map(address => ({
    address,
    prefixLength: address.includes(':') ? 64 : 24,
    scope: address === 'fe80::a' ? 'link' : 'global',
    usable: true,
  }))

describe.each([
  [
    'IPv4',
    { address: '10.0.0.1', pool: ['10.0.0.50'] },
    '10.0.0.11',
    { address: '10.9.0.1', pool: ['10.9.0.50'] },
    '10.9.0.11',
  ],
  ['IPv6', ipv6, 'fd00::11', { address: '000300010200000000ff', pool: ['fd09::50'] }, 'fd09::11'],
])('when another %s server appears', (_, before, oldHost, after, newHost) => {
  it.each([
    ['follows it at once if the host has moved to its subnet', [newHost], false, after.pool[0]],
    ['keeps the lease while the host is in the old subnet', [oldHost], false, before.pool[0]],
    ['keeps the lease while the host is in both subnets', [oldHost, newHost], false, before.pool[0]],
    ['keeps the lease while the host has no address', [], false, before.pool[0]],
    ['keeps the lease while its own server renews it', [newHost], true, before.pool[0]],
  ])('%s', async (_, hostAddresses, isOldServerUp, expected) => {
    const lab = await Lab.build({ ...before, leaseTime: 86_400 })
    const network = lab.host('a')
    network.setLink({ name: 'eth0', addresses: addressesOf(oldHost) })
    await lab.open('a', { network })
    await lab.pass(minute)
    lab.server.isOff = !isOldServerUp
    await lab.serve({ ...after, authoritative: true }, 'router')
    network.setLink({ name: 'eth0', carrier: false })
    await lab.pass(1000)
    network.setLink({ name: 'eth0', carrier: true })
    // The DHCP client of the host takes its time.
    await lab.pass(5 * minute)
    network.setLink({ name: 'eth0', addresses: addressesOf(...hostAddresses) })
    await lab.pass(3000)
    expect(lab.each()).toEqual([expected])
  })
})

it('keeps a lease in a subnet that the host has never been in', async () => {
  const lab = await Lab.build({ leaseTime: 86_400 })
  const network = lab.host('a')
  network.setLink({ name: 'eth0', addresses: addressesOf('10.9.0.11') })
  await lab.open('a', { network })
  await lab.pass(minute)
  lab.server.isOff = true
  await lab.serve({ address: '10.9.0.1', pool: ['10.9.0.50'] }, 'second')
  await lab.pass(13 * 60 * minute)
  expect(lab.each()).toEqual(['10.0.0.50'])
})
