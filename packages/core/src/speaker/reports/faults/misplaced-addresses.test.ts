import type { AddressPlan } from '@carillon/model'
import type { Link } from '@carillon/runtime'
import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { MisplacedAddresses } from './misplaced-addresses.ts'

const link = (name: string, ...addresses: readonly string[]): Link => ({
  index: 1,
  name,
  mac: new Uint8Array(6),
  mtu: 1500,
  up: true,
  carrier: true,
  broadcast: true,
  loopback: name === 'lo',
  noArp: false,
  addresses: addresses.map(address => ({ address, prefixLength: 24, scope: 'global', usable: true })),
})

const ownedBy = (node: string): { readonly addresses: ReadonlyMap<string, AddressPlan> } => ({
  addresses: new Map(
    ['192.0.2.1', '192.0.2.2', '192.0.2.3'].map(address => [
      address,
      { address, services: [], node, decidedBy: undefined, advertisement: undefined },
    ]),
  ),
})

it('reports an address on a local interface while another node announces it, and names the interface', () => {
  const clock = new FakeClock()
  let links = [
    link('eth0', '192.0.2.1', '198.51.100.1'),
    link('lo', '192.0.2.2'),
    link('docker0', '192.0.2.3'),
  ]
  const faults = new Map<string, string>()
  const misplaced = new MisplacedAddresses({
    originOf: () => 'the pool',
    node: 'b',
    clock,
    faults: {
      report: ({ address, code, node, on, advice }) =>
        faults.set(address, `${code} ${node} ${on} ${/"(.*?)"/.exec(advice)?.[1]}`),
      resolve: address => faults.delete(address),
    },
    links: () => links,
    isExclusive: () => true,
  })
  misplaced.update(ownedBy('b'))
  clock.advance(10_000)
  expect(faults).toEqual(new Map())
  misplaced.update(ownedBy('a'))
  clock.advance(2999)
  expect(faults).toEqual(new Map())
  clock.advance(1)
  const found = new Map([['192.0.2.1', 'conflict a b ip address delete 192.0.2.1/24 dev eth0']])
  expect(faults).toEqual(found)
  links = [link('eth0', '198.51.100.1')]
  misplaced.update()
  expect(faults).toEqual(new Map())
})
