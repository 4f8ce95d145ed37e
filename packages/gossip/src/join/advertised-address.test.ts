import { FakeClock, MemoryNetwork, seededRandom } from '@carillon/runtime/testing'
import { expect, it, vi } from 'vitest'
import { Gossip } from '../gossip.ts'
import { advertisedAddress } from './advertised-address.ts'

const both = ['10.0.0.1', 'fd00::1']

it.each([
  ['IPv4', both, ['10.0.0.2'], '0.0.0.0', '10.0.0.1'],
  ['IPv4 if there are no join targets', both, [], '0.0.0.0', '10.0.0.1'],
  ['IPv4 if the join targets have both families', both, ['fd00::2', 'node-b'], '0.0.0.0', '10.0.0.1'],
  ['IPv6 as well if the join targets have only IPv6', both, ['fd00::2'], '::', 'fd00::1'],
  ['IPv6 as well on a host without IPv4', ['fd00::1'], [], '::', 'fd00::1'],
])('by default a member listens for %s', async (_, addresses, join, listens, advertised) => {
  const clock = new FakeClock()
  const network = new MemoryNetwork({ clock, random: seededRandom(1) }).host('a', ...addresses)
  const onLink = { prefixLength: 24, scope: 'global', usable: true } as const
  network.setLink({ name: 'eth0', addresses: addresses.map(address => ({ address, ...onLink })) })
  const datagrams = vi.spyOn(network, 'datagrams')
  await using gossip = await Gossip.create({
    name: 'a',
    network,
    join,
    resolve: async () => ['fd00::2', '10.0.0.2'],
    clock,
    random: seededRandom(2),
  })
  expect(datagrams).toHaveBeenCalledExactlyOnceWith({ address: listens, port: 7946 })
  expect(gossip.local).toEqual({ address: advertised, port: 7946 })
})

it.each([
  ['in its subnet', '10.0.0.2'],
  ['behind a router', '10.9.0.2'],
])(
  'a member does not advertise the VIP of a killed process, whose route covers a peer %s',
  async (_, peer) => {
    const host = new MemoryNetwork({ clock: new FakeClock(), random: seededRandom(1) }).host('a', '10.0.0.1')
    host.setLink({
      name: 'eth0',
      addresses: [{ address: '10.0.0.1', prefixLength: 24, scope: 'global', usable: true }],
    })
    const network = Object.assign(host, {
      sourceAddress: async () => '10.0.0.100',
      isVip: async (address: string) => address === '10.0.0.100',
    })
    expect(await advertisedAddress({ network, join: [peer] }, '0.0.0.0')).toBe('10.0.0.1')
  },
)
