import { digestOfItems } from '@carillon/core/unstable'
import { type Node, type Plan, parseResource, plan } from '@carillon/model'
import { Engine } from '@carillon/model/unstable'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { referenceList } from '../../test-support/reference-list.ts'
import { AddressList } from '../address-list.ts'
import { AddressSource } from '../address-source.ts'
import type { RawEntry } from '../entry-reader.ts'

const names = ['a', 'b', 'c']
const nodes = names.map(name => {
  const labels = { 'kubernetes.io/hostname': name, zone: name === 'c' ? 'west' : 'east' }
  return parseResource({ apiVersion: 'v1', kind: 'Node', metadata: { name, labels } })?.resource as Node
})

// Consecutive as numbers or as text, and IPv6 addresses that have the same short name.
const anyAddress = fc.constantFrom(
  ...[1, 2, 3, 9, 10, 11, 100].map(host => `10.0.0.${host}`),
  ...['fd00::5:1', 'fd00:5::1', 'fd00::1', 'fd00::2', 'fd00:1::'],
)
const anyPolicy = fc.record(
  {
    nodeSelector: fc.constantFrom<object>({ zone: 'east' }, { matchLabels: { zone: 'west' } }),
    preferredNodes: fc.subarray(names),
    layer2: fc.constantFrom<object | false>({ interfaces: ['eth1', 'eth0'] }, false),
    bgp: fc.constantFrom<object | false>({ localPref: 7 }, false),
  },
  { requiredKeys: [] },
)
const anyEntry = fc
  .tuple(
    fc.constantFrom(...'pqrstu'),
    fc.oneof(
      fc.record({ address: anyAddress }),
      fc.record({ addresses: fc.uniqueArray(anyAddress, { minLength: 1, maxLength: 3 }) }),
    ),
    fc.oneof(fc.constant({}), anyPolicy),
  )
  .map(([key, addresses, policy]) => ({ key, ...addresses, ...policy }) as RawEntry)

const ownersIn = ({ addresses }: Plan) =>
  Object.fromEntries(Array.from(addresses, ([address, { node, services }]) => [address, [node, services]]))

it('gives the hash, the wire items and the owners of generated resources, after any series of lists', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(anyEntry, fc.nat(5), fc.nat(7)), { size: 'medium' }), edits => {
      const list = new AddressList({ layer2: [4, 6], bgp: [4, 6] })
      const source = new AddressSource('a', [])
      const engine = new Engine()
      const context = { labels: {}, nodeAddresses: new Map(), peers: [] }
      const common = { alive: new Set(names), standalone: true, ignoreExcludeLb: false }
      const raws = new Map<string | undefined, RawEntry>()
      for (const [entry, deletes, revision] of edits) {
        if (deletes === 0) raws.delete(entry.key)
        else raws.set(entry.key, entry)
        list.set(raws.values())
        source.setList({ entries: list.entries, revision: revision === 0 ? undefined : '1' })
        const { listed, specs } = source.addressList.compile(context)

        const { items, snapshot, config, assignments } = referenceList(
          [...list.entries.values()],
          revision !== 0,
        )
        expect(listed.items.toSorted()).toEqual(items.toSorted())
        expect(listed.digest).toBe(digestOfItems(items))
        const allocation = { services: assignments, changed: [], pools: [] }
        expect(ownersIn(engine.apply({ ...common, specs, nodes, pools: [] }))).toEqual(
          ownersIn(plan({ ...common, snapshot: { ...snapshot, nodes }, config, allocation })),
        )
      }
    }),
    { numRuns: 150 },
  )
})
