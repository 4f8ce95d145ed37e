import type { Node } from '@carillon/model'
import type { Link, Neighbour } from '@carillon/runtime'
import { expect, it } from 'vitest'
import { isMemberMac, mayBeNodeMac } from './peer-macs.ts'

const [peer, printer] = ['02:00:00:00:00:02', '02:00:00:00:00:99']
const table: readonly Neighbour[] = [
  { link: 1, address: '10.0.0.2', state: 'reachable', mac: peer },
  { link: 1, address: '10.0.0.99', state: 'stale', mac: printer },
  { link: 1, address: '10.0.0.3', state: 'failed' },
  { link: 2, address: '10.1.0.4', state: 'reachable', mac: '02:00:00:00:01:04' },
]
const network = { neighbours: async () => table }

it.each([
  ['a member that announces the VIP', peer, '10.0.0.50', true],
  ['a foreign device', printer, '10.0.0.50', false],
  ['a member whose host address is offered', peer, '10.0.0.2', false],
])('determines whether %s is a peer', async (_, mac, address, expected) => {
  expect(await isMemberMac(mac, address, [{ address: '10.0.0.2:7946' }], network)).toBe(expected)
})

it.each([
  ['it is the MAC address of a node', peer, ['10.0.0.2'], true],
  ['all nodes have other MAC addresses', printer, ['10.0.0.2'], false],
  ['there is no other node', printer, [], false],
  ['a node is unresolved', printer, ['10.0.0.2', '10.0.0.3'], true],
  ['a node is known only on another interface', printer, ['10.1.0.4'], true],
])('determines whether a responder may be a node if %s', async (_, mac, addresses, expected) => {
  const nodes = addresses.map(
    address => ({ status: { addresses: [{ type: 'InternalIP', address }] } }) as unknown as Node,
  )
  expect(await mayBeNodeMac(mac, nodes, { index: 1 } as Link, network)).toBe(expected)
})
