import { decodeNodeMetadata, encodeNodeMetadata, type ServiceHealthEvents } from '@carillon/model'
import { EventEmitter } from 'eventemitter3'
import { expect, it } from 'vitest'
import { assigned, service } from '../../../../../model/src/test-support/plan-fixtures.ts'
import { compactRanges, expandRanges } from './compact-ranges.ts'
import { UnhealthyAddresses } from './unhealthy-addresses.ts'

/** Creates Services with these addresses. Only the addresses in `served` are healthy. */
function setup(texts: readonly string[], served: ReadonlySet<string>) {
  const health = {
    events: new EventEmitter<ServiceHealthEvents>(),
    failureOf: (_: unknown, address: string) => (served.has(address) ? undefined : 'refuses connections'),
  }
  const specs = new Map(
    texts.map((address, i) => [
      `${i}`,
      { id: `${i}`, service: service(`web-${i}`), assignment: assigned(address), pooled: true },
    ]),
  )
  return {
    unserved: new UnhealthyAddresses(
      health,
      () => [],
      () => {},
    ),
    specs,
  }
}

it('a range of unhealthy addresses ends at the next healthy address', () => {
  const texts = ['10.0.0.10', '10.0.0.2', '10.0.0.4', '10.0.0.5', '10.0.0.3', 'fd00::1', 'fd00::2']
  const { unserved, specs } = setup(texts, new Set(['10.0.0.4', 'fd00::1']))
  unserved.update(specs)
  const found = unserved.ranges(specs).reasons
  expect([...found.keys()]).toEqual(['10.0.0.2-10.0.0.3', '10.0.0.5-10.0.0.10', 'fd00::2-fd00::2'])
  expect(unserved.ranges(specs).reasons).toBe(found)
})

it('compacted ranges cover all unhealthy addresses, and expand to the exact ranges', () => {
  const [texts, served] = [[] as string[], new Set<string>()]
  for (let i = 0; i < 250; i++) {
    texts.push(`10.0.0.${i}`, `2001:db8::1:${i}`)
    if (i % 3 > 0) served.add(`10.0.0.${i}`)
    if (i % 50 > 0) served.add(`2001:db8::1:${i}`)
  }
  const { unserved, specs } = setup(texts, served)
  unserved.update(specs)
  const found = unserved.ranges(specs).reasons
  expect([...found.keys()][0]).toBe('10.0.0.0-10.0.0.0')
  const lost = new Set(found.keys())
  const subnets = new Set(['10.0.0.0/24', '2001:db8::/64'])
  const metadata = { knows: '0123456789abcdef', unable: {}, without: {}, lost, unserved: found, subnets }
  const { compacted, details } = compactRanges(metadata)
  expect([...(compacted.lost ?? [])][0]).toBe('10.0.0.0-10.0.0.249')
  expect([...(compacted.lost ?? [])]).toHaveLength(6)
  expect(decodeNodeMetadata(encodeNodeMetadata({ ...metadata, ...compacted }))).toMatchObject(compacted)
  expect(expandRanges(compacted, details ?? { digest: '', items: [] })).toEqual(metadata)
  expect(expandRanges(compacted, { digest: '', items: ['{', '[]', '5', '["10.0.0.1"]'] }).lost).toEqual(
    new Set(['10.0.0.1']),
  )
})

it.each([3, 60])('peers learn which of %d unhealthy ranges are strict, and which are kept', count => {
  const ranges = Array.from({ length: count }, (_, i) => `10.0.0.${2 * i}-10.0.0.${2 * i}`)
  const own = {
    unable: {},
    without: {},
    subnets: new Set<string>(),
    unserved: new Map(ranges.map(range => [range, 'down'])),
    lost: new Set(ranges.filter((_, i) => i % 3 > 0)),
    strict: new Set(ranges.filter((_, i) => i % 3 === 1)),
  }
  const { compacted, details } = compactRanges(own)
  const received = decodeNodeMetadata(encodeNodeMetadata({ ...compacted, knows: '0123456789abcdef' }))
  expect(received && details ? expandRanges(received, details) : received).toMatchObject(own)
})
