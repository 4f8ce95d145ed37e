import fc from 'fast-check'
import { expect, it } from 'vitest'
import { collect } from '../collect.ts'
import { parseResource } from '../resources/parse.ts'
import type { Resource } from '../resources/resource.ts'
import type { Config, Peer } from './config.ts'
import { ConfigParser, parseConfig } from './parse-config.ts'
import { matchesAny } from './selector.ts'

const names = fc.constantFrom('a', 'b', 'c')
const nodeSelectors = fc.constantFrom<readonly object[]>([], [{ matchLabels: { rack: 'a' } }])

/** Objects that are valid by themselves, and often exclude each other. */
const objects = fc.oneof(
  fc.record({
    kind: fc.constant('IPAddressPool'),
    name: names,
    spec: fc.record({
      addresses: fc.constantFrom(['10.0.0.0/24'], ['10.0.0.0/25'], ['10.0.0.128-10.0.1.9'], ['10.1.0.0/24']),
    }),
  }),
  fc.record({
    kind: fc.constant('BGPAdvertisement'),
    name: names,
    spec: fc.record({ localPref: fc.constantFrom(0, 100, 200), nodeSelectors }),
  }),
  fc.record({
    kind: fc.constant('BGPPeer'),
    name: names,
    spec: fc.record({
      myASN: fc.constant(1),
      peerASN: fc.constantFrom(2, 3),
      peerAddress: fc.constantFrom('192.0.2.1', '192.0.2.2'),
      nodeSelectors,
    }),
  }),
)
const creationTimestamp = fc.constantFrom('2025-01-01T00:00:00Z', '2026-01-01T00:00:00Z')
const edits = fc.array(fc.record({ object: objects, creationTimestamp }), { minLength: 2, maxLength: 12 })
const nodes = ['a', 'b'].map(rack => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: rack, labels: { rack } },
}))

/** The active configuration on a node of each rack. */
const inForce = ({ pools, peers }: Config): object =>
  ['a', 'b'].map(rack => {
    const here = ({ nodeSelectors: selectors }: Pick<Peer, 'nodeSelectors'>): boolean =>
      matchesAny(selectors, { rack })
    return {
      peers: peers.filter(here).map(({ name, peerAsn }) => `${name} ${peerAsn}`),
      pools: pools.map(({ name, entries, bgpAdvertisements }) => ({
        name,
        addresses: entries.map(({ text }) => text),
        ads: bgpAdvertisements.filter(here).map(ad => `${ad.name} ${ad.localPref}`),
      })),
    }
  })

it('excludes the same conflicting objects after a series of edits as after a fresh start', () => {
  let excluded = 0
  const check = (all: typeof edits extends fc.Arbitrary<infer T> ? T : never): void => {
    const running = new ConfigParser()
    const present = new Map<string, object>()
    for (const { object, creationTimestamp: created } of all) {
      const { kind, name, spec } = object
      const apiVersion = kind === 'BGPPeer' ? 'metallb.io/v1beta2' : 'metallb.io/v1beta1'
      const metadata = { name, creationTimestamp: created }
      present.set(`${kind} ${name}`, { apiVersion, kind, metadata, spec })
      const resources = [...nodes, ...present.values()].map(one => parseResource(one)?.resource as Resource)
      const snapshot = collect(resources, [])
      const { config, problems } = running.parse(snapshot)
      const fresh = parseConfig(snapshot)
      expect(problems).toEqual(fresh.problems)
      expect(inForce(config)).toEqual(inForce(fresh.config))
      if (problems.length > 0) excluded++
    }
  }
  // A fixed sample shows that the generator reaches each outcome; the number of random cases depends on the time.
  for (const sample of fc.sample(edits, { seed: 1, numRuns: 10 })) check(sample)
  expect(excluded).toBeGreaterThan(0)
  fc.assert(fc.property(edits, check), { numRuns: 300 })
})
