import { type IPAddressPool, parseResource, type Service } from '@carillon/model'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { wantedAddress } from './wanted-address.ts'

const read = <Kind>(object: unknown): Kind => parseResource(object)?.resource as Kind

const pool = read<IPAddressPool>({
  apiVersion: 'metallb.io/v1beta1',
  kind: 'IPAddressPool',
  metadata: { name: 'lan', namespace: 'metallb-system' },
  spec: { addresses: ['10.0.0.8-10.0.0.9', '10.0.0.20/31', 'fd00::8-fd00::b'] },
})
const addresses = {
  4: ['10.0.0.8', '10.0.0.9', '10.0.0.20', '10.0.0.21'],
  6: ['fd00::8', 'fd00::9', 'fd00::a', 'fd00::b'],
}

it('requests the same free address of the pool every time for a Service without an IP', () => {
  const cases = fc.record({
    name: fc.stringMatching(/^[a-z]{1,12}$/),
    family: fc.constantFrom(4 as const, 6 as const),
    taken: fc.array(fc.nat(3), { maxLength: 3 }),
  })
  fc.assert(
    fc.property(cases, ({ name, family, taken }) => {
      const service = read<Service>({
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name, namespace: 'default' },
        spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
      })
      const others = new Set(taken.map(i => addresses[family][i] ?? ''))
      const wanted = wantedAddress(name, { service, pool, family, place: 0 }, others)
      expect(addresses[family].filter(address => !others.has(address))).toContain(wanted)
      expect(wantedAddress(name, { service, pool, family, place: 0 }, others)).toBe(wanted)
    }),
  )
})
