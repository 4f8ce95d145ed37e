import { collect, parseResource, type Resource, type Snapshot } from '@carillon/model'
import { parseConfig } from '@carillon/model/unstable'
import { describe, expect, it } from 'vitest'
import { AppliedTimes, writtenAt } from './applied-times.ts'

interface Kind {
  readonly kind: string
  /** Two objects with this spec conflict. */
  readonly spec: object
  /** The spec of a third object that conflicts with neither. */
  readonly harmless: object
  readonly otherSpec?: object
}

const kinds: readonly Kind[] = [
  {
    kind: 'IPAddressPool',
    spec: { addresses: ['192.0.2.0/28'] },
    harmless: { addresses: ['198.51.100.0/28'] },
  },
  {
    kind: 'BGPPeer',
    spec: { myASN: 1, peerASN: 2, peerAddress: '192.0.2.1' },
    harmless: { myASN: 1, peerASN: 2, peerAddress: '192.0.2.2' },
  },
  {
    kind: 'BGPAdvertisement',
    spec: { localPref: 100, ipAddressPools: ['routed'] },
    otherSpec: { localPref: 200, ipAddressPools: ['routed'] },
    harmless: { localPref: 100, ipAddressPools: ['lan'] },
  },
  {
    kind: 'Community',
    spec: { communities: [{ name: 'blue', value: '1:1' }] },
    harmless: { communities: [{ name: 'red', value: '1:2' }] },
  },
]

const [jan, feb, march] = ['2026-01-01T00:00:00Z', '2026-02-01T00:00:00Z', '2026-03-01T00:00:00Z']
const versions: Readonly<Record<string, string>> = { BGPPeer: 'metallb.io/v1beta2' }

const written = (kind: string, name: string, spec: object, created?: string, changed?: string): Resource =>
  parseResource({
    apiVersion: versions[kind] ?? 'metallb.io/v1beta1',
    kind,
    metadata: {
      name,
      ...(created && { creationTimestamp: created }),
      ...(changed && {
        managedFields: [
          { manager: 'kubectl', time: changed },
          { manager: 'controller', subresource: 'status', time: '2026-12-01T00:00:00Z' },
        ],
      }),
    },
    spec,
  })?.resource as Resource
const pools = [
  written('IPAddressPool', 'lan', { addresses: ['10.0.0.0/24'] }, jan),
  written('IPAddressPool', 'routed', { addresses: ['10.0.1.0/24'] }, jan),
]
const holding = (...objects: readonly Resource[]): Snapshot => collect([...pools, ...objects], [])

/** Returns the name of the object that the only error blames. */
function named(snapshot: Snapshot): string {
  const errors = parseConfig(snapshot).problems.filter(({ severity }) => severity === 'error')
  expect(errors).toHaveLength(1)
  const [{ name, message } = { name: '', message: '' }] = errors
  expect(message).toContain(name === 'base' ? '"bad"' : '"base"')
  return name
}

describe.each(kinds)('two conflicting objects of kind $kind', entry => {
  const { kind, spec, harmless, otherSpec = spec } = entry

  it('blames the newer object', () => {
    expect(named(holding(written(kind, 'base', spec, jan), written(kind, 'bad', otherSpec, feb)))).toBe('bad')
    expect(named(holding(written(kind, 'base', spec, feb), written(kind, 'bad', otherSpec, jan)))).toBe(
      'base',
    )
  })

  it('blames the object that was modified last, regardless of its age, and keeps the other active', () => {
    const base = written(kind, 'base', spec, feb, feb)
    const changed = holding(written(kind, 'bad', otherSpec, jan, march), base)
    expect(named(changed)).toBe('bad')
    const unchanged = holding(written(kind, 'bad', otherSpec, jan, jan), base)
    expect(named(unchanged)).toBe('base')
    expect(parseConfig(changed).config).toEqual(parseConfig(unchanged).config)
  })

  it('blames the object whose manifest was written last or comes last', () => {
    const times = new AppliedTimes()
    const read = (...files: readonly (readonly [Resource, number])[]): Snapshot => {
      const documents = files.map(([resource]) => [{ resources: [resource], problems: [] }])
      const written = files.map(([, modifiedAt], i) => ({ path: `${i}.yaml`, text: '', modifiedAt }))
      const resources = files.map(([resource]) => resource)
      return holding(...times.add(resources, writtenAt(written, documents, 0)))
    }
    const [base, bad] = [written(kind, 'base', spec), written(kind, 'bad', otherSpec)]
    expect(named(read([base, 1000], [bad, 1500]))).toBe('bad')
    expect(named(read([bad, 9000], [base, 9000]))).toBe('bad')
    expect(parseConfig(read([written(kind, 'base', harmless), 10_000], [bad, 1500])).problems).toEqual([])
    expect(named(read([written(kind, 'base', spec), 20_000], [bad, 1500]))).toBe('base')
    expect(
      named(read([written(kind, 'base', spec), 20_000], [written(kind, 'bad', otherSpec), 30_000])),
    ).toBe('base')
  })
})
