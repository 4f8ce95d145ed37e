import type { Member } from '@carillon/runtime'
import { expect, it } from 'vitest'
import { nodeAddresses } from './node-addresses.ts'
import type { Node, NodeAddress } from './resources/node.ts'

const node = (name: string, ...addresses: readonly NodeAddress[]): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, namespace: '', labels: {}, annotations: {} },
  spec: { unschedulable: false, taints: [] },
  status: { conditions: [], addresses },
})

const internal = (address: string): NodeAddress => ({ type: 'InternalIP', address })

const member = (name: string, address: string, liveness: Member['liveness'] = 'alive'): Member => ({
  name,
  address,
  liveness,
})

it('collects the addresses of Node objects in canonical form', () => {
  const nodes = [
    node('a', internal('192.0.2.1'), internal('2001:DB8:0::0001'), {
      type: 'Hostname',
      address: '192.0.2.9',
    }),
    node(
      'b',
      { type: 'ExternalIP', address: '::ffff:203.0.113.1' },
      { type: 'InternalIP', address: 'b.example' },
    ),
  ]
  expect([...nodeAddresses(nodes)]).toEqual([
    ['192.0.2.1', 'a'],
    ['2001:db8::1', 'a'],
    ['203.0.113.1', 'b'],
  ])
})

it('includes the addresses of alive members, whose Node names may differ', () => {
  const members = [
    member('host-a', '192.0.2.1:7946'),
    member('c', '[2001:db8::c]:7946', 'suspect'),
    member('d', '2001:db8::d'),
    member('e', '192.0.2.5'),
    member('f', '192.0.2.6:7946', 'dead'),
    member('g', '192.0.2.7:7946', 'left'),
    member('h', ''),
  ]
  expect([...nodeAddresses([node('a', internal('192.0.2.1'))], members)]).toEqual([
    ['192.0.2.1', 'a'],
    ['2001:db8::c', 'c'],
    ['2001:db8::d', 'd'],
    ['192.0.2.5', 'e'],
  ])
})

it('returns the same map while the addresses are unchanged', () => {
  const first = nodeAddresses([node('a', internal('192.0.2.1'))])
  expect(nodeAddresses([node('a', internal('192.0.2.1'))], [member('a', '192.0.2.1:7946')], first)).toBe(
    first,
  )
  expect(nodeAddresses([node('b', internal('192.0.2.1'))], [], first)).not.toBe(first)
  expect(nodeAddresses([node('a', internal('192.0.2.2'))], [], first)).not.toBe(first)
  expect(nodeAddresses([], [], first).size).toBe(0)
})
